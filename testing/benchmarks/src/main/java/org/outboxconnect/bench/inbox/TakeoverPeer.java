package org.outboxconnect.bench.inbox;

import com.zaxxer.hikari.HikariDataSource;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.outboxconnect.client.consumer.InboxConsumer;

/** The instance that {@link Takeover} kills, in a JVM of its own. */
public final class TakeoverPeer {

  static final int PARALLEL_KEYS = 16;

  private TakeoverPeer() {}

  /** Runs until it is killed. The arguments are {@link InboxServers#addresses} and the group. */
  public static void main(String[] arguments) {
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl(arguments[1]);
      pool.setUsername(arguments[2]);
      pool.setPassword(arguments[3]);
      pool.setMaximumPoolSize(PARALLEL_KEYS + 1);
      builder(arguments[0], arguments[4], pool).build().run();
    }
  }

  /** The settings of both instances. The short session only shortens the wait for the takeover. */
  static InboxConsumer.Builder builder(String brokers, String group, DataSource pool) {
    return InboxConsumer.builder()
        .kafka(
            Map.of(
                "bootstrap.servers",
                brokers,
                "group.id",
                group,
                "session.timeout.ms",
                6_000,
                "heartbeat.interval.ms",
                1_000))
        .topics(Takeover.TOPIC)
        .deadLetterTopic(InboxServers.DEAD_LETTERS)
        .dataSource(pool)
        .parallelKeys(PARALLEL_KEYS)
        .handler((connection, message) -> {
          Thread.sleep(20);
          WithInbox.handle(connection, List.of(message), Shipments::insertOneByOne);
        });
  }
}

package org.outboxconnect.bench.inbox;

import com.zaxxer.hikari.HikariDataSource;
import java.net.ConnectException;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.bench.pairing.VoidRunException;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.client.consumer.InboxListener;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.stack.process.Wait;

/** {@link InboxConsumer} with its defaults. */
final class WithInbox {

  private final InboxServers servers;

  WithInbox(InboxServers servers) {
    this.servers = servers;
  }

  /** Applies the whole backlog; nobody of this name has before. */
  void run(String name, Drain drain, Shipments.Handler handler)
      throws VoidRunException, InterruptedException {
    consume(
        builder(name, drain)
            .topics(InboxServers.TOPIC)
            .batchHandler((connection, messages) -> handle(connection, messages, handler)),
        drain);
  }

  /**
   * Applies five partitions, while the sixth fails on every record or is empty. Returns the
   * failures.
   */
  int runFivePartitions(String name, Drain drain, boolean hasPoison)
      throws VoidRunException, InterruptedException {
    AtomicInteger failures = new AtomicInteger();
    consume(
        builder(name, drain)
            .topics(hasPoison ? InboxServers.MIXED : InboxServers.HEALTHY)
            .batchHandler((connection, messages) -> {
              handle(connection, messages, Shipments::insertTogether);
              if (messages.stream().anyMatch(each -> each.partition() == InboxServers.SIXTH)) {
                failures.incrementAndGet();
                throw new IllegalStateException("poison");
              }
            }),
        drain);
    return failures.get();
  }

  /**
   * Applies the keyed backlog with a handler that also waits 20 ms, as for a remote call.
   *
   * @param threads 0 for the default, without parallel keys
   * @param failingKey a key whose endpoint refuses every connection, or null
   */
  void runSlow(String name, Drain drain, int threads, @Nullable String failingKey)
      throws VoidRunException, InterruptedException {
    try (HikariDataSource pool = servers.newPool(threads + 1)) {
      InboxConsumer.Builder builder =
          builder(name, drain)
              .topics(InboxServers.KEYED)
              .dataSource(pool)
              .handler((connection, message) -> {
                Thread.sleep(20);
                if (text(message.key()).equals(failingKey)) {
                  throw new ConnectException();
                }
                handle(connection, List.of(message), Shipments::insertOneByOne);
              });
      awaitFull(pool);
      consume(threads == 0 ? builder : builder.parallelKeys(threads), drain);
    }
  }

  /**
   * Applies a topic with a handler that only inserts its rows.
   *
   * @param threads 0 for the default consumer, with a batch handler
   */
  void runTopic(Map<String, Object> kafka, String topic, Drain drain, int threads)
      throws VoidRunException, InterruptedException {
    try (HikariDataSource pool = servers.newPool(threads + 1)) {
      InboxConsumer.Builder builder = builder(kafka, drain).topics(topic).dataSource(pool);
      if (threads == 0) {
        builder.batchHandler(
            (connection, messages) -> handle(connection, messages, Shipments::insertTogether));
      } else {
        builder
            .parallelKeys(threads)
            .handler((connection, message) ->
                handle(connection, List.of(message), Shipments::insertOneByOne));
      }
      awaitFull(pool);
      consume(builder, drain);
    }
  }

  private static void awaitFull(HikariDataSource pool) {
    Wait.require(
        "a full pool",
        Duration.ofMinutes(1),
        () -> pool.getHikariPoolMXBean().getIdleConnections() == pool.getMaximumPoolSize());
  }

  private InboxConsumer.Builder builder(String name, Drain drain) {
    return builder(servers.kafka(name), drain);
  }

  private InboxConsumer.Builder builder(Map<String, Object> kafka, Drain drain) {
    return InboxConsumer.builder()
        .kafka(kafka)
        .deadLetterTopic(InboxServers.DEAD_LETTERS)
        .dataSource(servers.pool())
        .listener(telling(drain));
  }

  private static void consume(InboxConsumer.Builder builder, Drain drain)
      throws VoidRunException, InterruptedException {
    InboxConsumer consumer = builder.build();
    Thread thread = new Thread(consumer::run, "with-inbox");
    thread.start();
    try (consumer) {
      drain.await();
    }
    thread.join();
  }

  static void handle(Connection connection, List<InboxMessage> messages, Shipments.Handler handler)
      throws Exception {
    handler.handle(
        connection,
        messages.stream()
            .map(m -> new Shipments.Message(m.id(), text(m.key()), text(m.value())))
            .toList());
  }

  private static String text(@Nullable String text) {
    if (text == null) {
      throw new IllegalArgumentException("a record without key or value");
    }
    return text;
  }

  private static InboxListener telling(Drain drain) {
    return new InboxListener() {
      @Override
      public void partitionsAssigned(int partitions) {
        drain.begin();
      }

      @Override
      public void applied(int firstTime, int duplicates, Duration took) {
        drain.committed(firstTime);
      }
    };
  }
}

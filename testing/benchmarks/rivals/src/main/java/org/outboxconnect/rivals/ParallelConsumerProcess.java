package org.outboxconnect.rivals;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.confluent.parallelconsumer.ParallelConsumerOptions;
import io.confluent.parallelconsumer.ParallelStreamProcessor;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.slf4j.LoggerFactory;

/**
 * Drains backlogs with Confluent's Parallel Consumer in key order, with a hand-written inbox and
 * the benchmark's handler of 20 ms.
 *
 * <p>Its arguments are the brokers, the JDBC URL, the user and the password. Each line of its input
 * names a topic, a group, a number of events and a number of threads. It answers with the time from
 * the assignment to the last commit.
 */
public final class ParallelConsumerProcess {

  private ParallelConsumerProcess() {}

  /** Serves the input until it ends. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.ERROR);
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line; (line = commands.readLine()) != null; ) {
      String[] words = line.split(" ", -1);
      int threads = Integer.parseInt(words[3]);
      try (HikariDataSource pool = fullPool(arguments, threads)) {
        long nanos =
            drain(arguments[0], words[0], words[1], Integer.parseInt(words[2]), threads, pool);
        System.out.println("nanos " + nanos);
      }
    }
  }

  private static HikariDataSource fullPool(String[] arguments, int size)
      throws InterruptedException {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(arguments[1]);
    config.setUsername(arguments[2]);
    config.setPassword(arguments[3]);
    config.setMaximumPoolSize(size);
    config.setAutoCommit(false);
    HikariDataSource pool = new HikariDataSource(config);
    while (pool.getHikariPoolMXBean().getIdleConnections() < size) {
      Thread.sleep(10);
    }
    return pool;
  }

  private static long drain(
      String brokers, String topic, String group, int events, int threads, HikariDataSource pool)
      throws InterruptedException {
    Map<String, Object> kafka =
        Map.of(
            "bootstrap.servers",
            brokers,
            "group.id",
            group,
            "isolation.level",
            "read_committed",
            "auto.offset.reset",
            "earliest",
            "enable.auto.commit",
            false);
    ParallelStreamProcessor<String, String> processor =
        ParallelStreamProcessor.createEosStreamProcessor(
            ParallelConsumerOptions.<String, String>builder()
                .consumer(
                    new KafkaConsumer<>(kafka, new StringDeserializer(), new StringDeserializer()))
                .ordering(ParallelConsumerOptions.ProcessingOrder.KEY)
                .maxConcurrency(threads)
                .build());
    AtomicLong begin = new AtomicLong();
    CountDownLatch left = new CountDownLatch(events);
    processor.subscribe(
        List.of(topic),
        new ConsumerRebalanceListener() {
          @Override
          public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            begin.compareAndSet(0, System.nanoTime());
          }

          @Override
          public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
        });
    processor.poll(context -> {
      apply(pool, group, context.getSingleConsumerRecord());
      left.countDown();
    });
    if (!left.await(2, TimeUnit.MINUTES)) {
      System.err.println("The Parallel Consumer has not finished");
      System.exit(1);
    }
    long nanos = System.nanoTime() - begin.get();
    processor.close();
    return nanos;
  }

  private static void apply(
      HikariDataSource pool, String group, ConsumerRecord<String, String> record) {
    UUID id = UUID.fromString(new String(record.headers().lastHeader("id").value(), UTF_8));
    try (Connection connection = pool.getConnection()) {
      if (update(
              connection,
              "INSERT INTO inbox (consumer, message_id) VALUES (?, ?) ON CONFLICT DO NOTHING",
              group,
              id)
          == 1) {
        Thread.sleep(20);
        update(
            connection,
            "INSERT INTO shipments (event_id, order_id, number) VALUES (?, ?, (?::jsonb ->> 'n')::bigint)",
            id,
            record.key(),
            record.value());
      }
      connection.commit();
    } catch (SQLException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static int update(Connection connection, String sql, Object... values)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        statement.setObject(i + 1, values[i]);
      }
      return statement.executeUpdate();
    }
  }
}

package org.outboxconnect.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.PrintStream;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The commands that {@code --keep-running} prints, for machines without psql or Kafka's tools. */
final class DemoClient {

  private static final Duration QUIET_PERIOD = Duration.ofSeconds(1);
  private static final Duration FIRST_EVENT_TIMEOUT = Duration.ofSeconds(30);

  private final PrintStream out;
  private final PrintStream err;

  DemoClient(PrintStream out, PrintStream err) {
    this.out = out;
    this.err = err;
  }

  /** Takes the JDBC URL, the bootstrap servers, and {@code sql STATEMENT} or {@code read KEY}. */
  public static void main(String[] arguments) {
    System.exit(new DemoClient(System.out, System.err).run(arguments).number());
  }

  ExitCode run(String... arguments) {
    try {
      return switch (arguments.length == 4 ? arguments[2] : "") {
        case "sql" -> query(arguments[0], arguments[3]);
        case "read" -> read(arguments[1], arguments[3]);
        default -> {
          err.println("Expected: sql \"STATEMENT\", or: read AGGREGATE_ID");
          yield ExitCode.USAGE;
        }
      };
    } catch (SQLException | KafkaException failure) {
      err.println(failure.getMessage());
      return ExitCode.ENVIRONMENT;
    }
  }

  private ExitCode query(String jdbcUrl, String sql) throws SQLException {
    try (Connection connection =
            DriverManager.getConnection(jdbcUrl, DemoDatabase.SERVICE, DemoStack.PASSWORD);
        Statement statement = connection.createStatement()) {
      if (statement.execute(sql)) {
        ResultSet rows = statement.getResultSet();
        while (rows.next()) {
          for (int column = 1; column <= rows.getMetaData().getColumnCount(); column++) {
            out.print((column > 1 ? "|" : "") + rows.getString(column));
          }
          out.println();
        }
      }
    }
    return ExitCode.GOOD;
  }

  /** Prints the records with this key, from the start of the topic until no more arrive. */
  private ExitCode read(String bootstrapServers, String key) {
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(
            Map.<String, Object>of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrapServers),
            new StringDeserializer(),
            new StringDeserializer())) {
      List<TopicPartition> partitions =
          consumer.partitionsFor(OrderTopic.NAME, FIRST_EVENT_TIMEOUT).stream()
              .map(partition -> new TopicPartition(partition.topic(), partition.partition()))
              .toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      long startNanos = System.nanoTime();
      boolean found = false;
      while (found || System.nanoTime() - startNanos < FIRST_EVENT_TIMEOUT.toNanos()) {
        ConsumerRecords<String, String> records = consumer.poll(QUIET_PERIOD);
        if (found && records.isEmpty()) {
          return ExitCode.GOOD;
        }
        for (ConsumerRecord<String, String> record : records) {
          if (key.equals(record.key())) {
            print(record);
            found = true;
          }
        }
      }
    }
    err.printf(
        "No event with key [%s] arrived in topic %s within %d s. [Hint: write one first]%n",
        key, OrderTopic.NAME, FIRST_EVENT_TIMEOUT.toSeconds());
    return ExitCode.ENVIRONMENT;
  }

  private void print(ConsumerRecord<String, String> record) {
    out.printf("%s key=%s value=%s%n", record.topic(), record.key(), record.value());
    for (Header header : record.headers()) {
      byte[] value = header.value();
      out.printf("  %s: %s%n", header.key(), value == null ? null : new String(value, UTF_8));
    }
  }
}

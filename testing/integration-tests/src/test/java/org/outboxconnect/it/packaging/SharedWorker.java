package org.outboxconnect.it.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * A worker that was set up for other connectors: an official Debezium archive, Connect's default
 * timers, only the config provider "file", no client overrides, and a broker that creates no topic.
 */
final class SharedWorker implements AutoCloseable {

  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final String VERSION = System.getProperty("outbox.version");
  private static final String SLIM = "outbox-connect-slim-" + VERSION;

  private final WorkFolder work = WorkFolder.create();
  private final Path debeziumFolder = work.folder("plugins").resolve("debezium-connector-postgres");
  private final EmbeddedStack stack;
  private Path installed;

  SharedWorker(String connect, String debezium, int offsetFlushMillis) throws Exception {
    untar(
        Path.of(
            System.getProperty("outbox.debezium.archives"),
            "debezium-connector-postgres-%s-plugin.tar.gz".formatted(debezium)),
        work.folder("plugins"));
    stack =
        EmbeddedStack.builder()
            .connectVersion(connect)
            .pluginFolder(work.folder("plugins"))
            .postgresSetting("scram_iterations", "4096") // the minimum of pgjdbc 42.6
            .brokerSetting("auto.create.topics.enable", "false")
            .workerSetting("connector.client.config.override.policy", "None")
            .workerSetting("scheduled.rebalance.max.delay.ms", "300000")
            .workerSetting("offset.flush.interval.ms", Integer.toString(offsetFlushMillis))
            .workerSetting("config.providers", "file")
            .workerSetting(
                "config.providers.file.class",
                "org.apache.kafka.common.config.provider.FileConfigProvider")
            .start();
  }

  EmbeddedStack stack() {
    return stack;
  }

  ConnectRest rest() {
    return stack.connect().rest();
  }

  /** Follows docs/guides/install.md for a worker that has Debezium. */
  void installSlimArchive() throws Exception {
    installSlimArchive(debeziumFolder);
  }

  /** The mistake of treating it like the full archive: it then sees no Debezium and no driver. */
  void installSlimArchiveBesideDebezium() throws Exception {
    installSlimArchive(work.folder("plugins"));
  }

  private void installSlimArchive(Path folder) throws Exception {
    untar(
        Path.of(System.getProperty("outbox.root"), "connect-plugin", "target", SLIM + ".tar.gz"),
        folder);
    installed = folder.resolve("outbox-connect-%s-slim".formatted(VERSION));
    stack.connect().worker(0).stop();
    stack.connect().worker(0).start();
  }

  /** A connector file from the unpacked archive. */
  ConnectorFile preset(String file) {
    return ConnectorFile.read(installed.resolve("connector-configs/" + file)).onOneBroker();
  }

  ConnectorFile withLiteralLogin(
      ConnectorFile connector, String database, String user, String password) {
    return connector
        .with("database.hostname", stack.postgres().host())
        .with("database.port", Integer.toString(stack.postgres().port()))
        .with("database.dbname", database)
        .with("database.user", user)
        .with("database.password", password);
  }

  /** Stores the password in a file, and returns the reference to it. */
  String fileReference(String password) throws IOException {
    Path file = Files.createTempFile(work.folder("secrets"), "database", ".properties");
    Files.writeString(file, "password=" + password);
    return "${file:%s:password}".formatted(file);
  }

  Connection connect(String database) throws SQLException {
    return stack.postgres().dataSource(database).getConnection();
  }

  /** Runs a statement, and returns the first column of its rows. */
  List<String> sql(String database, String sql) throws SQLException {
    List<String> values = new ArrayList<>();
    try (Connection connection = connect(database);
        Statement statement = connection.createStatement()) {
      if (statement.execute(sql)) {
        ResultSet rows = statement.getResultSet();
        while (rows.next()) {
          values.add(rows.getString(1));
        }
      }
    }
    return values;
  }

  /** Reads a topic from its start up to a record that contains the text, as "key value headers". */
  List<String> readUntil(String topic, String text) {
    List<String> records = new ArrayList<>();
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            stack.broker().bootstrapServers(),
            "auto.offset.reset",
            "earliest",
            "fetch.max.wait.ms",
            100);
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      try {
        Wait.require("topic " + topic, TIMEOUT, () -> consumer.listTopics().containsKey(topic));
        consumer.assign(
            consumer.partitionsFor(topic).stream()
                .map(partition -> new TopicPartition(topic, partition.partition()))
                .toList());
        Wait.require(
            "[%s] on %s".formatted(text, topic),
            TIMEOUT,
            () -> {
              consumer.poll(Duration.ofMillis(100)).forEach(each -> records.add(describe(each)));
              return records.stream().anyMatch(record -> record.contains(text));
            });
      } catch (RuntimeException e) {
        throw new AssertionError(rest().get("/connectors?expand=status").toPrettyString(), e);
      }
    }
    return records;
  }

  private static String describe(ConsumerRecord<String, String> record) {
    List<String> headers =
        Arrays.stream(record.headers().toArray())
            .map(header -> header.key() + "=" + new String(header.value(), UTF_8))
            .sorted()
            .toList();
    return "%s %s %s".formatted(record.key(), record.value(), headers);
  }

  private static void untar(Path archive, Path folder) throws Exception {
    Process tar =
        new ProcessBuilder("tar", "-xzf", archive.toString(), "-C", folder.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(tar.getInputStream().readAllBytes(), UTF_8);
    assertThat(tar.waitFor()).as(output).isZero();
  }

  @Override
  public void close() {
    try (work;
        stack) {
      stack.copyLogsTo(Path.of("target", "stack-logs", "NeighboursIT"));
    }
  }
}

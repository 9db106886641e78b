package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;

/**
 * An operator goes back to a release's files or plugin while an event that it does not know is
 * undelivered.
 */
@Tag("ci")
class BinaryRollbackIT {

  private static final byte[] PAYLOAD = {0, -1, 34};
  private static final String QUARANTINE = "transforms.guard.on.violation";

  @AutoClose private EmbeddedStack stack;
  private Database database;
  private int connectors;

  @Test
  void should_never_publish_the_stored_text_or_skip_the_event(@TempDir Path plugins)
      throws Exception {
    start(Release.FIRST, plugins);
    database.execute(
        "SELECT outbox_allow_binary()",
        "SELECT outbox_append_bytes('order', '1', 'Placed', '\\x00ff22')");

    assertFails(released("outbox-cdc.json"), "__connect");
    ConnectorFile poller = create(released("outbox-polling.json"));
    await()
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> !database.column("SELECT 1 FROM outbox_parked").isEmpty());
    rest().delete(poller.name());

    stack.connect().workers().get(0).stop();
    Relays.installPlugin(Current.pluginArchive(), plugins);
    stack.connect().workers().get(0).start();
    assertFails(released("outbox-cdc.json"), "cannot carry");
    assertFails(released("outbox-cdc.json").with(QUARANTINE, "quarantine"), "cannot carry");
    ConnectorFile current = ConnectorFile.read(Current.path("connector-configs/outbox-cdc.json"));
    assertFails(
        current
            .with("value.converter", "org.apache.kafka.connect.storage.StringConverter")
            .with(QUARANTINE, "quarantine"),
        "cannot carry");
    database.execute("SELECT outbox_release()");
    assertFails(released("outbox-polling.json"), "cannot carry");

    database.execute("SELECT outbox_set_relay('cdc')");
    create(current);
    assertThat(firstValues()).containsExactly(PAYLOAD);
  }

  @ParameterizedTest
  @EnumSource(names = {"SECOND", "THIRD"})
  void should_never_publish_an_event_with_an_explicit_topic(Release release, @TempDir Path plugins)
      throws Exception {
    start(release, plugins);
    database.execute(
        "SELECT outbox_allow_topics('{orders}')",
        "SELECT outbox_append_to('order', '1', 'Placed', '{}', 'orders')");

    assertFails(
        ConnectorFile.read(release.path("connector-configs/outbox-cdc.json"))
            .with("transforms.guard.headers.include", "tenant")
            .with("transforms.headers.headers.include", "tenant"),
        "rule [payload]");
    assertThatThrownBy(
            () ->
                database.execute("SELECT outbox_append_to('order', '1', 'Placed', '{}', 'orders')"))
        .hasMessageContaining("does not accept topic");
    create(
        ConnectorFile.read(release.path("connector-configs/outbox-polling.json"))
            .with("headers.include", "tenant"));
    await()
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> database.column("SELECT reason FROM outbox_parked").contains("payload"));
  }

  private void start(Release release, Path plugins) throws Exception {
    release.assumeBuilt();
    Relays.installPlugin(release.pluginArchive(), plugins);
    stack =
        EmbeddedStack.builder()
            .pluginFolder(plugins)
            .workerProperties(release.path("connector-configs/worker.properties"))
            .workerSetting("scheduled.rebalance.max.delay.ms", "0")
            .environment("OUTBOX_DB_NAME", "shop")
            .environment("OUTBOX_DB_USER", "postgres")
            .secret("db-password", "postgres")
            .start();
    stack.broker().createTopic("order.events", 1);
    stack.postgres().createDatabase("shop");
    database = new Database(stack.postgres().dataSource("shop"));
    try (Connection connection = database.dataSource().getConnection()) {
      SchemaScripts.OUTBOX.apply(connection);
      SchemaScripts.ADMIN.apply(connection);
    }
  }

  private static ConnectorFile released(String file) {
    return ConnectorFile.read(Release.FIRST.path("connector-configs/" + file));
  }

  private ConnectorFile create(ConnectorFile file) throws SQLException {
    await()
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> database.column("SELECT 1 FROM pg_replication_slots WHERE active").isEmpty());
    ConnectorFile named = file.secretsFolder(stack.secretsFolder()).named("relay-" + ++connectors);
    rest().create(named);
    return named;
  }

  private void assertFails(ConnectorFile file, String cause) throws SQLException {
    String name = create(file).name();
    await().atMost(UpgradeIT.TIMEOUT).ignoreExceptions().until(() -> rest().status(name).failed());
    assertThat(rest().status(name).traces()).contains(cause);
    rest().delete(name);
  }

  private List<byte[]> firstValues() {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            stack.broker().bootstrapServers(),
            "auto.offset.reset",
            "earliest");
    List<byte[]> values = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(new TopicPartition("order.events", 0)));
      await()
          .atMost(UpgradeIT.TIMEOUT)
          .pollInSameThread()
          .until(
              () -> {
                for (ConsumerRecord<byte[], byte[]> record :
                    consumer.poll(Duration.ofMillis(100))) {
                  values.add(record.value());
                }
                return !values.isEmpty();
              });
    }
    return values;
  }

  private ConnectRest rest() {
    return stack.connect().rest();
  }
}

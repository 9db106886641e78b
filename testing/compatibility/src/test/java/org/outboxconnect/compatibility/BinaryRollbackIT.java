package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectRest;
import org.outboxconnect.stack.connect.ConnectorFile;

/**
 * An operator goes back to a release's files or plugin while an event that it does not know is
 * undelivered.
 */
@Tag("extended")
class BinaryRollbackIT {

  private static final byte[] PAYLOAD = {0, -1, 34};
  private static final String QUARANTINE = "transforms.guard.on.violation";
  private static final AtomicInteger CONNECTORS = new AtomicInteger();

  private Worker worker;
  private Database database;

  @AfterEach
  void clear() throws Exception {
    Servers.clear();
  }

  @Test
  void should_never_publish_the_stored_text_or_skip_the_event() throws Exception {
    start(Release.V0_1_0);
    database.execute(
        "SELECT outbox_allow_binary()",
        "SELECT outbox_append_bytes('order', '1', 'Placed', '\\x00ff22')");

    assertFails(released("outbox-cdc.json"), "__connect");
    ConnectorFile poller = create(released("outbox-polling.json"));
    await()
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> !database.column("SELECT 1 FROM outbox_parked").isEmpty());
    rest().delete(poller.name());

    worker = Worker.current();
    assertFails(released("outbox-cdc.json"), "cannot carry");
    assertFails(released("outbox-cdc.json").with(QUARANTINE, "quarantine"), "cannot carry");
    ConnectorFile current = Worker.read(Current.path("connector-configs/outbox-cdc.json"));
    assertFails(
        current
            .with("value.converter", "org.apache.kafka.connect.storage.StringConverter")
            .with(QUARANTINE, "quarantine"),
        "cannot carry");
    database.execute("SELECT outbox_release()");
    ConnectorFile textOnly = create(released("outbox-polling.json"));
    await()
        .atMost(UpgradeIT.TIMEOUT)
        .until(
            () ->
                database
                    .column("SELECT state || ' ' || reason FROM outbox_parked")
                    .contains("parked payload"));
    rest().delete(textOnly.name());
    database.execute("DELETE FROM outbox_parked");

    database.execute("SELECT outbox_set_relay('cdc')");
    create(current);
    assertThat(firstValues()).containsExactly(PAYLOAD);
  }

  @ParameterizedTest
  @EnumSource(names = {"V0_2_0", "V0_3_0"})
  void should_never_publish_an_event_with_an_explicit_topic(Release release) throws Exception {
    start(release);
    database.execute(
        "SELECT outbox_allow_topics('{orders}')",
        "SELECT outbox_append_to('order', '1', 'Placed', '{}', 'orders')");

    assertFails(
        Worker.read(release.path("connector-configs/outbox-cdc.json"))
            .with("transforms.guard.headers.include", "tenant")
            .with("transforms.headers.headers.include", "tenant"),
        "rule [payload]");
    assertThatThrownBy(
            () ->
                database.execute("SELECT outbox_append_to('order', '1', 'Placed', '{}', 'orders')"))
        .hasMessageContaining("does not accept topic");
    create(
        Worker.read(release.path("connector-configs/outbox-polling.json"))
            .with("headers.include", "tenant"));
    await()
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> database.column("SELECT reason FROM outbox_parked").contains("payload"));
  }

  @Test
  void should_keep_and_report_held_events_when_the_rollback_skips_draining_them() throws Exception {
    start(Release.V0_4_0);
    worker = Worker.current();
    ConnectorFile parking =
        Worker.read(Current.path("connector-configs/outbox-cdc.json"))
            .with("heartbeat.interval.ms", "500")
            .with("status.update.interval.ms", "500")
            .with("transforms.guard.aggregate.types", "order");
    String name = create(parking).name();
    database.execute(
        "SELECT outbox_write('unlisted', '1', 'Placed', '{}') FROM generate_series(1, 2)");
    awaitColumn("SELECT count(*) FROM outbox_held", "2");
    String end = database.column("SELECT pg_current_wal_insert_lsn()").get(0);
    awaitColumn("SELECT confirmed_flush_lsn >= '%s' FROM pg_replication_slots".formatted(end), "t");
    rest().delete(name);

    worker = Worker.released(Release.V0_4_0);
    create(Worker.read(Release.V0_4_0.path("connector-configs/outbox-cdc.json")));

    awaitColumn("SELECT problem_code FROM outbox_status", "held_stranded");
    assertThat(database.column("SELECT state FROM outbox_held ORDER BY place"))
        .containsExactly("parked", "queued");
  }

  private void awaitColumn(String query, String value) {
    await(query).atMost(UpgradeIT.TIMEOUT).until(() -> database.column(query).contains(value));
  }

  private void start(Release release) throws Exception {
    release.assumeBuilt();
    worker = Worker.released(release);
    Servers.broker().createTopic("order.events", 1);
    Servers.postgres().createDatabase(Worker.DATABASE);
    database = new Database(Servers.postgres().dataSource(Worker.DATABASE));
    database.execute(
        // The CDC connector of 0.2.0 finds only an installation of the role outbox_owner.
        "ALTER DATABASE %s SET outbox.shared_roles = on".formatted(Worker.DATABASE),
        "CREATE ROLE relay SUPERUSER LOGIN PASSWORD '%s'".formatted(Database.PASSWORD));
    try (Connection connection = database.dataSource().getConnection()) {
      SchemaScripts.OUTBOX.apply(connection);
      SchemaScripts.ADMIN.apply(connection);
    }
  }

  private static ConnectorFile released(String file) {
    return Worker.read(Release.V0_1_0.path("connector-configs/" + file));
  }

  private ConnectorFile create(ConnectorFile file) {
    Servers.awaitIdleSlots();
    ConnectorFile named = file.named("relay-" + CONNECTORS.incrementAndGet()); // without offsets
    rest().create(named);
    return named;
  }

  private void assertFails(ConnectorFile file, String cause) {
    String name = create(file).name();
    await().atMost(UpgradeIT.TIMEOUT).ignoreExceptions().until(() -> rest().status(name).failed());
    assertThat(rest().status(name).traces()).contains(cause);
    rest().delete(name);
  }

  private List<byte[]> firstValues() {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", Servers.kafka(), "auto.offset.reset", "earliest");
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
    return worker.rest();
  }
}

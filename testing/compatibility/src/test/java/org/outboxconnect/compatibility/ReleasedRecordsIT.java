package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.stack.connect.ConnectorFile;

/** The CDC relay gives Kafka the bytes that the latest release gave it, from each source. */
@Tag("extended")
class ReleasedRecordsIT {

  private static final Release RELEASE = Release.LATEST;
  private static final String TOPIC = Outbox.DEFAULT.explicitTopic();
  private static final String EXPLICIT_TOPICS = "transforms.guard.explicit.topics";
  private static final String IS_STREAMING =
      "SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'";

  private record Records(List<String> fromSlot, List<String> fromTable, List<String> held) {}

  private Installation databases;
  private Database admin;
  private Client client;

  @AfterEach
  void clear() throws Exception {
    Servers.clear();
  }

  @Test
  void should_keep_the_bytes_from_the_slot_the_table_and_the_held_events() throws Exception {
    RELEASE.assumeBuilt();
    client = Client.released(RELEASE);
    databases = new Installation(RELEASE, Servers.postgres());
    admin = databases.producerAdmin;
    databases.installRelease();
    databases.createReleasedSlots();

    Records released = relay(Worker.released(RELEASE));
    databases.upgrade();
    Records current = relay(Worker.current());

    assertThat(String.join("\n", released.fromSlot()))
        .contains("order.events-", TOPIC + "-1", "tenant=", "traceparent=", "\0\u00ff\"", "<null>");
    assertThat(current.fromSlot()).containsExactlyElementsOf(released.fromSlot());
    assertThat(current.fromTable()).containsExactlyElementsOf(released.fromTable());
    assertThat(current.held()).containsExactlyElementsOf(released.held());
  }

  private Records relay(Worker worker) throws Exception {
    try (Topics topics = new Topics(Servers.kafka())) {
      worker.rest().create(connector());
      awaitStreaming();
      List<String> fromSlot = topics.awaitBytes(write());
      stop(worker);

      List<UUID> ids = write();
      admin.execute("SELECT pg_drop_replication_slot('outbox')");
      worker.rest().create(connector());
      List<String> fromTable = topics.awaitBytes(ids);
      awaitStreaming();
      stop(worker);

      ids = write();
      holdAll(worker, ids.size());
      worker.rest().create(connector());
      admin.execute("SELECT outbox_release()");
      List<String> held = topics.awaitBytes(ids);
      awaitNone("SELECT 1 FROM outbox_held");
      stop(worker);
      return new Records(fromSlot, fromTable, held);
    }
  }

  /** Runs a connector that parks an oversized event, and does not list the explicit topic. */
  private void holdAll(Worker worker, int events) {
    worker
        .rest()
        .create(
            connector()
                .with(EXPLICIT_TOPICS, "another")
                .with("transforms.guard.payload.max.bytes", String.valueOf(Event.PAYLOAD_LIMIT)));
    await("held events")
        .atMost(UpgradeIT.TIMEOUT)
        .untilAsserted(() -> assertThat(admin.column("SELECT 1 FROM outbox_held")).hasSize(events));
    stop(worker);
  }

  /** Writes two JSON events, and each stored form of a record with a topic, in each mode. */
  private List<UUID> write() throws SQLException {
    List<UUID> ids = new ArrayList<>();
    try (Connection connection = databases.writer.dataSource().getConnection()) {
      connection.setAutoCommit(false);
      for (String mode : Outbox.DEFAULT.modes) {
        Event large = Outbox.DEFAULT.event(mode, "Jürgen").oversized();
        for (Event event : List.of(large, Outbox.DEFAULT.event(mode, "Jürgen"))) {
          client.write(connection, event);
          ids.add(event.id());
        }
        ids.addAll(client.produce(connection, large.table(), mode, TOPIC));
      }
      connection.commit();
    }
    return ids;
  }

  private static ConnectorFile connector() {
    ConnectorFile preset = Worker.read(RELEASE.path("connector-configs/outbox-cdc.json"));
    return preset
        .named("records")
        .with("heartbeat.interval.ms", "500")
        .with("key.converter", preset.value("value.converter"))
        .with("transforms", preset.value("transforms") + ",record")
        .with("transforms.record.type", "org.outboxconnect.smt.OutboxRecord")
        .with(EXPLICIT_TOPICS, TOPIC);
  }

  private void awaitStreaming() {
    await("the stream")
        .atMost(UpgradeIT.TIMEOUT)
        .until(() -> !admin.column(IS_STREAMING).isEmpty());
  }

  private void stop(Worker worker) {
    worker.deleteConnectors();
    awaitNone("SELECT 1 FROM pg_stat_activity WHERE usename = 'relay'");
  }

  private void awaitNone(String query) {
    await(query).atMost(UpgradeIT.TIMEOUT).until(() -> admin.column(query).isEmpty());
  }
}

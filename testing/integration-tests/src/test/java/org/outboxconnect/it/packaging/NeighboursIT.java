package org.outboxconnect.it.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.it.packaging.SharedWorker.TIMEOUT;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.contract.internal.postgresql.OneTable;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectWorker;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.RequiredTool;

/** Installs the slim archive on a worker that already runs five Debezium connectors. */
@Tag("extended")
@RequiredTool("tar")
class NeighboursIT {

  /** The neighbours capture this database, and the CDC outbox is installed into it. */
  private static final String SHOP = "shop";

  private static final String BILLING = "billing";
  private static final String PASSWORD = "secret";
  private static final List<String> NEIGHBOURS =
      List.of("plain", "extract_key", "manual_topics", "file_secret", "old_settings");
  private static final String VARYING =
      "\"(ts_[mun]s|txId|lsn)\":\\d+|\"sequence\":\"\\[[^]]*]\"|runId=[^],]*";

  private SharedWorker worker;

  @AfterEach
  void close() {
    if (worker != null) {
      worker.close();
    }
  }

  @Test
  void should_leave_the_neighbours_unchanged_and_run_both_relays() throws Exception {
    worker = new SharedWorker("3.7", "3.0.8.Final", 60_000);
    installBesideNeighbours("3.0.8.Final");
  }

  @ParameterizedTest
  @Tag("soak")
  @CsvSource({"3.7, 2.7.4.Final", "3.9, 3.0.8.Final", "4.1, 3.2.2.Final", "4.3, 3.6.0.Final"})
  void should_also_confirm_only_acknowledged_events_on_each_debezium(
      String connect, String debezium) throws Exception {
    worker = new SharedWorker(connect, debezium, 500);
    installBesideNeighbours(debezium);
    killWithUnacknowledgedEvents();
  }

  @Test
  void should_advance_an_idle_one_table_slot_without_stopping_a_neighbour() throws Exception {
    runOneTableBesideNeighbours("3.7", "2.7.4.Final");
  }

  @ParameterizedTest
  @Tag("soak")
  @CsvSource({"3.9, 3.0.8.Final", "4.1, 3.2.2.Final", "4.3, 3.6.0.Final"})
  void should_also_run_the_one_table_setup_on_each_debezium(String connect, String debezium)
      throws Exception {
    runOneTableBesideNeighbours(connect, debezium);
  }

  private void runOneTableBesideNeighbours(String connect, String debezium) throws Exception {
    worker = new SharedWorker(connect, debezium, 500);
    startNeighbours("no_data");
    Map<String, String> before = changeAndRead("before");
    worker.sql(SHOP, "CREATE ROLE cdc LOGIN REPLICATION PASSWORD '%s'".formatted(PASSWORD));
    for (String file : List.of("schema/one-table/outbox.sql", OneTable.REPAIR)) {
      String script = Files.readString(Path.of(System.getProperty("outbox.root"), file));
      worker.sql(SHOP, script.replace("my_service", "CURRENT_USER"));
    }
    worker.installSlimArchive();
    ConnectorFile preset = without("producer.override.", worker.preset("outbox-one-table.json"));
    worker.rest().create(worker.withLiteralLogin(preset, SHOP, "cdc", PASSWORD));

    String end = worker.sql(SHOP, "SELECT pg_current_wal_flush_lsn() + 1").get(0);
    changeAndRead("first");
    Wait.require("the idle slot to advance", TIMEOUT, () -> hasConfirmed(end));
    worker.sql(SHOP, "INSERT INTO outbox VALUES (gen_random_uuid(), 'order', 'a', 'E', '4711')");

    assertThat(worker.readUntil("order.events", "4711")).hasSize(1);
    assertThat(changeAndRead("later")).isEqualTo(before);
  }

  @Test
  @Tag("soak") // in CI, MissingLibrariesTest checks the message
  void should_explain_the_missing_driver_when_the_archive_is_outside_debeziums_folder()
      throws Exception {
    worker = new SharedWorker("3.7", "3.0.8.Final", 60_000);
    worker.installSlimArchiveBesideDebezium();

    for (ConnectorFile relay : List.of(cdc(), polling())) {
      assertThatThrownBy(() -> worker.rest().create(relay))
          .hasMessageContainingAll("HTTP 400", "JDBC driver", "Hint");
    }
  }

  private void installBesideNeighbours(String debezium) throws Exception {
    // Debezium 3.6 and the bundled version no longer have the mode "never".
    startNeighbours(debezium.startsWith("3.6.") ? "no_data" : "never");
    Map<String, String> before = changeAndRead("before");

    installSchemas();
    worker.installSlimArchive();
    worker.rest().create(cdc());
    worker.rest().create(polling());
    worker.rest().awaitRunning("outbox", TIMEOUT);
    write(SHOP, "outbox_write", "order", 1, 10);
    write(SHOP, "outbox_write", "order", 11, 20);
    write(BILLING, "outbox_append", "invoice", 1, 20);

    assertDelivered("order", 20);
    assertDelivered("invoice", 20);
    assertThat(changeAndRead("later")).isEqualTo(before);
    assertThat(before.values()).allMatch(record -> record.contains(debezium));
    assertThat(NEIGHBOURS).allMatch(name -> worker.rest().status(name).running());
    assertThat(worker.sql(SHOP, "SELECT possible_gap FROM outbox_status")).containsOnlyNulls();
  }

  private void startNeighbours(String oldSnapshotMode) throws Exception {
    worker.stack().postgres().createDatabase(SHOP);
    worker.sql(SHOP, "CREATE ROLE debezium LOGIN SUPERUSER PASSWORD '%s'".formatted(PASSWORD));
    worker.sql(
        SHOP,
        "CREATE TABLE customers (id int PRIMARY KEY, note text, credit numeric(8, 2), since date);"
            + " CREATE PUBLICATION dbz_publication FOR ALL TABLES");
    worker.stack().broker().createTopic("manual_topics.public.customers", 1);
    for (ConnectorFile neighbour :
        List.of(
            neighbour("plain"),
            neighbour("extract_key")
                .with("transforms", "key")
                .with("transforms.key.type", "org.apache.kafka.connect.transforms.ExtractField$Key")
                .with("transforms.key.field", "id"),
            withoutTopicCreation(neighbour("manual_topics")),
            neighbour("file_secret").with("database.password", worker.fileReference(PASSWORD)),
            neighbour("old_settings").with("snapshot.mode", oldSnapshotMode))) {
      worker.rest().create(neighbour);
    }
    NEIGHBOURS.forEach(name -> worker.rest().awaitRunning(name, TIMEOUT));
    Wait.require(
        "the neighbours to stream",
        TIMEOUT,
        () ->
            worker.sql(SHOP, "SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'").size()
                == NEIGHBOURS.size());
  }

  private ConnectorFile neighbour(String name) {
    return worker.withLiteralLogin(
        ConnectorFile.parse(
            """
            {"name": "NAME", "config": {
              "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
              "plugin.name": "pgoutput",
              "slot.name": "NAME",
              "topic.prefix": "NAME",
              "table.include.list": "public.customers",
              "topic.creation.default.replication.factor": "1",
              "topic.creation.default.partitions": "1"}}
            """
                .replace("NAME", name)),
        SHOP,
        "debezium",
        PASSWORD);
  }

  private static ConnectorFile withoutTopicCreation(ConnectorFile connector) {
    return without("topic.creation.", connector);
  }

  private static ConnectorFile without(String prefix, ConnectorFile connector) {
    ConnectorFile changed = connector;
    for (String key : connector.keys()) {
      changed = key.startsWith(prefix) ? changed.without(key) : changed;
    }
    return changed;
  }

  /** Inserts the same row again, and returns each neighbour's record without times and LSNs. */
  private Map<String, String> changeAndRead(String word) throws SQLException {
    String note = "note-" + word;
    worker.sql(SHOP, "DELETE FROM customers");
    worker.sql(SHOP, "INSERT INTO customers VALUES (1, '%s', 12.5, '2026-01-31')".formatted(note));
    Map<String, String> records = new TreeMap<>();
    for (String name : NEIGHBOURS) {
      List<String> all = worker.readUntil(name + ".public.customers", note);
      records.put(name, all.getLast().replace(note, "").replaceAll(VARYING, ""));
    }
    return records;
  }

  private void installSchemas() throws SQLException {
    worker.stack().postgres().createDatabase(BILLING);
    try (Connection shop = worker.connect(SHOP);
        Connection billing = worker.connect(BILLING)) {
      SchemaScripts.OUTBOX.apply(shop);
      SchemaScripts.ADMIN.apply(shop);
      SchemaScripts.OUTBOX.apply(billing);
      SchemaScripts.ROLES.apply(billing);
    }
    worker.sql(
        SHOP,
        ("CREATE ROLE cdc LOGIN REPLICATION PASSWORD '%1$s' IN ROLE outbox_relay;"
                + " CREATE ROLE poller LOGIN PASSWORD '%1$s' IN ROLE outbox_poller")
            .formatted(PASSWORD));
  }

  private ConnectorFile cdc() {
    return worker.withLiteralLogin(
        worker.preset("outbox-cdc-no-overrides.json"), SHOP, "cdc", PASSWORD);
  }

  private ConnectorFile polling() throws Exception {
    return worker
        .withLiteralLogin(worker.preset("outbox-polling-no-overrides.json"), BILLING, "poller", "")
        .with("database.password", worker.fileReference(PASSWORD));
  }

  private void write(String database, String function, String type, int first, int last)
      throws SQLException {
    worker.sql(
        database,
        ("SELECT %s('%s', 'a', 'Placed', jsonb_build_object('n', n), '{\"tenant\": \"007\"}',"
                + " lpad(n::text, 32, '0')::uuid) FROM generate_series(%d, %d) AS n")
            .formatted(function, type, first, last));
  }

  private void assertDelivered(String type, int count) {
    String record =
        "a {\"n\": %1$d} [eventId=ID, eventType=Placed, id=ID, tenant=007]"
            .replace("ID", "00000000-0000-0000-0000-%1$012d");
    assertThat(
            worker.readUntil(type + ".events", "{\"n\": %d}".formatted(count)).stream().distinct())
        .containsExactlyElementsOf(
            IntStream.rangeClosed(1, count).mapToObj(record::formatted).toList());
  }

  /** Debezium has read the events and Connect keeps committing, but their topic is missing. */
  private void killWithUnacknowledgedEvents() throws Exception {
    ConnectWorker process = worker.stack().connect().worker(0);
    worker.rest().delete("outbox");
    Wait.require("the slot to be released", TIMEOUT, () -> slot("active::text").equals("false"));
    worker
        .rest()
        .create(
            withoutTopicCreation(cdc())
                .with("heartbeat.interval.ms", "500")
                .with("status.update.interval.ms", "200"));
    String start = worker.sql(SHOP, "SELECT pg_current_wal_insert_lsn()").get(0);
    Wait.require("heartbeats to advance the slot", TIMEOUT, () -> hasConfirmed(start));

    write(SHOP, "outbox_write", "refund", 1, 10);
    String committed = worker.sql(SHOP, "SELECT pg_current_wal_insert_lsn()").get(0);
    write(SHOP, "outbox_write", "refund", 11, 20);
    Wait.require(
        "the producer to wait for the topic",
        TIMEOUT,
        () -> Files.readString(process.logFile()).contains("refund.events=UNKNOWN_TOPIC"));
    Set<String> statusUpdates = new HashSet<>();
    Wait.require(
        "20 status updates of the replication stream",
        TIMEOUT,
        () -> {
          statusUpdates.add(
              slot("(SELECT reply_time FROM pg_stat_replication WHERE pid = active_pid)"));
          return statusUpdates.size() >= 20;
        });
    process.kill();

    assertThat(hasConfirmed(committed)).isFalse();
    worker.stack().broker().createTopic("refund.events", 1);
    process.start();
    assertDelivered("refund", 20);
    Wait.require("the slot to pass the events", TIMEOUT, () -> hasConfirmed(committed));
    assertThat(worker.sql(SHOP, "SELECT possible_gap FROM outbox_status")).containsOnlyNulls();
  }

  private boolean hasConfirmed(String lsn) throws SQLException {
    return slot("(confirmed_flush_lsn >= '%s')::text".formatted(lsn)).equals("true");
  }

  private String slot(String expression) throws SQLException {
    return worker
        .sql(
            SHOP,
            "SELECT %s FROM pg_replication_slots WHERE slot_name = 'outbox'".formatted(expression))
        .get(0);
  }
}

package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresCdcStore;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.postgresql.internal.Positions;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.process.Wait;
import org.postgresql.PGConnection;

/** The connector delivers from the table while it has no slot, and creates the slot again. */
@Tag("ci")
class TableRowsIT {

  private static final String ROWS = "SELECT payload FROM outbox ORDER BY position";

  private CdcDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @AfterEach
  void drop() throws SQLException {
    database.close();
  }

  @Test
  void should_publish_the_rows_of_a_lost_slot_before_newer_events() throws Exception {
    database.dropSlots();
    database.write("outbox_write", 1, 2_200); // more than one query finds
    database.write("outbox_append", 2_201, 2_201);
    database.write("outbox_write", 2_202, 2_210);
    database.install();
    database.write("outbox_write", 2_211, 2_220);

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(2_220)).isEqualTo(range(1, 2_220));
      task.pollUntil(() -> database.pending().isEmpty());
      assertThat(database.texts(ROWS)).containsExactly("2201");
      assertThat(database.status("coalesce(problem, possible_gap)")).isNull();
    }
  }

  /**
   * A trigger stops the task after it has found the slot missing, while it registers. The task has
   * no transaction ID at that point, so the creation of the slot does not wait for it.
   */
  @Test
  void should_report_no_gap_if_install_creates_the_slot_while_the_task_connects() throws Exception {
    String isStopped = "SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND NOT granted";
    database.dropSlots();
    database.run(
        "CREATE FUNCTION stop() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END'",
        "CREATE TRIGGER stop BEFORE UPDATE ON outbox_registry EXECUTE FUNCTION stop()",
        "SELECT pg_advisory_lock(1)");
    CompletableFuture<DrivenCdcTask> starting =
        CompletableFuture.supplyAsync(() -> new DrivenCdcTask(database.settings()));
    Wait.require("the task to register", DrivenCdcTask.TIMEOUT, () -> database.has(isStopped));

    database.run(
        "SELECT pg_create_logical_replication_slot('outbox', 'pgoutput')",
        "SELECT outbox_use_slots('outbox')");
    assertThat(database.has(isStopped)).isTrue();
    database.run("SELECT pg_advisory_unlock(1)");

    try (DrivenCdcTask task = starting.get(1, TimeUnit.MINUTES)) {
      database.write("outbox_write", 1, 3);

      assertThat(task.await(3)).isEqualTo(range(1, 3));
      assertThat(database.status("possible_gap")).isNull();
    }
  }

  @Test
  void should_accept_the_configuration_and_create_a_missing_slot() throws Exception {
    database.dropSlots();
    database.write("outbox_write", 1, 3);
    assertThat(CdcValidationIT.errors(database.settings())).isEmpty();

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      database.awaitStreaming(task);
      database.write("outbox_write", 4, 4);

      assertThat(task.await(4)).isEqualTo(range(1, 4));
      assertThat(database.status("coalesce(problem, possible_gap)")).isNull();
    }
  }

  @Test
  void should_release_a_slot_that_is_dropped_for_good_and_report_its_progress_without_it()
      throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      task.await(0);
      giveUpSlot(task);
      assertThat(CdcValidationIT.errors(database.settings())).isEmpty();

      task.topics = record -> ChangeEvents.isHeartbeat(record) ? record.topic() : null;
      task.confirms = false;
      database.write("outbox_write", 1, 1);
      String isDelivered =
          "now() - relay_delay > '%s'".formatted(database.texts("SELECT clock_timestamp()").get(0));
      task.await(1);
      int heartbeats = task.heartbeats;
      task.pollUntil(() -> task.heartbeats > heartbeats + 3);
      assertThat(database.status(isDelivered)).isEqualTo("f");

      task.topics = SourceRecord::topic;
      task.acknowledge(task.held.get(0));
      task.pollUntil(() -> "t".equals(database.status(isDelivered)));
      task.pollUntil(() -> database.pending().isEmpty());
      assertThat(task.payloads).containsExactly(1);
      assertThat(database.texts("SELECT slot_name FROM pg_replication_slots")).isEmpty();
      assertThat(database.status("problem_code")).isEqualTo("slot_dropped");

      database.install();
      database.awaitStreaming(task);
      assertThat(database.status("coalesce(problem, possible_gap)")).isNull();
    }
  }

  @Test
  @Tag("extended")
  void should_continue_a_backlog_after_the_server_has_ended_its_connections() throws Exception {
    database.write("outbox_write", 1, 5_000);
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      task.pollUntil(() -> !task.payloads.isEmpty());
      database.disconnectRelay();

      assertThat(task.await(5_000)).isEqualTo(range(1, 5_000));
      assertThat(task.count("sessions-opened-total")).isEqualTo(2);
    }
  }

  private void giveUpSlot(DrivenCdcTask task) throws Exception {
    database.run("SELECT outbox_give_up_slots('outbox')");
    task.pollUntil(() -> !database.has("SELECT 1 FROM pg_replication_slots WHERE active"));
    database.run(
        "SELECT pg_drop_replication_slot('outbox')", "SELECT outbox_give_up_slots('outbox')");
  }

  @Test
  void should_end_a_page_by_the_size_of_its_rows_as_text() throws Exception {
    database.dropSlots();
    database.write("outbox_write", 1, 100);
    database.run(
        "SELECT outbox_write('o', 'a', 'E', to_jsonb(repeat('x', 890000))) FROM generate_series(1, 9)");

    PendingStore.Page page = readFirstPage();

    assertThat(page.until()).isEqualTo(100);
    assertThat(page.rows()).hasSize(100);
  }

  @Test
  void should_send_all_large_rows_that_share_a_position() throws Exception {
    for (int i = 0; i < 25; i++) {
      database.run(
          "ALTER SEQUENCE outbox_position_seq RESTART",
          "SELECT outbox_write('o', 'a' || %d, 'E', to_jsonb(repeat('x', 890000)))".formatted(i));
    }
    database.write("outbox_write", 1, 1);

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(26)).hasSize(26).endsWith(1);
    }
  }

  @Test
  @Tag("extended")
  void should_read_only_the_rows_of_a_page_from_a_table_without_statistics() throws Exception {
    database.run("ALTER TABLE outbox SET (autovacuum_enabled = off)");
    database.dropSlots();
    database.run("ALTER TABLE outbox DISABLE TRIGGER outbox_order"); // It reads the rows too.
    database.write("outbox_write", 1, 30_000);
    String read =
        "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = 'outbox'";

    assertThat(readFirstPage().rows()).hasSize(125);

    Wait.require(
        "the counters of that session",
        Duration.ofSeconds(30),
        () -> Long.parseLong(database.texts(read).get(0)) >= 125);
    assertThat(Long.parseLong(database.texts(read).get(0))).isLessThan(10_000);
  }

  private PendingStore.Page readFirstPage() throws SQLException {
    try (CdcStore store = new PostgresCdcStore(new CdcConfig(database.settings()), null)) {
      return store
          .pendingRows()
          .page(
              store.register().outboxes().getFirst(),
              Positions.Scan.after(0),
              PendingStore.Content.WAITING_EVENTS);
    }
  }

  @Test
  void should_publish_them_after_older_events_that_wait_in_the_slot() throws Exception {
    database.write("outbox_write", 1, 3);
    database.run("ALTER PUBLICATION outbox DROP TABLE outbox");
    database.write("outbox_write", 4, 6);
    database.install();
    database.write("outbox_write", 7, 9);

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(9)).isEqualTo(range(1, 9));
    }
  }

  /** Creating a slot waits for two generations of transactions, and the third spans it. */
  @Test
  void should_publish_each_row_once_when_transactions_span_the_creation_of_the_slot()
      throws Exception {
    database.dropSlots();
    try (Connection first = open(1);
        Connection creator = database.connect()) {
      CompletableFuture<Void> creation = CompletableFuture.runAsync(() -> install(creator));
      awaitWaitingFor(first);
      try (Connection second = open(2)) {
        first.commit();
        awaitWaitingFor(second);
        try (Connection third = open(3)) {
          second.commit();
          creation.get();
          try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
            assertThat(task.await(2)).containsExactly(1, 2);
            CdcDatabase.write(third, "outbox_write", 4, 4);
            third.commit();

            assertThat(task.await(4)).containsExactly(1, 2, 3, 4);
            task.pollUntil(() -> !database.has(ROWS));
          }
        }
      }
    }
  }

  private Connection open(int payload) throws SQLException {
    Connection connection = database.connect();
    connection.setAutoCommit(false);
    CdcDatabase.write(connection, "outbox_write", payload, payload);
    return connection;
  }

  private static void install(Connection connection) {
    try {
      SchemaScripts.ADMIN.apply(connection);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private void awaitWaitingFor(Connection writer) throws SQLException {
    String blocked =
        "SELECT 1 FROM pg_stat_activity WHERE %d = ANY (pg_blocking_pids(pid))"
            .formatted(writer.unwrap(PGConnection.class).getBackendPID());
    Wait.require("the slot to wait", DrivenCdcTask.TIMEOUT, () -> database.has(blocked));
  }

  @Test
  void should_publish_each_row_through_the_shard_of_its_aggregate() throws Exception {
    Assumptions.assumeTrue(database.server().major() >= 15, "shards need row filters");
    database.run("SELECT outbox_give_up_slots('outbox')");
    database.dropSlots();
    database.run("SELECT outbox_create('public', 'outbox', shards => 2)");
    database.write("outbox_write", 1, 7); // one for each aggregate
    database.install("SET outbox.shards = 2");
    database.write("outbox_write", 8, 14);
    List<Integer> all = new ArrayList<>();

    for (String shard : List.of("outbox_2_0", "outbox_2_1")) {
      try (DrivenCdcTask task =
          new DrivenCdcTask(database.settings("slot.name", shard, "publication.name", shard))) {
        List<Integer> payloads = task.await(2);
        List<Integer> older = payloads.stream().filter(n -> n <= 7).map(n -> n + 7).toList();
        assertThat(payloads).isSorted().endsWith(older.toArray(Integer[]::new));
        all.addAll(payloads);
      }
    }
    assertThat(all).containsExactlyInAnyOrderElementsOf(range(1, 14));
  }
}

package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.change.Flag;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresCdcStore;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.process.Wait;
import org.postgresql.PGConnection;

@Tag("ci")
class FallbackRowsIT {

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
  void should_publish_flagged_rows_before_newer_events_and_leave_the_others() throws Exception {
    database.dropSlots();
    database.write("outbox_write", 1, 1200); // more than one query finds
    database.write("outbox_append", 5000, 5000);
    database.write("outbox_emit", 1201, 1210);
    database.install();
    database.write("outbox_write", 1211, 1220);

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(1220)).isEqualTo(range(1, 1220));
      assertThat(database.texts(ROWS)).containsExactly("5000");
      assertThat(task.count("fallback-rows-total")).isEqualTo(1210);
      assertThat(database.status("problem")).contains("1 unpublished rows", "Resend");
    }
  }

  @Test
  void should_end_a_page_by_the_size_of_its_rows_as_text() throws Exception {
    database.dropSlots();
    database.write("outbox_write", 1, 100);
    database.run(
        "SELECT outbox_write('o', 'a', 'E', to_jsonb(repeat('x', 890000))) FROM generate_series(1, 6)");
    database.install();

    try (CdcStore store = new PostgresCdcStore(new CdcConfig(database.settings()), null)) {
      store.register();
      List<Flag> flags = store.fallbackRows().flags(0).flags();

      assertThat(flags).hasSize(106);
      assertThat(store.fallbackRows().page(flags.get(0).table(), flags))
          .isEqualTo(flags.subList(0, 104));
    }
  }

  @Test
  @Tag("extended")
  void should_read_only_the_rows_of_a_page_from_a_table_without_statistics() throws Exception {
    database.run("ALTER TABLE outbox SET (autovacuum_enabled = off)");
    database.dropSlots();
    database.write("outbox_write", 1, 30_000);
    database.install();
    String counter = "SELECT %s FROM pg_stat_user_indexes WHERE indexrelname = '%s'";

    try (CdcStore store = new PostgresCdcStore(new CdcConfig(database.settings()), null)) {
      store.register();
      List<Flag> flags = store.fallbackRows().flags(0).flags();
      assertThat(store.fallbackRows().read(flags.get(0).table(), flags, Position.NONE))
          .hasSize(512);
    }

    Wait.require(
        "the counters of that session",
        Duration.ofSeconds(30),
        () ->
            database.texts(counter.formatted("idx_tup_read >= 512", "outbox_pkey")).contains("t"));
    assertThat(database.texts(counter.formatted("idx_tup_read < 10000", "outbox_unpublished")))
        .containsExactly("t");
  }

  @Test
  void should_publish_them_after_older_events_that_wait_in_the_slot() throws Exception {
    database.write("outbox_write", 1, 3);
    database.run("ALTER PUBLICATION outbox DROP TABLE outbox");
    database.write("outbox_write", 4, 6);
    database.install();
    database.write("outbox_write", 7, 9);
    assertThat(database.texts(ROWS)).containsExactly("4", "5", "6");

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
            assertThat(task.count("fallback-rows-total")).isEqualTo(3);
            assertThat(database.texts(ROWS)).isEmpty();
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

  @Test
  void should_not_trust_the_positions_of_a_dump_from_another_cluster() throws Exception {
    database.dropSlots();
    database.write("outbox_write", 1, 2);
    database.install();
    database.write("outbox_write", 3, 3);
    database.run(
        "UPDATE outbox_fallback SET lsn = pg_current_wal_insert_lsn(), system_identifier = 1");

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(3)).containsExactly(1, 2, 3);
    }
  }
}

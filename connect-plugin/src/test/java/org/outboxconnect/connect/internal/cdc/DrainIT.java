package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.stack.process.Wait;

/** A backlog comes from the table, and the slot skips it, unless the WAL can have more events. */
@Tag("extended")
class DrainIT {

  private static final int BACKLOG = 20_500;
  private static final String INSERT =
      "INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload) VALUES (gen_random_uuid(), 'order', 'b', 'E', '0');";

  @AutoClose private CdcDatabase database;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
  }

  @Test
  @Tag("ci")
  void should_read_a_backlog_from_the_table_and_advance_the_slot() throws Exception {
    database.write("outbox_write", 1, BACKLOG);
    String end = database.texts("SELECT pg_current_wal_flush_lsn()").get(0);
    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      task.confirms = false;
      task.pollUntil(() ->
          database.has(
              "SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn >= '%s'"
                  .formatted(end)));
      assertThat(fromTable(task)).isEqualTo(BACKLOG);

      task.pollUntil(() -> database.has("SELECT 1 FROM outbox_baselines WHERE baseline < 1e18"));
      database.write("outbox_write", BACKLOG + 1, BACKLOG + 1);

      assertThat(task.await(BACKLOG + 1)).isEqualTo(range(1, BACKLOG + 1));
      assertThat(fromTable(task)).isEqualTo(BACKLOG);
      assertThat(database.status("concat(problem, possible_gap)")).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "outbox|DELETE FROM outbox",
        "outbox|UPDATE outbox SET published_at = now()",
        "outbox|SET CONSTRAINTS ALL IMMEDIATE; TRUNCATE outbox",
        "outbox|SET LOCAL session_replication_role = replica; DELETE FROM outbox",
        "other|SELECT"
      })
  void should_stream_a_backlog_beside_an_event_that_only_the_slot_supplies(String removal)
      throws Exception {
    String[] tableAndStatement = removal.split("\\|", 2);
    if (tableAndStatement[0].equals("other")) {
      database.run(
          "SELECT outbox_create('public', 'other', 'another_slot', 'another')",
          "ALTER PUBLICATION outbox ADD TABLE other");
    }
    database.run(INSERT.formatted(tableAndStatement[0]) + tableAndStatement[1]);
    database.write("outbox_write", 1, BACKLOG);

    try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      assertThat(task.await(BACKLOG + 1)).isEqualTo(range(0, BACKLOG));
      assertThat(fromTable(task)).isZero();
    }
  }

  @Test
  void should_not_skip_a_removal_that_commits_during_the_drain() throws Exception {
    try (Connection direct = database.connect()) {
      direct.setAutoCommit(false);
      CdcDatabase.run(direct, INSERT.formatted("outbox") + "DELETE FROM outbox");
      database.write("outbox_write", 1, BACKLOG);
      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        task.pollUntil(() -> !task.payloads.isEmpty());
        direct.commit();

        assertThat(task.await(BACKLOG + 1).stream().sorted()).isEqualTo(range(0, BACKLOG));
        assertThat(fromTable(task)).isEqualTo(BACKLOG);
      }
    }
  }

  @Test
  void should_stream_a_backlog_under_exactly_once() throws Exception {
    database.write("outbox_write", 1, BACKLOG);

    try (DrivenCdcTask task =
        new DrivenCdcTask(database.settings("exactly.once.support", "required"))) {
      assertThat(task.await(BACKLOG)).isEqualTo(range(1, BACKLOG));
      assertThat(fromTable(task)).isZero();
    }
  }

  /** Only the index of the aggregates is read whole, for the filter in the task's memory. */
  @Test
  void should_start_and_drain_without_reading_the_held_events() throws Exception {
    int held = 60_000;
    Map<String, String> settings = parking("heartbeat.interval.ms", "2000");
    database.run(
        "ALTER TABLE outbox SET (autovacuum_enabled = off)",
        """
        INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload)
        SELECT gen_random_uuid(), 'order', 'held' || n, 'E', '0' FROM generate_series(1, %d) AS n
        """
            .formatted(held),
        "SELECT outbox_cdc_held_begin('outbox', md5('')::uuid)",
        """
        SELECT outbox_cdc_hold('outbox', md5('')::uuid, jsonb_agg(jsonb_build_object(
          'id', id, 'table_name', 'public.outbox', 'hash', hashtextextended(aggregate_id, 0), 'topic', 't', 'state', 'parked',
          'names', '{}', 'types', '{}', 'texts', '{}', 'position', position)))
        FROM outbox GROUP BY position / 2000
        """,
        "SELECT pg_replication_slot_advance('outbox', pg_current_wal_flush_lsn())");
    try (DrivenCdcTask task = new DrivenCdcTask(settings)) {
      task.pollUntil(() ->
          database.has(
              "SELECT 1 FROM outbox_baselines WHERE baseline < 1e18 AND held_until = " + held));
    }
    database.write("outbox_write", 1, BACKLOG);
    database.run("VACUUM ANALYZE outbox, outbox_held");
    long heldBefore = rowsRead("outbox_held");
    long outboxBefore = rowsRead("outbox");

    try (DrivenCdcTask task = new DrivenCdcTask(settings)) {
      task.await(BACKLOG);
      task.pollUntil(() -> database.has("SELECT 1 FROM outbox_baselines WHERE baseline < 1e18"));
      database.write("outbox_write", BACKLOG + 1, BACKLOG + 1);

      assertThat(task.await(BACKLOG + 1)).isEqualTo(range(1, BACKLOG + 1));
      assertThat(fromTable(task)).isEqualTo(BACKLOG);
    }
    long outboxRows = rowsRead("outbox") - outboxBefore;
    long heldRows = rowsRead("outbox_held") - heldBefore;
    assertThat(heldRows).isLessThan(held);
    assertThat(outboxRows).isBetween((long) BACKLOG, 4L * BACKLOG + held);
  }

  private Map<String, String> parking(String... keysAndValues) {
    Map<String, String> settings = database.settings(keysAndValues);
    settings.putAll(
        Map.of(
            "producer.override.interceptor.classes", "org.outboxconnect.connect.OutboxInterceptor",
            "transforms", "guard,outbox",
            "transforms.guard.type", "org.outboxconnect.smt.OutboxGuard",
            "transforms.guard.on.violation", "park",
            "transforms.guard.payload.max.bytes", "4096",
            "transforms.outbox.table.field.event.key", "aggregate_id",
            "transforms.outbox.route.by.field", "aggregate_type",
            "transforms.outbox.route.topic.replacement", "${routedByValue}.events"));
    return settings;
  }

  /** A connection reports its statistics at the latest when it ends. */
  private long rowsRead(String table) throws SQLException {
    Wait.require(
        "the relay to disconnect",
        DrivenCdcTask.TIMEOUT,
        () ->
            !database.has(
                "SELECT 1 FROM pg_stat_activity WHERE usename = 'relay' AND datname = current_database()"));
    database.run("SELECT pg_stat_force_next_flush()");
    return Long.parseLong(
        database
            .texts(
                "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = '%s'"
                    .formatted(table))
            .get(0));
  }

  private static long fromTable(DrivenCdcTask task) {
    return task.events.stream()
        .filter(record -> ((CdcEvent) record).source() == CdcEvent.Source.TABLE)
        .count();
  }
}

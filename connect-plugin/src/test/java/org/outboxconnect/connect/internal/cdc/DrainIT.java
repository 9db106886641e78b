package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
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
  private static final int SHARDED_BACKLOG = 50_000;
  private static final String INSERT =
      "INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload) VALUES (gen_random_uuid(), 'order', 'b', 'E', '0');";

  private static final String WRITE = "SELECT outbox_write('order', '%s', 'E', to_jsonb(%d))";
  private static final String WRITE_BACKLOG =
      "SELECT count(outbox_write('order', 'a' || n %% 16, 'E', to_jsonb(n))) FROM generate_series(%d, %d) AS n";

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
      task.pollUntil(() -> !task.payloads.isEmpty());
      assertThat(database.status("problem")).as("during the drain").isNull();
      task.pollUntil(() ->
          database.has(
              "SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn >= '%s'"
                  .formatted(end)));
      assertThat(fromTable(task)).isEqualTo(BACKLOG);

      task.pollUntil(this::hasReturnedToSlot);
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
        "outbox|SET CONSTRAINTS ALL IMMEDIATE; ALTER TABLE outbox DISABLE TRIGGER outbox_removed_by_delete; DELETE FROM outbox",
        "outbox|SET CONSTRAINTS ALL IMMEDIATE; ALTER TABLE outbox DISABLE TRIGGER outbox_order",
        "outbox|ALTER SEQUENCE outbox_position_seq CACHE 100",
        "other|SELECT"
      })
  void should_stream_a_backlog_if_the_table_can_lack_an_event_or_the_order(String change)
      throws Exception {
    String[] tableAndStatement = change.split("\\|", 2);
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

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DROP TABLE late",
        "TRUNCATE late",
        "ALTER TABLE late DISABLE TRIGGER outbox_removed_by_update; UPDATE late SET published_at = now();"
            + " ALTER TABLE late ENABLE ALWAYS TRIGGER outbox_removed_by_update"
      })
  void should_not_skip_the_event_of_a_partition_that_is_newer_than_the_slot(String removal)
      throws Exception {
    database.dropSlots(); // A new slot would inherit their age, which precedes the triggers.
    database.run("SELECT outbox_create_partitioned('public', 'daily', 1, 'daily', 'daily')");
    database.install("SET outbox.table_name = daily");
    database.run(
        "CREATE TABLE late PARTITION OF daily FOR VALUES FROM ('2100-01-01') TO ('2100-01-02')",
        "INSERT INTO daily (id, aggregate_type, aggregate_id, event_type, payload, created_at)"
            + " VALUES (gen_random_uuid(), 'order', 'b', 'E', '0', '2100-01-01 12:00')",
        removal);
    database.write("daily_append", 1, BACKLOG);

    try (DrivenCdcTask task =
        new DrivenCdcTask(database.settings("slot.name", "daily", "publication.name", "daily"))) {
      assertThat(task.await(BACKLOG + 1).stream().sorted()).isEqualTo(range(0, BACKLOG));
      assertThat(fromTable(task)).isEqualTo(removal.startsWith("ALTER") ? 0 : BACKLOG);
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
  void should_not_skip_a_truncated_row_that_an_old_snapshot_hides() throws Exception {
    database.write("outbox_write", 1, BACKLOG);
    try (Connection old = database.connect();
        DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
      task.pollUntil(() -> !task.payloads.isEmpty());
      CdcDatabase.run(old, "BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT 1");
      database.write("outbox_write", BACKLOG + 1, BACKLOG + 1);
      CdcDatabase.run(old, "TRUNCATE outbox", "COMMIT");

      task.pollUntil(() -> task.payloads.contains(BACKLOG + 1));

      assertThat(fromTable(task)).isPositive();
      assertThat(task.payloads.stream().distinct().toList()).isEqualTo(range(1, BACKLOG + 1));
    }
  }

  /** No heartbeat comes in time to notice the change. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER TABLE outbox DISABLE TRIGGER outbox_order",
        "ALTER SEQUENCE outbox_position_seq CACHE 100",
        "SELECT setval('outbox_position_seq', 15000)"
      })
  void should_take_the_order_from_the_slot_if_a_doubt_begins_during_the_drain(String change)
      throws Exception {
    database.write("outbox_write", 1, BACKLOG);
    try (Connection slow = database.connect();
        DrivenCdcTask task =
            new DrivenCdcTask(database.settings("heartbeat.interval.ms", "30000"))) {
      task.pollUntil(() -> !task.payloads.isEmpty());
      database.run(change);
      CdcDatabase.run(slow, "BEGIN", WRITE.formatted("a0", BACKLOG + 2));
      database.run(WRITE.formatted("a0", BACKLOG + 1));
      CdcDatabase.run(slow, "COMMIT");

      task.pollUntil(() -> new HashSet<>(task.payloads).size() == BACKLOG + 2);

      assertThat(task.payloads.stream().distinct().toList()).endsWith(BACKLOG + 1, BACKLOG + 2);
      assertThat(fromTable(task)).isGreaterThanOrEqualTo(BACKLOG);
    }
  }

  /** The simulation also kills the task between any two calls of a switch or an advance. */
  @Test
  void should_lose_and_reorder_nothing_if_a_shard_is_killed_in_each_phase_beside_writers()
      throws Exception {
    database.run("SELECT outbox_give_up_slots('outbox')");
    database.dropSlots();
    database.run(
        "SELECT outbox_create('public', 'outbox', shards => 2)",
        "CREATE TABLE commits (number serial, payload integer)");
    database.install("SET outbox.shards = 2");
    List<Map<String, String>> shards =
        Stream.of("outbox_2_0", "outbox_2_1")
            .map(shard -> parking("slot.name", shard, "publication.name", shard))
            .toList();
    for (Map<String, String> shard : shards) {
      runAndKill(shard, task -> task.heartbeats > 0);
    }
    database.run(
        "SELECT outbox_write('order', 'parked' || n % 8, 'E', to_jsonb(repeat('x', CASE WHEN n <= 8 THEN 5000 ELSE 1 END))) FROM generate_series(1, 16) AS n",
        WRITE_BACKLOG.formatted(1, SHARDED_BACKLOG));
    String end = database.texts("SELECT pg_current_wal_flush_lsn()").get(0);
    AtomicInteger last = new AtomicInteger(SHARDED_BACKLOG);
    AtomicBoolean isWriting = new AtomicBoolean(true);
    List<Integer> delivered = new ArrayList<>();

    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<?>> writers =
          Stream.<Future<?>>generate(() -> threads.submit(() -> write(last, isWriting)))
              .limit(2)
              .toList();
      try {
        for (Map<String, String> shard : shards) {
          String ofShard = " AND slot_name = '%s'".formatted(shard.get("slot.name"));
          String switched = "SELECT 1 FROM outbox_baselines WHERE baseline > 1e18" + ofShard;
          String advanced =
              "SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn >= '%s'".formatted(end)
                  + ofShard;
          delivered.addAll(runAndKill(shard, task -> database.has(switched)));
          delivered.addAll(runAndKill(shard, task -> fromTable(task) > 3_000));
          assertThat(database.has(advanced)).isFalse();
          delivered.addAll(runAndKill(shard, task -> database.has(advanced)));
          delivered.addAll(runAndKill(shard, task -> !database.has(switched)));
        }
      } finally {
        isWriting.set(false);
      }
      for (Future<?> writer : writers) {
        writer.get();
      }
    }
    for (Map<String, String> shard : shards) {
      try (DrivenCdcTask task = new DrivenCdcTask(shard)) {
        task.pollUntil(() ->
            database.has(
                "SELECT 1 FROM outbox_cdc_waiting('%s', 'outbox', 0, 1000000, '{}', 1000000) WHERE positions = '{}'"
                    .formatted(shard.get("slot.name"))));
        delivered.addAll(task.payloads);
      }
    }

    List<Integer> first = delivered.stream().distinct().toList();
    assertThat(first.stream().sorted()).isEqualTo(range(1, last.get()));
    for (int aggregate : range(0, 15)) {
      assertThat(first.stream().filter(n -> n <= SHARDED_BACKLOG && n % 16 == aggregate))
          .isSorted();
    }
    assertThat(first.stream().filter(n -> n > SHARDED_BACKLOG).map(String::valueOf))
        .isNotEmpty()
        .isEqualTo(database.texts("SELECT payload FROM commits ORDER BY number"));
    assertThat(database.texts("SELECT count(*) FROM outbox_held")).containsExactly("16");
  }

  /** Appends before it takes the aggregate's lock, so that the other writer can overtake it. */
  private Void write(AtomicInteger last, AtomicBoolean isWriting) throws SQLException {
    try (Connection connection = database.connect()) {
      while (isWriting.get()) {
        int payload = last.incrementAndGet();
        CdcDatabase.run(
            connection,
            "BEGIN",
            WRITE.formatted("live", payload),
            "SELECT pg_sleep(random() / 50)",
            "LOCK TABLE commits",
            "INSERT INTO commits (payload) VALUES (%d)".formatted(payload),
            "COMMIT");
      }
    }
    return null;
  }

  private interface Condition {
    boolean holds(DrivenCdcTask task) throws SQLException;
  }

  /** The task confirms nothing, so only a drain moves its slot. It also loses its connections. */
  private List<Integer> runAndKill(Map<String, String> settings, Condition until) throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(settings)) {
      task.confirms = false;
      task.pollUntil(() -> until.holds(task));
      database.run(
          "SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE usename = 'relay' AND datname = current_database()");
      return task.payloads;
    }
  }

  private boolean hasReturnedToSlot() throws SQLException {
    return database.has("SELECT 1 FROM outbox_baselines WHERE baseline < 1e18");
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
      task.pollUntil(this::hasReturnedToSlot);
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

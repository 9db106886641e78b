package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.connect.internal.cdc.DrivenCdcTask.range;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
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
import org.outboxconnect.stack.process.Wait;

/** A backlog comes from the table, and the slot skips it. */
@Tag("extended")
class DrainIT {

  private static final int BACKLOG = 20_500;
  private static final int SHARDED_BACKLOG = 50_000;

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

      task.pollUntil(() -> !task.payloads.isEmpty());
      assertThat(database.status("problem")).as("during the drain").isNull();
      task.pollUntil(() ->
          database.has(
              "SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn >= '%s'"
                  .formatted(end)));
      assertThat(task.eventsFromTable()).isEqualTo(BACKLOG);

      database.requireLiveStream(task);
      assertThat(task.await(BACKLOG)).isEqualTo(range(1, BACKLOG));
      assertThat(database.status("concat(problem, possible_gap)")).isEmpty();
    }
  }

  @Test
  void should_not_skip_a_removal_that_commits_during_the_drain() throws Exception {
    try (Connection direct = database.connect()) {
      direct.setAutoCommit(false);
      CdcDatabase.run(direct, WRITE.formatted("b", 0), "DELETE FROM outbox");
      database.write("outbox_write", 1, BACKLOG);
      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        task.pollUntil(() -> !task.payloads.isEmpty());
        direct.commit();

        assertThat(task.await(BACKLOG + 1).stream().sorted()).isEqualTo(range(0, BACKLOG));
      }
    }
  }

  /** No heartbeat comes in time to notice the change. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "ALTER SEQUENCE outbox_position_seq CACHE 100; ALTER SEQUENCE outbox_position_seq CACHE 1",
        "SELECT setval('outbox_position_seq', 15000)",
        "SELECT setval('outbox_position_seq', 1)"
      })
  void should_send_each_event_once_if_the_sequence_changes_during_the_drain(String change)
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

      task.pollUntil(() -> task.payloads.size() >= BACKLOG + 2 && database.pending().isEmpty());
      assertThat(task.payloads).filteredOn(n -> n <= BACKLOG).isEqualTo(range(1, BACKLOG));
      assertThat(task.payloads)
          .filteredOn(n -> n > BACKLOG)
          .containsExactly(BACKLOG + 1, BACKLOG + 2);
    }
  }

  /** The simulation also kills the task between any two calls of the database. */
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
          String advanced =
              "SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn >= '%s' AND slot_name = '%s'"
                  .formatted(end, shard.get("slot.name"));
          delivered.addAll(runAndKill(shard, task -> !task.payloads.isEmpty()));
          delivered.addAll(runAndKill(shard, task -> task.payloads.size() > 3_000));
          assertThat(database.has(advanced)).isFalse();
          delivered.addAll(runAndKill(shard, task -> database.has(advanced)));
          delivered.addAll(
              runAndKill(
                  shard,
                  task -> task.eventsFromTable() < task.events.size() || task.heartbeats > 10));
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
        delivered.addAll(task.await(0));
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

  private List<Integer> runAndKill(Map<String, String> settings, Condition until) throws Exception {
    try (DrivenCdcTask task = new DrivenCdcTask(settings)) {

      task.pollUntil(() -> until.holds(task));
      database.disconnectRelay();
      return task.payloads;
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
        """
        SELECT outbox_cdc_list_held('outbox', 'outbox', array_agg(position), array_agg(id),
          array_agg(hashtextextended(aggregate_id, 0)), array_agg('t'::text), array_agg('parked'::text), array_agg(NULL::text))
        FROM outbox GROUP BY position / 2000
        """);
    try (DrivenCdcTask task = new DrivenCdcTask(settings)) {
      task.pollUntil(
          () -> database.has("SELECT 1 WHERE outbox_cdc_held_until('outbox', 'outbox') = " + held));
    }
    database.write("outbox_write", 1, BACKLOG);
    database.run("VACUUM ANALYZE outbox, outbox_held");
    long heldBefore = rowsRead("outbox_held");
    long outboxBefore = rowsRead("outbox");

    try (DrivenCdcTask task = new DrivenCdcTask(settings)) {
      task.await(BACKLOG);
      task.pollUntil(() -> !database.senders().isEmpty());
      database.write("outbox_write", BACKLOG + 1, BACKLOG + 1);

      assertThat(task.await(BACKLOG + 1)).isEqualTo(range(1, BACKLOG + 1));
    }
    long outboxRows = rowsRead("outbox") - outboxBefore;
    long heldRows = rowsRead("outbox_held") - heldBefore;
    assertThat(heldRows).isLessThan(held);
    assertThat(outboxRows).isBetween((long) BACKLOG, 4L * BACKLOG + held);
  }

  private Map<String, String> parking(String... keysAndValues) {
    Map<String, String> settings = database.parking(keysAndValues);
    settings.put("transforms.guard.payload.max.bytes", "4096");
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
}

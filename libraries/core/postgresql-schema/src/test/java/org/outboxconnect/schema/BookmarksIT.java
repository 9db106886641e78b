package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scans that start at a bookmark, or stop at a limit, overlook nothing. */
@Tag("ci")
class BookmarksIT {

  private static final String FLAG_ONE =
      "SELECT outbox_flag_fallback('outbox', ARRAY[outbox_append('o', 'a', 'E', '1', id => id)], ARRAY[id], '{a}', false) FROM gen_random_uuid() AS id";

  private static final String RESTORE_OLD =
      """
      INSERT INTO outbox_copies SELECT '0/2', now(), 'outbox', 1, 0, 0, id,
        json_build_object('id', id, 'aggregate_type', 'o', 'aggregate_id', 'a', 'event_type', 'E', 'payload', 1, 'headers', '{}'::json)
      FROM gen_random_uuid() AS id;
      SELECT outbox_restore_shard('outbox', 'outbox', 1, 0, '0/3', NULL, NULL)
      """;

  private static final String STATUS = "SELECT problem_code, unfinished_check FROM outbox_status";

  @ParameterizedTest(name = "PostgreSQL {0}")
  @ValueSource(ints = {14, 18})
  void should_offer_every_committed_flag_in_a_seeded_sequence(int major) throws Exception {
    try (TestDatabase database = TestDatabase.withOutboxAndSlot(major);
        Connection writer = database.connect();
        Connection recovery = database.connect()) {
      database.run("ALTER TABLE outbox_fallback SET (autovacuum_enabled = off)");
      Backlog.FALLBACK.create(database, 2_000);
      Backlog.FALLBACK.drain(database);
      writer.setAutoCommit(false);
      recovery.setAutoCommit(false);
      Random random = new Random(major);
      int withBookmark = 0;
      for (int step = 0; step < 200; step++) {
        switch (random.nextInt(10)) {
          case 0 -> Sql.run(writer, FLAG_ONE);
          case 1 -> Sql.run(recovery, RESTORE_OLD);
          case 2 -> writer.commit();
          case 3, 4 -> recovery.commit();
          case 5 -> database.run(FLAG_ONE);
          case 6 -> CdcRelay.publishFallbackRows(database.admin());
          default -> CdcRelay.register(database.admin());
        }
        withBookmark +=
            database.texts("SELECT WHERE outbox_first_flag('outbox', 1, 0) > '0/2'").size();
        assertThat(
                database.texts("SELECT row_id FROM outbox_cdc_fallback('outbox', 'outbox', 1000)"))
            .as("step " + step)
            .isEqualTo(database.texts("SELECT id FROM outbox_fallback ORDER BY lsn, position"));
      }
      assertThat(withBookmark).isGreaterThan(10);
    }
  }

  @Test
  void should_pass_no_waiting_row_of_a_polled_outbox_in_a_seeded_sequence() throws Exception {
    String write = Backlog.write("outbox_write", 1);
    try (TestDatabase database = TestDatabase.withOutbox(18);
        Connection first = database.connect();
        Connection second = database.connect()) {
      database.run("SELECT outbox_polling_register('outbox')");
      first.setAutoCommit(false);
      second.setAutoCommit(false);
      Random random = new Random(1);
      Set<String> starts = new HashSet<>();
      for (int step = 0; step < 300; step++) {
        Connection writer = random.nextBoolean() ? first : second;
        switch (random.nextInt(6)) {
          case 0 -> Sql.run(writer, write);
          case 1 -> writer.commit();
          case 2 -> database.run(write);
          case 3 ->
              database.run("UPDATE outbox SET published_at = now() WHERE published_at IS NULL");
          default -> database.run("SELECT outbox_polling_register('outbox')");
        }
        starts.addAll(database.texts("SELECT outbox_first_waiting('outbox')"));
        assertThat(
                database.texts(
                    "SELECT position FROM outbox WHERE published_at IS NULL AND position < (SELECT outbox_first_waiting('outbox'))"))
            .as("step " + step)
            .isEmpty();
      }
      assertThat(starts).hasSizeGreaterThan(10);

      first.commit();
      second.commit();
      database.run(RESTORE_OLD);
      assertThat(
              database.texts(
                  "SELECT min(position) >= outbox_first_waiting('outbox') FROM outbox WHERE published_at IS NULL"))
          .as("after a restore")
          .containsExactly("t");
    }
  }

  @Tag("extended")
  @ParameterizedTest(name = "the backlog shrinks: {0}")
  @ValueSource(booleans = {true, false})
  void should_find_a_missed_row_behind_a_backlog(boolean shrinks) throws Exception {
    try (TestDatabase database = TestDatabase.withOutboxAndSlot(18)) {
      database.dropSlot();
      database.run(Backlog.write("outbox_write", 3_500), Backlog.write("outbox_append", 1));
      SchemaScripts.ADMIN.apply(database.admin());
      CdcRelay.register(database.admin());
      assertThat(database.texts(STATUS)).containsExactly("null|rows_missed");
      assertThat(database.texts("SELECT outbox_missed_rows('outbox')")).containsExactly("1");

      if (shrinks) {
        CdcRelay.publishFallbackRows(database.admin());
      }
      for (int heartbeat = 0; heartbeat < 4 && !shrinks; heartbeat++) {
        CdcRelay.register(database.admin());
      }

      assertThat(database.texts(STATUS)).containsExactly("rows_missed|null");
    }
  }

  @Test
  @Tag("extended")
  void should_mark_estimates_and_see_events_that_are_held_after_a_drain() throws Exception {
    String counts =
        "SELECT round(fallback_rows, -4), fallback_rows_estimated, round(parked_events, -4), parked_events_estimated FROM outbox_status";
    try (TestDatabase database = TestDatabase.withOutboxAndSlot(18)) {
      database.run(
          "SELECT outbox_cdc_held_begin('outbox', %1$s), outbox_cdc_spill_reader('outbox', %1$s, NULL, 0)"
              .formatted(Backlog.SESSION));
      Backlog.FALLBACK.create(database, 30_000);
      Backlog.PARKED.create(database, 20_000);
      assertThat(database.texts(counts)).containsExactly("30000|t|20000|t");

      Backlog.FALLBACK.drain(database);
      Backlog.PARKED.drain(database);
      CdcRelay.register(database.admin());
      CdcRelay.register(database.admin());
      assertThat(database.texts("SELECT outbox_first_held('outbox', 'parked')"))
          .containsExactly("infinity");
      Backlog.PARKED.create(database, 1);
      Backlog.SPILLED.create(database, 1);

      assertThat(
              database.texts(
                  "SELECT fallback_rows, fallback_rows_estimated, parked_events, first_place < 0 FROM outbox_status, outbox_cdc_spill_state('outbox', false)"))
          .containsExactly("0|f|1|t");
    }
  }

  @Test
  @Tag("extended")
  void should_keep_the_bookmark_of_a_healthy_shard_ahead_of_the_backlog_of_another()
      throws Exception {
    String flagSecondShard =
        "INSERT INTO outbox_fallback SELECT 'outbox', outbox_wal_end() - 1, n, gen_random_uuid(), 1, 0 FROM generate_series(1, 2000) AS n";
    String advance = "SELECT outbox_advance_bookmarks('outbox_2_0')";
    try (TestDatabase database = Shards.database(18, 2);
        Connection secondShard = database.connect()) {
      database.run(
          flagSecondShard,
          advance,
          advance,
          flagSecondShard,
          advance,
          "SELECT outbox_void_flag_bookmarks('outbox', 2, 1)");

      assertThat(
              database.texts(
                  "SELECT outbox_first_flag('outbox', 2, 0) > max(lsn) FROM outbox_fallback"))
          .containsExactly("t");

      Sql.run(secondShard, "BEGIN", "SELECT outbox_void_flag_bookmarks('outbox', 2, 1)");
      database.run("SET lock_timeout = '5s'", "SELECT outbox_void_flag_bookmarks('outbox', 2, 0)");
      assertThat(database.texts("SELECT outbox_first_flag('outbox', 2, 0)")).containsExactly("0/0");
    }
  }

  @Test
  @Tag("extended")
  void should_restore_a_copy_that_commits_before_the_bookmark() throws Exception {
    String restore = "SELECT outbox_restore_copies('outbox', 5000)";
    try (TestDatabase database = TestDatabase.withOutboxAndSlot(18);
        Connection late = database.connect()) {
      CdcRelay.copyEverything(database.admin());
      Sql.run(late, "BEGIN", Backlog.write("outbox_write", 1));
      Backlog.COPIES.create(database, 1_000);
      database.dropSlot();
      assertThat(database.texts(restore)).containsExactly("1000");
      assertThat(database.texts(restore)).containsExactly("0");

      Sql.run(late, "COMMIT");

      await().until(() -> database.texts(restore).contains("1"));
    }
  }
}

package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Counts the index entries that the server reads for the connector, beside an old snapshot and an
 * open writer. A scan that started again at the oldest row would read more with every page.
 */
@Tag("extended")
class LargeBacklogIT {

  private static final int ROWS = Integer.getInteger("backlog.rows", 100_000);
  private static final int PARTS = 10;

  @Test
  void should_read_no_more_for_the_last_rows_than_for_the_first_and_little_afterwards()
      throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        Connection snapshot = database.connect();
        Connection writer = database.connect()) {
      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        task.await(0);
      }
      database.run("ALTER TABLE outbox SET (autovacuum_enabled = false)");
      CdcDatabase.run(snapshot, "BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT 1");
      CdcDatabase.run(writer, "BEGIN", "SELECT outbox_append('order', 'late', 'Placed', '0')");
      database.run(
          "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) SELECT outbox_uuidv7(), 'order', 'a' || n %% 1000, 'Placed', to_jsonb(n) FROM generate_series(1, %d) AS n"
              .formatted(ROWS));

      try (DrivenCdcTask task = new DrivenCdcTask(database.settings())) {
        drain(task, database);
        task.pollUntil(() -> marked(database) == ROWS);

        String isStreamed =
            "SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn > '%s'"
                .formatted(database.texts("SELECT pg_current_wal_lsn()").get(0));
        task.pollUntil(() -> database.has(isStreamed));
        awaitHeartbeats(task, 10);
        long afterDrain = entriesRead(database);
        assertThat(afterDrain).isLessThan(10L * ROWS);

        awaitHeartbeats(task, 20);
        assertThat(entriesRead(database) - afterDrain).isLessThan(ROWS);

        CdcDatabase.run(writer, "COMMIT");
        assertThat(task.await(1)).containsExactly(0);
      }
    }
  }

  /** Receives the backlog without keeping it, and prints the figures of each part. */
  private static void drain(DrivenCdcTask task, CdcDatabase database) throws Exception {
    List<String> figures = new ArrayList<>();
    int[] received = {0};
    for (int part = 1; part <= PARTS; part++) {
      long start = System.nanoTime();
      int goal = ROWS / PARTS * part;
      task.pollUntil(() -> {
        task.payloads.forEach(payload -> assertThat(payload).isEqualTo(++received[0]));
        task.payloads.clear();
        task.events.clear();
        return received[0] >= goal;
      });
      figures.add(
          "%d ms, %d entries"
              .formatted((System.nanoTime() - start) / 1_000_000, entriesRead(database)));
    }
    System.out.printf("A backlog of %d rows, in %d parts: %s%n", ROWS, PARTS, figures);
  }

  private static void awaitHeartbeats(DrivenCdcTask task, int count) throws Exception {
    int before = task.heartbeats;
    task.pollUntil(() -> task.heartbeats >= before + count);
  }

  private static long marked(CdcDatabase database) throws SQLException {
    return number(database, "SELECT n_tup_upd FROM pg_stat_user_tables WHERE relname = 'outbox'");
  }

  private static long entriesRead(CdcDatabase database) throws SQLException {
    return number(
        database,
        "SELECT seq_tup_read + (SELECT sum(idx_tup_read) FROM pg_stat_user_indexes WHERE relname = 'outbox') FROM pg_stat_user_tables WHERE relname = 'outbox'");
  }

  private static long number(CdcDatabase database, String query) throws SQLException {
    return Long.parseLong(database.texts(query).get(0));
  }
}

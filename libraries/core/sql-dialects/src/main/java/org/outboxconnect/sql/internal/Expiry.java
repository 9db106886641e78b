package org.outboxconnect.sql.internal;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Deletes old rows of an outbox or the inbox, a batch at a time. */
public final class Expiry {

  private static final int BATCH = 5_000;

  private Expiry() {}

  /** Deletes the events that were published longer ago than the retention, until interrupted. */
  public static long cleanUp(Sql sql, Table outbox, Duration retention) throws SQLException {
    long until = Sql.micros(Sql.instant(sql.now(outbox)).minus(retention));
    long total = 0;
    int deleted;
    do {
      deleted = deleteEvents(sql, outbox, until);
      total += deleted;
    } while (deleted > 0 && !Thread.currentThread().isInterrupted());
    // A relay that stops between marking and unparking leaves such rows.
    List<String> orphans =
        sql.query(
            "SELECT event_id FROM %s p LEFT JOIN %s e ON e.id = p.event_id WHERE e.id IS NULL OR e.published_at IS NOT NULL ORDER BY 1 %s"
                .formatted(outbox.with("parked"), outbox, sql.dialect().limit(Sql.MAX_LIST)),
            row -> row.getString(1));
    if (!orphans.isEmpty()) {
      sql.update(
          "DELETE FROM %s WHERE event_id IN (%s)"
              .formatted(outbox.with("parked"), Sql.marks(orphans)),
          orphans);
    }
    return total;
  }

  /** By the primary key, as the relay marks them: locking the other index first could deadlock. */
  private static int deleteEvents(Sql sql, Table outbox, long until) throws SQLException {
    List<Long> positions =
        sql.query(
            "SELECT position FROM %s WHERE published_at <= ? ORDER BY published_at %s"
                .formatted(outbox, sql.dialect().limit(BATCH)),
            row -> row.getLong(1),
            until);
    int deleted = 0;
    for (List<Long> chunk : Sql.chunks(positions, Sql.MAX_LIST)) {
      deleted +=
          sql.update(
              "DELETE FROM %s WHERE position IN (%s) AND published_at + 0 <= ?"
                  .formatted(outbox, Sql.numbers(chunk)),
              until);
    }
    return deleted;
  }

  /**
   * Deletes about {@code limit} of the messages that were received before a time; more if they
   * share the time of the last one. Their dead letters go first, so that none is applied twice.
   */
  public static int prune(Sql sql, Table inbox, Instant before, int limit) throws SQLException {
    Optional<Long> last =
        sql.number(
            "SELECT MAX(received_at) FROM (SELECT received_at FROM %s WHERE received_at < ? ORDER BY received_at %s) oldest"
                .formatted(inbox, sql.dialect().limit(limit)),
            Sql.micros(before));
    if (last.isEmpty()) {
      return 0;
    }
    sql.update(
        "DELETE FROM %1$s WHERE EXISTS (SELECT 1 FROM %2$s i WHERE i.consumer = %1$s.consumer AND i.message_id = %1$s.message_id AND i.received_at <= ?)"
            .formatted(inbox.with("parked"), inbox),
        last.get());
    return sql.update("DELETE FROM %s WHERE received_at <= ?".formatted(inbox), last.get());
  }
}

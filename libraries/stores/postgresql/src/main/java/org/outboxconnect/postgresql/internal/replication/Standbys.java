package org.outboxconnect.postgresql.internal.replication;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.internal.standby.SynchronousStandbys;

/**
 * Checks how far the standbys that can take a slot over have received the WAL. If an event was
 * moved into a table, the slot may advance past it only when those standbys have the row. Otherwise
 * a promotion would lose the event from both places.
 *
 * @param installation the quoted schema of the outbox migrations
 */
public record Standbys(Connection primary, String installation, String slot) {

  private static final long MAX_PAUSE_MILLIS = 50;

  /**
   * Returns the value of {@code synchronous_commit} with which the row of a moved event commits
   * like a writer's row.
   */
  public static String commitLevel(Connection primary) throws SQLException {
    String names = Queries.one(primary, "SHOW synchronous_standby_names", row -> row.getString(1));
    // A reader of the slot that counts as a standby would wait for itself.
    return new SynchronousStandbys(names).matchesConnector() ? "local" : "on";
  }

  /** Returns the primary's flushed LSN. Everything that has been committed is before it. */
  public static long flushedLsn(Connection primary) throws SQLException {
    return Queries.one(primary, "SELECT pg_current_wal_flush_lsn() - '0/0'", row -> row.getLong(1));
  }

  /**
   * Returns the physical slot of a standby that has not received the WAL up to an LSN; empty if
   * there is none.
   */
  public Optional<String> behind(long lsn) throws SQLException {
    return Queries.one(
        primary,
        "SELECT " + installation + ".outbox_cdc_standby_behind(?::text, ?::pg_lsn)",
        row -> Optional.ofNullable(row.getString(1)),
        slot,
        PgOutput.lsnText(lsn));
  }

  /**
   * Waits until the standbys have everything that is committed now. If the time runs out, it
   * returns the physical slot of one that is still behind.
   */
  public Optional<String> await(Duration patience) throws SQLException, InterruptedException {
    long lsn = flushedLsn(primary);
    long deadline = System.nanoTime() + patience.toNanos();
    Optional<String> behind = behind(lsn);
    for (long pause = 2; behind.isPresent() && System.nanoTime() - deadline < 0; pause++) {
      TimeUnit.MILLISECONDS.sleep(Math.min(pause, MAX_PAUSE_MILLIS));
      behind = behind(lsn);
    }
    return behind;
  }
}

package org.outboxconnect.internal.standby;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.PgOutput;

/**
 * The standbys that can take a slot over. A slot may pass an event that was moved into a table only
 * when they have that row, or a promotion would lose the event from both places.
 *
 * @param installation the quoted schema of the outbox migrations
 */
public record Standbys(Connection primary, String installation, String slot) {

  private static final long MAX_PAUSE_MILLIS = 50;

  /** The value of {@code synchronous_commit} with which such a row commits like a writer's. */
  public static String commitLevel(Connection primary) throws SQLException {
    String names = Queries.one(primary, "SHOW synchronous_standby_names", row -> row.getString(1));
    // A reader of the slot that counts as a standby would wait for itself.
    return new SynchronousStandbys(names).matchesConnector() ? "local" : "on";
  }

  /** All that has been committed is before this LSN. */
  public static long flushedLsn(Connection primary) throws SQLException {
    return Queries.one(primary, "SELECT pg_current_wal_flush_lsn() - '0/0'", row -> row.getLong(1));
  }

  /** The physical slot of a standby that has not received the WAL up to an LSN. */
  public Optional<String> behind(long lsn) throws SQLException {
    return Queries.one(
        primary,
        "SELECT " + installation + ".outbox_cdc_standby_behind(?::text, ?::pg_lsn)",
        row -> Optional.ofNullable(row.getString(1)),
        slot,
        PgOutput.lsnText(lsn));
  }

  /** Waits until they have all that is committed now. Returns one that is still behind. */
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

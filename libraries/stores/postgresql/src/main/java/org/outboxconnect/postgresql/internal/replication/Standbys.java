package org.outboxconnect.postgresql.internal.replication;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.internal.standby.SynchronousStandbys;

/**
 * Checks how much WAL has reached the standbys that can take over a slot after a failover.
 *
 * <p>A failover to such a standby undoes what it has not received. The relay therefore waits for
 * them before Kafka gets a record that relies on a row.
 *
 * @param installation the quoted name of the schema in which Outbox Connect is installed
 */
public record Standbys(Connection primary, String installation, String slot) {

  private static final long MAX_PAUSE_MILLIS = 50;

  /**
   * Returns the value of {@code synchronous_commit} for a transaction that moves an event into a
   * table, so that the row is as durable as a row that a writer commits.
   */
  public static String commitLevel(Connection primary) throws SQLException {
    String names = Queries.one(primary, "SHOW synchronous_standby_names", row -> row.getString(1));
    // Return "local" if synchronous_standby_names matches the application_name of the CDC
    // connector. PostgreSQL then treats the connector's replication connection as a synchronous
    // standby. With "on", the connector's commit would wait for a confirmation that only the
    // connector itself can send.
    return new SynchronousStandbys(names).matchesConnector() ? "local" : "on";
  }

  /**
   * Returns the primary's flushed LSN. All commits lie before this LSN, except asynchronous commits
   * that have not been flushed yet.
   */
  public static long flushedLsn(Connection primary) throws SQLException {
    return Queries.one(primary, "SELECT pg_current_wal_flush_lsn() - '0/0'", row -> row.getLong(1));
  }

  /**
   * Looks for a standby that has not received the WAL up to {@code lsn}, and returns the name of
   * that standby's physical slot. Returns empty if no standby is behind.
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
   * Waits until the standbys have everything that is committed now. Returns empty if they catch up
   * within {@code patience}. If they do not, it returns the name of the physical slot of a standby
   * that is still behind.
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

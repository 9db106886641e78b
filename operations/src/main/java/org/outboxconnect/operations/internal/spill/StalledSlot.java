package org.outboxconnect.operations.internal.spill;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.postgresql.PGConnection;
import org.postgresql.replication.PGReplicationStream;

/**
 * Represents a slot that may be stalled, for the command {@code outboxctl spill}. That command
 * moves a stalled slot's events into a table, so that PostgreSQL can remove their WAL. This class
 * watches whether the slot advances, takes it over from the connector that reads it, and releases
 * its WAL.
 *
 * <p>A slot has two positions. Its <em>confirmed position</em>, {@code confirmed_flush_lsn}, is the
 * LSN that its reader has confirmed. The WAL after that position is the slot's <em>lag</em>. The
 * second position, {@code restart_lsn}, is where decoding starts. The slot <em>retains</em> all WAL
 * from {@code restart_lsn} on, and PostgreSQL can invalidate the slot if that WAL exceeds {@code
 * max_slot_wal_keep_size}.
 *
 * <p>Confirming a position is therefore not enough to release WAL, because {@code restart_lsn} has
 * to move too. PostgreSQL moves it with the help of <em>running-transactions records</em>. These
 * are WAL records that list the transactions that were open when the record was written.
 */
final class StalledSlot {

  private static final String OWN =
      " FROM pg_replication_slots WHERE slot_name = ?::name AND database = current_database()";
  private static final String ADVANCE =
      "SELECT pg_replication_slot_advance(slot_name, confirmed_flush_lsn)" + OWN;
  private static final String LOCK = "hashtextextended('org.outboxconnect.outbox_spill ' || ?, 0)";
  private static final Duration TAKEOVER = Duration.ofSeconds(30);
  private static final long POLL_MILLIS = 100;

  final String name;
  final String publication;
  private final PostgresDatabase database;
  private final long createdNanos = System.nanoTime();
  private final long confirmedAtFirst;
  private final long firstSpilledAtFirst;
  private long lastRetained;

  /**
   * Starts to watch the slot.
   *
   * @param isCheck whether to record in the table {@code outbox_spills} that {@code outboxctl
   *     spill} has checked the slot
   */
  StalledSlot(PostgresDatabase database, String name, String publication, boolean isCheck)
      throws SQLException {
    this.database = database;
    this.name = name;
    this.publication = publication;
    this.confirmedAtFirst = confirmedLsn();
    this.firstSpilledAtFirst = firstSpilled(isCheck);
  }

  /** {@code max_slot_wal_keep_size} in bytes; negative if it is unlimited. */
  static long limit(PostgresDatabase database) throws SQLException {
    return database.number("SELECT pg_size_bytes(current_setting('max_slot_wal_keep_size'))");
  }

  /** Whether a slot is missing or invalidated, and so retains nothing. */
  static boolean isLost(PostgresDatabase database, String slot) throws SQLException {
    return !database.holds("SELECT count(restart_lsn) > 0" + OWN, slot);
  }

  static CommandException refusal(String slot, String obstacle) {
    return CommandException.refused(
        "Slot [%s] was not spilled, because %s".formatted(slot, obstacle),
        "recover a broken slot as an administrator; otherwise correct that, or retire the slot if you need its WAL released now (docs/operations/slot-recovery.md)");
  }

  @Nullable String obstacle() throws SQLException {
    return database.text("SELECT outbox_spill_obstacle(?::text)", name);
  }

  long retained() throws SQLException {
    lastRetained = database.number("SELECT pg_current_wal_lsn() - restart_lsn" + OWN, name);
    return lastRetained;
  }

  long lastRetained() {
    return lastRetained;
  }

  long confirmedLsn() throws SQLException {
    return database.number("SELECT confirmed_flush_lsn - '0/0'" + OWN, name);
  }

  private long firstSpilled(boolean isCheck) throws SQLException {
    return database.number(
        "SELECT first_place FROM set_config('synchronous_commit', 'local', true), outbox_cdc_spill_state(?::text, ?)",
        name,
        isCheck);
  }

  private boolean isActive() throws SQLException {
    return database.holds("SELECT active" + OWN, name);
  }

  String size(long bytes) throws SQLException {
    return String.valueOf(database.text("SELECT pg_size_pretty(?)", bytes));
  }

  /** Takes the slot's advisory lock. Returns false if another spill holds it. */
  boolean lock() throws SQLException {
    return database.holds("SELECT pg_try_advisory_lock(" + LOCK + ")", name);
  }

  void unlock() throws SQLException {
    database.execute("SELECT pg_advisory_unlock(" + LOCK + ")", name);
  }

  /**
   * Whether the slot's reader is up to date or is reducing its lag. The method watches the slot
   * until it can tell. It returns false if the slot has no reader, if the slot stands still for the
   * time {@code patience}, or if the lag is about to invalidate the slot.
   *
   * <p>The slot advances in steps, one for each confirmation by its reader. Between two steps, the
   * lag grows even if the reader is catching up. The method therefore compares only lags that it
   * has measured just after a step.
   *
   * <p>The slot does not advance while its connector sends the events that an earlier spill has
   * stored in a table. If the command was run without {@code --above}, the method therefore also
   * watches those stored events, and returns true if the connector makes progress with them.
   *
   * @param threshold the lag, in bytes, up to which the slot needs no spill; negative if the
   *     command was run without {@code --above}
   */
  boolean isCatchingUp(Duration patience, long threshold, Consumer<String> messages)
      throws SQLException, InterruptedException {
    record Step(long nanos, long lag) {}
    long harmlessLag = threshold < 0 ? 16 << 20 : Math.max(threshold, 1 << 20);
    long confirmed = confirmedAtFirst;
    long movedAt = createdNanos;
    Step first = null;
    boolean isWatching = false;
    while (isActive() && !isUrgent()) {
      long now = System.nanoTime();
      if (threshold < 0 && firstSpilled(false) != firstSpilledAtFirst) {
        return true;
      } else if (confirmedLsn() != confirmed) {
        confirmed = confirmedLsn();
        movedAt = now;
        Step step = new Step(now, lag());
        if (step.lag <= harmlessLag) {
          return true;
        } else if (first != null && now - first.nanos >= patience.toNanos() / 2) {
          return step.lag < first.lag;
        } else if (first == null && isWatching) {
          first = step;
        }
      } else if (now - movedAt >= patience.toNanos()) {
        break;
      }
      if (!isWatching) {
        messages.accept(
            "Slot %s is in use. Waiting up to %s for it to move, and then for its lag to shrink."
                .formatted(name, Times.format(patience)));
        isWatching = true;
      }
      Thread.sleep(2 * POLL_MILLIS);
    }
    return false;
  }

  /**
   * Whether the slot must be taken from its connector without further waiting. That is the case if
   * the slot retains at least three quarters of {@code max_slot_wal_keep_size}, and its lag
   * accounts for at least half of the retained WAL. The second condition excludes a slot whose WAL
   * is mostly retained for an open transaction, because taking that slot from its connector would
   * release little.
   */
  private boolean isUrgent() throws SQLException {
    long limit = limit(database);
    return limit >= 0 && retained() >= limit / 4 * 3 && lag() >= lastRetained / 2;
  }

  private long lag() throws SQLException {
    return database.number("SELECT pg_current_wal_lsn() - confirmed_flush_lsn" + OWN, name);
  }

  /**
   * Returns the bytes of WAL that may still be written before the slot exceeds its limit, {@code
   * max_slot_wal_keep_size}. The result is practically unlimited if there is no limit, or if the
   * next checkpoint would invalidate the slot anyway.
   */
  long headroom() throws SQLException {
    long safe = database.number("SELECT safe_wal_size" + OWN, name);
    // safe_wal_size can exceed the exact distance to the limit, because the server rounds the limit
    // up to the end of a WAL segment. Prefer the exact distance. That distance can be zero or
    // negative while the server still allows more WAL, so never return less than half of
    // safe_wal_size.
    return safe <= 0 ? Long.MAX_VALUE / 2 : Math.max(limit(database) - retained(), safe / 2);
  }

  /**
   * Takes the slot over, and starts to stream from its confirmed position. If a connector is
   * reading the slot, this method first terminates that connector's WAL sender. The connector loses
   * no events, and reconnects when the slot is free again.
   */
  PGReplicationStream take(Connection replication, boolean mayStream)
      throws SQLException, InterruptedException {
    long deadline = System.nanoTime() + TAKEOVER.toNanos();
    while (true) {
      try {
        // Move restart_lsn forward before streaming. Decoding starts at restart_lsn, so the server
        // would otherwise decode confirmed transactions again, and write the large ones to its
        // disk. Advancing the slot to the position that it has already confirmed moves restart_lsn,
        // and skips no events.
        Queries.run(replication, ADVANCE, name);
        return stream(replication, name, mayStream);
      } catch (SQLException e) {
        if (!isTakenByConnector(e) || System.nanoTime() - deadline > 0) {
          throw e;
        }
      }
      endReader();
      Thread.sleep(POLL_MILLIS);
    }
  }

  /**
   * Creates a temporary copy of the slot, and streams that copy from {@code fromLsn} on. The WAL
   * sender of a slot with the option {@code failover} waits for the standbys. The copy does not
   * have that option, so it can be read while a standby is down.
   */
  PGReplicationStream streamCopy(Connection replication, long fromLsn, boolean mayStream)
      throws SQLException {
    String copy = "outbox_spill_" + replication.unwrap(PGConnection.class).getBackendPID();
    Queries.run(
        replication, "SELECT pg_copy_logical_replication_slot(?::name, ?::name, true)", name, copy);
    Queries.run(
        replication,
        "SELECT pg_replication_slot_advance(slot_name, greatest(confirmed_flush_lsn, ?::pg_lsn))"
            + OWN,
        PgOutput.lsnText(fromLsn),
        copy);
    return stream(replication, copy, mayStream);
  }

  private PGReplicationStream stream(Connection replication, String slot, boolean mayStream)
      throws SQLException {
    return replication
        .unwrap(PGConnection.class)
        .getReplicationAPI()
        .replicationStream()
        .logical()
        .withSlotName(slot)
        .withSlotOption("proto_version", 2)
        .withSlotOption("streaming", mayStream)
        .withSlotOption("publication_names", publication)
        .withSlotOption("messages", true)
        .withStatusInterval(24, TimeUnit.HOURS)
        .withAutomaticFlush(
            false) // Automatic flushing would confirm events that are not stored yet.
        .start();
  }

  /**
   * Terminates the server process that is using the slot, if that process is a WAL sender. Any
   * other process is either recovering the slot, or checking it on behalf of a connector. Such a
   * process releases the slot by itself, so it is not terminated.
   */
  private void endReader() throws SQLException {
    try {
      database.execute(
          "SELECT pg_terminate_backend(active_pid)"
              + OWN
              + " AND active_pid IN (SELECT pid FROM pg_stat_replication)",
          name);
    } catch (SQLException e) {
      if (!"42501".equals(e.getSQLState())) {
        throw e;
      }
      throw CommandException.refused(
          "Slot [%s] was not spilled, because this role may not end its connector's WAL sender"
              .formatted(name),
          "use the connector's login, or grant this one pg_signal_backend; only a superuser can end a superuser's");
    }
  }

  /**
   * Makes PostgreSQL write two running-transactions records, so that {@code restart_lsn} can move
   * past the transactions that have ended. The first record is the position to which {@code
   * restart_lsn} can move. PostgreSQL moves it there only after a later record has shown that no
   * transaction from before that position is still open. The second record serves as that later
   * record.
   */
  void logRunningTransactions() throws SQLException, InterruptedException {
    if (database.holds(
        "SELECT has_function_privilege(to_regproc('pg_catalog.pg_log_standby_snapshot'), 'EXECUTE')")) {
      database.execute("SELECT pg_log_standby_snapshot()");
      Thread.sleep(POLL_MILLIS);
      database.execute("SELECT pg_log_standby_snapshot()");
    } else {
      createAndDropSlot();
      createAndDropSlot();
    }
  }

  /**
   * Makes PostgreSQL log its running transactions, by creating a temporary slot and dropping it
   * again. Creating a slot needs only the privilege REPLICATION. The creation may time out while it
   * waits for open transactions, but PostgreSQL writes the running-transactions record before that
   * wait.
   */
  private void createAndDropSlot() {
    try {
      database.executeScript(
          "SELECT set_config('lock_timeout', '200ms', true); SELECT pg_drop_replication_slot(slot_name) FROM pg_create_logical_replication_slot(('outbox_spill_' || pg_backend_pid())::name, 'pgoutput', true)");
    } catch (SQLException ignored) {
      // The creation has timed out while waiting for an open transaction, or no slot is free.
      // Ignore that, because the server logs its running transactions every
      // 15 seconds anyway.
    }
  }

  /**
   * Flushes the WAL to disk, including earlier asynchronous commits. The method does so by
   * committing a transaction. A commit flushes the WAL only if its transaction has written
   * something. The transaction therefore updates {@code outbox_spills.checked_at}, the time at
   * which a spill last checked the slot.
   */
  void flush() throws SQLException {
    firstSpilled(true);
  }

  /**
   * Releases the WAL that the spill has confirmed, by moving {@code restart_lsn} as far as
   * possible.
   *
   * <p>While a reader streams the slot, each confirmation moves {@code restart_lsn} by only one
   * running-transactions record. After the spill has read the slot, {@code restart_lsn} can
   * therefore be many such records behind the confirmed position. This method advances the slot to
   * the position that it has already confirmed. PostgreSQL then reads the WAL between the two
   * positions a second time, and moves {@code restart_lsn} by all those records at once.
   *
   * <p>Advancing the slot also removes the temporary decoding files that a failed reader has left
   * on the server.
   */
  void releaseWal() throws SQLException, InterruptedException {
    for (int attempts = 20; attempts > 0 && isActive(); attempts--) {
      // Wait briefly for the slot to become free. It is active either because the spill's own WAL
      // sender is still exiting, or because the connector has reconnected.
      Thread.sleep(POLL_MILLIS / 10);
    }
    try {
      database.execute(ADVANCE, name);
    } catch (SQLException e) {
      if (!isTakenByConnector(e)) {
        // The failure is harmless only if the connector has taken the slot back. PostgreSQL then
        // reads the same WAL again for the connector, and that read moves restart_lsn too.
        throw e;
      }
    }
  }

  /** Whether a failure means that the connector is using the slot, or has just advanced it. */
  private static boolean isTakenByConnector(SQLException failure) {
    return String.valueOf(failure.getSQLState()).matches("55006|55000");
  }
}

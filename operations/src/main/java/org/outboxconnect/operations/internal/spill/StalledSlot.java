package org.outboxconnect.operations.internal.spill;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.postgresql.PGConnection;
import org.postgresql.replication.PGReplicationStream;

/** A slot that may be stalled: watches it, takes it from its reader, and releases its WAL. */
final class StalledSlot {

  private static final String OWN =
      " FROM pg_replication_slots WHERE slot_name = ?::name AND database = current_database()";
  private static final String LOCK = "hashtextextended('org.outboxconnect.outbox_spill ' || ?, 0)";
  private static final String IN_USE = "55006";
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
   * @param isCheck whether to record that a spill has looked at it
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

  static long retained(PostgresDatabase database, String slot) throws SQLException {
    return database.number("SELECT pg_current_wal_lsn() - restart_lsn" + OWN, slot);
  }

  /** Whether a slot is missing or invalidated, and so retains nothing. */
  static boolean isLost(PostgresDatabase database, String slot) throws SQLException {
    return !database.holds("SELECT count(restart_lsn) > 0" + OWN, slot);
  }

  static CommandException refusal(String slot, String obstacle) {
    return CommandException.refused(
        "Slot [%s] was not spilled, because %s".formatted(slot, obstacle),
        "correct that, or retire the slot if it works and you need its WAL released now; docs/operations/slot-recovery.md describes that, and how to recover a broken slot");
  }

  @Nullable String obstacle() throws SQLException {
    return database.text("SELECT outbox_spill_obstacle(?::text)", name);
  }

  long retained() throws SQLException {
    lastRetained = retained(database, name);
    return lastRetained;
  }

  long lastRetained() {
    return lastRetained;
  }

  long restartLsn() throws SQLException {
    return database.number("SELECT restart_lsn - '0/0'" + OWN, name);
  }

  long confirmedLsn() throws SQLException {
    return database.number("SELECT confirmed_flush_lsn - '0/0'" + OWN, name);
  }

  private long firstSpilled(boolean isCheck) throws SQLException {
    return database.number(
        "SELECT first_place FROM outbox_cdc_spill_state(?::text, ?)", name, isCheck);
  }

  private boolean isActive() throws SQLException {
    return database.holds("SELECT active" + OWN, name);
  }

  String size(long bytes) throws SQLException {
    return String.valueOf(database.text("SELECT pg_size_pretty(?)", bytes));
  }

  /** Returns false if another spill has the slot. */
  boolean lock() throws SQLException {
    return database.holds("SELECT pg_try_advisory_lock(" + LOCK + ")", name);
  }

  void unlock() throws SQLException {
    database.execute("SELECT pg_advisory_unlock(" + LOCK + ")", name);
  }

  /**
   * Whether the slot's reader makes progress, unless the slot is close to being invalidated.
   *
   * @param countsSpilled whether sending spilled events is progress, although the slot stands still
   */
  boolean isCatchingUp(Duration patience, boolean countsSpilled, Consumer<String> messages)
      throws SQLException, InterruptedException {
    long limit = limit(database);
    boolean isAnnounced = false;
    while (isActive() && (limit < 0 || retained() < limit / 4 * 3)) {
      if (confirmedLsn() != confirmedAtFirst
          || (countsSpilled && firstSpilled(false) != firstSpilledAtFirst)) {
        return true;
      } else if (System.nanoTime() - createdNanos >= patience.toNanos()) {
        break;
      } else if (!isAnnounced) {
        messages.accept(
            "Slot %s is in use. Waiting up to %s for it to move."
                .formatted(name, Times.format(patience)));
        isAnnounced = true;
      }
      Thread.sleep(5 * POLL_MILLIS);
    }
    return false;
  }

  /**
   * Ends the slot's WAL sender, if it has one, and streams from the slot's position. A connector
   * loses nothing by that, and reconnects when the slot is free.
   */
  PGReplicationStream take(Connection replication) throws SQLException, InterruptedException {
    long deadline = System.nanoTime() + TAKEOVER.toNanos();
    while (true) {
      try {
        return replication
            .unwrap(PGConnection.class)
            .getReplicationAPI()
            .replicationStream()
            .logical()
            .withSlotName(name)
            .withSlotOption("proto_version", 1)
            .withSlotOption("publication_names", publication)
            .withSlotOption("messages", true)
            .withStatusInterval(24, TimeUnit.HOURS)
            .withAutomaticFlush(false) // or the driver confirms what is not stored
            .start();
      } catch (SQLException e) {
        if (!IN_USE.equals(e.getSQLState()) || System.nanoTime() - deadline > 0) {
          throw e;
        }
      }
      endReader();
      Thread.sleep(POLL_MILLIS);
    }
  }

  /** Any other process is a recovery or a connector's check, and ends by itself. */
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
   * Lets {@code restart_lsn} move past the transactions that have ended. It moves only to a
   * running-transactions record before which none of them began, hence two.
   */
  void logRunningTransactions() throws SQLException, InterruptedException {
    if (database.holds(
        "SELECT has_function_privilege(to_regproc('pg_catalog.pg_log_standby_snapshot'), 'EXECUTE')")) {
      database.execute("SELECT pg_log_standby_snapshot()");
      Thread.sleep(POLL_MILLIS);
      database.execute("SELECT pg_log_standby_snapshot()");
    }
  }

  /** A reader moves {@code restart_lsn} by one record per confirmation, a second pass by all. */
  void releaseWal() throws SQLException, InterruptedException {
    for (int attempts = 20; attempts > 0 && isActive(); attempts--) {
      Thread.sleep(POLL_MILLIS / 10); // our WAL sender is exiting, or the connector is back
    }
    try {
      database.execute(
          "SELECT pg_replication_slot_advance(slot_name, confirmed_flush_lsn)" + OWN, name);
    } catch (SQLException e) {
      // The connector has the slot again or has moved it, and makes that pass itself.
      if (!String.valueOf(e.getSQLState()).matches(IN_USE + "|55000")) {
        throw e;
      }
    }
  }
}

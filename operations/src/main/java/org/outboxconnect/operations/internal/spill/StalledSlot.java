package org.outboxconnect.operations.internal.spill;

import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.SlotUsers;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * A slot that may be stalled, for the command {@code outboxctl spill}. This class watches whether
 * the slot advances, and drops it, so that PostgreSQL can remove its WAL.
 *
 * <p>A slot has two positions. Its <em>confirmed position</em>, {@code confirmed_flush_lsn}, is the
 * LSN that its reader has confirmed. The WAL after that position is the slot's <em>lag</em>. The
 * second position, {@code restart_lsn}, is where decoding starts. The slot <em>retains</em> all WAL
 * from {@code restart_lsn} on, and PostgreSQL can invalidate the slot if that WAL exceeds {@code
 * max_slot_wal_keep_size}.
 */
final class StalledSlot {

  private static final String OWN =
      " FROM pg_replication_slots WHERE slot_name = ?::name AND database = current_database()";
  private static final String MAY_CHECK =
      """
      SELECT has_schema_privilege(pronamespace, 'USAGE') AND has_function_privilege(oid, 'EXECUTE')
      FROM pg_proc WHERE proname = 'outbox_spill_obstacle' AND pronamespace = quote_ident(?)::regnamespace
      """;

  private static final String LOCK = "hashtextextended('org.outboxconnect.outbox_spill ' || ?, 0)";
  private static final String OBJECT_IN_USE = "55006";
  private static final Duration TAKEOVER = Duration.ofSeconds(30);
  private static final long POLL_MILLIS = 100;

  final String name;
  final SlotUsers users;

  private final PostgresDatabase database;
  private final long createdNanos = System.nanoTime();
  private final long confirmedAtFirst;
  private long lastRetained;

  /** Starts to watch the slot. */
  StalledSlot(PostgresDatabase database, String name, String publication) throws SQLException {
    this.database = database;
    this.name = name;
    this.users = new SlotUsers(database, name, publication);
    this.confirmedAtFirst = confirmedLsn();
  }

  /** {@code max_slot_wal_keep_size} in bytes; negative if it is unlimited. */
  static long limit(PostgresDatabase database) throws SQLException {
    return database.number("SELECT pg_size_bytes(current_setting('max_slot_wal_keep_size'))");
  }

  /** Whether the slot is missing or invalidated, and so retains nothing. */
  boolean isLost() throws SQLException {
    return !database.holds("SELECT count(restart_lsn) > 0" + OWN, name);
  }

  /** Returns the error for a slot whose drop could lose events, or null if it may be dropped. */
  @Nullable CommandException refusal() throws SQLException {
    CommandException refusal = users.refusal();
    if (refusal != null) {
      return refusal;
    }
    for (String home : users.homes()) {
      String function = Sql.identifier(home) + ".outbox_spill_obstacle";
      if (!database.holds(MAY_CHECK, home)) {
        return users.refusal(
            "role [%s] may not check the outbox in schema %s"
                .formatted(database.url().user(), home),
            "use the connector's login, or grant this one that outbox's relay role");
      }
      String obstacle = database.text("SELECT " + function + "(?::text)", name);
      if (obstacle != null) {
        return users.refusal(
            obstacle,
            "correct that, or get the connector running (docs/operations/spilling.md#refusals)");
      }
    }
    return null;
  }

  /** Records that a spill has checked the slot, without waiting for a synchronous standby. */
  void noteCheck() throws SQLException {
    database.execute(
        "SELECT outbox_note_spill_check(?::text) FROM set_config('synchronous_commit', 'local', true)",
        name);
  }

  long retained() throws SQLException {
    lastRetained = database.number("SELECT pg_current_wal_lsn() - restart_lsn" + OWN, name);
    return lastRetained;
  }

  long lastRetained() {
    return lastRetained;
  }

  private long confirmedLsn() throws SQLException {
    return database.number("SELECT confirmed_flush_lsn - '0/0'" + OWN, name);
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
      if (confirmedLsn() != confirmed) {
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
   * Whether the slot must be dropped without further waiting. That is the case if the slot retains
   * at least three quarters of {@code max_slot_wal_keep_size}, and its lag accounts for at least
   * half of the retained WAL. The second condition excludes a slot whose WAL is mostly retained for
   * an open transaction, because its connector has not stalled.
   */
  private boolean isUrgent() throws SQLException {
    long limit = limit(database);
    return limit >= 0 && retained() >= limit / 4 * 3 && lag() >= lastRetained / 2;
  }

  private long lag() throws SQLException {
    return database.number("SELECT pg_current_wal_lsn() - confirmed_flush_lsn" + OWN, name);
  }

  /**
   * Drops the slot. If a connector is reading it, this method first terminates that connector's WAL
   * sender. The connector may reconnect before the drop, so the method then tries again.
   */
  void drop() throws SQLException, InterruptedException {
    long deadline = System.nanoTime() + TAKEOVER.toNanos();
    while (true) {
      try {
        database.execute("SELECT pg_drop_replication_slot(slot_name)" + OWN, name);
        return;
      } catch (SQLException e) {
        if (!OBJECT_IN_USE.equals(e.getSQLState()) || System.nanoTime() - deadline > 0) {
          throw e;
        }
      }
      endReader();
      Thread.sleep(POLL_MILLIS);
    }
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
      throw users.refusal(
          "this role may not end its connector's WAL sender",
          "use the connector's login, or grant this one pg_signal_backend; only a superuser can end a superuser's");
    }
  }
}

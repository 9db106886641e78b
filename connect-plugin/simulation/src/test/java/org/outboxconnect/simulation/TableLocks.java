package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.Optional;

/** The table of a {@link MemoryServer} that maintenance has locked. The writers ignore it. */
final class TableLocks {

  static final String LOCK_NOT_AVAILABLE = "55P03";

  /** Each stands for the tables that the same calls need. */
  enum Table {
    HEARTBEATS,
    /** The check, and the settling and listing of rows, read it. */
    REGISTRY,
    /** The check needs it, and so does the flush of the WAL. */
    SLOTS,
    /** Every pass has to wait for it. */
    HELD,
    FIRST_OUTBOX,
    SECOND_OUTBOX;

    static Table of(long outbox) {
      return outbox == MemoryServer.FIRST ? FIRST_OUTBOX : SECOND_OUTBOX;
    }
  }

  private Table locked;
  private int timeouts;

  void lock(Table table) {
    locked = table;
  }

  boolean isLocked(Table table) {
    return locked == table;
  }

  /** Returns the table that was locked. */
  Optional<Table> release() {
    Optional<Table> released = Optional.ofNullable(locked);
    locked = null;
    return released;
  }

  /** Throws after the wait if one of the tables is locked. */
  void acquire(Schedule schedule, long timeoutMillis, Table... tables) throws SQLException {
    if (Arrays.asList(tables).contains(locked)) {
      timeouts++;
      schedule.blockFor(timeoutMillis);
      throw new SQLException("Table %s is locked".formatted(locked), LOCK_NOT_AVAILABLE);
    }
  }

  /** How many calls have failed for a lock. */
  int timeouts() {
    return timeouts;
  }
}

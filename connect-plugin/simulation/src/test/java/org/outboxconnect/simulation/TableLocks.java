package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.Optional;

/** The table of a {@link MemoryServer} that maintenance has locked. No writer needs it. */
final class TableLocks {

  static final String LOCK_NOT_AVAILABLE = "55P03";

  /** Each stands for the tables that the same calls need. */
  enum Table {
    HEARTBEATS,
    /** The check, the record of a confirmation and the settling of rows all read it. */
    REGISTRY,
    /** Only the check needs it. */
    SLOTS,
    /** Only the record of a confirmation writes it. */
    BASELINES,
    /** Storing or releasing an event has to wait for it. */
    HELD
  }

  private Table locked;
  private int timeouts;

  void lock(Table table) {
    locked = table;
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

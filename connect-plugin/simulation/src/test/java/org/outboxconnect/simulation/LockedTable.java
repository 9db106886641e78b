package org.outboxconnect.simulation;

import java.util.List;
import org.outboxconnect.simulation.TableLocks.Table;

/** A table is locked, which may delay only the events that it contains. */
final class LockedTable implements DelayPhase.Disruption {

  private final Schedule schedule;
  private final TableLocks locks;
  private final Table table;
  private int timeoutsBefore;

  LockedTable(Schedule schedule, TableLocks locks) {
    this.schedule = schedule;
    this.locks = locks;
    this.table = schedule.oneOf(List.of(Table.HEARTBEATS, Table.REGISTRY, Table.SECOND_OUTBOX));
  }

  @Override
  public void begin() {
    schedule.note("begin " + this);
    timeoutsBefore = locks.timeouts();
    locks.lock(table);
  }

  @Override
  public boolean excuses(Event event) {
    return table == Table.of(event.outbox());
  }

  @Override
  public void end() {
    Ledger.require(locks.timeouts() > timeoutsBefore, "No call has met %s", this);
    locks.release();
  }

  @Override
  public String toString() {
    return "the lock on table " + table;
  }
}

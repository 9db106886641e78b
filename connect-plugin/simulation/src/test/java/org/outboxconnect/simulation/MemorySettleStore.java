package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;
import org.outboxconnect.simulation.TableLocks.Table;

/**
 * The connection that settles the rows of a {@link MemoryServer}. It has no timeout, so a task that
 * has lost its first connection can still use it.
 */
record MemorySettleStore(MemoryServer server, int serverStarts, Schedule schedule)
    implements SettleStore {

  @Override
  public boolean settle(List<Acknowledged> rows) throws SQLException {
    if (isLocked()) {
      return false;
    }
    PendingStore.Snapshot snapshot = server.snapshot();
    if (rows.stream().anyMatch(row -> server.tables().outbox.containsKey(row.key().id()))) {
      server.update(tables -> rows.forEach(row -> settle(row, snapshot, tables)));
    }
    return true;
  }

  private void settle(Acknowledged row, PendingStore.Snapshot snapshot, Tables tables) {
    boolean isInvisible = row.transactionId() != 0 && !snapshot.hasEnded(row.transactionId());
    if (isInvisible && server.defect != Defect.FORGETS_A_ROW_THAT_IS_NOT_VISIBLE_YET) {
      tables.unsettled.putIfAbsent(row.key(), row.transactionId());
    }
    if (!trySettling(row.key(), tables)
        && server.defect != Defect.FORGETS_A_ROW_THAT_A_TRIGGER_KEEPS) {
      tables.unsettled.putIfAbsent(row.key(), 0L);
    }
  }

  /** Returns false if the row stays pending although its event is not held. */
  private boolean trySettling(RowKey key, Tables tables) {
    if (server.defect == Defect.SETTLES_BY_THE_ID_ALONE) {
      tables.settle(key.id(), null);
    }
    Event event = server.visibleRow(key).orElse(null);
    if (event == null
        || (server.defect == Defect.DOES_NOT_SETTLE_A_MOVED_ROW
            && server.tables().outbox.get(key.id()).position() != key.position())
        || (tables.isHeld(event.id()) && server.defect != Defect.SETTLES_A_HELD_ROW)) {
      return true;
    } else if (!server.keepsRows) {
      tables.settle(key.id(), key.position());
    }
    return !server.keepsRows;
  }

  @Override
  public boolean tidy() throws SQLException {
    if (!isLocked() && !server.tables().unsettled.isEmpty()) {
      Set<Integer> running = server.snapshot().running();
      server.update(tables ->
          tables
              .unsettled
              .entrySet()
              .removeIf(row ->
                  !running.contains(row.getValue().intValue())
                      && trySettling(row.getKey(), tables)));
    }
    return false;
  }

  private boolean isLocked() throws SQLException {
    if (serverStarts != server.starts()) {
      throw new SQLException("The connection has ended", "08006");
    }
    try {
      server.locks.acquire(schedule, 100, Table.REGISTRY);
      return false;
    } catch (SQLException timeout) {
      return true;
    }
  }
}

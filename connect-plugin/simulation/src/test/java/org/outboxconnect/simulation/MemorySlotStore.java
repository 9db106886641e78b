package org.outboxconnect.simulation;

import java.sql.SQLException;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.simulation.TableLocks.Table;

/** The slot of a {@link MemoryServer}. */
record MemorySlotStore(MemoryStore store) implements SlotStore {
  @Override
  public Moment now() throws SQLException {
    return new Moment(store.using().flushedLsn(), store.server.micros());
  }

  @Override
  public void advance(long lsn) throws SQLException {
    if (store.using().isSlotIdle()) {
      store.ledger.checkSlotPosition(lsn);
      store.server.confirm(lsn);
    }
  }

  /** PostgreSQL waits for the writers. Here, a later call has to try again. */
  @Override
  public void repair() throws SQLException {
    MemoryServer server = store.using(Table.REGISTRY);
    if (server.slot() == null
        && server.publication == MemoryServer.Publication.EVERYTHING
        && server.writers.isEmpty()) {
      store.schedule.note("create the slot");
      server.createSlot();
    }
  }

  @Override
  public void reportObstacle(String reason) throws SQLException {
    store.using(Table.SLOTS).reportedObstacle = reason;
  }

  @Override
  public void reportGap(String reason) throws SQLException {
    store.using(Table.SLOTS);
    store.schedule.note("report a gap");
    store.ledger.gapReported();
  }
}

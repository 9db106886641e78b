package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.Optional;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.simulation.TableLocks.Table;

/** The slot of a {@link MemoryServer}. */
record MemorySlotStore(MemoryStore store) implements SlotStore {

  @Override
  public long idlePosition() throws SQLException {
    MemoryServer server = store.connected();
    if (server.slot() == null || server.slotReader() != null) {
      throw new SQLException("The slot is missing or in use", "55006");
    }
    return server.slot().confirmedLsn();
  }

  @Override
  public boolean contains(Position position) throws SQLException {
    for (MemoryServer.Commit commit : store.server.commitsFrom(idlePosition())) {
      if (commit.hasIdentityOf(position)) {
        return true;
      } else if (commit.startLsn() >= position.commitLsn()) {
        break;
      }
    }
    return false;
  }

  @Override
  public void recordConfirmation(long lsn) throws SQLException {
    if (store.using(Table.REGISTRY, Table.READS).slot() != null) {
      store.server.update(tables -> store.server.gaps.announce(tables, lsn));
    }
  }

  @Override
  public void advanceTo(long lsn) throws SQLException {
    if (lsn < idlePosition()) {
      throw new SQLException("The slot is beyond that LSN", "55000");
    }
    store.server.confirm(Math.min(lsn, store.server.flushedLsn()));
  }

  @Override
  public void recordUndecodable() {
    throw new AssertionError("This slot is always decodable");
  }

  /** No simulated operator retires a slot. */
  @Override
  public boolean precedesRetirement(Position position) {
    return false;
  }

  @Override
  public void reportGap(String reason) throws SQLException {
    store.connected().gaps.note(reason);
  }

  @Override
  public long endOfWal() throws SQLException {
    return store.connected().endOfWal();
  }

  @Override
  public long flushedLsn() throws SQLException {
    return store.connected().flushedLsn();
  }

  @Override
  public Optional<String> standbyBehind(String installation, long lsn) throws SQLException {
    return store.connected().isStandbyBehind(lsn) ? Optional.of("standby") : Optional.empty();
  }

  @Override
  public boolean awaitStandbys(String installation) throws SQLException {
    // Under load, a standby that lags by more than this wait is never in time.
    return standbyBehind(installation, Long.MAX_VALUE).isEmpty();
  }
}

package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.Optional;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.simulation.TableLocks.Table;

/** The slot of a {@link MemoryServer}. */
record MemorySlotStore(MemoryStore store) implements SlotStore {

  @Override
  public long idlePosition() throws SQLException {
    MemoryServer server = store.connected();
    if (server.slot() == null || isInUse()) {
      throw new SQLException("The slot is missing or in use", "55006");
    }
    return server.slot().confirmedLsn();
  }

  @Override
  public boolean isInUse() throws SQLException {
    return store.connected().slotReader() != null
        || store.server.obstacle == MemoryServer.Obstacle.OTHER_READER;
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
    MemoryServer server = store.using(Table.REGISTRY, Table.BASELINES);
    Tables.StoredBaseline stored = server.tables().baseline;
    if (stored != null
        && server.slot() != null
        && stored.confirmedLsn() >= server.slot().confirmedLsn()) {
      long confirmed = Math.max(stored.confirmedLsn(), lsn);
      server.update(tables ->
          tables.baseline =
              new Tables.StoredBaseline(stored.position(), stored.publicationVersion(), confirmed));
    }
  }

  @Override
  public Moment observe() throws SQLException {
    MemoryServer server = store.connected();
    if (server.slotReader() == null) {
      throw new InactiveSlotException("outbox");
    }
    return new Moment(server.endOfWal(), server.micros(), server.tables().publicationVersion);
  }

  @Override
  public long currentMicros() throws SQLException {
    return store.connected().micros();
  }

  @Override
  public void advance(long lsn) throws SQLException {
    idlePosition();
    Tables.StoredBaseline baseline = store.server.tables().baseline;
    boolean isDrain = baseline != null && baseline.position() == Baseline.INFINITE;
    store.schedule.note(
        "the relay advances the slot " + (isDrain ? "past a backlog to " : "to ") + lsn);
    store.server.confirm(lsn);
  }

  @Override
  public void recordUndecodable() {
    throw new AssertionError("This slot is always decodable");
  }

  /** The simulated database never moves to a server with another WAL. */
  @Override
  public boolean precedesDrop(Position position) {
    return false;
  }

  @Override
  public boolean hasUndone(Position position) throws SQLException {
    return position.commitLsn() > endOfWal();
  }

  @Override
  public void reportObstacle(String reason) throws SQLException {
    store.using(Table.SLOTS).reportedObstacle = reason;
  }

  @Override
  public void reportGap(String reason) throws SQLException {
    store.connected().noteGap(reason);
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
}

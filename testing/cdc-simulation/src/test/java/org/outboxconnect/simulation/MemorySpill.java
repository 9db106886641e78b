package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.SpillStore;

/** One run of {@code outboxctl spill}, in steps between which anything can happen. */
final class MemorySpill {

  private final MemoryServer server;
  private final boolean awaitsStandby;
  private final long endLsn;
  private long storedLsn;
  private long storedCommitLsn;

  private MemorySpill(MemoryServer server, boolean awaitsStandby) {
    this.server = server;
    this.awaitsStandby = awaitsStandby;
    this.endLsn = server.flushedLsn();
    this.storedLsn = server.slot().confirmedLsn();
    server.giveSlotTo(this);
  }

  /** Takes the slot from its reader. Empty if the command refuses. */
  static Optional<MemorySpill> start(MemoryServer server, boolean awaitsStandby) {
    return isPossible(server)
        ? Optional.of(new MemorySpill(server, awaitsStandby))
        : Optional.empty();
  }

  static boolean isPossible(MemoryServer server) {
    return server.slot() != null
        && server.tables().hasSpillReader
        && server.tables().announcedLsn != 0
        && !server.hasSlotSkipped();
  }

  boolean isRunning() {
    return equals(server.slotReader());
  }

  void interrupt() {
    server.releaseSlot(this);
  }

  /** Stores a chunk of transactions, or confirms the last chunk, or ends. */
  void step(int mostTransactions) {
    if (storedLsn > server.slot().confirmedLsn()) {
      if (!awaitsStandby || !server.isStandbyBehind(storedCommitLsn)) {
        server.confirm(storedLsn);
      }
    } else if (storedLsn >= endLsn) {
      server.releaseSlot(this);
    } else if (server.readableLsn() >= endLsn) {
      storeChunk(mostTransactions);
    }
  }

  private void storeChunk(int mostTransactions) {
    Position before = server.tables().lastSpilledTransaction;
    List<MemoryServer.Commit> chunk = new ArrayList<>();
    long reached = server.readableLsn();
    for (MemoryServer.Commit commit : server.commitsFrom(storedLsn)) {
      if (commit.endLsn() > reached) {
        break;
      }
      chunk.add(commit);
      if (commit.hasIdentityOf(before)) { // an earlier run has stored these, but not confirmed them
        chunk.clear();
      }
      if (chunk.size() >= mostTransactions && commit.endLsn() >= before.commitLsn()) {
        reached = commit.endLsn();
      }
    }
    storedLsn = reached;
    server.update(
        tables -> {
          chunk.forEach(commit -> store(commit, tables));
          server.gaps.announce(tables, storedLsn);
        });
    storedCommitLsn = server.flushedLsn();
  }

  private static void store(MemoryServer.Commit commit, Tables tables) {
    Position.Transaction transaction = new Position.Transaction(commit.id(), commit.micros(), 0);
    for (MemoryServer.Change change : commit.changes()) {
      boolean isEvent = change.event() != null;
      SpillStore.Row row =
          new SpillStore.Row(
              ++tables.lastSpilled,
              change.lsn(),
              transaction,
              isEvent ? change.relation() : null,
              isEvent ? change.message() : null);
      tables.spilled.put(row.sequence(), new Tables.SpilledRow(row, change.event()));
    }
    tables.spillSession = null;
    tables.lastSpilledTransaction = Position.endOf(commit.id(), commit.micros(), commit.endLsn());
  }
}

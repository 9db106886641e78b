package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.LiveChanges;

/**
 * A reader of the slot. Its batches can end inside a transaction, and it can drop, delay and repeat
 * the changes of events.
 */
final class MemoryStream implements LiveChanges {
  final MemoryStore store;
  private final MemoryServer server;
  private final Schedule schedule;
  private final Deque<MemoryServer.Change> socket = new ArrayDeque<>();
  private final List<MemoryServer.Change> late = new ArrayList<>();
  private long sentLsn;

  MemoryStream(MemoryStore store) {
    this.store = store;
    this.server = store.server;
    this.schedule = store.schedule;
    this.sentLsn = server.slot();
  }

  @Override
  public List<SourceRecord> poll(long maxMillis) throws SQLException {
    if (server.obstacle == MemoryServer.Obstacle.UNKNOWN_ERROR) {
      switch (schedule.between(1, 3)) {
        case 1 -> throw new SQLException("Nobody has seen this error", "XX000");
        case 2 -> throw new ConnectException("Debezium has failed");
        default -> throw new IllegalStateException("The reader has a defect");
      }
    } else if (!hasSlot() && socket.isEmpty()) { // what the server has sent can still be read
      throw MemoryStore.ended();
    } else if (hasSlot() && server.obstacle != MemoryServer.Obstacle.STALL) {
      fillSocket();
    }
    List<SourceRecord> batch = new ArrayList<>();
    int size = schedule.fillsBatches ? 1_024 : schedule.between(1, 2 * store.pageRows);
    while (batch.size() < size && !socket.isEmpty()) {
      batch.add(store.wire.insert(socket.removeFirst()));
    }
    schedule.blockFor(batch.isEmpty() ? maxMillis : 1);
    return batch;
  }

  private void fillSocket() {
    if (!late.isEmpty() && schedule.chance(30)) {
      socket.add(late.remove(schedule.between(0, late.size() - 1)));
    }
    for (MemoryServer.Commit commit : server.streamedFrom(sentLsn)) {
      commit.changes().forEach(this::send);
      sentLsn = commit.endLsn();
    }
  }

  private void send(MemoryServer.Change change) {
    int percent = change.event() == null ? 0 : server.disturbedPercent;
    if (change.publication() == MemoryServer.Publication.NOTHING || schedule.chance(percent)) {
      return;
    }
    (schedule.chance(percent) ? late : socket).add(change);
    if (schedule.chance(percent)) {
      late.add(change);
    }
  }

  @Override
  public void confirm(Position position) throws SQLException {
    if (!hasSlot()) {
      throw MemoryStore.ended();
    }
    store.ledger.checkSlotPosition(position.commitLsn());
    server.confirm(position.commitLsn());
  }

  private boolean hasSlot() {
    return equals(server.slotReader);
  }

  @Override
  public void close() {
    if (hasSlot()) {
      server.slotReader = null;
    }
  }
}

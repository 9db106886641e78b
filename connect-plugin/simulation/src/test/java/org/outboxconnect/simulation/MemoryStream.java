package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;

/** A reader of the slot. Its batches can end inside a transaction. */
final class MemoryStream implements ChangeStream {

  final MemoryStore store;
  private final MemoryServer server;
  private final Wire wire;
  private final Position.Origin origin;
  private final Deque<SourceRecord> socket = new ArrayDeque<>();
  private Position position = Position.NONE;
  private long previousCommit;
  private long sentLsn;

  MemoryStream(MemoryStore store, Position.Origin origin, long startLsn) {
    this.store = store;
    this.server = store.server;
    this.wire = new Wire(new ChangeEvents(store.config));
    this.origin = origin;
    this.sentLsn = startLsn;
    server.giveSlotTo(this);
  }

  @Override
  public List<SourceRecord> poll() throws SQLException {
    if (server.obstacle == MemoryServer.Obstacle.UNKNOWN_ERROR) {
      switch (store.schedule.between(1, 3)) {
        case 1 -> throw new SQLException("Nobody has seen this error", "XX000");
        case 2 -> throw new ConnectException("Debezium has failed");
        default -> throw new IllegalStateException("The reader has a defect");
      }
    } else if (hasSlot() && server.obstacle == MemoryServer.Obstacle.STALL) {
      store.schedule.blockFor(250);
      return new ArrayList<>();
    } else if (hasSlot()) {
      fillSocket();
    } else if (socket.isEmpty()) { // what the server has sent can still be read
      throw ended();
    }
    List<SourceRecord> batch = new ArrayList<>();
    int size = store.schedule.fillsBatches ? 1_024 : store.schedule.between(1, 2 * store.pageRows);
    while (batch.size() < size && !socket.isEmpty()) {
      batch.add(socket.removeFirst());
    }
    store.schedule.blockFor(batch.isEmpty() ? 100 : 1);
    return batch;
  }

  private void fillSocket() {
    for (MemoryServer.Commit commit : server.commitsFrom(sentLsn)) {
      if (commit.endLsn() <= server.readableLsn()) {
        commit.changes().stream()
            .filter(change -> change.relation() != null)
            .forEach(change -> send(commit, change));
        previousCommit = commit.endLsn();
        sentLsn = commit.endLsn();
      }
    }
  }

  private void send(MemoryServer.Commit commit, MemoryServer.Change change) {
    Map<String, Object> offset =
        Map.of(
            "messageType",
            "INSERT",
            "lsn",
            change.lsn(),
            "lsn_commit",
            previousCommit,
            "txId",
            commit.id(),
            "ts_usec",
            commit.micros());
    position = position.next(offset, origin);
    socket.add(wire.insert(change, position));
  }

  @Override
  public void confirm(Position position) throws SQLException {
    if (!hasSlot()) {
      throw ended();
    }
    store.requireCheckFor(position.commitLsn());
    server.confirm(position.commitLsn());
  }

  private boolean hasSlot() {
    return equals(server.slotReader());
  }

  private static SQLException ended() {
    return new SQLException("The replication connection has ended", "08006");
  }

  @Override
  public void close() {
    server.releaseSlot(this);
  }
}

package org.outboxconnect.simulation;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.read.ChangeDecoder;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;

/** A reader of the slot. Its batches can end inside a transaction. */
final class MemoryStream implements ChangeStream {

  @SuppressWarnings("ArrayRecordComponent")
  private record Message(long lsn, byte[] bytes) {}

  private final MemoryStore store;
  private final MemoryServer server;
  private final ChangeDecoder decoder;
  private final Deque<Message> socket =
      new ArrayDeque<>(
          List.of(
              new Message(0, Wire.OUTBOX),
              new Message(0, Wire.PARTIAL_OUTBOX),
              new Message(0, Wire.HEARTBEATS)));
  private long sentLsn;

  MemoryStream(MemoryStore store, Position.Origin origin, long startLsn) {
    this.store = store;
    this.server = store.server;
    this.decoder = new ChangeDecoder(store.config, store.catalog(), origin);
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
      Message message = socket.removeFirst();
      SourceRecord change = decoder.decode(ByteBuffer.wrap(message.bytes), message.lsn);
      if (change != null) {
        batch.add(change);
      }
    }
    store.schedule.blockFor(batch.isEmpty() ? 100 : 1);
    return batch;
  }

  private void fillSocket() {
    for (MemoryServer.Commit commit : server.commitsFrom(sentLsn)) {
      if (commit.endLsn() <= server.readableLsn()) {
        socket.add(new Message(0, Wire.begin(commit.id(), commit.micros())));
        commit.changes().stream()
            .filter(change -> change.message() != null)
            .forEach(change -> socket.add(new Message(change.lsn(), change.message())));
        socket.add(new Message(0, Wire.commit(commit.endLsn())));
        sentLsn = commit.endLsn();
      }
    }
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

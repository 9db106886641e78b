package org.outboxconnect.connect.internal.cdc.reader;

import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.LiveChanges;
import org.outboxconnect.contract.internal.Daemons;

/** Polls a stream on a thread of its own, so that nothing in Debezium can keep an event waiting. */
public final class PumpedStream implements LiveChanges {

  private final DebeziumStream stream;
  private final BlockingQueue<List<SourceRecord>> batches = new ArrayBlockingQueue<>(1);
  private volatile @Nullable Throwable failure;
  private volatile boolean isClosed;

  private PumpedStream(DebeziumStream stream) {
    this.stream = stream;
  }

  public static LiveChanges start(DebeziumStream stream, String slot) {
    PumpedStream pumped = new PumpedStream(stream);
    Daemons.named("outbox-stream-" + slot).newThread(pumped::pump).start();
    return pumped;
  }

  private void pump() {
    try {
      while (!isClosed) {
        List<SourceRecord> changes = stream.poll();
        boolean isTaken = changes.isEmpty();
        while (!isTaken && !isClosed) {
          isTaken = batches.offer(changes, 100, TimeUnit.MILLISECONDS);
        }
      }
    } catch (InterruptedException | RuntimeException e) {
      failure = e;
    }
  }

  @Override
  public List<SourceRecord> poll(long maxMillis) throws InterruptedException {
    if (failure != null) {
      throw new ConnectException("The stream has failed", failure);
    }
    return requireNonNullElse(batches.poll(maxMillis, TimeUnit.MILLISECONDS), List.of());
  }

  @Override
  public void confirm(Position position) throws SQLException, InterruptedException {
    stream.confirm(position);
    try {
      stream.verify();
    } catch (SQLException e) {
      failure = e; // The next stream includes the new outbox.
    }
  }

  @Override
  public void close() {
    isClosed = true;
    stream.close();
  }
}

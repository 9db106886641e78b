package org.outboxconnect.connect.internal.cdc.reader.fast;

import io.debezium.connector.postgresql.connection.Lsn;
import io.debezium.connector.postgresql.connection.ReplicationMessage;
import io.debezium.connector.postgresql.connection.ReplicationStream;
import java.sql.SQLException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.connect.internal.cdc.reader.SocketPace;

/**
 * Wraps Debezium's replication stream. When no message is available, it waits until bytes arrive on
 * the socket, whereas Debezium would sleep for a fixed interval.
 */
@SuppressWarnings("try") // the close method of Debezium's interface declares Exception
final class WaitingStream implements ReplicationStream {

  private final ReplicationStream stream;
  private final HandOver handOver;
  private final int idleMillis;
  private final Runnable onDroppedChange;
  private final SocketPace pace = new SocketPace();

  WaitingStream(
      ReplicationStream stream, HandOver handOver, int idleMillis, Runnable onDroppedChange) {
    this.onDroppedChange = onDroppedChange;
    this.stream = stream;
    this.handOver = handOver;
    this.idleMillis = idleMillis;
  }

  /**
   * Processes the next message, and waits for one if necessary. Returns false if no message could
   * be processed within {@code idleMillis}, so that Debezium can check whether it has been stopped.
   */
  @Override
  public boolean readPending(ReplicationMessageProcessor processor)
      throws SQLException, InterruptedException {
    if (!handOver.awaitRoom(idleMillis)) {
      return false;
    } else if (next(processor)) {
      return true;
    }
    if (pace.pauseIfBusy() && next(processor)) {
      return true;
    }
    handOver.release();
    // Use one deadline for the whole loop. The server's keep-alive messages also end a wait, so
    // with a new deadline per iteration the loop might never end.
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(idleMillis);
    while (SocketPace.awaitBytes(deadline)) {
      if (next(processor)) {
        return true;
      }
    }
    return false;
  }

  private boolean next(ReplicationMessageProcessor processor)
      throws SQLException, InterruptedException {
    boolean found = stream.readPending(notingDroppedChanges(processor));
    if (found) {
      pace.count();
    }
    return found;
  }

  @Override
  public void read(ReplicationMessageProcessor processor)
      throws SQLException, InterruptedException {
    stream.read(notingDroppedChanges(processor));
  }

  /** Debezium's decoder replaces each change of an excluded table with a placeholder. */
  private ReplicationMessageProcessor notingDroppedChanges(ReplicationMessageProcessor processor) {
    return message -> {
      if (message instanceof ReplicationMessage.NoopMessage) {
        onDroppedChange.run();
      }
      processor.process(message);
    };
  }

  @Override
  public void flushLsn(Lsn lsn) throws SQLException {
    stream.flushLsn(lsn);
  }

  @Override
  public Lsn lastReceivedLsn() {
    return stream.lastReceivedLsn();
  }

  @Override
  public Lsn startLsn() {
    return stream.startLsn();
  }

  @Override
  public void startKeepAlive(ExecutorService executor) {
    stream.startKeepAlive(executor);
  }

  @Override
  public void stopKeepAlive() {
    stream.stopKeepAlive();
  }

  @Override
  public void close() throws Exception {
    stream.close();
  }
}

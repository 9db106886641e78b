package org.outboxconnect.connect.internal.cdc.reader.fast;

import io.debezium.connector.postgresql.connection.Lsn;
import io.debezium.connector.postgresql.connection.ReplicationStream;
import java.io.IOException;
import java.sql.SQLException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.outboxconnect.postgresql.internal.PeekingSocketFactory;

/**
 * Wraps Debezium's replication stream. When no message is available, it waits until bytes arrive on
 * the socket, whereas Debezium would sleep for a fixed interval.
 */
@SuppressWarnings("try") // the close method of Debezium's interface declares Exception
final class WaitingStream implements ReplicationStream {

  private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** At 20,000 messages per second, waking up for each message costs more than processing it. */
  private static final int BUSY_MESSAGES_PER_WINDOW = 200;

  private static final long BUSY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private final ReplicationStream stream;
  private final HandOver handOver;
  private final int idleMillis;

  private long windowStart = System.nanoTime();
  private long messagesInWindow;
  private boolean isBusy;

  WaitingStream(ReplicationStream stream, HandOver handOver, int idleMillis) {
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
    if (pauseIfBusy() && next(processor)) {
      return true;
    }
    handOver.release();
    // Use one deadline for the whole loop. The server's keep-alive messages also end a wait, so
    // with a new deadline per iteration the loop might never end.
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(idleMillis);
    while (awaitBytes(deadline)) {
      if (next(processor)) {
        return true;
      }
    }
    return false;
  }

  /** Pauses during a backlog, so that more messages collect, and returns whether it did. */
  private boolean pauseIfBusy() {
    long elapsed = System.nanoTime() - windowStart;
    if (elapsed >= WINDOW_NANOS) {
      isBusy = messagesInWindow * WINDOW_NANOS / elapsed >= BUSY_MESSAGES_PER_WINDOW;
      windowStart += elapsed;
      messagesInWindow = 0;
    }
    if (isBusy) {
      LockSupport.parkNanos(BUSY_PAUSE_NANOS);
    }
    return isBusy;
  }

  /**
   * Returns whether bytes arrive on the socket before the deadline. A wait inside the JDBC driver
   * would hold its lock, which other threads need for confirmations and keep-alives.
   */
  private static boolean awaitBytes(long deadline) throws SQLException, InterruptedException {
    long millis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
    try {
      return millis > 0 && PeekingSocketFactory.awaitBytes((int) millis);
    } catch (IOException failure) {
      throw new SQLException("The replication connection was lost", "08006", failure);
    }
  }

  private boolean next(ReplicationMessageProcessor processor)
      throws SQLException, InterruptedException {
    boolean found = stream.readPending(processor);
    if (found) {
      messagesInWindow++;
    }
    return found;
  }

  @Override
  public void read(ReplicationMessageProcessor processor)
      throws SQLException, InterruptedException {
    stream.read(processor);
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

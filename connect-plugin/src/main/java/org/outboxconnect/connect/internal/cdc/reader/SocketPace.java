package org.outboxconnect.connect.internal.cdc.reader;

import java.io.IOException;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.outboxconnect.postgresql.internal.PeekingSocketFactory;

/**
 * Decides how a reader of the replication connection waits when the socket has no data. Normally
 * the reader wakes up as soon as bytes arrive. During a backlog it first pauses briefly, so that
 * more messages collect. Not thread-safe.
 */
public final class SocketPace {

  private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * The reader counts as busy if it gets at least this many messages per window of 10 ms. That is
   * 20,000 messages per second, the rate at which waking up for each message costs more than
   * processing the message.
   */
  private static final int BUSY_MESSAGES_PER_WINDOW = 200;

  private static final long BUSY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private long windowStart = System.nanoTime();
  private long messages;
  private boolean busy;

  /** Creates an instance that initially assumes that there is no backlog. */
  public SocketPace() {}

  /** Counts a message. Call it for each message that is read from the replication connection. */
  public void count() {
    messages++;
  }

  /** Pauses during a backlog, and returns whether it did. Call it when the socket is empty. */
  public boolean pauseIfBusy() {
    long elapsed = System.nanoTime() - windowStart;
    if (elapsed >= WINDOW_NANOS) {
      busy = messages * WINDOW_NANOS / elapsed >= BUSY_MESSAGES_PER_WINDOW;
      windowStart += elapsed;
      messages = 0;
    }
    if (busy) {
      LockSupport.parkNanos(BUSY_PAUSE_NANOS);
    }
    return busy;
  }

  /**
   * Waits until the socket has bytes to read. It does not wait inside a call to the JDBC driver,
   * because that call would hold the driver's lock. Other threads need that lock to send
   * confirmations and keep-alives.
   *
   * @return whether bytes have arrived before the deadline, which is a value of {@link
   *     System#nanoTime}
   */
  public static boolean awaitBytes(long deadline) throws SQLException, InterruptedException {
    long millis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
    try {
      return millis > 0 && PeekingSocketFactory.awaitBytes((int) millis);
    } catch (IOException failure) {
      throw new SQLException("The replication connection was lost", "08006", failure);
    }
  }
}

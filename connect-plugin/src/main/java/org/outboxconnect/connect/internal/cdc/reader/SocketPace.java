package org.outboxconnect.connect.internal.cdc.reader;

import java.io.IOException;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.outboxconnect.postgresql.internal.PeekingSocketFactory;

/** Decides how a reader of the replication connection waits. Not thread-safe. */
public final class SocketPace {

  private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * The number of messages per window from which the reader counts as busy. From 20,000 messages
   * per second on, waking up for each costs more than the message.
   */
  private static final int BUSY_MESSAGES_PER_WINDOW = 200;

  private static final long BUSY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private long windowStart = System.nanoTime();
  private long messages;
  private boolean busy;

  /** Starts without a backlog. */
  public SocketPace() {}

  /** Counts a message. Call it for each one. */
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
   * Waits until the socket has bytes to read. It waits outside the driver, whose lock stays free
   * for confirmations and keep-alives.
   *
   * @return whether bytes have arrived before the deadline, in the time of {@link System#nanoTime}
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

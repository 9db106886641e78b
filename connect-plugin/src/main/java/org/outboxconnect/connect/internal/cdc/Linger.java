package org.outboxconnect.connect.internal.cdc;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Delays the producer so that it sends larger requests, as its setting {@code linger.ms} would, but
 * only while a backlog drains. Without such a delay, the producer sends a few records per request,
 * which triples the broker's CPU time per event.
 *
 * <p>When the broker answers a request, the producer's thread reports each record of that request
 * by calling the task's {@code commitRecord}. The thread sends its next request only after those
 * calls have returned. This class waits inside {@code commitRecord}, so that more records collect
 * for the next request. The producer is never delayed if enough records to fill a request are
 * already waiting for it.
 */
final class Linger {

  /** Consecutive polls that each return at least this many records count as a backlog. */
  static final int BUSY_POLL = 64;

  /** The number of records that roughly fills one request of the default maximum size. */
  static final int RECORDS = 1_500;

  /**
   * A poll that returns at least this many records counts as large. During a delay, the producer's
   * thread waits for the records of the task's next poll. After a large poll, a slow machine needs
   * more time to complete the next one, so the delay may then last longer.
   */
  private static final int LARGE_POLL = 256;

  private static final int WAITS_AFTER_LARGE_POLL = 5;

  private final long maxWaitNanos;
  private @Nullable Thread taskThread;
  private long unreported;
  private long backlog;
  private int lastPoll;

  Linger(Duration maxWait) {
    this.maxWaitNanos = maxWait.toNanos();
  }

  /** Counts the records of a poll. Call it after each poll. */
  synchronized void polled(int records) {
    taskThread = Thread.currentThread();
    unreported += records;
    lastPoll = records;
    backlog = records < BUSY_POLL ? 0 : backlog + records;
    notifyAll();
  }

  /**
   * Counts a record whose outcome Connect has reported, and delays the producer's thread during a
   * backlog. Call it from {@code commitRecord}. An exactly-once worker calls {@code commitRecord}
   * on the task's own thread, and this method never delays that thread.
   */
  synchronized void reported() {
    unreported--;
    if (!shouldWait() || Thread.currentThread().equals(taskThread)) {
      return;
    }
    long deadline =
        System.nanoTime() + maxWaitNanos * (lastPoll >= LARGE_POLL ? WAITS_AFTER_LARGE_POLL : 1);
    try {
      while (shouldWait() && System.nanoTime() - deadline < 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (shouldWait()) {
      backlog = 0;
    }
  }

  private boolean shouldWait() {
    return backlog >= RECORDS && unreported < RECORDS;
  }
}

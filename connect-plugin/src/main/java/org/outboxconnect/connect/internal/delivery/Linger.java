package org.outboxconnect.connect.internal.delivery;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Delays the producer while a backlog drains, so that the producer sends larger requests. The
 * effect is that of the producer's setting {@code linger.ms}, but it is limited to backlogs.
 * Without such a delay, the producer sends a few records per request, which triples the broker's
 * CPU time per event.
 *
 * <p>When the broker answers a request, the producer's thread reports each record of that request
 * by calling the task's {@code commitRecord}. The thread sends its next request only after those
 * calls have returned. This class makes that thread wait inside {@code commitRecord}, so that more
 * records accumulate for the next request. The producer is never delayed if enough records to fill
 * a request are already waiting for it.
 */
final class Linger {

  /**
   * The number of records from which a poll counts as busy. This class assumes a backlog once
   * consecutive busy polls have returned {@link #RECORDS} records in total.
   */
  static final int BUSY_POLL = 64;

  /** The number of records that roughly fills one request of the default maximum size. */
  static final int RECORDS = 1_500;

  /**
   * The number of records from which a poll counts as large. While the producer's thread is
   * delayed, it waits for the records of the task's next poll. After a large poll, a slow machine
   * needs more time to complete that next poll. The maximum delay is therefore multiplied by {@link
   * #WAITS_AFTER_LARGE_POLL} after a large poll.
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

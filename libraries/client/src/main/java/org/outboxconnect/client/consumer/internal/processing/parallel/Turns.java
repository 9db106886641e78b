package org.outboxconnect.client.consumer.internal.processing.parallel;

/**
 * Decides whether a {@link KeyScheduler} may start a turn or a redrive. Only one of them runs at a
 * time, so that failing records occupy only one thread. If its call hangs, another may start after
 * a bounded wait, but they never take more than half of the threads, rounded up. Not thread-safe.
 */
final class Turns {

  private static final long NONE = -1;

  private final int most;
  private final long patience;
  private int running;

  /** The number of the task for which the next turn waits. */
  private long holder = NONE;

  private long heldSince;

  Turns(int threads, long patience) {
    this.most = (threads + 1) / 2;
    this.patience = patience;
  }

  boolean isFree(long now) {
    return running < most && (holder == NONE || now - heldSince >= patience);
  }

  void begin(long number, long now) {
    running++;
    holder = number;
    heldSince = now;
  }

  /** Restarts the wait for a task that makes several calls, because it has begun another call. */
  void renew(long number, long callStartedAt) {
    if (number == holder) {
      heldSince = callStartedAt;
    }
  }

  void end(long number) {
    running--;
    if (number == holder) {
      holder = NONE;
    }
  }
}

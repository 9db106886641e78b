package org.outboxconnect.relay.internal.engine;

/** When to poll next: soon while events arrive, and less often while none do. */
final class Pace {

  private final long minMillis;
  private final long maxMillis;
  private long intervalMillis;
  private long nextNanos = System.nanoTime();

  Pace(long minMillis, long maxMillis) {
    this.minMillis = minMillis;
    this.maxMillis = maxMillis;
    this.intervalMillis = minMillis;
  }

  /** 0 if a poll is due. */
  long remainingMillis() {
    return Math.max(0, (nextNanos - System.nanoTime() + 999_999) / 1_000_000);
  }

  /** Makes a poll due now. */
  void hurry() {
    nextNanos = System.nanoTime();
  }

  void polled(boolean foundWork) {
    intervalMillis = foundWork ? minMillis : Math.min(maxMillis, 2 * intervalMillis);
    nextNanos = System.nanoTime() + intervalMillis * 1_000_000;
  }
}

package org.outboxconnect.relay.internal.engine;

/** Decides when to poll next: soon while events arrive, and less often while none do. */
final class Pace {

  private final long minMillis;
  private final long maxMillis;
  private final Ticker time;
  private long intervalMillis;
  private long nextNanos;

  Pace(long minMillis, long maxMillis, Ticker time) {
    this.time = time;
    this.nextNanos = time.nanos();
    this.minMillis = minMillis;
    this.maxMillis = maxMillis;
    this.intervalMillis = minMillis;
  }

  /** The time until the next poll; 0 if it is due. */
  long remainingMillis() {
    return Math.max(0, (nextNanos - time.nanos() + 999_999) / 1_000_000);
  }

  /** Makes a poll due now. */
  void hurry() {
    nextNanos = time.nanos();
  }

  void polled(boolean foundWork) {
    intervalMillis = foundWork ? minMillis : Math.min(maxMillis, 2 * intervalMillis);
    nextNanos = time.nanos() + intervalMillis * 1_000_000;
  }
}

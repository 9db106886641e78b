package org.outboxconnect.monitor.connect;

import java.time.Duration;

/**
 * A deadline.
 *
 * @param endNanos when it expires, by {@link System#nanoTime}
 */
record TimeLeft(long endNanos) {

  static TimeLeft of(Duration time) {
    return new TimeLeft(System.nanoTime() + time.toNanos());
  }

  /** The nanoseconds until the deadline; never negative. */
  long nanos() {
    return Math.max(0, endNanos - System.nanoTime());
  }

  boolean isOver() {
    return nanos() == 0;
  }

  /** The earlier of this deadline and {@code time} from now. */
  TimeLeft atMost(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    return end - endNanos < 0 ? new TimeLeft(end) : this;
  }
}

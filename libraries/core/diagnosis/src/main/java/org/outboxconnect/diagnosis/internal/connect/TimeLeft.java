package org.outboxconnect.diagnosis.internal.connect;

import java.time.Duration;

/**
 * A deadline.
 *
 * @param endNanos when it expires, by {@link System#nanoTime}
 */
public record TimeLeft(long endNanos) {

  /** The deadline that expires after the given time. */
  public static TimeLeft of(Duration time) {
    return new TimeLeft(System.nanoTime() + time.toNanos());
  }

  /** The nanoseconds until the deadline; never negative. */
  public long nanos() {
    return Math.max(0, endNanos - System.nanoTime());
  }

  /** Whether the deadline has expired. */
  public boolean isOver() {
    return nanos() == 0;
  }

  /** The earlier of this deadline and {@code time} from now. */
  public TimeLeft atMost(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    return end - endNanos < 0 ? new TimeLeft(end) : this;
  }
}

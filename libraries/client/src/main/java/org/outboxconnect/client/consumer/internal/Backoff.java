package org.outboxconnect.client.consumer.internal;

import java.time.Duration;

/** Delays that double, from the first up to the longest. */
public record Backoff(Duration first, Duration longest) {

  private static final int MAX_DOUBLINGS = 30;

  /** Rejects delays that are not positive and ascending. */
  public Backoff {
    if (first.isNegative() || first.isZero() || longest.compareTo(first) < 0) {
      throw new IllegalArgumentException(
          ("backoff is [%s, %s], expected a positive first delay and a maximum that is not"
                  + " shorter. [Hint: leave it out for the default]")
              .formatted(first, longest));
    }
  }

  /** The delay after this many consecutive failures, counted from 1. */
  public Duration after(int failures) {
    long factor = 1L << Math.min(failures - 1, MAX_DOUBLINGS);
    return first.compareTo(longest.dividedBy(factor)) > 0 ? longest : first.multipliedBy(factor);
  }
}

package org.outboxconnect.contract.internal;

import java.time.Duration;

/**
 * An exponential backoff between retries. The delay starts at {@code first}, and doubles after each
 * failure until it reaches {@code longest}.
 */
public record Backoff(Duration first, Duration longest) {

  private static final int MAX_DOUBLINGS = 30;

  /** The delay after this many consecutive failures, counted from 1. */
  public Duration after(int failures) {
    long factor = 1L << Math.min(failures - 1, MAX_DOUBLINGS);
    return first.compareTo(longest.dividedBy(factor)) > 0 ? longest : first.multipliedBy(factor);
  }
}

package org.outboxconnect.diagnosis.internal.history;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a value that the monitor polls, and the time of the poll at which the value last changed.
 * Null is a value like any other. Not thread-safe.
 *
 * @param <T> the type of the value
 */
final class LastChange<T> {

  private @Nullable T value;
  private @Nullable Instant since;

  void see(@Nullable T seen, Instant now) {
    if (since == null || !Objects.equals(value, seen)) {
      value = seen;
      since = now;
    }
  }

  /** Makes the next value count as a change. */
  void forget() {
    value = null;
    since = null;
  }

  @Nullable T value() {
    return value;
  }

  /** The time of the poll at which the value last changed; null before the first poll. */
  @Nullable Instant since() {
    return since;
  }

  Duration age(Instant now) {
    return since == null ? Duration.ZERO : Duration.between(since, now);
  }

  /** How long the value has been {@code wanted}; zero if it differs or was never polled. */
  Duration ageIf(T wanted, Instant now) {
    return wanted.equals(value) ? age(now) : Duration.ZERO;
  }
}

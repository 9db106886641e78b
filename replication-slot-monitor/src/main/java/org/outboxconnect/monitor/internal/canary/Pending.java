package org.outboxconnect.monitor.internal.canary;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the canary's measurements that have not ended yet. A measurement times how long a slot
 * takes to confirm a WAL position, or how long a logical decoding message takes to arrive in Kafka.
 * Thread-safe.
 *
 * @param <T> what a measurement waits for: the position, or the message's unique text
 */
final class Pending<T> {

  private final int oldestKept;
  private final int newestKept;
  private final List<Measurement<T>> open = new ArrayList<>();
  private @Nullable Duration latency;

  private record Measurement<T>(T awaited, Instant started) {}

  /**
   * Creates a tracker that keeps only so many of the oldest and of the newest measurements. That
   * bounds memory use while none ends. The oldest ones show the delay, and the newest ones show its
   * end.
   */
  Pending(int oldestKept, int newestKept) {
    this.oldestKept = oldestKept;
    this.newestKept = newestKept;
  }

  synchronized void add(T awaited, Instant started) {
    if (open.size() == oldestKept + newestKept) {
      open.remove(oldestKept);
    }
    open.add(new Measurement<>(awaited, started));
  }

  /**
   * Ends the newest measurement whose goal is reached, and all earlier ones, and records how long
   * it took. That is an upper bound, because it is measured to {@code seen}, when the monitor
   * noticed it.
   */
  synchronized void end(Predicate<T> isReached, Instant seen) {
    for (int index = open.size() - 1; index >= 0; index--) {
      if (isReached.test(open.get(index).awaited())) {
        latency = age(open.get(index).started(), seen);
        open.subList(0, index + 1).clear();
        return;
      }
    }
  }

  /** Drops the measurements that can never end. */
  synchronized void drop(Predicate<T> isInVain) {
    open.removeIf(measurement -> isInVain.test(measurement.awaited()));
  }

  /** How long the newest measurement that has ended took; null if none has ended yet. */
  synchronized @Nullable Duration latency() {
    return latency;
  }

  /** The age of the oldest open measurement; zero if there is none. */
  synchronized Duration waiting(Instant now) {
    return open.isEmpty() ? Duration.ZERO : age(open.get(0).started(), now);
  }

  /** Returns the time between two instants, or zero if the clock was set back. */
  private static Duration age(Instant from, Instant to) {
    return to.isBefore(from) ? Duration.ZERO : Duration.between(from, to);
  }
}

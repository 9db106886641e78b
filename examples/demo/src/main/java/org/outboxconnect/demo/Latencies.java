package org.outboxconnect.demo;

import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Time from the return of the commit to the return of the poll, on this JVM's one monotonic clock.
 * Counts only events that are committed after {@link #open()}. Writer threads and the consumer
 * thread may call it at once.
 */
final class Latencies {

  private final Map<UUID, Long> commitNanos = new ConcurrentHashMap<>();
  private final Map<UUID, Long> pollNanos = new ConcurrentHashMap<>();
  private volatile boolean open;

  /** Starts the measurement. */
  void open() {
    open = true;
  }

  void committed(UUID event, long nanos) {
    if (open) {
      commitNanos.put(event, nanos);
    }
  }

  /** The event was read for the first time. */
  void polled(UUID event, long nanos) {
    if (open) {
      pollNanos.put(event, nanos);
    }
  }

  /** The result in words, with the rate that the writers actually reached. */
  String summary() {
    Histogram histogram = histogram();
    if (histogram.getTotalCount() < 2) {
      return "Latency was not measured: too few events. [Hint: raise --events]";
    }
    long nanos = Collections.max(commitNanos.values()) - Collections.min(commitNanos.values());
    return String.format(
        Locale.ROOT,
        "Latency from commit to consumer: median %.1f ms, p99 %.1f ms (%d events at %.0f events/s).%n"
            + "This includes waiting for the consumer, which commits to its database and to Kafka between%n"
            + "polls, and JVMs that have just started. docs/benchmarks.md measures the relay alone.",
        histogram.getValueAtPercentile(50) / 1000.0,
        histogram.getValueAtPercentile(99) / 1000.0,
        histogram.getTotalCount(),
        (commitNanos.size() - 1) * 1e9 / nanos);
  }

  /**
   * Adds up what was counted, in microseconds. Pairs are matched only here: the relay may read a
   * commit from the log, and the consumer its event, before the writer's commit returns; such an
   * event counts as 0.
   */
  Histogram histogram() {
    Histogram histogram = new Histogram(3);
    pollNanos.forEach((event, polled) -> {
      Long committed = commitNanos.get(event);
      if (committed != null) {
        histogram.recordValue(Math.max(0, TimeUnit.NANOSECONDS.toMicros(polled - committed)));
      }
    });
    return histogram;
  }
}

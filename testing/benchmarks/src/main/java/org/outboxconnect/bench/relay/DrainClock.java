package org.outboxconnect.bench.relay;

import java.util.function.LongConsumer;

/**
 * Throughput of a backlog from its first to its last event, so that the start of the connector, the
 * same on both sides, stays out of the figure.
 */
public final class DrainClock implements LongConsumer {

  private long firstNanos;
  private long lastNanos;
  private long events;

  @Override
  public void accept(long sequence) {
    lastNanos = System.nanoTime();
    if (events == 0) {
      firstNanos = lastNanos;
    }
    events++;
  }

  long firstNanos() {
    return firstNanos;
  }

  long lastNanos() {
    return lastNanos;
  }

  public double eventsPerSecond() {
    return eventsPerSecondUntil(lastNanos);
  }

  /** The rate of a drain that has ended at this moment of {@link System#nanoTime}. */
  public double eventsPerSecondUntil(long endNanos) {
    return (events - 1) * 1e9 / (endNanos - firstNanos);
  }
}

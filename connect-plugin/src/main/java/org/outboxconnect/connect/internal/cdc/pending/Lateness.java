package org.outboxconnect.connect.internal.cdc.pending;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long the stream has been awaited since the oldest heartbeat that it has not
 * delivered. Only the time in the stream's polls counts, so that a slow Kafka does not make the
 * stream look late. Thread-safe.
 */
public final class Lateness {

  private static final long LATE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** A heartbeat that was written between two LSNs. */
  public record Written(long beforeLsn, long afterLsn) {}

  private @Nullable Written awaited;
  private long waitedNanos;

  public synchronized void await(Written heartbeat) {
    if (awaited == null) {
      awaited = heartbeat;
      waitedNanos = 0;
    }
  }

  synchronized void polled(long nanos, long streamedLsn) {
    waitedNanos += nanos;
    if (awaited != null && streamedLsn >= awaited.beforeLsn) {
      awaited = null;
    }
  }

  /** Whether the stream has yet to deliver an earlier heartbeat. */
  public synchronized boolean isBehind() {
    return awaited != null;
  }

  synchronized Optional<Written> lateHeartbeat() {
    return Optional.ofNullable(waitedNanos >= LATE_NANOS ? awaited : null);
  }
}

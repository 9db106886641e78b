package org.outboxconnect.connect.internal.delivery;

import java.util.concurrent.TimeUnit;

/**
 * Limits a Kafka transaction to about the bytes that were sent in the last five seconds. The limit
 * matters if a Kafka quota throttles the producer. A transaction with all records of a full poll
 * would then exceed {@code transaction.timeout.ms}, and would do so again after each restart.
 * Without a quota, the limit doubles with each transaction. Not thread-safe.
 */
final class TransactionBudget {

  static final long MIN_BYTES = 65_536;

  private static final double MEMORY_NANOS = (double) TimeUnit.SECONDS.toNanos(5);

  private double recentBytes;
  private long lastNanos;

  /** Returns the maximum number of bytes for a transaction that begins at the given time. */
  long bytes(long nowNanos) {
    recentBytes *= recentBytes == 0 ? 0 : Math.exp((lastNanos - nowNanos) / MEMORY_NANOS);
    lastNanos = nowNanos;
    return Math.max(MIN_BYTES, (long) recentBytes);
  }

  void spend(long bytes) {
    recentBytes += (double) bytes;
  }
}

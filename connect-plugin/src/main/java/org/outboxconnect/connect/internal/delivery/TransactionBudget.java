package org.outboxconnect.connect.internal.delivery;

import java.util.concurrent.TimeUnit;

/**
 * Limits the size of a Kafka transaction, so that the transaction does not time out. Not
 * thread-safe.
 *
 * <p>The records of one poll of the task can be sent in one Kafka transaction. Suppose that a Kafka
 * quota throttles the producer. Sending a full poll could then take longer than {@code
 * transaction.timeout.ms}, and the same would happen after each restart.
 *
 * <p>The limit is therefore about the number of bytes that were sent in the last five seconds, but
 * at least {@link #MIN_BYTES}. Without a quota, transactions follow each other quickly. Each
 * transaction that uses up the limit adds that many bytes to the recent total, and so doubles the
 * limit for the next transaction.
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

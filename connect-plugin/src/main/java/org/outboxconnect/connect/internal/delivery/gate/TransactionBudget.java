package org.outboxconnect.connect.internal.delivery.gate;

import java.util.concurrent.TimeUnit;

/**
 * Limits the size of a Kafka transaction, so that the transaction does not time out. Not
 * thread-safe.
 *
 * <p>Kafka Connect can send all records from one poll of the task in one Kafka transaction. Suppose
 * that a Kafka quota throttles the producer. Sending the records of a large poll could then take
 * longer than {@code transaction.timeout.ms}. The transaction would time out, and would do so again
 * after each restart of the task.
 *
 * <p>To prevent that, a transaction gets only as much data as the producer has recently been able
 * to send in a short time. The limit is about the number of bytes that were sent in the last five
 * seconds, but at least {@link #MIN_BYTES}.
 *
 * <p>Without a quota, transactions follow each other quickly, and the limit grows fast. A
 * transaction that uses up the limit doubles the number of recently sent bytes, and so doubles the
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

package org.outboxconnect.client.consumer.internal.processing.transaction;

import java.time.Duration;

/**
 * Chooses how many records a consumer processes in one transaction, so that the transaction's calls
 * of the application's handler take about 100 ms in total. A longer transaction would hold the
 * handler's locks for longer, and could deadlock with other consumers.
 *
 * <p>The handler is not called for duplicates, or for records that the application's filter
 * rejects. So a transaction can have more records than handler calls, and this class plans both
 * numbers for the next transaction. Not thread-safe.
 */
public final class TransactionSize {

  private static final Duration TARGET = Duration.ofMillis(100);

  /**
   * The largest factor by which a transaction's size can exceed that of the previous one. Growth is
   * limited because one fast call of the handler does not show that the next calls will be fast.
   */
  private static final int MAX_GROWTH = 4;

  /** The factor by which a transaction may exceed the planned number of handler calls. */
  private static final int TOLERANCE = 2;

  /** The time of its calls after which a transaction starts no further call. */
  static final Duration MAX_TIME = TARGET.multipliedBy(TOLERANCE);

  private static final int MAX_RECORDS = 1 << 20;

  private long calls = 1;
  private long records = 1;

  /** The number of records for the next transaction. */
  public int records() {
    return (int) records;
  }

  /**
   * Whether the current transaction may go on to call the handler. Each new record needs one call.
   * A record is new unless it is a duplicate or the filter has rejected it. If the number of new
   * records exceeds {@link #TOLERANCE} times the planned number of calls, this method reduces the
   * size of the next transaction and returns false. The caller then rolls back.
   */
  public boolean allows(int transactionRecords, int newRecords) {
    if (newRecords <= TOLERANCE * calls) {
      return true;
    }
    records = transactionRecords * calls / newRecords;
    return false;
  }

  /** Limits the next transaction to the records that a rolled-back one had time for. */
  public void limitTo(int finishedRecords) {
    records = Math.max(1, finishedRecords);
  }

  /**
   * Adjusts the size of the next transaction to the handler's speed in a transaction that has
   * committed.
   */
  public void committed(int transactionRecords, int handlerCalls, Duration handlerTime) {
    long fitting = MAX_RECORDS;
    if (handlerCalls > 0) {
      long inTarget = TARGET.toNanos() * handlerCalls / Math.max(1, handlerTime.toNanos());
      calls = limitGrowth(inTarget, calls);
      fitting = calls * transactionRecords / handlerCalls;
    }
    records = limitGrowth(fitting, records);
  }

  private static long limitGrowth(long wanted, long previous) {
    return Math.max(1, Math.min(wanted, Math.min(MAX_GROWTH * previous, MAX_RECORDS)));
  }
}

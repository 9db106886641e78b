package org.outboxconnect.client.consumer.internal.processing.transaction;

import org.outboxconnect.client.consumer.internal.Stopped;

/**
 * Thrown to roll back a transaction whose records must be applied in several smaller transactions.
 * No record has failed.
 */
public abstract sealed class Regroup extends Stopped {

  private static final long serialVersionUID = 1L;

  /**
   * The transaction has more new records than {@link TransactionSize} allows. The handler has not
   * run.
   */
  public static final class TooLarge extends Regroup {
    private static final long serialVersionUID = 1L;
  }

  /** The transaction has reached its {@link CallLimit}, and cannot commit only some records. */
  public static final class OutOfTime extends Regroup {
    private static final long serialVersionUID = 1L;

    /** How many of the transaction's records precede the first one whose call has not run. */
    public final int finishedRecords;

    OutOfTime(int finishedRecords) {
      this.finishedRecords = finishedRecords;
    }
  }

  /**
   * A replay drops the follow-up events of some new records, but not those of the others. The
   * handler has not run.
   */
  public static final class Mixed extends Regroup {
    private static final long serialVersionUID = 1L;
  }

  /** The transaction has failed with a deadlock or a serialization failure. */
  public static final class Conflicted extends Regroup {
    private static final long serialVersionUID = 1L;
  }
}

package org.outboxconnect.client.consumer.internal.processing;

import org.outboxconnect.client.consumer.internal.Stopped;

/**
 * Thrown to roll back a transaction whose records must be applied in several smaller transactions.
 * No record has failed.
 */
abstract sealed class Regroup extends Stopped {

  private static final long serialVersionUID = 1L;

  /**
   * The transaction has more new records than {@link TransactionSize} allows. The handler has not
   * run.
   */
  static final class TooLarge extends Regroup {
    private static final long serialVersionUID = 1L;
  }

  /** The transaction has failed with a deadlock or a serialization failure. */
  static final class Conflicted extends Regroup {
    private static final long serialVersionUID = 1L;
  }
}

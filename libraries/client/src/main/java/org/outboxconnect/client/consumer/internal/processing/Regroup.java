package org.outboxconnect.client.consumer.internal.processing;

import org.outboxconnect.client.consumer.internal.Stopped;

/** Rolls back a transaction whose records must be applied in smaller ones. No record has failed. */
abstract sealed class Regroup extends Stopped {

  private static final long serialVersionUID = 1L;

  /** It has more new records than {@link TransactionSize} allows. The handler has not run. */
  static final class TooLarge extends Regroup {
    private static final long serialVersionUID = 1L;
  }

  /** It has met a deadlock or a serialization failure. */
  static final class Conflicted extends Regroup {
    private static final long serialVersionUID = 1L;
  }
}

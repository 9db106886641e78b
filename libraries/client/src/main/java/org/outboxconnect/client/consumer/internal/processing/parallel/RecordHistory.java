package org.outboxconnect.client.consumer.internal.processing.parallel;

import org.outboxconnect.client.consumer.internal.RetryState;

/**
 * What the earlier owners of a partition have stored about one of its records.
 *
 * @param crashes how many noted calls of the record have never ended. Calls are noted only after a
 *     first crash (see {@link CrashedRange}), so each of these is a further crash. A record with
 *     such a call is a <em>suspect</em>, and runs alone (see {@link Isolation})
 */
record RecordHistory(RetryState state, int crashes) {

  static final RecordHistory NONE = new RecordHistory(RetryState.UNTRIED, 0);

  /**
   * Whether the record must wait for its turn. That is so if it has failed, so that the turn
   * continues to count its attempts, or if it has used up its attempts in crashes while it ran
   * alone, so that the turn makes it a dead letter.
   */
  boolean needsTurn(int maxAttempts) {
    return crashes > 0 ? state.attempts() >= maxAttempts : state.lastError() != null;
  }

  /**
   * Whether the process crashed during a counted attempt that ran beside other records. Any of
   * those may have caused the crash, so the attempt has to be taken back.
   */
  boolean hasUnprovenAttempt() {
    return crashes == 0 && state.attempts() > 0 && state.lastError() == null;
  }
}

package org.outboxconnect.client.consumer.internal.processing;

import java.time.Duration;
import org.outboxconnect.client.consumer.DeadLetterReason;
import org.outboxconnect.client.consumer.internal.DeadLetter;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.RetryState;
import org.outboxconnect.client.consumer.internal.tables.ParkedRecords;
import org.outboxconnect.client.internal.SqlStates;
import org.outboxconnect.contract.internal.Backoff;

/** Decides whether to apply, retry or dead-letter a record. It has no state and no side effects. */
record RetryPolicy(int maxAttempts, Backoff backoff) {

  private static final String PROCESS_ENDED = "the process exited while handling the record";
  private static final int MAX_CONFLICTS = 20;
  private static final int MAX_BREAKS = 2;

  sealed interface Decision {}

  /** Skip the record, because it is already a dead letter. Only the partition's offset advances. */
  record Skip() implements Decision {}

  /** Call the handler after the backoff, which is zero for the first attempt. */
  record Apply(Received.WithMessage record, Duration backoff) implements Decision {}

  /** Send the record to the dead-letter topic. */
  record Reject(DeadLetter letter) implements Decision {}

  /** Returns what happens next to a record. */
  Decision decide(Received record, ParkedRecords parked, RetryState state) {
    int attempts = state.attempts();
    if (parked.contains(record)) {
      return new Skip();
    }
    if (!(record instanceof Received.WithMessage readable)
        || (attempts == 0 && parked.blocks(record))) {
      return new Reject(DeadLetter.untried(record));
    }
    if (attempts < maxAttempts) {
      return new Apply(readable, attempts == 0 ? Duration.ZERO : backoff.after(attempts));
    }
    return new Reject(
        state.lastError() == null
            ? new DeadLetter(record, DeadLetterReason.PROCESS_ENDED, PROCESS_ENDED, attempts)
            : new DeadLetter(record, DeadLetterReason.FAILED, state.lastError(), attempts));
  }

  /**
   * Returns how many attempts to count for a record that was the only one being processed during a
   * crash. This is 1, or 0 if only one attempt is allowed. The crash alone must not use up all
   * attempts, because the process may have been killed from outside.
   */
  int attemptsForCrash() {
    return Math.min(1, maxAttempts - 1);
  }

  /**
   * Whether a failure is transient. After a transient failure, the transaction is retried, and the
   * failure does not count as an attempt of the record.
   *
   * @param counts the consecutive failures of the transaction, including {@code failure}
   */
  static boolean isTransient(Exception failure, FailureCounts counts) {
    if (failure.getCause() instanceof HandlerClock.HandlerTimeoutException) {
      // A timeout of the handler is never transient, even if the connection is broken, because the
      // consumer itself may have aborted that connection.
      return false;
    }
    if (isBreak(failure)) {
      return counts.breaks() <= MAX_BREAKS;
    }
    return SqlStates.isOutage(failure)
        || (SqlStates.isConflict(failure) && counts.conflicts() <= MAX_CONFLICTS)
        || (SqlStates.isTimeout(failure) && !(failure instanceof HandlerFailure));
  }

  /**
   * Whether the connection broke in the handler, or the handler exceeded a limit of its database
   * session, such as the number of locks. Such a failure is treated as transient only a few times.
   * If the failure happens every time, the handler must be its cause. A database outage would look
   * different, because the connections would fail before the handler gets them.
   */
  private static boolean isBreak(Exception failure) {
    return failure instanceof HandlerFailure handler
        && (handler.isConnectionBroken() || SqlStates.isLimitOfSession(failure));
  }

  /**
   * Counts the consecutive failures of one transaction. {@code breaks} counts the failures that
   * match {@link RetryPolicy#isBreak}, and {@code conflicts} counts deadlocks and serialization
   * failures.
   */
  record FailureCounts(int total, int breaks, int conflicts) {
    static final FailureCounts NONE = new FailureCounts(0, 0, 0);

    FailureCounts plus(Exception failure) {
      return new FailureCounts(
          total + 1,
          breaks + (isBreak(failure) ? 1 : 0),
          conflicts + (SqlStates.isConflict(failure) ? 1 : 0));
    }
  }
}

package org.outboxconnect.client.consumer.internal.processing.retry;

import java.time.Duration;
import java.util.Optional;
import org.outboxconnect.client.consumer.DeadLetterReason;
import org.outboxconnect.client.consumer.FailureAction;
import org.outboxconnect.client.consumer.internal.DeadLetter;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.RetryState;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.tables.ParkedRecords;
import org.outboxconnect.client.internal.ReplayCopies;
import org.outboxconnect.client.internal.SqlStates;
import org.outboxconnect.contract.internal.Backoff;

/** Decides whether to apply, retry or dead-letter a record. It has no state and no side effects. */
public record RetryPolicy(String consumer, int maxAttempts, Backoff backoff) {

  private static final String PROCESS_ENDED = "the process exited while handling the record";
  private static final int MAX_CONFLICTS = 20;
  private static final int MAX_BREAKS = 2;

  /** Returns the policy with a consumer's attempts and backoff. */
  public static RetryPolicy of(Settings settings) {
    return new RetryPolicy(settings.name(), settings.attempts(), settings.backoff());
  }

  /** What to do next with a record. */
  public sealed interface Decision {}

  /**
   * Skip the record, because it is already a dead letter, or a replay's copy for another consumer.
   * Only the partition's offset advances.
   */
  record Skip() implements Decision {}

  /** Call the handler after the backoff, which is zero for the first attempt. */
  public record Apply(Received.WithMessage record, Duration backoff) implements Decision {}

  /** Send the record to the dead-letter topic. */
  public record Reject(DeadLetter letter) implements Decision {}

  /** Returns what happens next to a record. */
  public Decision decide(Received record, ParkedRecords parked, RetryState state) {
    int attempts = state.attempts();
    if (parked.contains(record)) {
      return new Skip();
    }
    if (!(record instanceof Received.WithMessage readable)
        || (attempts == 0 && parked.blocks(record))) {
      return ReplayCopies.isForAnother(consumer, ReplayCopies.headersOf(record.raw()))
          ? new Skip()
          : new Reject(DeadLetter.untried(record));
    }
    return attempts == 0
        ? new Apply(readable, Duration.ZERO)
        : retryOrReject(readable, FailureAction.RETRY, state);
  }

  /**
   * Returns what happens to a record that has failed while it was alone in its transaction.
   *
   * @param action what {@link Outages#action} has chosen for the failure
   * @param state the record's attempts, including this one
   */
  public Decision afterFailure(
      Received.WithMessage record, HandlerFailure failure, FailureAction action, RetryState state) {
    Optional<String> unreadable = failure.unreadable();
    return unreadable.isPresent()
        ? new Reject(DeadLetter.unreadable(record, unreadable.get()))
        : retryOrReject(record, action, state);
  }

  private Decision retryOrReject(
      Received.WithMessage record, FailureAction action, RetryState state) {
    int attempts = state.attempts();
    Optional<Duration> delay = backoffAfter(action, attempts, attempts);
    if (delay.isPresent()) {
      return new Apply(record, delay.get());
    }
    return new Reject(
        state.lastError() == null
            ? new DeadLetter(record, DeadLetterReason.PROCESS_ENDED, PROCESS_ENDED, attempts)
            : new DeadLetter(record, DeadLetterReason.FAILED, state.lastError(), attempts));
  }

  /**
   * Returns the delay before a failed record is tried again, or empty if it is not.
   *
   * @param attempts how many of the record's failures count as attempts
   * @param failures all its failures, including those while it waited for a service
   */
  public Optional<Duration> backoffAfter(FailureAction action, int attempts, int failures) {
    boolean retries =
        switch (action) {
          case WAIT -> true;
          case RETRY -> attempts < maxAttempts;
          case DEAD_LETTER -> false;
        };
    return retries ? Optional.of(backoff.after(failures)) : Optional.empty();
  }

  /**
   * Returns how many of a record's attempts a crash uses up, if the consumer was processing only
   * that record when it crashed. The record may have caused the crash, so the result is normally 1.
   * However, the process may also have been killed from outside, so the crash alone must not use up
   * all attempts. The result is therefore 0 if only one attempt is allowed.
   */
  public int attemptsForCrash() {
    return Math.min(1, maxAttempts - 1);
  }

  /**
   * Whether a failure is transient. After a transient failure, the transaction is retried, and the
   * failure does not count as an attempt of the record.
   *
   * @param counts the consecutive failures of the transaction, including {@code failure}
   */
  public static boolean isTransient(Exception failure, FailureCounts counts) {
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
   * Whether a failure is a <i>break</i>: the connection broke while the handler was running, or the
   * handler exceeded a limit of its database session, such as the number of locks.
   *
   * <p>Either a database outage or the handler itself can cause a break. An outage causes a break
   * when it begins. While the outage lasts, each retry fails before the handler gets a connection,
   * and such a failure is not a break. Only the handler can therefore cause many breaks in a row.
   * For this reason, the first {@link #MAX_BREAKS} breaks are treated as transient, and further
   * breaks count as attempts.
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
  public record FailureCounts(int total, int breaks, int conflicts) {
    /** The counts before the first failure. */
    public static final FailureCounts NONE = new FailureCounts(0, 0, 0);

    /** Returns the counts after one more failure. */
    public FailureCounts plus(Exception failure) {
      return new FailureCounts(
          total + 1,
          breaks + (isBreak(failure) ? 1 : 0),
          conflicts + (SqlStates.isConflict(failure) ? 1 : 0));
    }
  }
}

package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;

/**
 * A record in the {@link KeyScheduler}, together with the results of earlier tries to process it.
 * The fields need no synchronization, because the object moves from one thread to the next only
 * under the lock that guards the scheduler.
 *
 * <p>The scheduler processes the records of different keys in parallel. A record runs
 * <em>ahead</em> if it is processed while earlier records of its partition may be unfinished. It
 * runs in its <em>turn</em> if it is processed after all of those records have finished.
 *
 * <p>A record gets a limited number of <em>attempts</em> before it becomes a dead letter. Its
 * attempts are counted in the database only when it runs in its turn, and only then can it become a
 * dead letter.
 */
final class Pending {

  final Received record;

  /**
   * A failure that occurred while the record ran ahead and that has not been dealt with yet, or
   * null. When the record next runs in its turn, this failure is counted as an attempt, instead of
   * the handler being called again.
   */
  @Nullable HandlerFailure failure;

  /**
   * How often the record has failed while it ran ahead. These failures are not stored in the
   * database.
   */
  int failuresAhead;

  /**
   * The number of failures in {@link #failuresAhead} for which the application's failure policy
   * chose {@code RETRY}. It excludes the failures for which the policy chose to wait for a service
   * that is down. When this number reaches the limit on attempts, the record stops running ahead
   * and waits for its turn.
   */
  int attemptsAhead;

  /**
   * Whether the record may have attempts in {@code inbox_attempt}. Its turn then counts each
   * further attempt before the handler is called.
   */
  boolean hasStoredAttempts;

  /** See {@link RecordHistory#hasUnprovenAttempt}. */
  boolean hasUnprovenAttempt;

  /**
   * Whether the record's inbox row is in a tenant's database or schema, which the application's
   * {@code MessageContext} has selected.
   */
  boolean isOfTenant;

  /** The ID of the record's inbox row, or null if the record has not run ahead. */
  @Nullable UUID inboxId;

  Pending(Received record, RecordHistory history) {
    this.record = record;
    hasStoredAttempts = history.state().attempts() > 0;
    hasUnprovenAttempt = history.hasUnprovenAttempt();
  }

  /**
   * Returns the record with its decoded message. Call this method only for a record that could be
   * decoded, which is true of every record that runs ahead.
   */
  Received.WithMessage readable() {
    return (Received.WithMessage) record;
  }
}

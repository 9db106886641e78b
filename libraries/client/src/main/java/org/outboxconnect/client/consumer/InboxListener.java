package org.outboxconnect.client.consumer;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Receives notifications from an {@link InboxConsumer}, for metrics and alerts. Methods are called
 * on the consumer's threads, one at a time per consumer, and should return quickly. An exception
 * from a listener is logged once and otherwise ignored.
 */
public interface InboxListener {

  /**
   * A transaction was committed.
   *
   * @param firstTime the number of messages that the transaction applied
   * @param duplicates the number of messages that had been applied before, and were skipped
   * @param took the duration of the transaction, including the handler
   */
  default void applied(int firstTime, int duplicates, Duration took) {}

  /**
   * A record failed while it was processed by itself, not as part of a batch. It will be retried or
   * dead-lettered.
   *
   * @param attempt the number of the attempt, starting at 1; the count continues after a restart
   * @param failure what the handler threw, or why the transaction could not be committed. It may
   *     quote the record's content
   */
  default void attemptFailed(RecordPosition position, int attempt, Throwable failure) {}

  /**
   * A record was dead-lettered: it is in the dead-letter topic, and has a row in {@code
   * inbox_parked} until it is redriven.
   *
   * @param attempts how many attempts were started; 0 for {@link DeadLetterReason#UNREADABLE} and
   *     {@link DeadLetterReason#WAITS}
   */
  default void deadLettered(RecordPosition position, DeadLetterReason reason, int attempts) {}

  /**
   * The consumer's filter has rejected a record. The record gets no inbox row, and the consumer's
   * offset moves past it.
   *
   * @param eventType the record's header {@code eventType}; null if that header is missing
   */
  default void unhandled(RecordPosition position, @Nullable String eventType) {}

  /**
   * A committed transaction has dropped the events that it wrote, because it applied a replay with
   * {@code --follow-ups drop}.
   */
  default void followUpsDropped(int events) {}

  /** The group has assigned partitions to this instance. */
  default void partitionsAssigned(int partitions) {}

  /**
   * The group has revoked partitions from this instance.
   *
   * @param lost true if this instance learned of the revocation only after it had happened. Other
   *     instances may then already be processing the partitions
   */
  default void partitionsRevoked(int partitions, boolean lost) {}

  /**
   * The database is unavailable, or a transaction hit a deadlock or serialization failure. The work
   * is retried, which does not count as an attempt for any record.
   *
   * @param failures the number of consecutive failures
   */
  default void databaseTrouble(int failures, Throwable failure) {}

  /**
   * The consumer could not fetch a payload from the payload store, which is the external storage
   * for large payloads, such as S3. The transaction is retried, which does not count as an attempt.
   *
   * @param failures the number of consecutive failures of this transaction
   */
  default void payloadStoreFailed(int failures, Throwable failure) {}
}

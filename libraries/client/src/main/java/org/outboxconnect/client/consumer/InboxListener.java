package org.outboxconnect.client.consumer;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Is told what an {@link InboxConsumer} does, for metrics and alerts. Called on the threads of the
 * consumer, one call at a time for each consumer: return soon. What a listener throws is logged
 * once and changes nothing.
 */
public interface InboxListener {

  /**
   * A transaction was committed.
   *
   * @param firstTime messages that were applied
   * @param duplicates messages that had been applied before, and were skipped
   * @param took from the beginning of the transaction to its end, with the handler in it
   */
  default void applied(int firstTime, int duplicates, Duration took) {}

  /**
   * A record that is tried on its own has failed; it is tried again, or set aside.
   *
   * @param attempt number of the attempt, from 1; goes on counting after a restart
   * @param failure what the handler threw, or why the transaction could not be committed. It may
   *     quote content
   */
  default void attemptFailed(RecordPosition position, int attempt, Throwable failure) {}

  /**
   * A record was set aside: it is in the dead-letter topic, and a row of {@code inbox_parked} waits
   * for its way back.
   *
   * @param attempts how often handling it was begun; 0 for {@link DeadLetterReason#UNREADABLE} and
   *     {@link DeadLetterReason#WAITS}
   */
  default void deadLettered(RecordPosition position, DeadLetterReason reason, int attempts) {}

  /**
   * The consumer's filter has rejected a record. It has no inbox row, and its offset advances.
   *
   * @param eventType null if the record has no such header
   */
  default void unhandled(RecordPosition position, @Nullable String eventType) {}

  /** This instance was given partitions by the group. */
  default void partitionsAssigned(int partitions) {}

  /**
   * The group has taken partitions from this instance.
   *
   * @param lost true if that was found out afterwards: others may have been working on them
   */
  default void partitionsRevoked(int partitions, boolean lost) {}

  /**
   * The database is in trouble, or a transaction lost against another one; the work is repeated,
   * and that is no attempt of any record.
   *
   * @param failures how often in a row
   */
  default void databaseTrouble(int failures, Throwable failure) {}

  /**
   * The payload store failed. The transaction is retried, which does not count as an attempt.
   *
   * @param failures the consecutive failures of this transaction
   */
  default void payloadStoreFailed(int failures, Throwable failure) {}
}

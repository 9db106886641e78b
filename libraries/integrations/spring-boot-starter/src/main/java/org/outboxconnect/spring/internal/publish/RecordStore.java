package org.outboxconnect.spring.internal.publish;

import java.util.List;
import java.util.Optional;
import org.outboxconnect.client.OutboxEvent;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The operations of an outbox that {@link SpringTransaction} needs in order to store the
 * application's Kafka sends as events.
 */
interface RecordStore {
  /** Returns the current thread's open transaction on the outbox's database, if there is one. */
  Optional<Tracked> transaction();

  /** Returns {@link #transaction} unless it is read-only. */
  default Optional<Tracked> writableTransaction() {
    return TransactionSynchronizationManager.isCurrentTransactionReadOnly()
        ? Optional.empty()
        : transaction();
  }

  /**
   * Whether the caller follows a commit or rollback, and has no new transaction to write in. Its
   * events must then be stored separately, because Spring would only log a refusal.
   */
  default boolean isTooLate() {
    boolean followsEnd =
        AsyncCalls.caller() == AsyncCalls.Caller.AFTER_TRANSACTION
            || !TransactionTracker.all().allMatch(Tracked::isOpen);
    return followsEnd && writableTransaction().isEmpty();
  }

  /**
   * Writes the event in the transaction, at the latest just before its commit. Unlike {@code
   * Outbox.publish}, this method never flushes pending JPA changes first, because the caller may be
   * a JPA entity callback that runs during a flush.
   */
  void append(OutboxEvent event, Tracked transaction);

  /** Writes the events in a transaction of their own, and commits that transaction at once. */
  void appendAlone(List<OutboxEvent> events);

  /**
   * Aborts the current transaction in the database itself, so that Spring's commit throws. This is
   * used when it is too late for Spring's rollback-only flag to take effect.
   */
  void abort();
}

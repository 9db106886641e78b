package org.outboxconnect.spring.internal.publish;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.spring.Outbox;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The operations of an outbox that {@link SpringTransaction} needs in order to store the
 * application's Kafka sends as events.
 */
interface RecordStore extends Outbox {
  /** Returns the current thread's open transaction on the outbox's database, if there is one. */
  Optional<Tracked> transaction();

  /** Returns {@link #transaction} unless it is read-only. */
  default Optional<Tracked> writableTransaction() {
    return TransactionSynchronizationManager.isCurrentTransactionReadOnly()
        ? Optional.empty()
        : transaction();
  }

  /**
   * Whether {@code publish} has no transaction to write in, and must not refuse either. It may
   * refuse only if that fails the surrounding transaction, or if someone gets the exception.
   */
  default boolean mustStoreElsewhere() {
    if (writableTransaction().isPresent()) {
      return false;
    }
    boolean rollsBack =
        TransactionSynchronizationManager.isActualTransactionActive()
            && TransactionTracker.all().allMatch(Tracked::isOpen);
    return AsyncCalls.caller() != AsyncCalls.Caller.UNRELATED
        || !(rollsBack || OutsideSends.isSafeToRefuse());
  }

  /**
   * Stores events in the transaction that has called this {@code @Async} method, or else
   * separately. Both count as a dual write, because it is a race which of the two happens.
   */
  default List<UUID> storeElsewhere(List<OutboxEvent> events, OutsideSends outside) {
    outside.admit(events);
    Runnable write =
        () ->
            writableTransaction()
                .ifPresentOrElse(_ -> publishAll(events), () -> appendAlone(events));
    if (!AsyncCalls.handOver(write)) {
      appendAlone(events);
    }
    return Events.ids(events);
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

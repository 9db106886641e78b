package org.outboxconnect.spring.internal.publish;

import java.util.Optional;
import org.outboxconnect.client.OutboxEvent;

/**
 * The operations of an outbox that {@link SpringTransaction} needs in order to store the
 * application's Kafka sends as events.
 */
interface RecordStore {
  /** Returns the current thread's open transaction on the outbox's database, if there is one. */
  Optional<Tracked> transaction();

  /**
   * Writes the event in the transaction, at the latest just before its commit. Unlike {@code
   * Outbox.publish}, this method never flushes pending JPA changes first, because the caller may be
   * a JPA entity callback that runs during a flush.
   */
  void append(OutboxEvent event, Tracked transaction);

  /** Writes the event in a transaction of its own, and commits that transaction at once. */
  void appendAlone(OutboxEvent event);

  /**
   * Aborts the current transaction in the database itself, so that Spring's commit throws. This is
   * used when it is too late for Spring's rollback-only flag to take effect.
   */
  void abort();
}

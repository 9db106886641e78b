package org.outboxconnect.spring.internal.publish;

import java.util.Optional;
import org.outboxconnect.client.OutboxEvent;

/**
 * The operations of an outbox that {@link SpringTransaction} needs in order to store the
 * application's Kafka sends as events.
 */
interface RecordStore {
  /** The running transaction on the outbox's database. */
  Optional<Tracked> transaction();

  /**
   * Writes the event in the transaction. It does not flush JPA changes, because the caller may be
   * an entity callback.
   */
  void append(OutboxEvent event, Tracked transaction);

  /** Writes the event, and commits it at once. */
  void appendAlone(OutboxEvent event);

  /** Ends the running transaction in the database, so that its commit throws. */
  void abort();
}

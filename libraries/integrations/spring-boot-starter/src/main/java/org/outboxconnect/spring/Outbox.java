package org.outboxconnect.spring;

import java.util.Collection;
import java.util.List;
import java.util.UUID;

/** Publishes events if, and only if, the current transaction commits. Thread-safe. */
public interface Outbox {

  /**
   * Writes an event in the current transaction. Pending JPA changes are flushed first.
   *
   * @param event an instance of an {@link AggregateEvent} class, or an {@code OutboxEvent}, which
   *     can also hold bytes, the output of a Kafka serializer, or a tombstone
   * @return the event's ID
   * @throws org.springframework.transaction.IllegalTransactionStateException if no transaction is
   *     active on the outbox's DataSource, or the transaction has already committed or rolled back
   * @throws org.outboxconnect.client.OutboxException if the event or the transaction is unusable
   */
  default UUID publish(Object event) {
    return publishAll(List.of(event)).get(0);
  }

  /** Writes events like {@link #publish}, in order and as one batch, and returns their IDs. */
  List<UUID> publishAll(Collection<?> events);
}

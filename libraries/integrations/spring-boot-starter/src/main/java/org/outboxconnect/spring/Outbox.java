package org.outboxconnect.spring;

import java.util.Collection;
import java.util.List;
import java.util.UUID;

/** Publishes events together with the commit of the current transaction. Thread-safe. */
public interface Outbox {

  /**
   * Writes an event in the current transaction. Pending JPA changes are flushed first.
   *
   * <p>After the transaction has ended, as in a default {@code @TransactionalEventListener}, the
   * event is stored in a separate transaction. That is a dual write, and is reported as one.
   *
   * @param event an instance of an {@link AggregateEvent} class, or an {@code OutboxEvent}, which
   *     can also hold bytes, the output of a Kafka serializer, or a tombstone
   * @return the event's ID
   * @throws org.springframework.transaction.IllegalTransactionStateException if no transaction is
   *     active on the outbox's DataSource, and none has just ended
   * @throws org.outboxconnect.client.OutboxException if the event or the transaction is unusable
   */
  default UUID publish(Object event) {
    return publishAll(List.of(event)).get(0);
  }

  /** Writes events like {@link #publish}, in order and as one batch, and returns their IDs. */
  List<UUID> publishAll(Collection<?> events);
}

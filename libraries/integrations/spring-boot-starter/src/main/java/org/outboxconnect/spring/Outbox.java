package org.outboxconnect.spring;

import java.util.Collection;
import java.util.List;
import java.util.UUID;

/** Publishes events together with the commit of the current transaction. Thread-safe. */
public interface Outbox {

  /**
   * Writes an event in the current transaction. Pending JPA changes are flushed first.
   *
   * <p>Outside PostgreSQL, the row is inserted just before the commit, so the commit throws if the
   * database refuses it.
   *
   * <p>Without a transaction, the event is still stored if nobody would get an exception, as in a
   * default {@code @TransactionalEventListener}. That is a dual write, and is reported as one.
   *
   * @param event an instance of an {@link AggregateEvent} class, or an {@code OutboxEvent}, which
   *     can also hold bytes, the output of a Kafka serializer, or a tombstone
   * @return the event's ID
   * @throws org.springframework.transaction.IllegalTransactionStateException if no transaction is
   *     active on the outbox's DataSource, and the caller gets this exception
   * @throws org.outboxconnect.client.OutboxException if the event or the transaction is unusable
   */
  default UUID publish(Object event) {
    return publishAll(List.of(event)).get(0);
  }

  /** Writes events like {@link #publish}, in order and as one batch, and returns their IDs. */
  List<UUID> publishAll(Collection<?> events);
}

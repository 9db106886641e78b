package org.outboxconnect.client;

import java.sql.Connection;
import java.util.UUID;

/**
 * Applies one message, in a transaction that also remembers it.
 *
 * @param <X> what the handler may throw; of a lambda it is inferred
 */
@FunctionalInterface
public interface InboxHandler<X extends Exception> {

  /**
   * Writes the effect of the message on this connection, and neither commits, rolls back nor closes
   * it.
   *
   * <p>What happens outside of this database isn't undone by a rollback and may happen again when
   * the message is delivered again. Give such calls the message's id as their idempotency key, so
   * that the other side recognises a repeat.
   *
   * @param messageId id of the message, the same at each delivery
   * @throws X if the message can't be applied: the effect and the memory of the message are undone
   */
  void handle(Connection connection, UUID messageId) throws X;
}

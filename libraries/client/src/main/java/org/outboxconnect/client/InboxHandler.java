package org.outboxconnect.client;

import java.sql.Connection;
import java.util.UUID;

/**
 * Applies one message, in the transaction that also records it in the inbox.
 *
 * @param <X> what the handler may throw; inferred for a lambda
 */
@FunctionalInterface
public interface InboxHandler<X extends Exception> {

  /**
   * Writes the effect of the message on this connection, and neither commits, rolls back nor closes
   * it.
   *
   * <p>What happens outside of this database isn't undone by a rollback and may happen again when
   * the message is delivered again. Give such calls the message's id as their idempotency key, so
   * that the other side detects a duplicate.
   *
   * @param messageId id of the message, the same at each delivery
   * @throws X if the message can't be applied: the effect and the message's inbox row are rolled
   *     back
   */
  void handle(Connection connection, UUID messageId) throws X;
}

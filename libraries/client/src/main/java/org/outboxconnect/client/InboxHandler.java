package org.outboxconnect.client;

import java.sql.Connection;
import java.util.UUID;

/**
 * Applies one message, in the transaction that also records it in the inbox.
 *
 * @param <X> the exception that the handler may throw. For a lambda, the compiler infers it
 */
@FunctionalInterface
public interface InboxHandler<X extends Exception> {

  /**
   * Writes the effect of the message on the given connection. The handler must not commit, roll
   * back or close the connection.
   *
   * <p>A rollback does not undo the handler's calls to other systems, and the handler may repeat
   * those calls when the message is redelivered. Pass the message's ID to such a call as its
   * idempotency key, so that the other system can detect the duplicate.
   *
   * @param messageId id of the message, the same at each delivery
   * @throws X if the message can't be applied: the effect and the message's inbox row are rolled
   *     back
   */
  void handle(Connection connection, UUID messageId) throws X;
}

package org.outboxconnect.client.consumer;

import java.sql.Connection;

/**
 * Applies one message. By default, a consumer calls its handler from one thread at a time, so the
 * handler needs no locks of its own. With {@link InboxConsumer.Builder#parallelKeys}, several
 * threads call the handler at once, and it must be thread-safe. Even by default, however, two
 * instances of a consumer call their handlers at the same time, each for its own partitions.
 */
@FunctionalInterface
public interface MessageHandler {

  /**
   * Writes the effect of the message on this connection. Do not commit, roll back or close the
   * connection, because the consumer does that.
   *
   * <p>A rollback does not undo a call to another system, so such a call may happen more than once.
   * Pass {@link InboxMessage#id()} as the call's idempotency key, so that the other system can
   * detect a duplicate.
   *
   * @param connection the connection of the transaction that also records the message in the inbox;
   *     do not use it after this call
   * @param message a message that has not been applied before
   * @throws Exception if the message cannot be applied. The transaction is rolled back, and the
   *     message is retried or dead-lettered, depending on the {@link FailurePolicy} and on how many
   *     attempts are left. If the handler catches an SQL error and returns normally, that counts as
   *     if it had thrown the error
   */
  void handle(Connection connection, InboxMessage message) throws Exception;
}

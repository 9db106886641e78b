package org.outboxconnect.client.consumer;

import java.sql.Connection;

/**
 * Applies one message. By default, one thread of the consumer calls it at a time, so it needs no
 * locks of its own. With parallel keys, several threads call it at once, and it must be
 * thread-safe. Two instances of a consumer handle different partitions at the same time.
 */
@FunctionalInterface
public interface MessageHandler {

  /**
   * Writes the effect of the message on this connection. Do not commit, roll back or close the
   * connection, because the consumer does that.
   *
   * <p>What happens outside of this database isn't undone by a rollback and may happen again. Give
   * such calls {@link InboxMessage#id()} as their idempotency key, so that the other side detects a
   * duplicate.
   *
   * @param connection in a transaction that also records the message in the inbox; do not keep it
   * @param message a message that had not been applied
   * @throws Exception if the message can't be applied; the transaction is rolled back, and what
   *     follows depends on the attempts that are left. If the handler catches an SQL error and
   *     returns normally, that counts as if it had thrown the error
   */
  void handle(Connection connection, InboxMessage message) throws Exception;
}

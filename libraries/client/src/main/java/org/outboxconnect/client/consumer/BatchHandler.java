package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.util.List;

/**
 * Applies several messages in one call. In all other respects, the rules of {@link MessageHandler}
 * apply.
 */
@FunctionalInterface
public interface BatchHandler {

  /**
   * Writes the effects of these messages on this connection. Do not commit, roll back or close the
   * connection, because the consumer does that. If the batch fails, the handler is called again
   * with the same messages, one at a time.
   *
   * @param connection the connection of the transaction that also records the messages in the
   *     inbox; do not use it after this call
   * @param messages one or more messages that have not been applied before. The messages of each
   *     partition are in offset order
   * @throws Exception if the messages cannot be applied; the transaction is rolled back
   */
  void handle(Connection connection, List<InboxMessage> messages) throws Exception;
}

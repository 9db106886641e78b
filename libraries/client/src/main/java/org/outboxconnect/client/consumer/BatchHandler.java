package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.util.List;

/** Applies several messages at once; otherwise like {@link MessageHandler}. */
@FunctionalInterface
public interface BatchHandler {

  /**
   * Writes the effects of these messages on this connection. Do not commit, roll back or close the
   * connection, because the consumer does that. If the batch fails, the handler is called again
   * with the same messages, one at a time.
   *
   * @param connection in a transaction that also records the messages in the inbox; do not keep it
   * @param messages messages that had not been applied, at least one; the messages of each
   *     partition are in that partition's order
   * @throws Exception if they can't be applied; the transaction is rolled back
   */
  void handle(Connection connection, List<InboxMessage> messages) throws Exception;
}

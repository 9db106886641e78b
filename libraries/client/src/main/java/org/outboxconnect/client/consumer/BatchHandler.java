package org.outboxconnect.client.consumer;

import java.sql.Connection;
import java.util.List;

/** Applies several messages at once; otherwise like {@link MessageHandler}. */
@FunctionalInterface
public interface BatchHandler {

  /**
   * Writes the effects of these messages on this connection. The consumer commits, rolls back and
   * closes. If that fails, the same messages are handed over again one by one.
   *
   * @param connection in a transaction that also records the messages in the inbox; do not keep it
   * @param messages messages that had not been applied, at least one; those of a partition in its
   *     order
   * @throws Exception if they can't be applied; the transaction is rolled back
   */
  void handle(Connection connection, List<InboxMessage> messages) throws Exception;
}

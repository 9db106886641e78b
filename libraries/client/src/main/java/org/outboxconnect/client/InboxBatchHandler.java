package org.outboxconnect.client;

import java.sql.Connection;
import java.util.List;
import java.util.UUID;

/**
 * Applies several messages at once, in the transaction that also records them in the inbox. The
 * rules of {@link InboxHandler} apply here too.
 *
 * @param <X> the exception that the handler may throw. For a lambda, the compiler infers it
 */
@FunctionalInterface
public interface InboxBatchHandler<X extends Exception> {

  /**
   * Writes the effects of these messages on the given connection. The handler must not commit, roll
   * back or close the connection.
   *
   * @param messageIds the IDs of the messages that are not duplicates, in the order in which they
   *     were given to the inbox. The list is never empty
   * @throws X if a message can't be applied: all effects and the inbox rows of all messages are
   *     rolled back
   */
  void handle(Connection connection, List<UUID> messageIds) throws X;
}

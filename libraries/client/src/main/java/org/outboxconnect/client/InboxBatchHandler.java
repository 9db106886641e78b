package org.outboxconnect.client;

import java.sql.Connection;
import java.util.List;
import java.util.UUID;

/**
 * Applies several messages at once; otherwise like {@link InboxHandler}.
 *
 * @param <X> what the handler may throw; of a lambda it is inferred
 */
@FunctionalInterface
public interface InboxBatchHandler<X extends Exception> {

  /**
   * Writes the effects of these messages on this connection, and neither commits, rolls back nor
   * closes it.
   *
   * @param messageIds ids of the messages that had not been applied, at least one, in the order in
   *     which they were given to the inbox
   * @throws X if a message can't be applied: all effects and the memory of all messages are undone
   */
  void handle(Connection connection, List<UUID> messageIds) throws X;
}

package org.outboxconnect.client;

import java.sql.Connection;
import java.util.List;
import java.util.UUID;

/**
 * Applies several messages at once; otherwise like {@link InboxHandler}.
 *
 * @param <X> what the handler may throw; inferred for a lambda
 */
@FunctionalInterface
public interface InboxBatchHandler<X extends Exception> {

  /**
   * Writes the effects of these messages on this connection, and neither commits, rolls back nor
   * closes it.
   *
   * @param messageIds ids of the messages that had not been applied, at least one, in the order in
   *     which they were given to the inbox
   * @throws X if a message can't be applied: all effects and the inbox rows of all messages are
   *     rolled back
   */
  void handle(Connection connection, List<UUID> messageIds) throws X;
}

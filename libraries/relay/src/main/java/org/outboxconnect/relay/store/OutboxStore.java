package org.outboxconnect.relay.store;

import java.util.Optional;

/**
 * Gives the polling relay access to one outbox. Implementations must be thread-safe, and {@code
 * toString} must name the outbox without revealing secrets.
 *
 * <p><b>Unstable:</b> this interface can change in any release.
 */
public interface OutboxStore extends AutoCloseable {

  /**
   * Checks the outbox, registers the relay, and opens a {@link StoreSession}, through which the
   * relay acquires buckets and reads their events. The new session owns no bucket yet.
   */
  StoreSession open() throws StoreException;

  /**
   * Counts a publish error, so that {@link #writeErrors} can later add it to the outbox's status.
   * This method must not block.
   */
  void countError(String cause);

  /**
   * Writes the errors that {@link #countError} has counted to the database. If that fails, the
   * counts are kept for the next call. This method may block.
   */
  void writeErrors();

  /**
   * Stores a message that the other processes of the same connector can read with {@link
   * #lastPost}. The message replaces the previous one. A Connect task posts such a message to ask
   * its connector for a restart. The default implementation discards the message.
   */
  default void post(String message) throws StoreException {}

  /** The last message that any process has posted. */
  default Optional<String> lastPost() throws StoreException {
    return Optional.empty();
  }

  /** Closes the connections that belong to no session. The store stays usable. */
  @Override
  default void close() {}
}

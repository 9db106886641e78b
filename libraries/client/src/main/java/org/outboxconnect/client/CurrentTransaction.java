package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * The database transaction in which {@link OutboxProducer} writes Kafka records to the outbox. The
 * producer calls each method on the thread that sends the record, and does not cache the results.
 */
public interface CurrentTransaction {
  /**
   * Returns an ID that distinguishes this transaction from the other open ones. If a Kafka record
   * has no key, the producer derives the event's aggregate ID from the transaction's ID. Records
   * without a key therefore belong to one aggregate, and keep their order, as long as this method
   * returns the same value.
   */
  String id() throws SQLException;

  /** Writes the event, for example with {@link OutboxWriter#append}. */
  void append(OutboxEvent event) throws SQLException;

  /**
   * Makes the transaction's commit fail. The producer calls this when it could not write a record,
   * so that the transaction does not commit without that record.
   */
  void preventCommit() throws SQLException;

  /**
   * Whether a failure of the current send would prevent a commit, or would reach the application's
   * caller. It is false for a send after the commit, whose event a refusal would only lose.
   */
  default boolean noticesFailure() {
    return true;
  }

  /**
   * Returns the implementation for JDBC. To prevent a commit after a failure, that implementation
   * closes the connection. A rollback alone would not be enough, because the application's later
   * statements would begin a new transaction, which could commit. However, a connection that the
   * {@link Inbox} has passed to a message handler is only rolled back, because the inbox notices
   * the rollback.
   */
  static CurrentTransaction jdbc(OutboxWriter writer, ConnectionSource connections) {
    return new JdbcTransaction(
        requireNonNull(writer, "writer"), requireNonNull(connections, "connections"));
  }

  /** Finds the connection of the calling thread's transaction. */
  @FunctionalInterface
  interface ConnectionSource {
    /**
     * Returns the connection, with auto-commit off. The producer never commits it or returns it to
     * its pool.
     */
    Connection get() throws SQLException;
  }
}

package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * The transaction in which {@link OutboxProducer} writes. The producer calls each method on the
 * thread that sends, and does not cache the results.
 */
public interface CurrentTransaction {
  /**
   * Returns an ID that distinguishes this transaction from the other open ones. If a Kafka record
   * has no key, the producer derives the event's aggregate ID from this ID. Records without a key
   * therefore keep their order as long as this method returns the same ID for them.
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
   * Returns the implementation for JDBC. To prevent a commit after a failure, that implementation
   * closes the connection. A rollback alone would not be enough, because the application's later
   * statements would begin a new transaction, which could commit.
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

package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * The transaction in which {@link OutboxProducer} writes. The producer calls each method on the
 * thread that sends, and keeps no result.
 */
public interface CurrentTransaction {
  /**
   * Returns an ID that distinguishes this transaction from the other open ones. Records without a
   * key keep their order while this stays the same.
   */
  String id() throws SQLException;

  /** Writes the event, for example with {@link OutboxWriter#append}. */
  void append(OutboxEvent event) throws SQLException;

  /** Makes the transaction's commit fail, because a record is missing from it. */
  void preventCommit() throws SQLException;

  /**
   * Returns the implementation for JDBC. After a failure it closes the connection, because the
   * statements that follow a rollback would commit as a new transaction.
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

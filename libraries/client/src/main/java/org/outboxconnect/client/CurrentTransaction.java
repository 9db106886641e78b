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
   * Identifies it among the transactions that are open. Records without a key keep their order
   * while this stays the same.
   */
  String id() throws SQLException;

  /** Writes the event, for example with {@link OutboxWriter#append}. */
  void append(OutboxEvent event) throws SQLException;

  /** Makes its commit fail, because a record is missing from it. */
  void preventCommit() throws SQLException;

  /**
   * For JDBC. After a failure it closes the connection, because the statements that follow a
   * rollback would commit as a new transaction.
   */
  static CurrentTransaction jdbc(OutboxWriter writer, ConnectionSource connections) {
    return new JdbcTransaction(
        requireNonNull(writer, "writer"), requireNonNull(connections, "connections"));
  }

  /** Finds the connection of the calling thread's transaction. */
  @FunctionalInterface
  interface ConnectionSource {
    /** Returns it with auto-commit off. The producer never commits or returns it. */
    Connection get() throws SQLException;
  }
}

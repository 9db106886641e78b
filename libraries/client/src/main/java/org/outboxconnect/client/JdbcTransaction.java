package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;

/**
 * The caller's JDBC transaction, in which {@link OutboxProducer} writes its records. {@link
 * CurrentTransaction#jdbc} creates it.
 */
record JdbcTransaction(OutboxWriter writer, ConnectionSource connections)
    implements CurrentTransaction {
  private static final String PROCESS = UUID.randomUUID().toString();

  /**
   * Returns an ID of the driver's connection. It stands in for an ID of the transaction, which JDBC
   * does not provide.
   */
  @Override
  public String id() throws SQLException {
    Connection connection = HandlerConnection.unguarded(connections.get());
    return PROCESS + "-" + System.identityHashCode(connection.unwrap(Connection.class));
  }

  @Override
  public void append(OutboxEvent event) throws SQLException {
    writer.append(connections.get(), event);
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public void preventCommit() throws SQLException {
    Connection connection = connections.get();
    if (HandlerConnection.unguarded(connection) != connection) {
      // The record was sent by an inbox handler, the application's code that applies a consumed
      // message. Only roll back, and leave the connection open. The inbox notices the rollback, and
      // counts it as a failed attempt to apply that message.
      SqlRefusal.rollBack(connection);
    } else if (!connection.isClosed()
        && !connection.getAutoCommit()
        && !SqlRefusal.abort(connection)) {
      connection.rollback();
    }
  }
}

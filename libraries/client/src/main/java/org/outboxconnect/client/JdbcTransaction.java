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
      // The inbox has wrapped this connection, so the caller is an inbox handler, which is the
      // application's code that applies a consumed message. The inbox notices a rollback of the
      // handler's transaction, and counts it as a failed attempt to apply the message. A rollback
      // is therefore enough, and the connection can stay open. For any other caller, the next
      // branch prevents the commit by aborting the connection.
      SqlRefusal.rollBack(connection);
    } else if (!connection.isClosed()
        && !connection.getAutoCommit()
        && !SqlRefusal.abort(connection)) {
      connection.rollback();
    }
  }
}

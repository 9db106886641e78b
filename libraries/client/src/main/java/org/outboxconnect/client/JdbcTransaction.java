package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;

/** See {@link CurrentTransaction#jdbc}. */
record JdbcTransaction(OutboxWriter writer, ConnectionSource connections)
    implements CurrentTransaction {
  private static final String PROCESS = UUID.randomUUID().toString();

  /** Identifies the driver's connection, because JDBC does not identify transactions. */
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
      SqlRefusal.rollBack(connection); // the inbox notices that, and counts a failed attempt
    } else if (!connection.isClosed()
        && !connection.getAutoCommit()
        && !SqlRefusal.abort(connection)) {
      connection.rollback();
    }
  }
}

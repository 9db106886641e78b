package org.outboxconnect.connect.internal.cdc.reader;

import io.debezium.jdbc.JdbcConfiguration;
import io.debezium.jdbc.JdbcConnection;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Opens Debezium's connections as it would itself, and passes the replication connection through
 * its {@link ReplicationTap}. The interface is that of Debezium's setting {@code
 * database.connection.factory.class}, which every supported version has.
 */
public final class TappedConnections implements JdbcConnection.ConnectionFactory {

  /** Called by Debezium. */
  public TappedConnections() {}

  @Override
  public Connection connect(JdbcConfiguration config) throws SQLException {
    JdbcConnection.ConnectionFactory original =
        config.hasKey(ReplicationTap.ORIGINAL_FACTORY)
            ? config.getInstance(
                ReplicationTap.ORIGINAL_FACTORY, JdbcConnection.ConnectionFactory.class)
            : JdbcConnection.patternBasedFactory(
                "jdbc:postgresql://${hostname}:${port}/${dbname}",
                "org.postgresql.Driver",
                getClass().getClassLoader());
    Connection connection = original.connect(config);
    return config.hasKey("replication")
        ? ReplicationTap.tap(config.getString(ReplicationTap.OWNER), connection)
        : connection;
  }
}

package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.outboxconnect.contract.internal.Queries;
import org.postgresql.Driver;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects and classifies failures, for both the CDC and the polling relay. */
public final class Jdbc {

  private static final Logger LOG = LoggerFactory.getLogger(Jdbc.class);

  /**
   * Matches the SQLSTATEs that a retry does not fix: errors of login, database, syntax or
   * privilege, feature or data, corruption, a trigger's exception, a NOT NULL or CHECK constraint,
   * and a missing WAL file.
   */
  private static final String PERMANENT_STATES = "(28|3D|42|0A|22|XX|P0).*|23502|23514|58P01";

  /** How long periodic work waits for a lock before it skips its round. */
  public static final String PERIODIC_LOCK_TIMEOUT = "100ms";

  private Jdbc() {}

  /**
   * Connects without DriverManager, which cannot see a driver that the class loader of a Kafka
   * Connect plugin has loaded.
   */
  public static Connection connect(String url, Properties properties) throws SQLException {
    Connection connection = new Driver().connect(url, properties);
    if (connection == null) {
      throw new SQLException("The database address is invalid", "08001");
    }
    return connection;
  }

  /** Whether a retry on a new connection may succeed without an operator's intervention. */
  public static boolean isTransient(SQLException failure) {
    return !String.valueOf(failure.getSQLState()).matches(PERMANENT_STATES)
        || Queries.isCollision(failure);
  }

  /** Whether a statement has failed because it did not get a lock in time. */
  public static boolean isLockTimeout(SQLException failure) {
    return "55P03".equals(failure.getSQLState());
  }

  /** Changes how long the session's later statements wait for a lock. */
  public static void setLockTimeout(Connection connection, String timeout) throws SQLException {
    Queries.run(connection, "SELECT pg_catalog.set_config('lock_timeout', ?, false)", timeout);
  }

  /** Runs a query, and returns the first column of each row, without nulls. */
  static List<String> texts(Connection connection, String sql, Object... parameters)
      throws SQLException {
    return Queries.query(connection, sql, row -> Optional.ofNullable(row.getString(1)), parameters)
        .stream()
        .flatMap(Optional::stream)
        .toList();
  }

  /** Closes a connection and ignores a failure, because a connection that is gone holds nothing. */
  public static void close(Connection connection) {
    try {
      connection.close();
    } catch (SQLException e) {
      LOG.debug("The connection was already closed", e);
    }
  }
}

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

/** Opens JDBC connections and classifies SQL failures, for both the CDC and the polling relay. */
public final class Jdbc {

  private static final Logger LOG = LoggerFactory.getLogger(Jdbc.class);

  /**
   * Matches the SQLSTATEs of errors that a retry does not fix. These are a refused login (28), a
   * missing database (3D), a syntax error or missing privilege (42), an unsupported feature (0A),
   * invalid data (22), corruption (XX), an exception that a trigger has raised (P0), a violated NOT
   * NULL or CHECK constraint (23502, 23514), and a missing WAL file (58P01).
   */
  private static final String PERMANENT_STATES = "(28|3D|42|0A|22|XX|P0).*|23502|23514|58P01";

  /**
   * The {@code lock_timeout} for a relay's periodic jobs. A job that does not get a lock in this
   * time gives up until its next run.
   */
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

  /**
   * Closes a connection. A failure is ignored, because it means that the connection is already
   * gone, and there is nothing left to release.
   */
  public static void close(Connection connection) {
    try {
      connection.close();
    } catch (SQLException e) {
      LOG.debug("The connection was already closed", e);
    }
  }
}

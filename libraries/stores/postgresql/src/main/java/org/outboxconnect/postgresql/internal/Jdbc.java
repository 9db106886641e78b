package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.postgresql.Driver;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects, queries and classifies failures, for both the CDC and the polling relay. */
public final class Jdbc {

  private static final Logger LOG = LoggerFactory.getLogger(Jdbc.class);

  /**
   * Login, database, syntax or privilege, feature, data, corruption, a trigger's exception, a NOT
   * NULL or CHECK constraint, and a missing WAL file.
   */
  private static final String PERMANENT_STATES = "(28|3D|42|0A|22|XX|P0).*|23502|23514|58P01";

  /** Reads one row of a result. */
  public interface RowMapper<T> {
    T map(ResultSet row) throws SQLException;
  }

  private Jdbc() {}

  /** Connects without DriverManager, which cannot see a plugin's driver. */
  public static Connection connect(String url, Properties properties) throws SQLException {
    Connection connection = new Driver().connect(url, properties);
    if (connection == null) {
      throw new SQLException("The database address is invalid", "08001");
    }
    return connection;
  }

  /** Whether a new connection may succeed without anybody's help. */
  public static boolean isTransient(SQLException failure) {
    return !String.valueOf(failure.getSQLState()).matches(PERMANENT_STATES);
  }

  /** Runs a query, and maps all its rows. */
  public static <T> List<T> query(
      Connection connection, String sql, RowMapper<T> mapper, Object... parameters)
      throws SQLException {
    try (PreparedStatement statement = prepare(connection, sql, parameters)) {
      return map(statement.executeQuery(), mapper);
    }
  }

  /** The first column of each row, without nulls. */
  static List<String> texts(Connection connection, String sql, Object... parameters)
      throws SQLException {
    return query(connection, sql, row -> Optional.ofNullable(row.getString(1)), parameters).stream()
        .flatMap(Optional::stream)
        .toList();
  }

  /** Runs a statement, and ignores its result. */
  public static void run(Connection connection, String sql, Object... parameters)
      throws SQLException {
    try (PreparedStatement statement = prepare(connection, sql, parameters)) {
      statement.execute();
    }
  }

  /** The caller closes the statement. */
  public static PreparedStatement prepare(Connection connection, String sql, Object... parameters)
      throws SQLException {
    PreparedStatement statement = connection.prepareStatement(sql);
    for (int i = 0; i < parameters.length; i++) {
      statement.setObject(i + 1, parameters[i]);
    }
    return statement;
  }

  /** Maps the remaining rows. */
  public static <T> List<T> map(ResultSet rows, RowMapper<T> mapper) throws SQLException {
    List<T> result = new ArrayList<>();
    while (rows.next()) {
      result.add(mapper.map(rows));
    }
    return result;
  }

  /** Never fails, because a connection that is gone holds nothing. */
  public static void close(Connection connection) {
    try {
      connection.close();
    } catch (SQLException e) {
      LOG.debug("The connection was already closed", e);
    }
  }
}

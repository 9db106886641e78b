package org.outboxconnect.contract.internal;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Runs JDBC statements. Parameters are bound with {@code setObject}. */
public final class Queries {

  /** Reads the current row of a result. */
  @FunctionalInterface
  public interface RowMapper<T> {
    T map(ResultSet row) throws SQLException;
  }

  private Queries() {}

  /** Runs a query, and maps all its rows. */
  public static <T> List<T> query(
      Connection connection, String sql, RowMapper<T> mapper, @Nullable Object... parameters)
      throws SQLException {
    try (PreparedStatement statement = prepare(connection, sql, parameters)) {
      return map(statement.executeQuery(), mapper);
    }
  }

  /** Runs a query that always has a row, and maps that row. */
  public static <T> T one(
      Connection connection, String sql, RowMapper<T> mapper, @Nullable Object... parameters)
      throws SQLException {
    return query(connection, sql, mapper, parameters).get(0);
  }

  /** Runs a statement without preparing it. */
  public static void execute(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** Runs a statement, and returns the number of rows that it changed, or -1 for a query. */
  public static int run(Connection connection, String sql, @Nullable Object... parameters)
      throws SQLException {
    try (PreparedStatement statement = prepare(connection, sql, parameters)) {
      statement.execute();
      return statement.getUpdateCount();
    }
  }

  /** Prepares a statement and binds its parameters. The caller closes it. */
  public static PreparedStatement prepare(
      Connection connection, String sql, @Nullable Object... parameters) throws SQLException {
    PreparedStatement statement = connection.prepareStatement(sql);
    for (int i = 0; i < parameters.length; i++) {
      statement.setObject(i + 1, parameters[i]);
    }
    return statement;
  }

  /** Quotes a name for PostgreSQL. */
  public static String identifier(String name) {
    return '"' + name.replace("\"", "\"\"") + '"';
  }

  /** Maps the remaining rows. */
  public static <T> List<T> map(ResultSet rows, RowMapper<T> mapper) throws SQLException {
    List<T> result = new ArrayList<>();
    while (rows.next()) {
      result.add(mapper.map(rows));
    }
    return result;
  }

  /**
   * Whether PostgreSQL has aborted the transaction because it conflicted with another transaction.
   * The conflict is either a deadlock, or a concurrent change of the same catalog row. The second
   * failure has no SQLSTATE of its own, so it is recognized by its message. That is safe, because
   * PostgreSQL never translates this message.
   */
  public static boolean isCollision(SQLException failure) {
    return "40P01".equals(failure.getSQLState())
        || ("XX000".equals(failure.getSQLState())
            && String.valueOf(failure.getMessage()).contains("tuple concurrently "));
  }
}

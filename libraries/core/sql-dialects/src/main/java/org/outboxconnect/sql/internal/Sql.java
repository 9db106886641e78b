package org.outboxconnect.sql.internal;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Statement;
import java.sql.Types;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.Queries.RowMapper;
import org.outboxconnect.sql.SqlDialect;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.storeadmin.Finding;

/**
 * Runs statements on a connection. If a parameter is a {@link Collection}, each of its elements
 * fills one placeholder. This class replaces the driver's exceptions with its own, so that their
 * messages quote no values from statements or rows. If the error is of a kind that {@link
 * SqlFailure} recognizes, the exception has that kind's SQLSTATE on every database.
 *
 * @param pinsReads whether a query on a connection in autocommit is wrapped in a transaction, so
 *     that it reaches the primary server; see {@link #readingPrimary}
 */
public record Sql(Connection connection, SqlDialect dialect, boolean pinsReads) {

  /**
   * The rule name of the {@link Finding} that reports a read-only server. That problem can end by
   * itself, when a failover leads to a writable server.
   */
  public static final String READ_ONLY_RULE = "read-only-server";

  /**
   * The maximum number of values in one SQL list. It is within the limits of all common databases.
   */
  public static final int MAX_LIST = 1_000;

  private static final List<SqlDialect> DIALECTS =
      Stream.concat(
              ServiceLoader.load(SqlDialect.class, Sql.class.getClassLoader()).stream()
                  .map(ServiceLoader.Provider::get),
              Stream.of(
                  new MySqlDialect(false),
                  new MySqlDialect(true),
                  new H2Dialect(),
                  new SqliteDialect()))
          .toList();

  /** Creates an instance for a connection whose transactions belong to the caller. */
  public Sql(Connection connection, SqlDialect dialect) {
    this(connection, dialect, false);
  }

  /**
   * Wraps a connection with its database's dialect, without sending a statement. The result is
   * empty if no dialect supports the database, as for PostgreSQL.
   */
  public static Optional<Sql> of(Connection connection) throws SQLException {
    DatabaseMetaData database = connection.getMetaData();
    if (database != null) {
      for (SqlDialect dialect : DIALECTS) {
        if (dialect.supports(database)) {
          return Optional.of(new Sql(connection, dialect));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Returns a copy whose queries always reach the primary server. A MySQL proxy may send a query to
   * a replica, unless the query is in a transaction. On MySQL, the copy therefore wraps its queries
   * in transactions. Use it only for a connection whose transactions this library controls.
   */
  public Sql readingPrimary() {
    return new Sql(connection, dialect, dialect instanceof MySqlDialect);
  }

  /**
   * Runs several queries. If they need a transaction to reach the primary server (see {@link
   * #readingPrimary}), they all share one transaction. The queries must not lock or change rows.
   */
  @SuppressWarnings({"try", "UnusedVariable"})
  public <T> T read(SqlDatabase.Work<T> queries) throws SQLException {
    if (!pinsReads || !connection.getAutoCommit()) {
      return queries.on(this);
    }
    Sql plain = new Sql(connection, dialect);
    plain.execute("START TRANSACTION");
    try (Step end = () -> plain.execute("COMMIT")) {
      return queries.on(plain);
    }
  }

  /** A cleanup step that has to follow other statements, even if they fail. */
  interface Step extends AutoCloseable {
    @Override
    void close() throws SQLException;
  }

  void execute(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw translate(e);
    }
  }

  /**
   * Returns the start of a DELETE statement that uses the primary key. On MySQL it forces that
   * index, because with another plan the DELETE would wait for the uncommitted inserts of other
   * transactions.
   */
  public String deleteByKey(Table table) {
    return dialect instanceof MySqlDialect
        ? "DELETE %s FROM %s".formatted(table, dialect.usingIndex(table.toString(), null))
        : "DELETE FROM " + table;
  }

  /** Runs a query, and maps all its rows. */
  public <T> List<T> query(String sql, RowMapper<T> mapper, @Nullable Object... parameters)
      throws SQLException {
    if (pinsReads && connection.getAutoCommit()) {
      return read(plain -> plain.query(sql, mapper, parameters));
    }
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      bind(statement, 1, Arrays.asList(parameters));
      return Queries.map(statement.executeQuery(), mapper);
    } catch (SQLException e) {
      throw translate(e);
    }
  }

  /**
   * Runs a query, and returns the first column of its first row. The result is empty if that value
   * is NULL, or if there is no row.
   */
  public Optional<Long> number(String sql, @Nullable Object... parameters) throws SQLException {
    RowMapper<Optional<Long>> first =
        row -> row.getObject(1) == null ? Optional.empty() : Optional.of(row.getLong(1));
    return query(sql, first, parameters).stream().findFirst().flatMap(value -> value);
  }

  /**
   * Runs a statement, and returns the number of affected rows. The number can be lower than the
   * number of matching rows, because MySQL's drivers can be set to count only the rows that
   * changed.
   */
  public int update(String sql, @Nullable Object... parameters) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      bind(statement, 1, Arrays.asList(parameters));
      return statement.executeUpdate();
    } catch (SQLException e) {
      throw translate(e);
    }
  }

  /**
   * Runs an INSERT, and returns false if the key already exists, in which case nothing is inserted.
   * It does not use INSERT IGNORE, which would hide other errors too.
   */
  public boolean insertIfAbsent(String sql, @Nullable Object... parameters) throws SQLException {
    try {
      update(sql, parameters);
      return true;
    } catch (SQLException e) {
      if (SqlFailure.of(e) != SqlFailure.DUPLICATE_KEY) {
        throw e;
      }
      return false;
    }
  }

  /** Reads a whole number that can be NULL. */
  public static @Nullable Long nullable(ResultSet row, int column) throws SQLException {
    long value = row.getLong(column);
    return row.wasNull() ? null : value;
  }

  /** The database's time, in microseconds since 1970. */
  public long now(Table anyTable) throws SQLException {
    return number(
            "SELECT %s, count(*) FROM %s WHERE 1 = 0".formatted(dialect.nowMicros(), anyTable))
        .orElseThrow();
  }

  private int bind(PreparedStatement statement, int first, Collection<?> parameters)
      throws SQLException {
    int index = first;
    for (Object parameter : parameters) {
      if (parameter instanceof Collection<?> several) {
        index = bind(statement, index, several);
      } else if (parameter instanceof Number number) {
        statement.setLong(index++, number.longValue());
      } else if (parameter == null) {
        statement.setNull(index++, Types.VARCHAR);
      } else {
        dialect.setText(statement, index++, parameter.toString());
      }
    }
    return index;
  }

  /**
   * Returns the exception to throw in place of the driver's exception. The driver's exception is
   * not thrown itself, because its message may reveal the values of a row.
   */
  public SQLException translate(SQLException error) {
    SqlFailure failure = dialect.classify(error);
    String text =
        switch (failure) {
          case DUPLICATE_KEY -> "The key already exists";
          case CONFLICT -> "The transaction has lost a deadlock or a conflict";
          case LOCK_TIMEOUT -> "Another transaction has held a lock for too long";
          case OTHER ->
              isStreaming(error)
                  ? "Streaming result set is still active"
                  : "The database rejected a statement with error %s (SQLSTATE %s)"
                      .formatted(error.getErrorCode(), error.getSQLState());
          default -> reasonOf(error);
        };
    String state = failure == SqlFailure.OTHER ? error.getSQLState() : failure.sqlState();
    // A conflict gets its own exception class, because frameworks decide from the class of an
    // exception whether to retry the transaction.
    return failure == SqlFailure.CONFLICT
        ? new SQLTransactionRollbackException(text, state, error.getErrorCode())
        : new SQLException(text, state, error.getErrorCode());
  }

  /**
   * Whether MySQL's driver has refused to send a statement, because the connection is still
   * streaming the result of an earlier query.
   */
  public static boolean isStreaming(SQLException error) {
    return error.getErrorCode() == 0
        && String.valueOf(error.getMessage()).startsWith("Streaming result set");
  }

  /**
   * Returns the first line of the server's own message. For some errors, such as a duplicate key,
   * that line can quote the values of a statement or a row. For those errors, {@link #translate}
   * does not call this method, and uses a text of its own.
   */
  static String reasonOf(SQLException error) {
    return String.valueOf(error.getMessage())
        .lines()
        .findFirst()
        .orElse("")
        .replaceFirst("; SQL statement:$|\\.$", "");
  }

  /**
   * Returns a hint on what an operator can do about a failure, or an empty string if there is no
   * hint for it.
   */
  public static String hint(SqlFailure failure) {
    return switch (failure) {
      case MISSING_TABLE, MISSING_COLUMN -> "run " + outboxctl("install");
      case DENIED -> "grant the privileges in docs/guides/security.md";
      case READ_ONLY -> "connect to the primary";
      case LOGIN -> "check the user, the password and the database's name";
      default -> "";
    };
  }

  /** Returns one placeholder for each value, separated by commas. */
  public static String marks(Collection<?> values) {
    return String.join(", ", Collections.nCopies(values.size(), "?"));
  }

  /** Formats numbers as a comma-separated SQL list. */
  public static String numbers(Collection<? extends Number> values) {
    return values.stream().map(Object::toString).collect(Collectors.joining(", "));
  }

  /** Splits values into lists of at most this size. */
  public static <T> List<List<T>> chunks(List<T> values, int size) {
    List<List<T>> chunks = new ArrayList<>();
    for (int from = 0; from < values.size(); from += size) {
      chunks.add(values.subList(from, Math.min(values.size(), from + size)));
    }
    return chunks;
  }

  /** Converts a column's microseconds since 1970 to an instant. */
  public static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  /**
   * Converts an instant to a column's microseconds since 1970. An instant beyond the column's range
   * is clamped to it.
   */
  public static long micros(Instant time) {
    long limit = Long.MAX_VALUE / 1_000_000 - 1;
    return Math.max(-limit, Math.min(limit, time.getEpochSecond())) * 1_000_000
        + time.getNano() / 1_000;
  }
}

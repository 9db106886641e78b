package org.outboxconnect.sql.internal;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.sql.SqlDialect;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.storeadmin.Finding;

/**
 * The dialect of SQLite 3.43 or later. SQLite has one writer at a time, and its driver reports no
 * SQLSTATE.
 */
record SqliteDialect() implements SqlDialect {

  @Override
  public boolean supports(DatabaseMetaData database) throws SQLException {
    return "SQLite".equals(database.getDatabaseProductName());
  }

  @Override
  public String nowMicros() {
    return "CAST(unixepoch('subsec') * 1000000 AS INTEGER)";
  }

  /**
   * Derives the bucket from the last two characters of the aggregate ID. SQLite has no hash
   * function, and IDs differ most in their last characters.
   */
  @Override
  public String bucketOf(String column) {
    return "(coalesce(unicode(substr(%1$s, -1)) + 10 * unicode(substr(%1$s, -2)), 0) & 63)"
        .formatted(column);
  }

  @Override
  public String longTextType() {
    return "TEXT";
  }

  /** Uses AUTOINCREMENT, without which SQLite would reuse the positions of deleted rows. */
  @Override
  public String positionType() {
    return "INTEGER PRIMARY KEY AUTOINCREMENT";
  }

  @Override
  public String limit(long rows) {
    return "LIMIT " + rows;
  }

  @Override
  public Optional<String> generatedInteger(String expression) {
    return Optional.of("INTEGER GENERATED ALWAYS AS (" + expression + ") VIRTUAL");
  }

  @Override
  public String usingIndex(String table, @Nullable String index) {
    return index == null ? table : table + " INDEXED BY " + index;
  }

  /**
   * Warns if the connection's transactions begin without SQLite's write lock. Suppose that such a
   * transaction reads first, and that the relay then writes to the database. The transaction fails
   * as soon as it tries to write.
   *
   * <p>There is no warning for a connection in autocommit mode. Such a connection belongs to the
   * relay or to a tool, and begins no transaction.
   */
  @Override
  public List<Finding> check(Connection connection, List<String> tables) throws SQLException {
    return connection.getAutoCommit() || !isDeferred(connection)
        ? List.of()
        : List.of(
            new Finding(
                false,
                "transaction-mode",
                "transaction_mode",
                "Transactions on this SQLite connection begin without the write lock",
                "One that reads before it writes fails with SQLITE_BUSY whenever the relay writes in between",
                "add transaction_mode=IMMEDIATE to the application's JDBC URL"));
  }

  /**
   * Whether the connection's transaction mode is DEFERRED, in which a transaction begins without
   * the write lock. This method asks the driver, because the mode can be set in the URL or in
   * properties. If the driver cannot be asked, the method checks only the URL.
   */
  private static boolean isDeferred(Connection connection) throws SQLException {
    try {
      Object own = connection.unwrap(Connection.class);
      Object settings = own.getClass().getMethod("getConnectionConfig").invoke(own);
      return "DEFERRED"
          .equals(
              String.valueOf(settings.getClass().getMethod("getTransactionMode").invoke(settings)));
    } catch (ReflectiveOperationException wrapped) {
      return !connection
          .getMetaData()
          .getURL()
          .matches("(?is).*transaction_mode=(immediate|exclusive).*");
    }
  }

  /**
   * Returns no locking clause, because SQLite does not need to lock the rows that a transaction
   * reads. If transaction A reads a row and transaction B then writes to the database, A fails as
   * soon as it tries to write. So A cannot write on the basis of an outdated read.
   */
  @Override
  public String forUpdate() {
    return "";
  }

  @Override
  public SqlFailure classify(SQLException error) {
    String message = String.valueOf(error.getMessage());
    return switch (error.getErrorCode() & 0xff) {
      case 5, 6 -> SqlFailure.LOCK_TIMEOUT;
      case 8 -> SqlFailure.READ_ONLY;
      case 10, 13, 14 -> SqlFailure.UNAVAILABLE;
      case 18 -> SqlFailure.TOO_LARGE;
      case 19 ->
          message.contains("UNIQUE constraint failed")
              ? SqlFailure.DUPLICATE_KEY
              : SqlFailure.OTHER;
      default -> {
        if (message.contains("no such table")) {
          yield SqlFailure.MISSING_TABLE;
        } else if (message.matches("(?s).*(no such column|has no column).*")) {
          yield SqlFailure.MISSING_COLUMN;
        }
        yield message.matches("(?s).*(already exists|duplicate column).*")
            ? SqlFailure.ALREADY_EXISTS
            : SqlFailure.of(error);
      }
    };
  }
}

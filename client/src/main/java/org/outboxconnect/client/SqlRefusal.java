package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.sql.internal.Sql;

/**
 * Ends a transaction in which a call has failed on a database other than PostgreSQL. Such a
 * database undoes only the statement, so a caller that catches the exception could commit its
 * change without the event.
 */
final class SqlRefusal {

  static final String ROLLED_BACK = "The transaction is rolled back; do not continue it.";

  private SqlRefusal() {}

  /** Rolls back, also on a handler's connection. If that fails, it aborts the connection. */
  static void rollBack(Connection connection, Throwable failure) {
    Connection unguarded = HandlerConnection.unguarded(connection);
    try {
      unguarded.rollback();
    } catch (SQLException | RuntimeException e) {
      failure.addSuppressed(e);
      try {
        unguarded.abort(Runnable::run);
      } catch (SQLException | RuntimeException alreadyClosed) {
        failure.addSuppressed(alreadyClosed);
      }
    }
  }

  /**
   * The exception to throw for one of {@link Sql}'s, with the same SQLSTATE.
   *
   * @throws OutboxException if there is a more specific one
   */
  static SQLException explain(SQLException e, String what) {
    String problem = "Cannot %s: %s. %s".formatted(what, e.getMessage(), ROLLED_BACK);
    String hint =
        switch (SqlFailure.of(e)) {
          case MISSING_TABLE, MISSING_COLUMN ->
              throw new MissingSchemaException(
                  problem
                      + " [Hint: run outboxctl install or SqlMigrator, or correct the table's name]",
                  e);
          case READ_ONLY ->
              throw new UnusableConnectionException(
                  problem + " [Hint: %s]".formatted(CallerTransaction.READ_ONLY_HINT), e);
          case CONFLICT, LOCK_TIMEOUT -> " [Hint: retry the whole transaction]";
          case TOO_LARGE ->
              " [Hint: raise the server's limit, such as max_allowed_packet, to 8 MB or more]";
          case DENIED -> " [Hint: grant the privileges in docs/guides/other-sql-databases.md]";
          default -> "";
        };
    return SqlFailure.of(e) == SqlFailure.CONFLICT
        ? new SQLTransactionRollbackException(problem + hint, e.getSQLState(), e.getErrorCode())
        : new SQLException(problem + hint, e.getSQLState(), e.getErrorCode());
  }
}

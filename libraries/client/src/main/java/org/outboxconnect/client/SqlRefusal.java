package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.sql.internal.Sql;

/**
 * Ends the caller's transaction after a call of this client, such as appending an event, has failed
 * on a database other than PostgreSQL. Unlike PostgreSQL, such a database undoes only the failed
 * statement. If the transaction stayed open, a caller that catches the exception could commit its
 * own changes without the event.
 */
final class SqlRefusal {

  private SqlRefusal() {}

  /**
   * Rolls back, and returns a sentence for the error message that says what has happened to the
   * transaction.
   *
   * <p>An inbox handler gets a {@link HandlerConnection}, which is a wrapper that rejects a
   * rollback. This method bypasses that wrapper. The connection itself can also refuse the
   * rollback, as it does in a JTA transaction. This method then aborts the connection, so that a
   * later commit fails. It aborts the driver's underlying connection, because a pool's wrapper may
   * ignore {@code abort}.
   */
  static String rollBack(Connection connection) {
    Connection unguarded = HandlerConnection.unguarded(connection);
    try {
      unguarded.rollback();
      return "The transaction is rolled back; do not continue it.";
    } catch (SQLException | RuntimeException refused) {
      return abort(unguarded)
          ? "The connection is closed, so the transaction cannot commit."
          : "The transaction could not be rolled back; roll it back, and do not commit it.";
    }
  }

  static boolean abort(Connection pooled) {
    try {
      if (pooled.isClosed()) {
        return true;
      }
      Connection physical = pooled.unwrap(Connection.class);
      physical.abort(Runnable::run);
      // The drivers of H2 and SQLite ignore abort(), so close the connection if it is still open.
      if (!physical.isClosed()) {
        physical.close();
      }
      return physical.isClosed();
    } catch (SQLException | RuntimeException e) {
      return false;
    }
  }

  /**
   * Rolls back, and returns an exception that reports the problem. The text {@code problem} must
   * already end with its {@code [Hint: ...]}.
   */
  static OutboxException refuse(Connection connection, String what, String problem) {
    String outcome = rollBack(connection);
    return new OutboxException("%s Cannot %s: %s".formatted(outcome, what, problem), null);
  }

  /**
   * Rolls back, and returns the exception to throw in place of {@code e}, which a statement run
   * through {@link Sql} has thrown. The returned exception has the same SQLSTATE.
   *
   * @throws OutboxException if the failure has a specific exception, such as {@link
   *     MissingSchemaException} for a missing table
   */
  static SQLException explain(Connection connection, SQLException e, String what) {
    // Do not roll back if MySQL's driver refused the statement because the connection is still
    // streaming the result of a query. The driver would refuse the rollback too, and the method
    // rollBack would then abort the connection.
    if (Sql.isStreaming(e)) {
      throw new UnusableConnectionException(
          "Cannot %s: the connection is streaming a result, and MySQL's driver allows no other statement meanwhile. Nothing was sent. [Hint: add useCursorFetch=true to the JDBC URL and use a positive fetch size, or read in pages]"
              .formatted(what),
          null);
    }
    String problem = "Cannot %s: %s. %s".formatted(what, e.getMessage(), rollBack(connection));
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
          case DENIED -> " [Hint: grant the privileges in docs/guides/security.md]";
          default -> "";
        };
    return SqlFailure.of(e) == SqlFailure.CONFLICT
        ? new SQLTransactionRollbackException(problem + hint, e.getSQLState(), e.getErrorCode())
        : new SQLException(problem + hint, e.getSQLState(), e.getErrorCode());
  }
}

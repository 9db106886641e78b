package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.jdbc.ManagedSavepoint;
import org.outboxconnect.client.internal.jdbc.Pgjdbc;
import org.outboxconnect.client.internal.jdbc.TransactionStatus;
import org.outboxconnect.sql.SqlDialect.TransactionMark;

/**
 * Sets a savepoint around the work that records messages in the inbox and applies them with the
 * application's handler. A failure rolls back to the savepoint. The failed work therefore leaves
 * nothing behind, even if the caller catches the exception and commits.
 */
final class HandlerScope {

  private final Connection connection;
  private final String what;

  private HandlerScope(Connection connection, String what) {
    this.connection = connection;
    this.what = what;
  }

  /**
   * Runs the body inside a savepoint. When this method returns normally, the transaction can be
   * committed.
   *
   * @param what describes the operation for error messages, for example "apply 3 messages"
   */
  static <T, X extends Exception> T run(Connection connection, String what, Body<T, X> body)
      throws SQLException, X {
    CallerTransaction.require(connection, what);
    HandlerScope scope = new HandlerScope(connection, what);
    ManagedSavepoint savepoint = ManagedSavepoint.set(connection);
    try {
      T result = body.run();
      scope.end(savepoint);
      return result;
    } catch (Throwable failure) {
      scope.undo(savepoint, failure);
      throw failure;
    }
  }

  /**
   * Calls the handler with a {@link HandlerConnection}, which rejects commits and rollbacks.
   *
   * <p>The transaction can nevertheless end inside the handler. On databases other than PostgreSQL,
   * a deadlock or a failed append to the outbox ends the transaction, even if the handler catches
   * the exception. The handler's later writes then belong to a new transaction, and must not
   * commit. So if the original transaction has ended, this method rolls back and throws.
   */
  static <X extends Exception> void handle(Connection connection, String what, Handler<X> handler)
      throws SQLException, X {
    TransactionMark mark = Backend.of(connection).markTransaction();
    handler.handle(HandlerConnection.of(connection, what));
    if (!mark.isIntact()) {
      throw new EndedTransactionException(
          "Cannot %s: the transaction ended inside the handler, after a deadlock, a failed append or a DDL statement. %s [Hint: do not catch SQL errors in a handler, and do not commit there]"
              .formatted(what, SqlRefusal.rollBack(connection)),
          null);
    }
  }

  @FunctionalInterface
  interface Handler<X extends Exception> {
    void handle(Connection guarded) throws SQLException, X;
  }

  private void end(ManagedSavepoint savepoint) throws SQLException {
    if (connection.isClosed()) {
      throw ended("closed the connection", null);
    }
    if (connection.getAutoCommit()) {
      throw ended("switched auto-commit on, which commits", null);
    }
    if (Pgjdbc.statusOf(connection) == TransactionStatus.ABORTED) {
      throw CallerTransaction.aborted(what, null);
    }
    release(savepoint);
  }

  /**
   * Releases the savepoint. The release also serves as a check: the server rejects it if the
   * transaction is aborted or has ended, which the driver may not have noticed.
   */
  private void release(ManagedSavepoint savepoint) throws SQLException {
    try {
      savepoint.release();
    } catch (SQLException e) {
      String state = e.getSQLState() == null ? "" : e.getSQLState();
      switch (state) {
        case "25P02" -> throw CallerTransaction.aborted(what, e);
        // Either no transaction is open (25P01), or the open transaction does not have this
        // savepoint (3B001). In both cases, the handler has ended the original transaction.
        case "25P01", "3B001" -> throw ended("committed or rolled back", e);
        default -> throw e;
      }
    }
  }

  private void undo(ManagedSavepoint savepoint, Throwable failure) {
    try {
      savepoint.rollBack();
      savepoint.release();
    } catch (SQLException e) {
      // The rollback to the savepoint has failed, because the connection broke or the handler has
      // ended the transaction.
      failure.addSuppressed(e);
      rollBackUnlessAborted(failure);
    }
  }

  /**
   * Rolls the whole transaction back, unless the database has already aborted it. This method is
   * called when the rollback to the savepoint has failed. PostgreSQL aborts a transaction after
   * such a failed statement, but the other databases do not.
   *
   * <p>Suppose that the handler has ended the original transaction, and has then written more rows
   * in a new transaction. Without this rollback, the caller could commit those rows.
   */
  private void rollBackUnlessAborted(Throwable failure) {
    try {
      if (!Backend.of(connection).abortsTransactions()) {
        SqlRefusal.rollBack(connection);
      }
    } catch (SQLException closed) {
      failure.addSuppressed(closed);
    }
  }

  private EndedTransactionException ended(String deed, @Nullable SQLException cause) {
    return new EndedTransactionException(
        ("Cannot %s: the handler has ended the transaction: it %s. Any writes that it"
                + " committed are stored; roll back the rest. [Hint: do not commit, roll back or"
                + " close the connection in a handler]")
            .formatted(what, deed),
        cause);
  }

  /** The work that runs after the savepoint is set and before it is released. */
  @FunctionalInterface
  interface Body<T, X extends Exception> {
    T run() throws SQLException, X;
  }
}

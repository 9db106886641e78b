package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.jdbc.Call;
import org.outboxconnect.client.internal.jdbc.Pgjdbc;
import org.outboxconnect.client.internal.jdbc.TransactionStatus;
import org.outboxconnect.contract.internal.Queries;

/** Checks that the caller's connection and transaction are usable for a call. */
final class CallerTransaction {

  static final String READ_ONLY_HINT =
      "use a connection of the primary and a read-write transaction";

  private static final Call COMMIT = new Call("commit", "transaction", "", "", List.of());

  private CallerTransaction() {}

  /**
   * Refuses a connection that cannot write in a transaction. It asks only the driver, so nothing is
   * sent to the server.
   *
   * @param what describes the operation for error messages, for example "append 3 events"
   */
  static void require(Connection connection, String what) throws SQLException {
    requireTransaction(connection, what);
    if (!Backend.of(connection).abortsTransactions()) {
      // Skip the remaining checks on databases other than PostgreSQL. MySQL's driver would need a
      // query to answer isReadOnly(), and a read-only server refuses the insert anyway.
      return;
    }
    if (connection.isReadOnly()) {
      throw refused(what, "is read-only", READ_ONLY_HINT);
    }
    if (Pgjdbc.statusOf(connection) == TransactionStatus.ABORTED) {
      throw aborted(what, null);
    }
  }

  /**
   * Refuses a transaction that can only be rolled back. It asks the server if the driver does not
   * report the transaction's state.
   */
  static void requireCommittable(Connection connection) throws SQLException {
    requireTransaction(connection, COMMIT.what());
    if (!Backend.of(connection).abortsTransactions()) {
      return;
    }
    switch (Pgjdbc.statusOf(connection)) {
      case USABLE -> {}
      case ABORTED -> throw aborted(COMMIT.what(), null);
      case UNKNOWN -> {
        try {
          Queries.execute(connection, "SELECT 1");
        } catch (SQLException e) {
          throw ServerRefusal.explain(e, COMMIT);
        }
      }
    }
  }

  private static void requireTransaction(Connection connection, String what) throws SQLException {
    if (connection.isClosed()) {
      throw refused(what, "is closed", "use the open connection of the running transaction");
    }
    if (connection.getAutoCommit()) {
      throw refused(
          what,
          "is in auto-commit mode, so each statement would commit on its own",
          "call setAutoCommit(false), or take the connection of the running transaction, and write"
              + " the business change on the same connection");
    }
  }

  private static UnusableConnectionException refused(String what, String problem, String hint) {
    return new UnusableConnectionException(
        "Cannot %s: the connection %s. Nothing was sent. [Hint: %s]".formatted(what, problem, hint),
        null);
  }

  static AbortedTransactionException aborted(String what, @Nullable SQLException cause) {
    return new AbortedTransactionException(
        ("Cannot %s: an earlier statement of this transaction failed%s, so a commit"
                + " would roll everything back, possibly without an exception. [Hint: after an"
                + " SQL error, roll back and retry the transaction; or set a savepoint before a"
                + " statement that may fail]")
            .formatted(what, cause == null ? "" : " (SQLSTATE %s)".formatted(cause.getSQLState())),
        cause);
  }
}

package org.outboxconnect.client.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * Reads information that PostgreSQL's driver, pgjdbc, offers only through its own API and not
 * through JDBC. If the driver is missing, or was loaded by a class loader that this module does not
 * see, every answer is unknown or empty.
 */
public final class Pgjdbc {

  private static final boolean PRESENT = isPresent();

  private Pgjdbc() {}

  private static boolean isPresent() {
    try {
      return Driver.isThere();
    } catch (LinkageError e) {
      return false;
    }
  }

  /** The state of the transaction after the last answer of the server. */
  public static TransactionStatus statusOf(Connection connection) {
    try {
      return PRESENT ? Driver.statusOf(connection) : TransactionStatus.UNKNOWN;
    } catch (SQLException | RuntimeException | LinkageError e) {
      // Old and custom wrappers throw all kinds of exceptions when they are unwrapped.
      return TransactionStatus.UNKNOWN;
    }
  }

  /**
   * Whether the connection comes from pgjdbc. This also works if one of the common connection pools
   * has wrapped the connection.
   */
  public static boolean drives(Connection connection) {
    return statusOf(connection) != TransactionStatus.UNKNOWN;
  }

  /** The fields of the server's error; empty if the exception did not come from the server. */
  public static Optional<ServerError> errorOf(SQLException e) {
    return PRESENT ? Driver.errorOf(e) : Optional.empty();
  }

  /** Holds every use of the driver's classes, so that the outer class loads without them. */
  private static final class Driver {

    static boolean isThere() {
      return BaseConnection.class.isInterface();
    }

    static TransactionStatus statusOf(Connection connection) throws SQLException {
      if (!connection.isWrapperFor(BaseConnection.class)) {
        return TransactionStatus.UNKNOWN;
      }
      TransactionState state = connection.unwrap(BaseConnection.class).getTransactionState();
      return state == TransactionState.FAILED
          ? TransactionStatus.ABORTED
          : TransactionStatus.USABLE;
    }

    static Optional<ServerError> errorOf(SQLException e) {
      ServerErrorMessage server =
          e instanceof PSQLException ours ? ours.getServerErrorMessage() : null;
      return server == null
          ? Optional.empty()
          : Optional.of(
              new ServerError(
                  server.getMessage(),
                  server.getDetail(),
                  server.getConstraint(),
                  server.getColumn(),
                  server.getRoutine(),
                  server.getInternalQuery() != null || server.getWhere() != null));
    }
  }
}

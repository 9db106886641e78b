package org.outboxconnect.client.internal;

import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.Causes;

/**
 * Classifies an exception by the SQL errors that caused it. Frameworks wrap an {@code SQLException}
 * in their own exceptions, so each method inspects the whole chain of causes.
 */
public final class SqlStates {

  private static final int MYSQL_UNKNOWN_DATABASE = 1049;

  private SqlStates() {}

  /** The SQLSTATE of the outermost SQL error that has one. */
  public static Optional<String> of(Throwable failure) {
    return sqlErrors(failure).flatMap(error -> Stream.ofNullable(error.getSQLState())).findFirst();
  }

  /**
   * Whether the failure is a serialization failure or a deadlock. In both cases, the same
   * transaction may succeed when it is retried.
   */
  public static boolean isConflict(Throwable failure) {
    return hasState(failure, state -> state.equals("40001") || state.equals("40P01"));
  }

  /**
   * Whether a wait for a lock timed out, or a statement was cancelled, for example by {@code
   * statement_timeout}.
   */
  public static boolean isTimeout(Throwable failure) {
    return hasState(failure, state -> state.equals("55P03") || state.equals("57014"));
  }

  /**
   * Whether the database session exceeded a resource limit: it took too many locks, or wrote more
   * temporary files than it may.
   */
  public static boolean isLimitOfSession(Throwable failure) {
    return hasState(failure, state -> state.equals("53200") || state.equals("53400"));
  }

  /**
   * Whether the server is unavailable, so that any statement would have failed. That is the case if
   * the connection broke, or if the pool cannot supply a connection. It is also the case if the
   * server is starting, is stopping, has become a standby, or is out of connections, memory or
   * disk.
   */
  public static boolean isOutage(Throwable failure) {
    return sqlErrors(failure).anyMatch(SqlStates::isConnectionError)
        || hasState(failure, SqlStates::isOutageState);
  }

  /** Whether the server is reachable, but the requested database does not exist. */
  public static boolean isMissingDatabase(Throwable failure) {
    return sqlErrors(failure)
        .anyMatch(error ->
            "3D000".equals(error.getSQLState())
                || ("42000".equals(error.getSQLState())
                    && error.getErrorCode() == MYSQL_UNKNOWN_DATABASE));
  }

  /**
   * Whether the database session has ended, because the connection broke or the server terminated
   * the session.
   */
  public static boolean isConnectionLost(Throwable failure) {
    return sqlErrors(failure).anyMatch(SqlStates::isConnectionError)
        || hasState(failure, state -> state.matches("08...|57P0.|25P0[34]"));
  }

  private static boolean isConnectionError(SQLException error) {
    return error instanceof SQLTransientConnectionException
        || error instanceof SQLNonTransientConnectionException
        || error instanceof SQLRecoverableException;
  }

  private static boolean isOutageState(String state) {
    return state.startsWith("08")
        || state.startsWith("57P0")
        || state.startsWith("53")
        || state.equals("25006");
  }

  private static boolean hasState(Throwable failure, Predicate<String> wanted) {
    return sqlErrors(failure)
        .anyMatch(error -> error.getSQLState() != null && wanted.test(error.getSQLState()));
  }

  private static Stream<SQLException> sqlErrors(Throwable failure) {
    return Causes.of(failure, SQLException.class);
  }
}

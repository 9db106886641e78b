package org.outboxconnect.client.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.ThreadLocalRandom;
import javax.sql.DataSource;

/** Runs the transactions that this library, rather than the application, begins and ends. */
public final class Transactions {

  private static final int TRIES = 10;
  private static final long FIRST_PAUSE_MILLIS = 10;
  private static final long LONGEST_PAUSE_MILLIS = 500;

  private Transactions() {}

  /**
   * Runs the body and commits, and retries after a deadlock or serialization failure. If no attempt
   * succeeds, this method throws the exception of the last attempt.
   */
  public static <T, X extends Exception> T repeated(DataSource dataSource, Body<T, X> body)
      throws SQLException, X {
    for (int tries = 1; ; tries++) {
      try {
        return once(dataSource, body);
      } catch (Throwable failure) {
        if (tries == TRIES || !SqlStates.isConflict(failure) || !pause(tries)) {
          throw failure;
        }
      }
    }
  }

  private static boolean pause(int tries) {
    try {
      Thread.sleep(pauseMillis(tries));
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** The backoff before a retry. It is random, so that two transactions do not collide again. */
  public static long pauseMillis(int tries) {
    long longest = Math.min(LONGEST_PAUSE_MILLIS, FIRST_PAUSE_MILLIS << Math.min(tries, 10));
    return ThreadLocalRandom.current().nextLong(longest);
  }

  /**
   * Runs the body in one transaction, and commits. If that fails, this method rolls back and
   * rethrows the exception.
   */
  public static <T, X extends Exception> T once(DataSource dataSource, Body<T, X> body)
      throws SQLException, X {
    try (Connection connection = dataSource.getConnection()) {
      boolean autoCommit = connection.getAutoCommit();
      connection.setAutoCommit(false);
      try {
        T result = body.run(connection);
        connection.commit();
        return result;
      } catch (Throwable failure) {
        rollBack(connection, failure);
        throw failure;
      } finally {
        giveBack(connection, autoCommit);
      }
    }
  }

  private static void rollBack(Connection connection, Throwable failure) {
    try {
      connection.rollback();
    } catch (SQLException e) {
      failure.addSuppressed(e);
    }
  }

  /**
   * Restores the connection's auto-commit mode before the connection returns to its pool, because
   * not every pool does so itself.
   */
  private static void giveBack(Connection connection, boolean autoCommit) {
    try {
      if (autoCommit) {
        connection.setAutoCommit(true);
      }
    } catch (SQLException brokenOrClosed) {
      // Ignore the failure, because the transaction is already committed or rolled back.
    }
  }

  /** The code that runs in the transaction. It runs again each time the transaction is retried. */
  @FunctionalInterface
  public interface Body<T, X extends Exception> {
    /** Runs the transaction's statements on the connection. */
    T run(Connection connection) throws SQLException, X;
  }
}

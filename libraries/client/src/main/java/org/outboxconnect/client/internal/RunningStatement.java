package org.outboxconnect.client.internal;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.reflect.Field;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.outboxconnect.contract.internal.Daemons;

/** Cancels a statement that another thread is waiting for. */
public final class RunningStatement {

  private static final Logger LOG = System.getLogger(RunningStatement.class.getName());
  private static final long TIMEOUT_MILLIS = 10_000;

  /**
   * Maps the name of each driver's connection class to the code that cancels a statement with that
   * driver. Driver-specific code is needed because JDBC can cancel only through the {@code
   * Statement}, and this class has only the connection.
   */
  private static final Map<String, Canceller> DRIVERS =
      Map.of(
          "org.postgresql.PGConnection", own -> call(own, "cancelQuery"),
          "com.mysql.cj.jdbc.JdbcConnection", RunningStatement::killQuery,
          "org.mariadb.jdbc.Connection", own -> call(own, "cancelCurrentQuery"),
          "org.h2.jdbc.JdbcConnection", RunningStatement::cancelOnH2,
          "org.sqlite.SQLiteConnection", own -> call(call(own, "getDatabase"), "interrupt"));

  private RunningStatement() {}

  /**
   * Asks the server to cancel the statement that runs on this connection. Without this request, the
   * server keeps running the statement, and keeps its locks, after the client has disconnected.
   */
  public static void cancel(Connection connection) {
    // Cancel on a separate thread, and wait for it only for a limited time. The drivers open a
    // second connection in order to cancel, and opening that connection may hang.
    Daemons.runAndWait("inbox-cancel", () -> cancelNow(connection), TIMEOUT_MILLIS);
  }

  private static void cancelNow(Connection connection) {
    DRIVERS.forEach((name, canceller) -> {
      try {
        Class<?> type = Class.forName(name, false, RunningStatement.class.getClassLoader());
        if (connection.isWrapperFor(type)) {
          canceller.cancel(connection.unwrap(type));
        }
      } catch (ClassNotFoundException anotherDriver) {
        // The application does not have this driver.
      } catch (SQLException | ReflectiveOperationException | RuntimeException e) {
        LOG.log(Level.WARNING, "Cannot cancel the running statement: {0}", e.getClass().getName());
      }
    });
  }

  /**
   * Cancels a MySQL statement by sending KILL QUERY on a second connection. MySQL's driver,
   * Connector/J, can cancel only through the {@code Statement} object, and only the application has
   * that object.
   */
  private static void killQuery(Object connection)
      throws ReflectiveOperationException, SQLException {
    Object session = call(connection, "getSession");
    Object host = call(session, "getHostInfo");
    Class<?> connections =
        Class.forName("com.mysql.cj.jdbc.ConnectionImpl", true, host.getClass().getClassLoader());
    try (Connection second =
            (Connection) connections.getMethod("getInstance", host.getClass()).invoke(null, host);
        Statement statement = second.createStatement()) {
      statement.execute("KILL QUERY " + call(session, "getThreadId"));
    }
  }

  /**
   * Cancels the statement that H2's connection keeps in a private field. H2 can cancel only through
   * the statement.
   */
  private static void cancelOnH2(Object connection)
      throws ReflectiveOperationException, SQLException {
    Field running = connection.getClass().getDeclaredField("executingStatement");
    running.setAccessible(true);
    if (running.get(connection) instanceof Statement statement) {
      statement.cancel();
    }
  }

  private static Object call(Object target, String method) throws ReflectiveOperationException {
    return target.getClass().getMethod(method).invoke(target);
  }

  private interface Canceller {
    void cancel(Object driverConnection) throws ReflectiveOperationException, SQLException;
  }
}

package org.outboxconnect.diagnosis.internal.observe;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Properties;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;

/**
 * Opens the monitor's database sessions, with settings that keep them from causing an outage: they
 * are read-only, time out after half a second on a lock and five seconds on a statement, and leave
 * no transaction open that would block vacuum.
 */
final class Login {

  static final String APPLICATION = "outbox-replication-slot-monitor";

  private static final SessionSettings SESSION =
      SessionSettings.BASE
          .with("statement_timeout", "5s")
          .with("lock_timeout", "500ms")
          .with("idle_in_transaction_session_timeout", "10s")
          .with("default_transaction_read_only", "on");

  private Login() {}

  /**
   * Opens a session. If the server rejects the login and the role name has surrounding whitespace,
   * this method retries with the trimmed name, because such whitespace is usually unintended.
   */
  static Session to(ServerAccess server) throws SQLException {
    try {
      return to(server, server.user());
    } catch (SQLException failure) {
      String stripped = server.user().strip();
      if (stripped.equals(server.user())
          || !String.valueOf(failure.getSQLState()).startsWith("28")) {
        throw failure;
      }
      return to(server, stripped);
    }
  }

  private static Session to(ServerAccess server, String user) throws SQLException {
    Properties properties = new Properties();
    properties.setProperty("user", user);
    String password = server.password().get();
    properties.setProperty("password", password);
    properties.setProperty("ApplicationName", APPLICATION);
    properties.setProperty("connectTimeout", "5"); // All three timeouts are in seconds.
    properties.setProperty("loginTimeout", "5");
    properties.setProperty("socketTimeout", "10"); // By default, the driver waits forever.
    properties.setProperty("tcpKeepAlive", "true");
    properties.setProperty("options", SESSION.startupOptions());
    try {
      return Session.on(connect(server.url(), properties), SESSION);
    } catch (SQLException failure) {
      // Add a hint if the login failed for lack of a password. With SCRAM authentication, the
      // driver reports that failure (SQLSTATE 08004). With other authentication methods, the server
      // reports it (28P01).
      if (password.isEmpty()
          && !server.url().contains("authenticationPluginClassName=")
          && String.valueOf(failure.getSQLState()).matches("08004|28P01")) {
        throw new SQLException(
            failure.getMessage()
                + " [Hint: no password was found; set PGPASSWORD or password-file, or add a line"
                + " to ~/.pgpass]",
            "28P01",
            failure);
      }
      throw failure;
    }
  }

  /**
   * Connects to the server. If the startup options are refused as a protocol violation, this method
   * connects again without them. PgBouncer refuses these options unless it is configured to ignore
   * them.
   */
  private static Connection connect(String url, Properties properties) throws SQLException {
    try {
      return DriverManager.getConnection(url, properties);
    } catch (SQLException failure) {
      if (!"08P01".equals(failure.getSQLState())
          || !String.valueOf(failure.getMessage()).contains("startup parameter")) {
        throw failure;
      }
      properties.remove("options");
      return DriverManager.getConnection(url, properties);
    }
  }
}

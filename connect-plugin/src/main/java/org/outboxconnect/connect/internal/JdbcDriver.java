package org.outboxconnect.connect.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Properties;
import org.apache.kafka.connect.errors.ConnectException;
import org.outboxconnect.postgresql.internal.Jdbc;

/**
 * Connects through the PostgreSQL JDBC driver, and explains the failure if that is missing. The
 * slim archive has no JDBC driver, and Connect reports a LinkageError without its cause.
 */
public final class JdbcDriver {

  private JdbcDriver() {}

  /**
   * Opens a connection. It reports a rejected token as a transient failure, because the next
   * attempt has a new token.
   */
  public static Connection connect(String url, Properties properties) throws SQLException {
    require();
    try {
      return Jdbc.connect(url, properties);
    } catch (SQLException e) {
      boolean hasPlugin = !properties.getProperty("authenticationPluginClassName", "").isEmpty();
      if (hasPlugin && String.valueOf(e.getSQLState()).startsWith("28")) {
        throw new RejectedToken(String.valueOf(e.getMessage()));
      } else if (hasPlugin && "99999".equals(e.getSQLState()) && e.getCause() != null) {
        // The driver hides what the plugin has thrown, whose message could quote a secret.
        throw new RejectedToken(e.getCause().getClass().getName());
      }
      throw e;
    }
  }

  /**
   * Checks that the driver can be loaded. Call it before the first use of the driver's classes.
   *
   * @throws ConnectException if the plugin folder has no usable driver
   */
  public static void require() {
    try {
      Class.forName("org.postgresql.Driver");
    } catch (ClassNotFoundException | LinkageError e) {
      throw new ConnectException(
          "Cannot load the PostgreSQL JDBC driver. [Hint: install the full archive, or put postgresql-<version>.jar into the folder with the slim archive's jars; then restart the worker]",
          e);
    }
  }

  /**
   * A failed login with an authentication plugin's token. It has no cause, because the innermost
   * SQLSTATE decides whether the connection is retried.
   */
  public static final class RejectedToken extends SQLException {
    private static final long serialVersionUID = 1L;

    RejectedToken(String reason) {
      super("The login with the authentication plugin's token failed: " + reason, "08001");
    }
  }
}

package org.outboxconnect.connect.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Properties;
import org.apache.kafka.connect.errors.ConnectException;
import org.outboxconnect.postgresql.internal.Jdbc;

/**
 * Connects through the PostgreSQL JDBC driver, and explains the failure if the driver is missing.
 * The driver can be missing with the slim archive, which is the plugin's distribution for workers
 * that already have Debezium. That archive contains no JDBC driver. Without this class, Connect
 * would report only a {@code LinkageError} without its cause.
 */
public final class JdbcDriver {

  private JdbcDriver() {}

  /**
   * Opens a connection. If the login uses a token from an authentication plugin, a rejected token
   * is reported as a transient failure, because the plugin supplies a new token for the next
   * attempt.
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
        // The authentication plugin has thrown an exception, which the driver wraps in a generic
        // error with SQLSTATE 99999. Report only the class of the plugin's exception, because its
        // message could quote a secret.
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
   * A failed login with an authentication plugin's token. This exception has SQLSTATE 08001 (unable
   * to connect), which the relay treats as transient and retries. The relay judges a failure by the
   * innermost SQLSTATE in the chain of causes. The driver's exception is therefore not attached as
   * the cause, because its SQLSTATE would hide 08001.
   */
  public static final class RejectedToken extends SQLException {
    private static final long serialVersionUID = 1L;

    RejectedToken(String reason) {
      super("The login with the authentication plugin's token failed: " + reason, "08001");
    }
  }
}

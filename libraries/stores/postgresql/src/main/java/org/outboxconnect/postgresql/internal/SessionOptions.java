package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;

/** The server and driver settings of a polling relay's connections. */
public final class SessionOptions {

  /**
   * The value of {@code lock_timeout}, which disables that timeout. When the relay reads events or
   * marks them as published, it waits for a lock for as long as the lock is held.
   */
  static final String LOCK_TIMEOUT = "0";

  private static final int CONNECT_SECONDS = 10;

  /**
   * The driver treats a connection as broken if it has waited this many seconds for data from the
   * server.
   */
  private static final int SOCKET_SECONDS = 30;

  /**
   * The settings of each of the relay's database sessions. With {@code force_generic_plan}, each
   * query is planned only once. This matters because planning takes five times as long as reading a
   * few events. The {@code enable_*} settings make the plans use the index on the outbox's column
   * {@code position}. Without them, the planner could avoid the index if the table has just filled
   * up, and its statistics still describe it as empty.
   */
  private static final SessionSettings FIXED =
      SessionSettings.BASE
          .with("synchronous_commit", "on")
          .with("plan_cache_mode", "force_generic_plan")
          .with("max_parallel_workers_per_gather", "0")
          .with("jit", "off")
          .with("enable_seqscan", "off")
          .with("enable_bitmapscan", "off")
          .with("enable_sort", "off")
          .with("enable_hashjoin", "off")
          .with("enable_mergejoin", "off")
          .with("lock_timeout", LOCK_TIMEOUT);

  private SessionOptions() {}

  /**
   * Returns the connection properties for the JDBC driver. Pass true if the connection will wait
   * for notifications with {@code LISTEN}.
   */
  public static Properties driverProperties(boolean listens) {
    Properties properties = new Properties();
    // Connect only to a primary, because the host name may point to a standby after a failover.
    properties.setProperty("targetServerType", "primary");
    properties.setProperty("ApplicationName", Endpoint.APPLICATION);
    properties.setProperty("connectTimeout", Integer.toString(CONNECT_SECONDS));
    properties.setProperty("loginTimeout", Integer.toString(CONNECT_SECONDS));
    properties.setProperty("socketTimeout", Integer.toString(SOCKET_SECONDS));
    properties.setProperty("tcpKeepAlive", "true");
    // Keep a server error's DETAIL out of exception messages, because it may quote a row's data.
    properties.setProperty("logServerErrorDetail", "false");
    if (listens) {
      properties.setProperty("socketFactory", PeekingSocketFactory.class.getName());
    }
    return properties;
  }

  /**
   * Returns the server settings as a value for the driver's property {@code options}, which applies
   * them when the connection opens.
   */
  public static String atStartup(Duration sessionTimeout) {
    return settings(sessionTimeout).startupOptions();
  }

  /**
   * Applies the server's settings to an open connection, which must not go through a connection
   * pooler. Fails if the server is a standby.
   */
  static void apply(Connection connection, Duration sessionTimeout, String application)
      throws SQLException {
    connection.setNetworkTimeout(Runnable::run, SOCKET_SECONDS * 1_000);
    settings(sessionTimeout).with("application_name", application).apply(connection);
    if (Queries.one(connection, "SELECT pg_is_in_recovery()", row -> row.getBoolean(1))) {
      throw new SQLException("The server is a standby", "25006");
    }
  }

  /** Adds the timeouts that free the locks of a relay whose process hangs. */
  private static SessionSettings settings(Duration sessionTimeout) {
    return FIXED
        .endingIfStuck(sessionTimeout)
        .with("idle_session_timeout", Long.toString(sessionTimeout.toMillis()));
  }
}

package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.relay.store.StoreSettings;
import org.postgresql.PGConnection;

/**
 * Detects a pooler, and distinguishes it from a proxy that gives each connection its own server
 * session.
 */
final class PoolerCheck {

  private static final Problem CONNECTOR =
      new Problem(
          Problem.HOST,
          "Found a pooler that shares server sessions or drops their startup options. The relay needs its own session to hold its locks. [Hint: use the host and port of the server or its direct endpoint; services may keep using the pooler]");

  private static final Problem EMBEDDED =
      new Problem(
          Problem.HOST,
          "Found a pooler that shares server sessions. The relay needs its own session to hold its locks. [Hint: give the relay the URL of the server or its direct endpoint, in Spring Boot with outbox.relay.url, or with outbox.jdbc-url in a reactive service; the application may keep using the pooler]");

  /** How often the backends are compared. A busy pooler can return the same backend by chance. */
  private static final int ROUNDS = 5;

  private static final String BACKEND = "SELECT pg_backend_pid()";
  private static final String IDLE_TIMEOUT =
      "SELECT setting::integer FROM pg_settings WHERE name = 'idle_session_timeout'";

  private PoolerCheck() {}

  static Problem problem(Endpoint endpoint) {
    return endpoint.instance() == null ? CONNECTOR : EMBEDDED;
  }

  /**
   * Whether the connection goes through a pooler. Poolers and some proxies announce their own
   * process ID instead of the backend's. If the announced ID differs from {@code pg_backend_pid()},
   * that therefore does not prove a pooler, and only leads to further checks.
   */
  static boolean isPooled(Connection connection, Endpoint endpoint, StoreSettings settings)
      throws SQLException {
    int backend = number(connection, BACKEND);
    if (backend == connection.unwrap(PGConnection.class).getBackendPID()) {
      return false;
    }
    if (endpoint.instance() == null
        && number(connection, IDLE_TIMEOUT) != settings.sessionTimeout().toMillis()) {
      return true;
    }
    // Query two connections in turn. A pooler either reuses the backend that was released last, so
    // that the other connection gets this backend, or rotates its backends, so that this connection
    // gets a different one.
    try (Connection other = endpoint.open()) {
      for (int round = 0; round < ROUNDS; round++) {
        if (number(connection, BACKEND) != backend || number(other, BACKEND) == backend) {
          return true;
        }
      }
      return false;
    }
  }

  private static int number(Connection connection, String query) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return Queries.map(statement.executeQuery(query), row -> row.getInt(1)).get(0);
    }
  }
}

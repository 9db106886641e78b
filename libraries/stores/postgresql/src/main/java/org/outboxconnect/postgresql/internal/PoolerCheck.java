package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.relay.store.StoreSettings;
import org.postgresql.PGConnection;

/**
 * Detects a connection pooler, such as PgBouncer, that shares server sessions among its clients.
 * The polling relay cannot work through such a pooler, because the relay's locks belong to its
 * server session. A proxy that gives each connection its own server session is accepted.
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

  /**
   * How many times {@link #isPooled} compares the backend process IDs of two connections. One
   * comparison is not enough, because a busy pooler can give a connection the same backend again by
   * chance.
   */
  private static final int ROUNDS = 5;

  private static final String BACKEND = "SELECT pg_backend_pid()";
  private static final String IDLE_TIMEOUT =
      "SELECT setting::integer FROM pg_settings WHERE name = 'idle_session_timeout'";

  private PoolerCheck() {}

  static Problem problem(Endpoint endpoint) {
    return endpoint.instance() == null ? CONNECTOR : EMBEDDED;
  }

  /**
   * Whether the connection goes through a pooler. When a client connects, it is told the process ID
   * of its backend. If that ID equals {@code pg_backend_pid()}, there is no pooler.
   *
   * <p>A different ID does not prove that there is a pooler. A pooler sends an ID of its own, but
   * so do some proxies that give each connection its own server session. If the IDs differ, this
   * method therefore makes two further checks.
   *
   * <p>The first check applies only to a Connect task. The task passes a value for {@code
   * idle_session_timeout} as a startup option when it connects. If the session has another value, a
   * pooler has dropped the startup options. The second check opens another connection, and tests
   * whether each of the two connections keeps a backend of its own.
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
    // Ask two connections in turn for their backend's process ID, which reveals a pooler in one of
    // two ways. If the pooler reuses the backend that was released last, the second connection gets
    // the backend of the first. If the pooler rotates its backends, the first connection gets a
    // different backend than before.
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

package org.outboxconnect.diagnosis.internal.observe;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.postgresql.PGConnection;

/**
 * One of the monitor's connections to a PostgreSQL server. The connection is in auto-commit mode,
 * so no transaction outlives a statement.
 */
final class Session implements AutoCloseable {

  private static final String WHO =
      """
      SELECT pg_catalog.current_setting('server_version_num')::int AS version, pid,
             extract(epoch FROM backend_start)::text AS start
      FROM pg_catalog.pg_stat_activity WHERE pid = pg_catalog.pg_backend_pid()
      """;

  private final Connection connection;
  private final int version;
  private final LostBackends.Backend backend;

  /**
   * Whether {@code pg_current_wal_lsn()} is assumed to work on this server. On Amazon Aurora, it
   * fails unless logical replication is enabled. {@link SlotsProbe} clears this flag after such a
   * failure and stops calling the function, so that the server logs one error and not one per poll.
   */
  boolean hasCurrentLsn = true;

  private Session(Connection connection, int version, LostBackends.Backend backend) {
    this.connection = connection;
    this.version = version;
    this.backend = backend;
  }

  /** Reads one row of a result. */
  @FunctionalInterface
  interface Reader<T> {
    T read(Row row) throws SQLException;
  }

  /**
   * Creates a session that owns the given connection. If the server's version cannot be read, this
   * method closes the connection.
   */
  static Session on(Connection connection, SessionSettings settings) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(WHO);
        ResultSet result = statement.executeQuery()) {
      settings.applyUnlessPooled(connection, connection.unwrap(PGConnection.class).getBackendPID());
      result.next();
      return new Session(
          connection,
          result.getInt("version"),
          new LostBackends.Backend(result.getInt("pid"), result.getString("start")));
    } catch (SQLException failure) {
      connection.close();
      throw failure;
    }
  }

  Connection connection() {
    return connection;
  }

  /** The {@code server_version_num}, for example 180004. */
  int version() {
    return version;
  }

  /** The server process of this session. */
  LostBackends.Backend backend() {
    return backend;
  }

  /**
   * Runs one of the monitor's queries, which is called a {@link Probe}. If the query fails, this
   * method does not throw. The returned {@link Reading} holds either the query's result or the
   * reason for the failure.
   */
  <T> Reading<T> ask(Probe<T> probe) {
    return ask(probe, "pg_monitor");
  }

  /**
   * Runs a query like {@link #ask(Probe)}. If the server denies access, the returned reading
   * suggests granting the given privilege.
   */
  <T> Reading<T> ask(Probe<T> probe, String privilege) {
    if (isClosed()) {
      return Reading.unknown(Reason.FAILED, "08003: the connection was lost during this poll");
    }
    try {
      return Reading.known(probe.read(this));
    } catch (SQLException failure) {
      return SqlState.reading(failure, privilege);
    } catch (
        RuntimeException unexpected) { // For example, a newer server returned an unknown value.
      return Reading.unknown(Reason.FAILED, "unexpected result: " + unexpected);
    }
  }

  <T> List<T> list(String sql, Reader<T> reader, Object... parameters) throws SQLException {
    return Queries.query(connection, sql, row -> reader.read(new Row(row)), parameters);
  }

  /** Runs a query that always returns exactly one row. */
  <T> T one(String sql, Reader<T> reader, Object... parameters) throws SQLException {
    return list(sql, reader, parameters).get(0);
  }

  /** Whether the connection is known to be broken. */
  boolean isClosed() {
    try {
      return connection.isClosed();
    } catch (SQLException failure) {
      return true;
    }
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException alreadyGone) {
      // A failure to close is ignored, because the next poll opens a new connection.
      return;
    }
  }
}

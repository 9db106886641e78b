package org.outboxconnect.contract.internal.postgresql;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.outboxconnect.contract.internal.Queries;

/**
 * A set of PostgreSQL settings for a connection that Outbox Connect opens. Every set extends {@link
 * #BASE}, which overrides some defaults of the database or role. Those defaults are chosen for the
 * user's applications, and may not suit Outbox Connect. Immutable.
 */
public final class SessionSettings {

  /**
   * The FROM clause with which a relay passes its setting {@code explicit.topics} to the database.
   * That setting lists the topics that an event may name as its destination.
   *
   * <p>A relay registers by calling an SQL function in a SELECT statement. The relay adds this
   * clause to that statement, and binds the list to the clause's only parameter. The clause stores
   * the list in a transaction-local PostgreSQL setting, from which the registration function reads
   * it.
   */
  public static final String DECLARE_TOPICS =
      "pg_catalog.set_config('outbox.explicit_topics', ?, true)";

  private static final String SINCE_17 = "transaction_timeout";

  /**
   * The settings of every connection: READ COMMITTED, and no statement, transaction or idle
   * timeout. The timeouts matter for a replication connection too, because its WAL sender opens a
   * transaction of its own to decode each transaction.
   */
  public static final SessionSettings BASE =
      new SessionSettings(Map.of())
          .with(SINCE_17, "0")
          .with("statement_timeout", "0")
          .with("idle_session_timeout", "0")
          .with("idle_in_transaction_session_timeout", "0")
          .with("default_transaction_isolation", "read committed");

  /**
   * The settings for a connection on which a relay records its own progress and state. Commits on
   * that connection do not wait for a synchronous standby, so that a failed standby cannot stop the
   * relay.
   */
  public static final SessionSettings BOOKKEEPING =
      BASE.with("search_path", "pg_catalog")
          .with("default_transaction_read_only", "off")
          .with("synchronous_commit", "local");

  /**
   * The statement that applies the settings. Its join with {@code pg_settings} skips the settings
   * that this server version lacks.
   */
  private static final String SET =
      """
      SELECT pg_catalog.count(pg_catalog.set_config(name, value, false))
      FROM ROWS FROM (pg_catalog.unnest(?::text[]), pg_catalog.unnest(?::text[])) AS wanted (name, value)
      JOIN pg_catalog.pg_settings USING (name)
      """;

  private final Map<String, String> values;

  private SessionSettings(Map<String, String> values) {
    this.values = values;
  }

  /** Returns a copy with one setting added or changed. */
  public SessionSettings with(String name, String value) {
    Map<String, String> changed = new LinkedHashMap<>(values);
    changed.put(name, value);
    return new SessionSettings(changed);
  }

  /**
   * Returns a copy with which the server ends a relay's session, and so frees its locks, if the
   * relay has vanished or hangs. The TCP keepalives notice a vanished host within 25 seconds. They
   * cannot notice a frozen process, because its kernel still answers them. The two timeouts apply
   * while the server waits for such a process to continue a transaction, or to read a result.
   */
  public SessionSettings endingIfStuck(Duration timeout) {
    String millis = Long.toString(timeout.toMillis());
    return with("tcp_keepalives_idle", "10")
        .with("tcp_keepalives_interval", "5")
        .with("tcp_keepalives_count", "3")
        .with("idle_in_transaction_session_timeout", millis)
        .with("tcp_user_timeout", millis);
  }

  /**
   * Applies the settings for the rest of the connection's session. Use it only on a connection that
   * no other application shares.
   */
  public void apply(Connection connection) throws SQLException {
    run(connection, SET);
  }

  /**
   * Applies the settings, except those that were already passed as startup options of the
   * connection. If the connection goes through a connection pooler, this method does nothing. The
   * reason is that the settings would stay in the server session, and the pooler may next give that
   * session to an application.
   *
   * @param announcedPid the process ID that the driver received at login. A pooler invents this ID,
   *     so a mismatch with the backend's real ID reveals the pooler
   */
  public void applyUnlessPooled(Connection connection, int announcedPid) throws SQLException {
    run(
        connection,
        SET + "WHERE source <> 'client' AND pg_catalog.pg_backend_pid() = " + announcedPid);
  }

  private void run(Connection connection, String sql) throws SQLException {
    Queries.run(
        connection,
        sql,
        values.keySet().toArray(String[]::new),
        values.values().toArray(String[]::new));
  }

  /**
   * Formats the settings as a value for the JDBC driver's property {@code options}. It includes
   * only the settings that every supported PostgreSQL version knows.
   */
  public String startupOptions() {
    return startupOptions(14);
  }

  /**
   * Formats the settings as a value for the JDBC driver's property {@code options}. It includes
   * only the settings that the given PostgreSQL version knows, because a server refuses a login
   * with an unknown setting.
   */
  public String startupOptions(int serverMajor) {
    return values.entrySet().stream()
        .filter(setting -> serverMajor >= 17 || !setting.getKey().equals(SINCE_17))
        .map(setting -> "-c %s=%s".formatted(setting.getKey(), escaped(setting.getValue())))
        .collect(Collectors.joining(" "));
  }

  private static String escaped(String value) {
    return value.replaceAll("[\\\\\\s]", "\\\\$0");
  }
}

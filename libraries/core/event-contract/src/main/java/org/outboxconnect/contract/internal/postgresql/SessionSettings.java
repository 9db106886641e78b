package org.outboxconnect.contract.internal.postgresql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.outboxconnect.contract.internal.Queries;

/**
 * The server settings of a connection that we open. Each starts from {@link #BASE}, because the
 * defaults of a database or role are chosen for its applications. Immutable.
 */
public final class SessionSettings {

  /**
   * The FROM clause of the statement with which a relay registers. It passes the relay's {@code
   * explicit.topics}, its only parameter, to the registration function in a transaction-local
   * setting. An earlier schema version ignores that setting. A relay of an earlier release omits
   * this clause, and so declares no topics.
   */
  public static final String DECLARE_TOPICS =
      "pg_catalog.set_config('outbox.explicit_topics', ?, true)";

  private static final String SINCE_17 = "transaction_timeout";

  /**
   * The settings of every connection: READ COMMITTED, and no timeout that could end the work. The
   * timeouts matter for a replication connection too, because its WAL sender opens a transaction of
   * its own to decode each transaction.
   */
  public static final SessionSettings BASE =
      new SessionSettings(Map.of())
          .with(SINCE_17, "0")
          .with("statement_timeout", "0")
          .with("idle_session_timeout", "0")
          .with("idle_in_transaction_session_timeout", "0")
          .with("default_transaction_isolation", "read committed");

  /**
   * The settings for a relay's own bookkeeping. These commits do not wait for a synchronous
   * standby, so that a failed standby cannot stop the relay.
   */
  public static final SessionSettings BOOKKEEPING =
      BASE.with("search_path", "pg_catalog")
          .with("default_transaction_read_only", "off")
          .with("synchronous_commit", "local");

  /** Applies the settings. The join omits those that this server version lacks. */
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

  /** Applies the settings to a session that nobody else uses. */
  public void apply(Connection connection) throws SQLException {
    run(connection, SET);
  }

  /**
   * Applies the settings that the connection's startup options have not set. Behind a connection
   * pooler it applies no settings, because they would stay in a server session that an application
   * uses next.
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

  /** The driver's {@code options}, with the settings that every supported server knows. */
  public String startupOptions() {
    return startupOptions(14);
  }

  /**
   * The driver's {@code options}, with the settings that this server version knows. A server
   * refuses the login if it does not know one of them.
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

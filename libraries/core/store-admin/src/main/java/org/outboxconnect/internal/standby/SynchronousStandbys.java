package org.outboxconnect.internal.standby;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.contract.internal.Queries;

/**
 * Interprets the setting {@code synchronous_standby_names}. PostgreSQL matches the setting against
 * every replication connection, including that of a CDC connector. So PostgreSQL can choose the
 * connector as a synchronous standby, instead of a real standby.
 *
 * @param setting a value that PostgreSQL has accepted
 */
public record SynchronousStandbys(String setting) {

  /** What happens while PostgreSQL has chosen a connector as a synchronous standby. */
  public static final String IMPACT =
      "Commits wait for the connector, which can take seconds, and succeed although no replica has them";

  /** How to keep a connector from being chosen, as an imperative without a full stop. */
  public static final String FIX =
      "list only the standbys in synchronous_standby_names, each by its application_name, as in ANY 1 (standby1, standby2), and reload (docs/operations/failover.md#synchronous-standbys)";

  /** What happens while too few standbys are streaming. */
  public static final String BLOCKED_IMPACT = "Commits wait, including those of your services";

  /**
   * How to end the wait that {@link #BLOCKED_IMPACT} describes, as an imperative without a full
   * stop.
   */
  public static final String BLOCKED_FIX =
      "connect a standby with a listed application_name. To commit without any, run `ALTER SYSTEM SET synchronous_standby_names = ''` and `SELECT pg_reload_conf()` (docs/operations/failover.md#synchronous-standbys)";

  /**
   * Reads the setting. The query returns no row if this server's commits do not wait for standbys.
   */
  private static final String AWAITED_QUERY =
      """
      SELECT pg_catalog.current_setting('synchronous_standby_names') AS names FROM pg_catalog.pg_settings
      WHERE name = 'synchronous_commit' AND reset_val NOT IN ('off', 'local') AND NOT pg_catalog.pg_is_in_recovery()
        AND pg_catalog.current_setting('max_wal_senders') <> '0'
      """;

  /**
   * Lists the connected standbys that can confirm commits. This excludes the connection of a base
   * backup. If the querying role is not a member of pg_monitor, the column {@code state} is null,
   * and the query then lists every replication connection.
   */
  private static final String CONNECTED_QUERY =
      "SELECT application_name FROM pg_catalog.pg_stat_replication WHERE state IS NULL OR (state IN ('streaming', 'stopping') AND flush_lsn IS NOT NULL)";

  /** The application_name of a CDC connector's replication connection. */
  private static final String CONNECTOR = "Debezium Streaming";

  /**
   * The value that the setting has on Neon, a managed PostgreSQL service. The value is the name of
   * a background worker that stands for Neon's storage layer. That worker may be absent from
   * pg_stat_replication, so this class never reports it as a missing standby.
   */
  private static final String NEON_STORAGE = "walproposer";

  /**
   * Matches the number of required standbys at the start of the setting. If the setting has no such
   * number, one standby is required.
   */
  private static final Pattern NUMBER =
      Pattern.compile("(?i)^\\s*(?:FIRST|ANY)?\\s*(\\d{1,9})\\s*\\(");

  private static final Pattern NAME = Pattern.compile("(?:\"[^\"]*\")+|\\*|[^\\s,()\"*]+");

  /**
   * Checks whether the server's commits are blocked because too few standbys are streaming. Returns
   * the setting if they are blocked, and an empty result if they are not.
   */
  public static Optional<SynchronousStandbys> lacking(Connection connection) throws SQLException {
    for (String names : Queries.query(connection, AWAITED_QUERY, row -> row.getString(1))) {
      SynchronousStandbys standbys = new SynchronousStandbys(names);
      if (!names.isBlank()
          && standbys.lacksStandbys(
              Queries.query(connection, CONNECTED_QUERY, row -> row.getString(1)))) {
        return Optional.of(standbys);
      }
    }
    return Optional.empty();
  }

  /** Whether the setting matches the application_name of a CDC connector. */
  public boolean matchesConnector() {
    return matches(CONNECTOR);
  }

  /** Whether replication connections with these names are too few to confirm a commit. */
  public boolean lacksStandbys(List<String> connected) {
    if (setting.isBlank() || setting.equals(NEON_STORAGE)) {
      return false;
    }
    Matcher number = NUMBER.matcher(setting);
    int required = number.find() ? Integer.parseInt(number.group(1)) : 1;
    return connected.stream().filter(this::matches).count() < required;
  }

  /**
   * Whether the setting matches an application_name. PostgreSQL ignores case, even in a quoted
   * name.
   */
  private boolean matches(String applicationName) {
    return NAME.matcher(NUMBER.matcher(setting).replaceFirst(""))
        .results()
        .map(name -> name.group().replaceAll("^\"|\"$", "").replace("\"\"", "\""))
        .anyMatch(name -> name.equals("*") || name.equalsIgnoreCase(applicationName));
  }

  /** Describes the problem that {@link #lacksStandbys} detects. */
  public String lack() {
    return "synchronous_standby_names is '%s', and too few of those standbys confirm commits"
        .formatted(setting);
  }

  /**
   * Describes the problem that {@link #matchesConnector} detects. The argument lists the slots
   * whose connectors are currently synchronous standbys, and may be empty.
   */
  public String problem(List<String> slots) {
    return slots.isEmpty()
        ? "synchronous_standby_names is '%s', which can make the connector a synchronous standby"
            .formatted(setting)
        : "synchronous_standby_names is '%s', which has made the connector of slot %s a synchronous standby"
            .formatted(setting, slots);
  }
}

package org.outboxconnect.operations.internal.server;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.outboxconnect.internal.standby.SynchronousStandbys;

/**
 * A property of the PostgreSQL server that makes CDC unsafe, in the form of a doctor's finding.
 *
 * @param isHarmful whether it does harm already
 */
public record ServerRisk(
    String rule, String problem, String impact, String fix, boolean isHarmful) {

  /** Without pg_read_all_stats, the state is hidden. */
  private static final String SYNCHRONOUS =
      """
      SELECT slot_name FROM pg_replication_slots JOIN pg_stat_replication ON pid = active_pid
      WHERE slot_name = ANY (?::name[]) AND sync_state IN ('sync', 'quorum') ORDER BY 1
      """;

  /** By major version. docs/compatibility.md gives the reasons. */
  private static final Map<Integer, Integer> MINIMUM_MINOR =
      Map.of(14, 18, 15, 15, 16, 11, 17, 7, 18, 1);

  private ServerRisk(String rule, String problem, String impact, String fix) {
    this(rule, problem, impact, fix, false);
  }

  /** The risks of the server behind a connection, for the connectors of these slots. */
  public static List<ServerRisk> of(PostgresDatabase database, List<String> slots)
      throws SQLException {
    List<ServerRisk> risks = new ArrayList<>(ofStandbys(database, slots));
    int version = (int) database.number("SHOW server_version_num");
    int major = version / 10_000;
    int minor = version % 10_000;
    int minimum = MINIMUM_MINOR.getOrDefault(major, 0);
    if (minor < minimum) {
      risks.add(
          new ServerRisk(
              "postgres-outdated",
              "PostgreSQL %d.%d has known bugs in logical decoding".formatted(major, minor),
              "Depending on the version, decoding can skip events, fail or crash the server (docs/compatibility.md)",
              "update PostgreSQL to %d.%d or newer".formatted(major, minimum)));
    }
    // The setting exists from PostgreSQL 18 on.
    String timeout =
        database.text("SELECT nullif(current_setting('idle_replication_slot_timeout', true), '0')");
    if (timeout != null) {
      risks.add(
          new ServerRisk(
              "slot-idle-timeout",
              "idle_replication_slot_timeout is " + timeout,
              "If the connector is down for that long, PostgreSQL invalidates the slot, and its undelivered transient events are lost",
              "set idle_replication_slot_timeout to 0, or write RETAINED events"));
    }
    return risks;
  }

  private static List<ServerRisk> ofStandbys(PostgresDatabase database, List<String> slots)
      throws SQLException {
    SynchronousStandbys standbys =
        new SynchronousStandbys(requireNonNull(database.text("SHOW synchronous_standby_names")));
    List<String> chosen =
        database.query(SYNCHRONOUS, row -> row.getString(1), (Object) slots.toArray(String[]::new));
    return chosen.isEmpty() && !standbys.matchesConnector()
        ? List.of()
        : List.of(
            new ServerRisk(
                "synchronous-standby",
                standbys.problem(chosen),
                SynchronousStandbys.IMPACT,
                SynchronousStandbys.FIX,
                !chosen.isEmpty()));
  }

  /** The finding as one message. */
  public String sentences() {
    return "%s. %s. [Hint: %s]".formatted(problem, impact, fix);
  }
}

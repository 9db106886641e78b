package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.contract.internal.connector.ConnectorModel;

/** The result of checking server, role, slot and publication. Checking changes nothing. */
final class Findings {

  private static final String SERVER =
      """
      SELECT CASE WHEN pg_is_in_recovery() THEN 'standby' WHEN rolreplication OR rolsuper THEN 'ok' ELSE 'role' END
      FROM pg_roles WHERE rolname = current_user
      """;
  private static final String RECOVERY = "follow docs/operations/slot-recovery.md";

  final List<Problem> problems = new ArrayList<>();

  /** The outboxes in the publication, as schema.table. */
  final List<String> outboxes = new ArrayList<>();

  final Map<String, String> homeOfOutbox = new HashMap<>();

  /** The homes that have a table in the publication. */
  final Set<String> activeHomes = new LinkedHashSet<>();

  final List<String> heartbeatHomes = new ArrayList<>();
  final List<String> warnings = new ArrayList<>();
  final List<String> gaps = new ArrayList<>();

  private Findings() {}

  /**
   * Checks the database.
   *
   * @throws SQLException also for a standby, which may be promoted at any moment
   */
  static Findings of(CdcConnection database, CdcConfig config) throws SQLException {
    String server = database.one(SERVER, row -> row.getString(1));
    if (server.equals("standby")) {
      throw new SQLException("The server is a standby, but the relay needs the primary", "25006");
    } else if (server.equals("role")) {
      CdcConnection.tryReplication(config); // managed services grant it through a role of their own
    }
    Findings findings = new Findings();
    database.findHomes();
    for (String home : database.homes()) {
      database
          .query(
              "SELECT kind, detail FROM %s.outbox_cdc_check(?::text, ?::text)".formatted(home),
              row -> Map.entry(row.getString(1), row.getString(2)),
              config.slot(),
              config.publication())
          .forEach(finding -> findings.add(home, finding.getKey(), finding.getValue()));
    }
    if (findings.problems.isEmpty()) {
      findings.requireTables(database, config);
    }
    ConnectorModel connector = new ConnectorModel(config.given());
    if (connector.parks()
        && !database.homesWith("outbox_cdc_hold").containsAll(findings.activeHomes)) {
      findings.problems.add(
          new Problem(
              connector.ruleKey("on.violation"),
              "the outbox schema is older than V19, or the role may not use its table of held events",
              "run outboxctl install, or the outbox migrations and schema/admin/1_roles.sql; until then, use fail"));
    }
    return findings;
  }

  private void add(String home, String kind, String detail) {
    switch (kind) {
      case "outbox" -> {
        outboxes.add(detail);
        homeOfOutbox.put(detail, home);
        activeHomes.add(home);
      }
      case "heartbeat" -> {
        heartbeatHomes.add(home);
        activeHomes.add(home);
      }
      case "warning" -> warnings.add(detail);
      case "gap" -> gaps.add(detail);
      default ->
          problems.add(
              new Problem(
                  kind,
                  detail,
                  "compare the key with the view outbox_status; if it is right, " + RECOVERY));
    }
  }

  private void requireTables(CdcConnection database, CdcConfig config) {
    if (database.homes().isEmpty()) {
      problems.add(
          new Problem(
              CdcConfig.USER,
              "the role finds no outbox registry in database [%s]".formatted(config.database()),
              "check database.dbname; run all outbox migrations, then the files in schema/admin, and grant the login role the role that SELECT outbox_role('relay') returns"));
    } else if (outboxes.isEmpty() || heartbeatHomes.isEmpty()) {
      problems.add(
          new Problem(
              CdcConfig.PUBLICATION,
              "publication [%s] does not publish the inserts of %s"
                  .formatted(
                      config.publication(), outboxes.isEmpty() ? "any outbox" : "outbox_heartbeat"),
              "run schema/admin/2_publication.sql; after a TRUNCATE of all tables, run outboxctl recover instead"));
    }
  }

  Findings orThrow() {
    if (!problems.isEmpty()) {
      throw new Problem.Blocked(problems.get(0));
    }
    return this;
  }
}

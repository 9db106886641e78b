package org.outboxconnect.operations.internal.server;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.contract.internal.postgresql.ServerVersion;
import org.outboxconnect.diagnosis.internal.rules.ServerRules;
import org.outboxconnect.internal.standby.SynchronousStandbys;
import org.outboxconnect.storeadmin.Finding;

/** Finds the properties of a PostgreSQL server that make CDC unsafe. */
public final class ServerRisks {

  private ServerRisks() {}

  /** Returns the version of the database's server. */
  public static ServerVersion versionOf(PostgresDatabase database) throws SQLException {
    return new ServerVersion((int) database.number("SHOW server_version_num"));
  }

  /** Returns a finding for each risk that the database's server poses to a CDC connector. */
  public static List<Finding> of(PostgresDatabase database) throws SQLException {
    List<Finding> risks = new ArrayList<>();
    ServerVersion version = versionOf(database);
    if (version.isOutdated()) {
      risks.add(
          new Finding(
              false,
              "postgres-outdated",
              database.url().database(),
              "PostgreSQL %s has known bugs in logical decoding".formatted(version),
              "Depending on the version, decoding can skip events, fail or crash the server (docs/compatibility.md)",
              version.remedy()));
    }
    // idle_replication_slot_timeout exists from PostgreSQL 18 on. On older servers, the query
    // returns null.
    String timeout =
        database.text("SELECT nullif(current_setting('idle_replication_slot_timeout', true), '0')");
    if (timeout != null) {
      risks.add(
          new Finding(
              false,
              "slot-idle-timeout",
              database.url().database(),
              "idle_replication_slot_timeout is " + timeout,
              "If the connector is down for that long, PostgreSQL invalidates the slot. The connector then creates a new one, and sends the waiting events from the table",
              "set idle_replication_slot_timeout to 0"));
    }
    return risks;
  }

  /**
   * Returns the risks for a connector that is about to be installed, and that no poll shows yet.
   */
  public static List<Finding> beforeInstall(PostgresDatabase database) throws SQLException {
    List<Finding> risks = new ArrayList<>(of(database));
    String setting = requireNonNull(database.text("SHOW synchronous_standby_names"));
    ServerRules.synchronousStandby(new SynchronousStandbys(setting), List.of())
        .ifPresent(found -> risks.add(Snapshot.render(database.url().database(), found)));
    return risks;
  }
}

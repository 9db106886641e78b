package org.outboxconnect.operations.internal.server;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.outboxconnect.diagnosis.internal.rules.ServerRules;
import org.outboxconnect.internal.standby.SynchronousStandbys;
import org.outboxconnect.storeadmin.Finding;

/** Finds the properties of a PostgreSQL server that make CDC unsafe. */
public final class ServerRisks {

  /**
   * Maps each major version of PostgreSQL to its oldest minor version that gets no warning. Older
   * minor versions have known bugs in logical decoding, which docs/compatibility.md describes.
   */
  private static final Map<Integer, Integer> MINIMUM_MINOR =
      Map.of(14, 18, 15, 15, 16, 11, 17, 7, 18, 1);

  private ServerRisks() {}

  /** Returns a finding for each risk that the database's server poses to a CDC connector. */
  public static List<Finding> of(PostgresDatabase database) throws SQLException {
    List<Finding> risks = new ArrayList<>();
    int version = (int) database.number("SHOW server_version_num");
    int major = version / 10_000;
    int minor = version % 10_000;
    int minimum = MINIMUM_MINOR.getOrDefault(major, 0);
    if (minor < minimum) {
      risks.add(
          new Finding(
              false,
              "postgres-outdated",
              database.url().database(),
              "PostgreSQL %d.%d has known bugs in logical decoding".formatted(major, minor),
              "Depending on the version, decoding can skip events, fail or crash the server (docs/compatibility.md)",
              "update PostgreSQL to %d.%d or newer".formatted(major, minimum)));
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
              "If the connector is down for that long, PostgreSQL invalidates the slot. The connector then creates a new one, and sends the waiting events in the order of their inserts",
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

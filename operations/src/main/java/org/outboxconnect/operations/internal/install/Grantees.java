package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.Sql;
import picocli.CommandLine.Option;

/**
 * The options of {@code install} that name existing roles, and the steps that grant them access.
 */
final class Grantees {

  @Option(
      names = "--writer",
      paramLabel = "ROLE",
      order = 40,
      description = "An existing role that may write events.")
  private List<String> writers = new ArrayList<>();

  @Option(
      names = "--housekeeper",
      paramLabel = "ROLE",
      description =
          "An existing role that may clean up, and retry or discard parked events. If it is a --consumer too, it may also prune the inbox.")
  List<String> housekeepers = new ArrayList<>();

  @Option(
      names = "--inserter",
      paramLabel = "ROLE",
      order = 40,
      description =
          "An existing role that may write events with a plain INSERT, as an ORM does. Such rows stay until cleanup.")
  private List<String> inserters = new ArrayList<>();

  /** The roles that may write or insert events. */
  Set<String> writing() {
    return Stream.concat(writers.stream(), inserters.stream()).collect(Collectors.toSet());
  }

  /** Whether an option names a role for which the one-table setup has no privileges. */
  boolean needsFullInstallation() {
    return !housekeepers.isEmpty() || !inserters.isEmpty();
  }

  void requireExisting(PostgresDatabase database, List<String> consumers) throws SQLException {
    for (String role :
        Stream.of(writers, inserters, housekeepers, consumers).flatMap(List::stream).toList()) {
      if (!database.holds("SELECT true FROM pg_roles WHERE rolname = ?", role)) {
        throw CommandException.usage("Role [%s] does not exist".formatted(role), "create it first");
      }
    }
  }

  /** Refuses unless the current role may make the grants. */
  void requireAdmin(PostgresDatabase database, Roles roles) throws SQLException {
    for (Grant grant : grants()) {
      roles.requireAdmin(database, grant.purpose());
    }
  }

  void plan(Plan plan, Roles roles) {
    for (Grant grant : grants()) {
      plan.sql(
          "Allow %s to %s events".formatted(grant.grantee(), grant.verb()),
          List.of(
              "GRANT %s TO %s;"
                  .formatted(roles.name(grant.purpose()), Sql.identifier(grant.grantee()))));
    }
  }

  private record Grant(String grantee, String purpose, String verb) {}

  private List<Grant> grants() {
    List<Grant> grants = new ArrayList<>();
    writers.forEach(role -> grants.add(new Grant(role, "writer", "write")));
    housekeepers.forEach(role -> grants.add(new Grant(role, "housekeeper", "clean up")));
    inserters.forEach(role -> grants.add(new Grant(role, "inserter", "insert")));
    return grants;
  }
}

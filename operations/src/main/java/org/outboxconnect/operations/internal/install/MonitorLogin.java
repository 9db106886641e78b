package org.outboxconnect.operations.internal.install;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.render.Platform;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.Sql;
import picocli.CommandLine.Option;

/** The option {@code --monitor} of {@code install}, and the steps for that login role. */
final class MonitorLogin {

  /** It lacks the prefix OUTBOX_MONITOR_, which the monitor reserves for its own settings. */
  private static final String VARIABLE = "MONITOR_DB_PASSWORD";

  @Option(
      names = "--monitor",
      paramLabel = "ROLE",
      order = 40,
      description =
          "The monitor's login role. A missing one is created with the password in "
              + VARIABLE
              + ", and an existing one keeps its password.")
  private @Nullable String role;

  boolean isRequested() {
    return role != null;
  }

  /**
   * Plans the role and its privileges, if the option is given.
   *
   * @param roles the installation's group roles; null for the one-table setup, which has none
   * @param isScript whether the steps are only printed, for another role and without a password
   */
  void plan(Plan plan, @Nullable Roles roles, Platform platform, boolean isScript)
      throws SQLException {
    if (role == null) {
      return;
    }
    PostgresDatabase database = plan.context().database();
    boolean exists = database.holds("SELECT true FROM pg_roles WHERE rolname = ?", role);
    if (!exists) {
      planRole(plan, role, platform, isScript);
    }
    List<String> groups = new ArrayList<>(List.of("pg_monitor"));
    if (roles != null) {
      groups.add(roles.name("monitor"));
    }
    for (String group : groups) {
      if (exists && database.holds(Login.HAS_ROLE, role, group)) {
        continue;
      }
      if (!isScript
          && database.holds(
              "SELECT NOT %s FROM pg_roles WHERE rolname = ?".formatted(Roles.MAY_GRANT), group)) {
        throw CommandException.refused(
            "Role [%s] may not grant %s to the monitor's role. Nothing was changed"
                .formatted(database.url().user(), group),
            "omit --monitor, and have an administrator create that role");
      }
      plan.sql(
          "Grant %s to %s".formatted(group, role),
          List.of("GRANT %s TO %s;".formatted(group, Sql.identifier(role))));
    }
    Login.planConnect(plan, role, exists);
  }

  private static void planRole(Plan plan, String role, Platform platform, boolean isScript) {
    String password = plan.context().terminal().environment().getOrDefault(VARIABLE, "");
    if (role.isBlank() || role.matches("pg_.*|public|none") || role.getBytes(UTF_8).length > 63) {
      throw CommandException.usage(
          "--monitor is not a valid name for a new role",
          "use 1 to 63 bytes, and no name that PostgreSQL reserves");
    } else if (password.isEmpty() && !isScript) {
      throw CommandException.usage(
          "The monitor's role [%s] does not exist, and needs a password".formatted(role),
          "generate one, and put it into " + VARIABLE);
    }
    String create = "CREATE ROLE %s LOGIN".formatted(Sql.identifier(role));
    plan.sql(
        "Create the login role %s with %s"
            .formatted(
                role,
                isScript ? "no password; set one with psql's \\password" : "the given password"),
        List.of(create + ";"),
        () ->
            plan.context()
                .database()
                .executeScript(create + Login.passwordClause(password, platform)));
  }
}

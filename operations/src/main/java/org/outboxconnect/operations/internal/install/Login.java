package org.outboxconnect.operations.internal.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.security.SecureRandom;
import java.sql.SQLException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.render.Platform;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.Sql;
import org.postgresql.util.PasswordUtil;

/**
 * Plans the connector's login role and its password.
 *
 * <p>Roles belong to the whole server, so an existing role may serve another database. {@code
 * outboxctl install} therefore changes the password only of a role that it has itself created for
 * this database. The command recognizes its own roles by the comment that it sets on them.
 *
 * <p>The command can also generate a password. It replaces the password of one of its own roles
 * with a generated password only if the current password did not come from the user, and no
 * connector or database session uses the role.
 */
final class Login {

  static final String VARIABLE = "OUTBOX_DB_PASSWORD";
  static final String COMMENT = "Created by outboxctl for database %s.";

  /** It differs, because {@code uninstall} drops the roles that have {@link #COMMENT}. */
  private static final String ONE_TABLE_COMMENT =
      "Created by outboxctl for the one-table setup of database %s.";

  private static final String REPLACEABLE = " outboxctl may replace its password.";

  static final String HAS_ROLE =
      "SELECT pg_has_role(?, oid, 'USAGE') FROM pg_roles WHERE rolname = ?";

  private static final String COMMENT_OF =
      "SELECT coalesce(shobj_description(oid, 'pg_authid'), '') FROM pg_roles WHERE rolname = ?";

  private final Plan plan;
  private final PostgresDatabase database;
  private final ConnectorOptions options;
  private final Relay relay;
  private final @Nullable Roles roles;
  private final boolean isApplied;
  private String role = "";
  private boolean setsPassword;

  /**
   * Prepares to add the steps for a login role to a plan.
   *
   * @param roles the installation's group roles; null for the one-table setup, which has none
   * @param isApplied false if the plan is only printed as a script for a DBA to run. The privileges
   *     of the current role are then not checked, because the DBA has different privileges.
   */
  Login(
      Plan plan, ConnectorOptions options, Relay relay, @Nullable Roles roles, boolean isApplied) {
    this.plan = plan;
    this.database = plan.context().database();
    this.options = options;
    this.relay = relay;
    this.roles = roles;
    this.isApplied = isApplied;
  }

  /** Whether the planned steps create the role or change its password. */
  boolean setsPassword() {
    return setsPassword;
  }

  boolean isPasswordGiven() {
    return givenPassword() != null;
  }

  private @Nullable String givenPassword() {
    String configured = options.databaseSettings().get(ConnectorOptions.PASSWORD);
    String given =
        configured == null || configured.startsWith("${")
            ? plan.context().terminal().environment().get(VARIABLE)
            : configured;
    return given == null || given.isEmpty() ? null : given;
  }

  /**
   * Returns the login role that {@code install} has created for this relay. Throws a usage error
   * unless there is exactly one.
   */
  String existingRole() throws SQLException {
    List<String> found = existingRoles();
    if (found.size() != 1) {
      throw unknownRole();
    }
    return found.get(0);
  }

  /** Whether an earlier run of {@code install} has created a login role for this relay. */
  boolean exists() throws SQLException {
    return !existingRoles().isEmpty();
  }

  private List<String> existingRoles() throws SQLException {
    if (roles == null) {
      String name = chooseRole(null);
      return isOwn(requireNonNullElse(database.text(COMMENT_OF, name), ""))
          ? List.of(name)
          : List.of();
    }
    return database.texts(
        "SELECT rolname FROM pg_roles WHERE shobj_description(oid, 'pg_authid') IN (?, ?) AND pg_has_role(oid, to_regrole(?), 'USAGE')",
        comment(true),
        comment(false),
        roles.name(purpose()));
  }

  static CommandException unknownRole() {
    return CommandException.usage(
        "A password is given, but nothing shows which login role the connector uses",
        "name it with --db-user, or unset " + VARIABLE);
  }

  /**
   * Chooses the name of the login role. This method avoids the default name if a role with that
   * name was created for the connector of another database. If both connectors shared the role, the
   * other connector would get access to this database's outbox.
   */
  private String chooseRole(@Nullable String current) throws SQLException {
    String name = options.databaseSettings().getOrDefault("database.user", current);
    if (name == null) {
      name = options.identifier(relay) + "_connector";
      String comment = requireNonNullElse(database.text(COMMENT_OF, name), "");
      if (comment.startsWith("Created by outboxctl for ") && !isOwn(comment)) {
        name =
            "outbox_connector"
                + (roles == null || roles.suffix().isEmpty()
                    ? "_" + Roles.word(database.url().database())
                    : roles.suffix());
      }
    }
    if (name.isBlank() || !name.equals(name.trim()) || name.getBytes(UTF_8).length > 63) {
      throw CommandException.usage(
          "--db-user is not a valid role name",
          "use 1 to 63 bytes, without whitespace at either end");
    }
    return name;
  }

  /**
   * Plans the steps that create or update the login role, and that grant it its privileges.
   *
   * @param current the role that an existing connector uses, if it is known
   * @param connectors all connectors of the Connect cluster, or null if the plan does not create a
   *     new connector
   * @return the connector settings {@code database.user} and {@code database.password}
   */
  Map<String, String> plan(@Nullable String current, @Nullable List<Connector> connectors)
      throws SQLException {
    role = chooseRole(current);
    boolean isReference =
        options.databaseSettings().getOrDefault(ConnectorOptions.PASSWORD, "").startsWith("${");
    String password = givenPassword();
    String comment = database.text(COMMENT_OF, role);
    boolean exists = comment != null;
    if (!exists && role.matches("pg_.*|public|none|.*\\$\\{.*")) {
      throw CommandException.usage(
          "Cannot create role [%s]: PostgreSQL reserves the name, or Connect would take it for a reference"
              .formatted(role),
          "choose another role with --db-user");
    }
    boolean lacksPassword = password == null && !options.needsNoPassword();
    boolean generate = connectors != null && lacksPassword && !isReference;
    if (connectors != null
        && lacksPassword
        && (generate ? exists && !isReplaceable(connectors) : !exists)) {
      throw CommandException.usage(
          (exists
                  ? "Role [%s] exists and may be in use, so its password is not replaced"
                  : "Role [%s] needs the password that the reference leads to")
              .formatted(role),
          "put its password into %s, or choose another role with --db-user".formatted(VARIABLE)
              + (database.url().hasDriverPlugin()
                  ? "; for a token login, repeat the URL's properties as --set driver.NAME=VALUE"
                  : ""));
    }
    password = generate ? randomPassword() : password;
    if (comment == null || (password != null && isOwn(comment))) {
      planRole(exists, password, generate);
    } else if (password != null) {
      plan.note(
          "Role %s keeps its password, because outboxctl did not create it for this database. To change that, use psql's \\password first."
              .formatted(role));
    }
    planPrivileges(exists);
    return Map.of(
        "database.user", role, ConnectorOptions.PASSWORD, requireNonNullElse(password, ""));
  }

  private boolean isOwn(String comment) {
    return comment.equals(comment(true)) || comment.equals(comment(false));
  }

  private boolean isReplaceable(List<Connector> connectors) throws SQLException {
    return connectors.stream()
            .map(Connector::model)
            .noneMatch(each ->
                each.setting("database.user", "").equals(role)
                    && each.database().equals(database.url().database()))
        && comment(true).equals(database.text(COMMENT_OF, role))
        && !database.holds("SELECT true FROM pg_stat_activity WHERE usename = ?", role);
  }

  private String purpose() {
    return relay == Relay.CDC ? "relay" : "poller";
  }

  private String comment(boolean replaceable) {
    String comment = roles == null ? ONE_TABLE_COMMENT : COMMENT;
    return comment.formatted(database.url().database()) + (replaceable ? REPLACEABLE : "");
  }

  private static String randomPassword() {
    byte[] bytes = new byte[24];
    new SecureRandom().nextBytes(bytes);
    return Base64.getUrlEncoder().encodeToString(bytes);
  }

  private void planRole(boolean exists, @Nullable String password, boolean generated) {
    setsPassword = true;
    String name = Sql.identifier(role);
    String create = (exists ? "ALTER" : "CREATE") + " ROLE " + name + " LOGIN";
    String sql = "BEGIN; %s; COMMENT ON ROLE %s IS %s; COMMIT;";
    String source =
        password == null
            ? "no password" + (options.needsNoPassword() ? "" : "; set one with psql's \\password")
            : generated ? "a generated password" : "the given password";
    plan.sql(
        (exists ? "Give the login role %s %s" : "Create the login role %s with %s")
            .formatted(role, source),
        List.of(sql.formatted(create, name, Sql.literal(comment(true)))),
        () ->
            defineRole(
                sql.formatted(
                    create + passwordClause(password, options.platform),
                    name,
                    Sql.literal(comment(password == null || generated)))));
  }

  /**
   * Runs the statement that creates or alters the role. If another database session has just
   * created the role, this method fails instead of altering that role. The other session may be a
   * concurrent {@code install}, which configures its connector with the role's password. Altering
   * the role could replace that password.
   */
  private void defineRole(String sql) throws SQLException {
    try {
      database.executeScript(sql);
    } catch (SQLException failure) {
      if (!String.valueOf(failure.getSQLState()).matches("42710|23505")) {
        throw failure;
      }
      throw CommandException.refused(
          "Another session has just created role [%s]".formatted(role),
          "if that is another install, let it finish; then run this command again");
    }
  }

  /**
   * Returns the PASSWORD clause. It normally contains a SCRAM verifier, which keeps the password
   * out of the server's log. The hosted PostgreSQL service Neon does not accept a verifier, so on
   * Neon the clause contains the password itself.
   */
  static String passwordClause(@Nullable String password, Platform platform) {
    if (password == null) {
      return "";
    }
    return " PASSWORD "
        + Sql.literal(
            platform == Platform.NEON
                ? password
                : PasswordUtil.encodeScramSha256(password.toCharArray()));
  }

  /** Plans to let a role connect to the database, unless it may already. */
  static void planConnect(Plan plan, String role, boolean exists) throws SQLException {
    PostgresDatabase database = plan.context().database();
    if (!database.holds(
        "SELECT has_database_privilege(?, current_database(), 'CONNECT')",
        exists ? role : "public")) {
      plan.sql(
          "Allow %s to connect".formatted(role),
          List.of(
              "GRANT CONNECT ON DATABASE %s TO %s;"
                  .formatted(Sql.identifier(database.url().database()), Sql.identifier(role))));
    }
  }

  private void planGroup(Roles groups, boolean exists) throws SQLException {
    String group = groups.name(purpose());
    if (!exists || !database.holds(HAS_ROLE, role, group)) {
      if (isApplied) {
        groups.requireAdmin(database, purpose());
      }
      plan.sql(
          "Grant %s to %s".formatted(group, role),
          List.of("GRANT %s TO %s;".formatted(group, Sql.identifier(role))));
    }
  }

  private void planPrivileges(boolean exists) throws SQLException {
    String name = Sql.identifier(role);
    if (roles != null) {
      planGroup(roles, exists);
    }
    planConnect(plan, role, exists);
    boolean replicates =
        exists
            && (database.holds(
                    "SELECT rolreplication OR rolsuper FROM pg_roles WHERE rolname = ?", role)
                || database.holds(HAS_ROLE, role, "rds_replication"));
    if (relay == Relay.CDC && !replicates) {
      boolean isAmazon = database.holds("SELECT to_regrole('rds_replication') IS NOT NULL");
      if (isApplied && !isAmazon) {
        requireMayGiveReplication(exists);
      }
      plan.sql(
          "Allow %s to replicate".formatted(role),
          List.of(
              (isAmazon ? "GRANT rds_replication TO %s;" : "ALTER ROLE %s REPLICATION;")
                  .formatted(name)));
    }
  }

  /**
   * Refuses the command if the current role may not give the REPLICATION attribute to the login
   * role. Before PostgreSQL 16, only a superuser may give that attribute, but managed services have
   * their own rules. This method therefore finds out by trying the statement in a transaction that
   * is rolled back.
   */
  private void requireMayGiveReplication(boolean exists) throws SQLException {
    if (database.holds("SELECT rolsuper FROM pg_roles WHERE rolname = current_user")) {
      return;
    }
    String name = Sql.identifier(role);
    String alter = "ALTER ROLE %s REPLICATION".formatted(name);
    try {
      database.executeScript("BEGIN; " + (exists ? "" : "CREATE ROLE " + name + "; ") + alter);
    } catch (SQLException failure) {
      if ("42501".equals(failure.getSQLState())) {
        throw CommandException.refused(
            "Role [%s] may not give REPLICATION to the connector's role. Nothing was changed"
                .formatted(database.url().user()),
            exists
                ? "have a superuser run `%s`, or use --relay polling".formatted(alter)
                : "have a superuser run `CREATE ROLE %s LOGIN REPLICATION` and set its password, and put that into %s; or use --relay polling"
                    .formatted(name, VARIABLE));
      }
      // Ignore any failure other than a missing privilege. A step of the plan later runs the same
      // statement, and reports the failure then.
    } finally {
      database.executeScript("ROLLBACK");
    }
  }
}

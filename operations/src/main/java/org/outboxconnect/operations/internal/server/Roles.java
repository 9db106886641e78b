package org.outboxconnect.operations.internal.server;

import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.outboxconnect.operations.internal.cli.CommandException;

/**
 * The group roles of an installation, such as {@code outbox_writer_shop}.
 *
 * <p>A PostgreSQL server can have several installations, so the names of an installation's own
 * roles end in a suffix. The roles without a suffix, such as {@code outbox_writer}, are called the
 * <i>shared roles</i>.
 *
 * <p>Suppose that an installation is created while no other installation uses the shared roles.
 * Each shared role then becomes a member of the new installation's role for the same purpose. For
 * example, {@code outbox_writer} becomes a member of {@code outbox_writer_shop}. The shared role is
 * then called an <i>alias</i>, because its members have access to that installation. Only {@code
 * outbox_monitor} can be an alias for several installations.
 *
 * @param suffix the end of each role's name, such as {@code _shop}; empty for the shared roles
 */
public record Roles(String suffix) {

  /** The shared roles, which have no suffix. */
  public static final Roles SHARED = new Roles("");

  private static final List<String> PURPOSES =
      List.of("owner", "writer", "inserter", "relay", "poller", "monitor", "housekeeper");

  /**
   * Finds the suffix of the installation's roles. The query takes it from the name of the role that
   * owns the installation's table {@code outbox_registry}, or of a role that has privileges on that
   * table. The privileges are checked too, because a dump that was restored without its owners
   * still has its grants. Before V5, there is no registry, and {@code outbox_marks} takes its
   * place.
   */
  private static final String SUFFIX =
      """
      SELECT parts[1] FROM pg_class, LATERAL (SELECT relowner UNION ALL SELECT grantee FROM aclexplode(relacl)) AS holder (role),
        regexp_match(pg_get_userbyid(role), '^outbox_(?:owner|housekeeper)(|_[a-z0-9_]+)$') AS parts
      WHERE pg_class.oid = coalesce(to_regclass('outbox_registry'), to_regclass('outbox_marks')) AND to_regrole('outbox_relay' || parts[1]) IS NOT NULL
      ORDER BY role <> relowner
      """;

  /**
   * The format string of a DO block that creates shared roles. The first {@code %s} stands for the
   * statements that create and grant the roles. The second {@code %s} stands for the statements to
   * run instead if one of the roles already exists.
   *
   * <p>A role can exist unexpectedly, because {@code outboxctl install} plans its changes first and
   * executes them later. In between, another installation can create the shared roles.
   */
  private static final String UNLESS_TAKEN =
      """
      DO $aliases$ BEGIN
      %sEXCEPTION WHEN duplicate_object OR unique_violation THEN
      %s
      END $aliases$;
      """;

  private static final String WARN_OF_TAKEN =
      """
      IF NOT EXISTS (SELECT FROM pg_catalog.pg_auth_members WHERE roleid = 'outbox_writer%1$s'::regrole AND member::regrole::text = 'outbox_writer') THEN
        RAISE WARNING 'Another installation has just taken outbox_writer and the other roles without a suffix. Except for outbox_monitor, they give no access here.'
          USING HINT = 'Grant outbox_writer%1$s and the other roles with that suffix.';
      END IF;\
      """;

  /**
   * An SQL condition on a row of {@code pg_roles}, which is true if the current user may grant the
   * row's role. From PostgreSQL 16 on, that needs the ADMIN OPTION on the role. On older servers,
   * CREATEROLE is enough. The condition does not check for CREATEROLE, and is always true before
   * PostgreSQL 16.
   */
  public static final String MAY_GRANT =
      "(pg_has_role(oid, 'MEMBER WITH ADMIN OPTION') OR current_setting('server_version_num')::integer < 160000)";

  /**
   * An SQL condition on a row of {@code pg_roles}, which is true if the role has objects or
   * privileges in some database.
   */
  public static final String IS_USED =
      "oid IN (SELECT refobjid FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass AND classid <> 'pg_auth_members'::regclass)";

  /**
   * An SQL condition on a row of {@code pg_roles}, which is true if the role is an alias. An alias
   * is a shared role that is a member of an installation's own role.
   */
  public static final String IS_ALIAS =
      "oid IN (SELECT member FROM pg_auth_members WHERE starts_with(pg_get_userbyid(roleid), rolname || '_'))";

  /** Returns the roles of the installation on the search path; empty if it has none yet. */
  public static Optional<Roles> find(PostgresDatabase database) throws SQLException {
    return Optional.ofNullable(database.text(SUFFIX)).map(Roles::new);
  }

  /**
   * Chooses the roles for a new installation. Their suffix is based on the database's name. It also
   * includes the schema's name, unless the schema is {@code public} or {@code outbox_connect}. If
   * roles with that suffix are already in use, a number is appended to the suffix. The script
   * {@code admin/1_roles.sql} follows the same rules, here and for the aliases, when it runs
   * without outboxctl.
   */
  public static Roles unused(PostgresDatabase database, String schema) throws SQLException {
    String base =
        "_"
            + word(
                database.url().database()
                    + (schema.matches("public|outbox_connect") ? "" : "_" + schema));
    Roles roles = new Roles(base);
    for (int number = 2; !roles.areFree(database, "rolcanlogin"); number++) {
      roles = new Roles(base + "_" + number);
    }
    return roles;
  }

  /**
   * Converts a name so that it can be part of an unquoted role name or a slot name. The result has
   * at most 36 characters, which are lowercase letters, digits and underscores.
   */
  public static String word(String name) {
    String word = name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "_");
    return word.substring(0, Math.min(word.length(), 36));
  }

  /**
   * Returns the name of the role for a purpose, such as {@code writer}. The name needs no quoting
   * in SQL.
   */
  public String name(String purpose) {
    return "outbox_" + purpose + suffix;
  }

  /** Returns the names of all roles. */
  public List<String> names() {
    return PURPOSES.stream().map(this::name).toList();
  }

  private boolean areFree(PostgresDatabase database, String orElse) throws SQLException {
    return !database.holds(
        "SELECT true FROM pg_roles WHERE rolname = ANY (?::name[]) AND (%s OR NOT %s OR %s)"
            .formatted(IS_USED, MAY_GRANT, orElse),
        names());
  }

  /**
   * Returns the statements that let members of the shared roles use a new installation. If the
   * shared roles already give access to another installation on the server, the statements cover
   * only {@code outbox_monitor}.
   */
  public String aliases(PostgresDatabase database) throws SQLException {
    String monitor =
        UNLESS_TAKEN.formatted(
            aliases(database, List.of("monitor")),
            "GRANT %s TO outbox_monitor;".formatted(name("monitor")));
    if (!isFirst(database)) {
      return monitor;
    }
    List<String> others = PURPOSES.stream().filter(purpose -> !purpose.equals("monitor")).toList();
    return UNLESS_TAKEN.formatted(aliases(database, others), WARN_OF_TAKEN.formatted(suffix))
        + monitor;
  }

  private String aliases(PostgresDatabase database, List<String> purposes) throws SQLException {
    StringBuilder sql = new StringBuilder();
    for (String purpose : purposes) {
      String shared = SHARED.name(purpose);
      if (!database.holds("SELECT to_regrole(?) IS NOT NULL", shared)) {
        sql.append("CREATE ROLE %s NOLOGIN;\n".formatted(shared));
      }
      sql.append("GRANT %s TO %s;\n".formatted(name(purpose), shared));
    }
    return sql.toString();
  }

  /** Whether the shared roles are still free to become aliases of a new installation's roles. */
  public static boolean isFirst(PostgresDatabase database) throws SQLException {
    return SHARED.areFree(database, "rolname <> 'outbox_monitor' AND " + IS_ALIAS);
  }

  /**
   * Whether the installation's tables belong to a role other than its owner role, such as {@code
   * outbox_owner_shop}. That can happen if a restore from a dump could not set the owners. The
   * group roles then still have their privileges on the tables.
   */
  public boolean haveLostOwnership(PostgresDatabase database) throws SQLException {
    return database.holds(
        "SELECT pg_get_userbyid(relowner) <> ? FROM pg_class WHERE oid = coalesce(to_regclass('outbox_registry'), to_regclass('outbox_marks'))",
        name("owner"));
  }

  /** Returns the message to report if {@link #haveLostOwnership} is true. */
  public String lostOwnershipProblem() {
    return "The outbox does not belong to %s, as after a restore that could not set the owners"
        .formatted(name("owner"));
  }

  /** Refuses if the role for this purpose exists and the current user may not grant it. */
  public void requireAdmin(PostgresDatabase database, String purpose) throws SQLException {
    if (database.holds(
        "SELECT NOT %s FROM pg_roles WHERE rolname = ?".formatted(MAY_GRANT), name(purpose))) {
      String user = database.url().user();
      throw CommandException.refused(
          "Role [%s] may not grant %s. Nothing was changed".formatted(user, name(purpose)),
          "have its creator run `GRANT %s TO %s WITH ADMIN OPTION`, or give a DBA the output of --print-sql"
              .formatted(String.join(", ", names()), Sql.identifier(user)));
    }
  }
}

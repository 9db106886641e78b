package org.outboxconnect.schema.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;

/**
 * Revokes what other roles gain on our new objects from {@code ALTER DEFAULT PRIVILEGES}. Those
 * privileges were meant for the application's tables, and would let a reporting role read and write
 * events.
 *
 * <p>The service's own login roles keep what they inherit. So does every role that already had a
 * privilege on the installation, so an upgrade takes nothing away.
 *
 * @param logins the OIDs of the service's login roles
 * @param holders the OIDs of the roles that have a privilege on the installation
 */
public record InheritedPrivileges(SchemaPart part, List<Long> logins, List<Long> holders) {

  private static final String LOGINS =
      "SELECT oid::int8 FROM pg_catalog.pg_roles WHERE rolname = session_user OR rolname = ANY (?::text[])";

  /**
   * Selects the roles with a privilege on an existing installation. It goes by names, because early
   * versions have no inventory. A role that it finds by mistake only keeps its privileges. PUBLIC
   * is ignored for routines, because it may always call some of them.
   */
  private static final String HOLDERS =
      """
      SELECT DISTINCT grantee::int8 FROM (
        SELECT relname, relnamespace, relacl, true FROM pg_catalog.pg_class
        UNION ALL SELECT proname, pronamespace, proacl, false FROM pg_catalog.pg_proc
      ) AS object (name, home, acl, is_table)
      JOIN pg_catalog.pg_namespace ON pg_namespace.oid = home, pg_catalog.aclexplode(acl)
      WHERE nspname = ? AND pg_catalog.starts_with(name, ?) AND (is_table OR grantee <> 0)\
      """;

  /** Adds the objects that are generated for an outbox, which the inventory omits. */
  private static final String GENERATED =
      """
      UNION SELECT CASE kind WHEN 'TABLE' THEN pg_catalog.to_regclass(name) END,
        CASE kind WHEN 'ROUTINE' THEN pg_catalog.to_regprocedure(name) END FROM outbox_grants(%s)\
      """;

  /** Its arguments are the part's name, further objects, the logins and the holders. */
  private static final String REVOKE =
      """
      DO $block$
      DECLARE
        logins CONSTANT oid[] := ARRAY%3$s::oid[];
        holders CONSTANT oid[] := ARRAY%4$s::oid[];
        tables oid[];
        routines oid[];
        other record;
        granted record;
        login regrole;
        has_lost boolean;
      BEGIN
        FOR other IN
          SELECT DISTINCT grantee AS oid, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END AS name
          FROM pg_catalog.pg_default_acl, pg_catalog.aclexplode(defaclacl)
          WHERE pg_catalog.pg_get_userbyid(defaclrole) = current_user AND grantee <> ALL (logins || holders || defaclrole)
        LOOP
          SELECT array_agg(relation::oid), array_agg(routine::oid) INTO tables, routines
          FROM (SELECT relation, routine FROM %1$s_installed_objects() %2$s) AS ours;
          tables := tables || ARRAY(
            SELECT objid FROM pg_catalog.pg_depend JOIN pg_catalog.pg_class ON oid = objid
            WHERE classid = 'pg_catalog.pg_class'::regclass AND refclassid = classid AND refobjid = ANY (tables) AND relkind = 'S');
          has_lost := false;
          FOR granted IN
            SELECT object.name, owner, string_agg(privilege_type, ', ') AS privileges FROM (
              SELECT 'TABLE ' || oid::regclass, relowner, relacl FROM pg_catalog.pg_class WHERE oid = ANY (tables)
              UNION ALL -- The migrations themselves decide which routines PUBLIC may call.
              SELECT 'ROUTINE ' || oid::regprocedure, proowner, proacl FROM pg_catalog.pg_proc WHERE oid = ANY (routines) AND other.oid <> 0
            ) AS object (name, owner, acl), pg_catalog.aclexplode(acl)
            WHERE grantee = other.oid AND grantee <> owner GROUP BY object.name, owner
          LOOP
            -- A login that inherits the privileges through a group gets them directly.
            FOR login IN
              SELECT own FROM unnest(logins) AS own
              WHERE NOT pg_has_role(own, granted.owner, 'USAGE') AND (other.oid = 0 OR pg_has_role(own, other.oid, 'USAGE'))
            LOOP
              EXECUTE concat('GRANT ', granted.privileges, ' ON ', granted.name, ' TO ', login);
            END LOOP;
            EXECUTE concat('REVOKE ALL ON ', granted.name, ' FROM ', other.name);
            has_lost := true;
          END LOOP;
          IF has_lost THEN
            RAISE WARNING USING MESSAGE = concat(
              'Role ', other.name, ' does not get its default privileges on the %1$s, because it could then read or change events. ',
              '[Hint: if it makes backups, pg_dump needs `GRANT SELECT ON ',
              (SELECT string_agg(concat(relnamespace::regnamespace, '.', quote_ident(relname)), ', ' ORDER BY relname)
               FROM pg_catalog.pg_class WHERE oid = ANY (tables) AND relkind IN ('r', 'p', 'S')),
              ' TO ', other.name, '`; if it is a service, grant it with outboxctl install]');
          END IF;
        END LOOP;
      END
      $block$;\
      """;

  /**
   * Finds the roles that keep their privileges. Call it before anything is created.
   *
   * @param installed the schema of the existing installation, or null if there is none
   * @param logins the service's login roles, apart from the one that runs the migrations
   */
  public static InheritedPrivileges read(
      Connection connection, SchemaPart part, @Nullable String installed, List<String> logins)
      throws SQLException {
    Object names = logins.toArray(String[]::new);
    return new InheritedPrivileges(
        part,
        Queries.query(connection, LOGINS, row -> row.getLong(1), names),
        installed == null
            ? List.of()
            : Queries.query(
                connection, HOLDERS, row -> row.getLong(1), installed, part.toString()));
  }

  /**
   * Returns a function that maps a migration's version to the SQL to run in its transaction. Only
   * the last migration gets any, and a first installation commits all of them together.
   */
  public IntFunction<String> afterMigration() {
    String sql = revocation(part == SchemaPart.OUTBOX ? GENERATED.formatted("'outbox'") : "");
    return version -> version == part.latest() ? sql : "";
  }

  /**
   * Returns the SQL to run in the transaction that creates a further outbox.
   *
   * @param table the outbox's name as an SQL literal
   */
  public String afterCreating(String table) {
    return revocation(GENERATED.formatted(table));
  }

  private String revocation(String generated) {
    return REVOKE.formatted(part, generated, logins, holders);
  }
}

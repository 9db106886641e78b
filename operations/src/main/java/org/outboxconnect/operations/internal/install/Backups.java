package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.server.DumpRole;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.operations.internal.server.Tables;

/**
 * Keeps the backups of a database working. A dump reads payloads, so {@code install} grants that
 * only to an owner of the database whose own events they are. For other roles it prints the grant.
 */
final class Backups {

  private static final String OWNER =
      "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = current_database()";

  /** The installer's own privileges cover the new tables. */
  private static final String IS_INSTALLER =
      "SELECT pg_has_role(?::regrole, current_user, 'USAGE')";

  private static final String HAS_OTHER_MEMBERS =
      """
      SELECT true FROM pg_roles AS login, pg_roles AS writers
      WHERE writers.rolname = ANY (?::name[]) AND pg_has_role(login.oid, writers.oid, 'USAGE')
        AND login.rolcanlogin AND NOT login.rolsuper AND login.rolname NOT IN (?::name, current_user)
      """;

  /** The argument lists the tables. A new installation has no partitions yet. */
  private static final String GRANT =
      """
      DO $grant$
      DECLARE
        reader CONSTANT regrole := (SELECT datdba FROM pg_database WHERE datname = current_database());
        object record;
      BEGIN
        FOR object IN
          WITH ours (id) AS (%s)
          SELECT oid::regclass AS name, relnamespace::regnamespace AS schema FROM pg_class
          WHERE oid IN (TABLE ours) OR relkind = 'S' AND oid IN (
            SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_class'::regclass AND refobjid IN (TABLE ours))
        LOOP
          IF NOT has_schema_privilege(reader, object.schema, 'USAGE') THEN
            EXECUTE format('GRANT USAGE ON SCHEMA %%s TO %%s', object.schema, reader);
          END IF;
          EXECUTE format('GRANT SELECT ON %%s TO %%s', object.name, reader);
        END LOOP;
      END
      $grant$;
      """;

  private static final String INSTALLED_TABLES =
      "SELECT relation::oid FROM %s_installed_objects() WHERE kind = 'table'";

  private static final String OUTBOXES =
      " UNION SELECT outbox_table FROM outbox_registry UNION SELECT outbox_parked_table(outbox_table) FROM outbox_registry";

  private final Plan plan;
  private final PostgresDatabase database;
  private final String owner;
  private final List<DumpRole> dumpers = new ArrayList<>();

  /** Reads who can dump the database now, and reports those whom an earlier run has shut out. */
  Backups(Plan plan) throws SQLException {
    this.plan = plan;
    this.database = plan.context().database();
    this.owner = String.valueOf(database.text(OWNER));
    Tables tables = Tables.read(database);
    for (DumpRole role : DumpRole.all(database, tables)) {
      if (!role.unreadable().isEmpty()) {
        plan.context().output().warning(role.warning(tables));
      }
      if (!database.holds(IS_INSTALLER, role.name())) {
        dumpers.add(role);
      }
    }
  }

  /**
   * Call it after the steps that create the outbox and its roles.
   *
   * @param writers the roles that this command lets write or insert events
   */
  void planOutbox(Migrations outbox, Roles roles, Set<String> writers) throws SQLException {
    if (outbox.installed() == 0) {
      boolean isOnlyWriter = writers.equals(Set.of(owner)) && !hasOtherWriters(roles);
      plan(outbox, isOnlyWriter, INSTALLED_TABLES.formatted("outbox") + OUTBOXES);
    } else if (writers.stream().anyMatch(writer -> !writer.equals(owner))
        && isOwnerDumping(outbox)) {
      plan.warn(
          "Role %s can read the outbox for its backups, and so also the payloads of the new writer. [Hint: if it must not, give that service its own installation with --schema]"
              .formatted(owner));
    }
  }

  /**
   * Call it after the steps that create the inbox.
   *
   * @param services all roles that this command names as consumers or writers
   */
  void planInbox(Migrations inbox, Collection<String> consumers, Collection<String> services) {
    if (inbox.installed() == 0) {
      boolean isOnlyConsumer = services.contains(owner) && Set.of(owner).containsAll(consumers);
      plan(inbox, isOnlyConsumer, INSTALLED_TABLES.formatted("inbox"));
    }
  }

  private void plan(Migrations part, boolean isOwnersAlone, String tables) {
    for (DumpRole role : dumpers) {
      if (role.ownsDatabase() && isOwnersAlone) {
        plan.sql(
            "Let %s, which owns the database, read the tables of the %s, so that its pg_dump keeps working"
                .formatted(role.name(), part.name()),
            List.of(GRANT.formatted(tables)));
      } else {
        plan.context().output().warning(role.warningOfNew(part.name(), part.schema()));
      }
    }
  }

  /** The roles can exist and have members before the installation does. */
  private boolean hasOtherWriters(Roles roles) throws SQLException {
    List<String> groups = new ArrayList<>();
    for (Roles each : Roles.isFirst(database) ? List.of(roles, Roles.SHARED) : List.of(roles)) {
      groups.addAll(List.of(each.name("writer"), each.name("inserter"), each.name("owner")));
    }
    return database.holds(HAS_OTHER_MEMBERS, groups.toArray(String[]::new), owner);
  }

  private boolean isOwnerDumping(Migrations outbox) throws SQLException {
    return database.holds(
        "SELECT true FROM pg_class, aclexplode(relacl) WHERE oid = to_regclass(?) AND grantee <> relowner AND pg_get_userbyid(grantee) = ?",
        Sql.identifier(outbox.schema()) + ".outbox_copies",
        owner);
  }
}

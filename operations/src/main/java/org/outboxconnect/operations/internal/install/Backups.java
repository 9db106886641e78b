package org.outboxconnect.operations.internal.install;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.server.DumpRole;
import org.outboxconnect.operations.internal.server.OwnersGrant;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.operations.internal.server.Tables;

/**
 * Keeps the {@code pg_dump} backups of a database working after {@code install} has added the
 * tables of Outbox Connect. A role that runs {@code pg_dump} must be able to read those tables, but
 * read access also reveals the events' payloads. {@code install} therefore grants read access only
 * to the database's owner, and only if no other role writes events. For any other role that can
 * dump the database, {@code install} prints the GRANT statement instead of running it.
 */
final class Backups {

  private static final String OWNER =
      "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = current_database()";

  /**
   * Tells whether a role has the privileges of the role that runs {@code install}. Such a role
   * needs no grant, because those privileges already let it read the new tables.
   */
  private static final String IS_INSTALLER =
      "SELECT pg_has_role(?::regrole, current_user, 'USAGE')";

  private final Plan plan;
  private final PostgresDatabase database;
  private final String owner;
  private final List<DumpRole> dumpers = new ArrayList<>();
  private final Set<String> warnings = new HashSet<>();

  /**
   * Finds the roles that can dump the database as it is before the installation. If such a role
   * cannot read the tables that an earlier {@code install} has created, its dumps already fail, and
   * the constructor prints a warning.
   */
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
   * Plans to grant or revoke the database owner's read access to the outbox, and warns about roles
   * whose dumps will fail. Call it after the steps that create the outbox and its roles.
   *
   * @param writers the roles that this command lets write or insert events
   */
  void planOutbox(Migrations outbox, Roles roles, Set<String> writers) throws SQLException {
    boolean isNew = outbox.installed() == 0;
    // An installation has its own roles, such as outbox_writer_shop. There are also server-wide
    // roles (Roles.SHARED), such as outbox_writer. The first installation on a server makes each
    // server-wide role a member of its own matching role. An existing member of outbox_writer then
    // becomes a writer of the new outbox. For a first installation, therefore, look for writers
    // among the members of the server-wide roles too.
    List<Roles> groups =
        isNew && Roles.isFirst(database) ? List.of(roles, Roles.SHARED) : List.of(roles);
    boolean hasOtherWriters =
        !Set.of(owner).containsAll(writers) || OwnersGrant.hasOtherWriters(database, groups);
    if (isNew) {
      // The database's owner may already be a member of the writer role, even though the outbox is
      // new. Roles and their memberships remain when the schema of an earlier installation is
      // dropped.
      boolean writes =
          writers.contains(owner) || database.holds(Login.HAS_ROLE, owner, roles.name("writer"));
      plan(outbox, writes && !hasOtherWriters, OwnersGrant.grantOutbox());
    } else if (hasOtherWriters && OwnersGrant.exists(database)) {
      plan.sql(
          "Stop %s from reading the outbox, which now has the payloads of another writer"
              .formatted(owner),
          List.of(OwnersGrant.revokeOutbox()));
      DumpRole role = new DumpRole(Sql.identifier(owner), true, List.of());
      warn(role, outbox);
    }
  }

  /**
   * Plans the database owner's read access to a new inbox, and warns about roles whose dumps will
   * fail. Call it after the steps that create the inbox.
   *
   * @param services all roles that this command names as consumers or writers
   */
  void planInbox(Migrations inbox, Collection<String> consumers, Collection<String> services) {
    if (inbox.installed() == 0) {
      boolean isOnlyConsumer = services.contains(owner) && Set.of(owner).containsAll(consumers);
      plan(inbox, isOnlyConsumer, OwnersGrant.grantInbox(inbox.schema()));
    }
  }

  /** Does the same for the new table of a one-table setup. Call it after that table's step. */
  void planOneTable(String schema, String table, Set<String> writers) {
    for (DumpRole role : dumpers) {
      String grant = "GRANT SELECT ON %s TO %s".formatted(table, role.name());
      if (role.ownsDatabase() && writers.equals(Set.of(owner))) {
        plan.sql(
            "Let %s, which owns the database, read %s, so that its pg_dump keeps working"
                .formatted(role.name(), table),
            List.of(grant + ";"));
      } else {
        plan.context().output().warning(role.warningOfNew(new DumpRole.Relation(schema, table)));
      }
    }
  }

  private void plan(Migrations part, boolean isOwnersAlone, String grant) {
    for (DumpRole role : dumpers) {
      if (role.ownsDatabase() && isOwnersAlone) {
        plan.sql(
            "Let %s, which owns the database, read the tables of the %s, so that its pg_dump keeps working"
                .formatted(role.name(), part.name()),
            List.of(grant));
      } else {
        warn(role, part);
      }
    }
  }

  /**
   * Warns that a role's dumps will fail. It warns once per role and schema, because one grant
   * covers both the outbox and the inbox of a schema.
   */
  private void warn(DumpRole role, Migrations part) {
    String warning = role.warningOfNew(part.schema());
    if (warnings.add(warning)) {
      plan.context().output().warning(warning);
    }
  }
}

package org.outboxconnect.operations.internal.server;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@code SELECT} privilege on the tables of Outbox Connect that {@code outboxctl install}
 * grants to the database's owner. The owner needs the privilege to run {@code pg_dump}. The
 * privilege exposes the payloads of all outboxes. If a role other than the database's owner can
 * write events, those payloads may belong to another service. {@code outboxctl install} therefore
 * revokes the privilege when it finds such a role.
 */
public final class OwnersGrant {

  /**
   * The template of a block that runs a statement for each table, partition and sequence of Outbox
   * Connect. The first argument is the query that lists the tables, and the second is the
   * statement.
   */
  private static final String FOR_EACH_RELATION =
      """
      DO $grant$
      DECLARE
        reader CONSTANT regrole := (SELECT datdba FROM pg_database WHERE datname = current_database());
        object record;
      BEGIN
        FOR object IN
          WITH parents (id) AS (%s),
          ours (id) AS (TABLE parents UNION SELECT inhrelid FROM pg_inherits WHERE inhparent IN (TABLE parents))
          SELECT oid::regclass AS name, relname, relnamespace::regnamespace AS schema FROM pg_class
          WHERE oid IN (TABLE ours) OR relkind = 'S' AND oid IN (
            SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_class'::regclass AND refobjid IN (TABLE ours))
        LOOP
          %s
        END LOOP;
      END
      $grant$;
      """;

  /**
   * The statements that let the database's owner read one relation. For the table {@code
   * outbox_held}, they also grant {@code SELECT} on the column {@code event_id}. That column
   * privilege gives no further access. It is a marker by which {@link #exists} distinguishes the
   * grant of {@code outboxctl install} from a grant that the user has made.
   */
  private static final String GRANT =
      """
      IF NOT has_schema_privilege(reader, object.schema, 'USAGE') THEN
            EXECUTE format('GRANT USAGE ON SCHEMA %s TO %s', object.schema, reader);
          END IF;
          EXECUTE format('GRANT SELECT ON %s TO %s', object.name, reader);
          IF object.relname = 'outbox_held' THEN -- this adds nothing, but tells the grant from one of yours
            EXECUTE format('GRANT SELECT (event_id) ON %s TO %s', object.name, reader);
          END IF;\
      """;

  private static final String REVOKE =
      "EXECUTE format('REVOKE SELECT ON %s FROM %s', object.name, reader);";

  private static final String INBOX_TABLES =
      "SELECT relation::oid FROM %s.inbox_installed_objects() WHERE kind = 'table'";

  private static final String OUTBOX_TABLES =
      "SELECT relation::oid FROM outbox_installed_objects() WHERE kind = 'table' UNION SELECT outbox_table FROM outbox_registry UNION SELECT outbox_parked_table(outbox_table) FROM outbox_registry";

  private static final String IS_MARKED =
      """
      SELECT true FROM pg_attribute, aclexplode(attacl), pg_database
      WHERE (attrelid, attname) IN ((to_regclass('outbox_held'), 'event_id'), (to_regclass('outbox_copies'), 'event'))
        AND datname = current_database() AND grantee = datdba
      """;

  private static final String HAS_OTHER_MEMBERS =
      """
      SELECT true FROM pg_roles AS login, pg_roles AS writers, pg_database
      WHERE writers.rolname = ANY (?::name[]) AND pg_has_role(login.oid, writers.oid, 'USAGE') AND datname = current_database()
        AND login.rolcanlogin AND NOT login.rolsuper AND NOT login.rolcreaterole AND login.oid <> datdba
      """;

  private OwnersGrant() {}

  /** Returns the SQL that lets the database's owner read the outbox on the search path. */
  public static String grantOutbox() {
    return FOR_EACH_RELATION.formatted(OUTBOX_TABLES, GRANT);
  }

  /**
   * Returns the SQL that lets the database's owner read the inbox in a schema. This grant exposes
   * no payloads, because the inbox does not store any.
   */
  public static String grantInbox(String schema) {
    return FOR_EACH_RELATION.formatted(INBOX_TABLES.formatted(Sql.identifier(schema)), GRANT);
  }

  /** Returns the SQL that undoes {@link #grantOutbox}. */
  public static String revokeOutbox() {
    return FOR_EACH_RELATION.formatted(OUTBOX_TABLES, REVOKE);
  }

  /**
   * Whether {@code install} has made this grant for the outbox on the search path. A similar grant
   * by the user does not count: {@code install} marks its own grant with a redundant column
   * privilege on {@code outbox_held}, or before V37 on {@code outbox_copies}.
   */
  public static boolean exists(PostgresDatabase database) throws SQLException {
    return database.holds(IS_MARKED);
  }

  /**
   * Whether a login role other than the database's owner can write events through the given group
   * roles. Members of a writer role can call the write functions, and members of an inserter role
   * can insert rows directly. Superusers and roles with {@code CREATEROLE} are not counted.
   */
  public static boolean hasOtherWriters(PostgresDatabase database, List<Roles> roles)
      throws SQLException {
    List<String> groups = new ArrayList<>();
    roles.forEach(each -> groups.addAll(List.of(each.name("writer"), each.name("inserter"))));
    return database.holds(HAS_OTHER_MEMBERS, groups);
  }
}

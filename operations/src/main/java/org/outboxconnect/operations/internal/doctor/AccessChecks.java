package org.outboxconnect.operations.internal.doctor;

import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Roles;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * Checks whether other services on the same server can read or write this database's events with
 * their login roles.
 */
record AccessChecks(PostgresDatabase database, Report report, Roles roles) {

  private static final String MAY_CONNECT =
      "login.rolcanlogin AND NOT login.rolsuper AND has_database_privilege(login.oid, current_database(), 'CONNECT')";

  /**
   * Finds the outbox group roles that this database shares with another database on the server. A
   * role is shared if it meets two conditions. First, it has privileges in the other database.
   * Second, it is one of the group roles of this database's outbox, or inherits from one of them.
   *
   * <p>The query returns two lists: the other databases, and the affected logins. A login is
   * affected if it has a shared role, and may connect to both databases.
   */
  private static final String SHARED =
      """
      SELECT string_agg(DISTINCT quote_ident(datname), ', '), string_agg(DISTINCT quote_ident(login.rolname), ', ')
      FROM pg_roles AS shared
      JOIN pg_database AS other ON datallowconn AND datname <> current_database() AND other.oid IN (
        SELECT dbid FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass AND refobjid = shared.oid)
      JOIN pg_roles AS login ON pg_has_role(login.oid, shared.oid, 'USAGE') AND NOT login.rolcreaterole
      WHERE shared.rolname ~ '^outbox_(owner|writer|inserter|relay|poller|housekeeper)' AND NOT shared.rolcanlogin
        AND EXISTS (SELECT FROM pg_roles AS own WHERE own.rolname = ANY (?::name[]) AND pg_has_role(shared.oid, own.oid, 'USAGE')
                    AND own.oid IN (SELECT refobjid FROM pg_shdepend JOIN pg_database ON pg_database.oid = dbid WHERE datname = current_database()))
        AND has_database_privilege(login.oid, other.oid, 'CONNECT') AND %s
      HAVING count(*) > 0
      """
          .formatted(MAY_CONNECT);

  /**
   * Finds the login roles that are unrelated to the outbox, but have the replication privilege and
   * may connect to this database. Such a login can read events, because logical decoding ignores
   * table privileges. The query leaves out the logins that are meant to replicate. A login counts
   * as such if a standby uses it, if it is currently connected to this database, or if it is a
   * member of this outbox's owner role or relay role.
   */
  private static final String OTHER_REPLICATORS =
      """
      SELECT quote_ident(rolname) FROM pg_roles AS login
      WHERE (rolreplication OR pg_has_role(oid, to_regrole('rds_replication'), 'USAGE')) AND NOT rolcreaterole AND %s
        AND NOT EXISTS (SELECT FROM pg_roles AS own WHERE own.rolname ~ '^outbox_(owner|relay)(_|$)' AND pg_has_role(login.oid, own.oid, 'USAGE')
                        AND own.oid IN (SELECT refobjid FROM pg_shdepend JOIN pg_database ON pg_database.oid = dbid WHERE datname = current_database()))
        AND NOT EXISTS (SELECT FROM pg_stat_activity WHERE usesysid = login.oid AND coalesce(datname, current_database()) = current_database())
      ORDER BY 1
      """
          .formatted(MAY_CONNECT);

  private record Shared(String databases, String logins) {}

  void run() throws SQLException {
    String name = database.url().database();
    for (Shared shared :
        database.query(
            SHARED, row -> new Shared(row.getString(1), row.getString(2)), roles.names())) {
      report.warn(
          "access-shared-roles",
          name,
          "The logins %s can use the outboxes of both this database and %s, which share their roles"
              .formatted(shared.logins(), shared.databases()),
          "One service can write or read the events of another",
          "in each of these databases, grant CONNECT to its own logins and revoke it from PUBLIC (docs/guides/security.md#several-services-on-one-server)");
    }
    List<String> others = database.texts(OTHER_REPLICATORS);
    if (!others.isEmpty()) {
      String kept =
          database.text(
              "SELECT string_agg(quote_ident(rolname), ', ' ORDER BY rolname) FROM pg_roles AS login WHERE quote_ident(rolname) <> ALL (?::text[]) AND "
                  + MAY_CONNECT,
              others);
      report.warn(
          "access-replication",
          name,
          "The replication logins %s may connect to this database"
              .formatted(String.join(", ", others)),
          "They can read every event through logical decoding",
          "unless that is intended, run `GRANT CONNECT ON DATABASE %1$s TO %2$s; REVOKE CONNECT ON DATABASE %1$s FROM PUBLIC, %3$s`. The GRANT keeps every other login that can connect today, so omit those of other services. New logins then need that grant too"
              .formatted(
                  Sql.identifier(name),
                  Objects.toString(kept, "CURRENT_USER"),
                  String.join(", ", others)));
    }
  }
}

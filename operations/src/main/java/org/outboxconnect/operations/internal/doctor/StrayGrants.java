package org.outboxconnect.operations.internal.doctor;

import java.sql.ResultSet;
import java.sql.SQLException;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Roles;

/**
 * Finds roles that were probably granted the wrong outbox role. There are two kinds of outbox role.
 * A shared role, such as {@code outbox_writer}, exists once for the whole server. The other kind
 * belongs to one installation of the outbox schema, and has a suffix, as in {@code
 * outbox_writer_shop}.
 *
 * <p>Suppose that {@code outbox_writer} gives access to the outbox in the database {@code billing},
 * but not to the outbox in {@code shop}. If a member of {@code outbox_writer} seems to use only
 * {@code shop}, it probably needs {@code outbox_writer_shop} instead. This check reports such a
 * member.
 */
record StrayGrants(PostgresDatabase database, Report report, Roles roles) {

  /**
   * Finds each member of a shared role that has access to one outbox through that role, but seems
   * to need another outbox. A role membership applies to the whole server, so it does not show
   * which database the member uses. The query infers that database from the member's objects,
   * privileges and sessions. It ignores the CONNECT privilege, because that privilege is often
   * granted to every login role.
   */
  private static final String STRAY =
      """
      WITH shared AS (
        SELECT oid, rolname FROM pg_roles WHERE rolname ~ '^outbox_(owner|writer|inserter|relay|poller|housekeeper|monitor)$'),
      used AS (
        SELECT DISTINCT refobjid AS role, pg_database.oid AS db, datname FROM pg_shdepend JOIN pg_database ON datallowconn
          AND (pg_database.oid = dbid OR classid = 'pg_database'::regclass AND objid = pg_database.oid AND deptype = 'o')
        WHERE refclassid = 'pg_authid'::regclass),
      outbox AS (
        SELECT shared.oid AS shared, own.rolname, db, datname, pg_has_role(shared.oid, own.oid, 'USAGE') AS is_reached
        FROM shared JOIN pg_roles AS own ON starts_with(own.rolname || '_', shared.rolname || '_') AND NOT own.rolcanlogin
        JOIN used ON role = own.oid
        WHERE shared.rolname <> 'outbox_monitor' AND (datname <> current_database() OR own.rolname = ANY (?::name[]))),
      uses AS (
        SELECT role AS member, db FROM used
        UNION SELECT member, db FROM pg_auth_members JOIN used ON role = roleid
          WHERE roleid NOT IN (SELECT oid FROM shared) AND pg_get_userbyid(roleid) !~ '^(pg_|outbox_monitor)'
        UNION SELECT usesysid, datid FROM pg_stat_activity WHERE usesysid IS NOT NULL AND datid IS NOT NULL)
      SELECT member::regrole::text AS member, roleid::regrole::text AS shared, meant.datname AS meant,
        string_agg(DISTINCT reached.datname, ', ') AS reached, string_agg(DISTINCT meant.rolname, ', ') AS own,
        (member, meant.db) IN (TABLE uses) AS is_proven,
        CASE WHEN current_setting('server_version_num')::integer >= 160000 THEN ' GRANTED BY ' || grantor::regrole ELSE '' END AS grantor
      FROM pg_auth_members JOIN pg_roles ON pg_roles.oid = member AND NOT rolsuper AND NOT rolcreaterole
      JOIN outbox AS meant ON meant.shared = roleid AND (meant.shared, meant.db) NOT IN (SELECT shared, db FROM outbox WHERE is_reached)
      JOIN outbox AS reached ON reached.shared = roleid AND reached.is_reached
      WHERE current_database() IN (meant.datname, reached.datname)
        AND NOT EXISTS (SELECT FROM uses JOIN outbox USING (db) WHERE uses.member = pg_roles.oid AND outbox.shared = roleid
                        AND (is_reached OR db <> meant.db AND (uses.member, meant.db) NOT IN (TABLE uses)))
      GROUP BY member, roleid, grantor, meant.db, meant.datname ORDER BY 1, 2, 3
      """;

  void run() throws SQLException {
    database.query(STRAY, this::add, roles.names());
  }

  private String add(ResultSet row) throws SQLException {
    String member = row.getString("member");
    String meant = row.getString("meant");
    String own = row.getString("own");
    String problem =
        "%s is a member of %s, which gives access to the outbox in database %s, but not to that in %s"
            .formatted(member, row.getString("shared"), row.getString("reached"), meant);
    String revoke =
        "REVOKE %s FROM %s%s".formatted(row.getString("shared"), member, row.getString("grantor"));
    String fix =
        own.contains(",")
            ? "run `%s`, and grant it one of %s".formatted(revoke, own)
            : "run `%s; GRANT %s TO %s`".formatted(revoke, own, member);
    if (row.getBoolean("is_proven")) {
      report.warn(
          "access-stray-grant",
          "role " + member,
          problem + ", which is the database that it uses",
          "It can write or read the events of another service",
          fix);
    } else {
      report.unchecked(
          "Which outbox %s is meant for".formatted(member),
          "%s. If it is meant for %s, %s.".formatted(problem, meant, fix));
    }
    return member;
  }
}

package org.outboxconnect.operations.internal.doctor;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.operations.internal.server.PostgresDatabase;

/**
 * Checks for two restrictions with which a DBA can break the outbox or the inbox: revoked
 * privileges on system views, and row-level security on the tables of Outbox Connect.
 */
record HardeningChecks(PostgresDatabase database, Report report) {

  /**
   * Builds a GRANT statement for each system view or function that the outbox's owner role or relay
   * role may not use. The owner role needs these grants because our SQL functions run with that
   * role's privileges. The relay role needs them because the relay queries some of the views
   * directly.
   */
  private static final String MISSING_GRANTS =
      """
      SELECT format('GRANT %s %s TO %s', privilege, object, string_agg(role.oid::regrole::text, ', ' ORDER BY rolname))
      FROM pg_class AS registry
      JOIN pg_roles AS role ON role.oid = relowner OR rolname = regexp_replace(pg_get_userbyid(relowner), '^outbox_owner', 'outbox_relay'),
      LATERAL (
        SELECT 'SELECT ON', name
        FROM unnest('{pg_stat_activity, pg_locks, pg_prepared_xacts, pg_replication_slots, pg_publication_tables}'::text[]) AS name
        WHERE NOT has_table_privilege(role.oid, 'pg_catalog.' || name, 'SELECT')
        UNION ALL
        SELECT 'EXECUTE ON FUNCTION', oid::regprocedure::text FROM pg_proc
        WHERE pronamespace = 'pg_catalog'::regnamespace AND NOT has_function_privilege(role.oid, oid, 'EXECUTE') AND proname IN (
          'pg_stat_get_activity', 'pg_lock_status', 'pg_get_replication_slots', 'pg_stat_get_replication_slot',
          'pg_control_system', 'pg_control_checkpoint', 'pg_control_recovery')) AS missing (privilege, object)
      WHERE registry.oid = 'outbox_registry'::regclass GROUP BY privilege, object ORDER BY 1
      """;

  /**
   * Builds a statement that disables row-level security for each of our tables that has it enabled
   * without a policy. Roles other than the owner read these tables directly, and would see no rows.
   * A table with a policy is left out, because the DBA may have intended that restriction.
   */
  private static final String WITHOUT_POLICY =
      """
      SELECT format('ALTER TABLE %s.%I DISABLE ROW LEVEL SECURITY', relnamespace::regnamespace, relname) FROM pg_class
      WHERE relrowsecurity AND NOT EXISTS (SELECT FROM pg_policy WHERE polrelid = pg_class.oid)
        AND (oid = ANY (?::text[]::regclass[]) OR oid IN (SELECT relation FROM outbox_installed_objects())
             OR (relnamespace, relname::text) IN (
               SELECT relnamespace, relname || '_parked' FROM pg_class WHERE oid = ANY (?::text[]::regclass[])))
      ORDER BY 1
      """;

  private static final String INBOX_WITHOUT_POLICY =
      """
      SELECT format('ALTER TABLE %s.%I DISABLE ROW LEVEL SECURITY', relnamespace::regnamespace, relname)
      FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
      WHERE nspname = ? AND relname IN ('inbox', 'inbox_progress', 'inbox_attempt', 'inbox_parked')
        AND relrowsecurity AND NOT EXISTS (SELECT FROM pg_policy WHERE polrelid = pg_class.oid)
      ORDER BY 1
      """;

  void systemViews() throws SQLException {
    List<String> grants = database.texts(MISSING_GRANTS);
    if (!grants.isEmpty()) {
      report.advise(
          "catalog-denied",
          "The outbox roles may not read some of PostgreSQL's system views. The connector, the status, recovery and cleanup can then fail. [Hint: as a superuser, run `%s`]"
              .formatted(String.join("; ", grants)));
    }
  }

  void inboxRowSecurity(String schema) throws SQLException {
    rowSecurity(
        "inbox",
        "only their owner can consume events",
        database.texts(INBOX_WITHOUT_POLICY, schema));
  }

  void rowSecurity(List<String> outboxes) throws SQLException {
    rowSecurity(
        "outbox",
        "the CDC and polling relays stop, and monitors see no rows",
        database.texts(WITHOUT_POLICY, outboxes, outboxes));
  }

  private void rowSecurity(String part, String effect, List<String> commands) {
    if (!commands.isEmpty()) {
      report.advise(
          "row-security",
          "%d of the %s's tables have row-level security without a policy, so %s. Their grants already limit who reads them. [Hint: run `%s`, and exempt the schema from the event trigger that enables it]"
              .formatted(commands.size(), part, effect, String.join("; ", commands)));
    }
  }
}

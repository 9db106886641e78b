-- Notes the roles that have a privilege on the outbox before a migration, for afterEachMigrate__revoke_defaults.sql.
--
-- It goes by names, because early versions have no inventory. A role that it finds by mistake only keeps its privileges.
-- It ignores Flyway's history, which exists before the first migration, and the routines that PUBLIC may call.
DO $block$
BEGIN
  PERFORM pg_catalog.set_config('outbox.earlier_grantees', ARRAY(
    SELECT DISTINCT grantee FROM (
      SELECT relname, relnamespace, relacl, true FROM pg_catalog.pg_class
      WHERE NOT EXISTS (SELECT FROM pg_catalog.pg_attribute WHERE attrelid = pg_class.oid AND attname = 'installed_rank')
      UNION ALL SELECT relname, relnamespace, attacl, true FROM pg_catalog.pg_class JOIN pg_catalog.pg_attribute ON attrelid = pg_class.oid
      WHERE attacl IS NOT NULL
      UNION ALL SELECT proname, pronamespace, proacl, false FROM pg_catalog.pg_proc
    ) AS object (name, home, acl, is_table)
    JOIN pg_catalog.pg_namespace ON pg_namespace.oid = home, pg_catalog.aclexplode(acl)
    WHERE nspname = pg_catalog.current_schema() AND pg_catalog.starts_with(name, 'outbox') AND (is_table OR grantee <> 0))::text, false);
END
$block$;

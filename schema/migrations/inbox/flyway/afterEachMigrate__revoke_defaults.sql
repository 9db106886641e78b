-- Revokes what other roles have gained on a migration's new objects from ALTER DEFAULT PRIVILEGES, as outboxctl install does.
-- Those privileges were meant for the application's tables. A role that already had a privilege on the inbox loses nothing.
--
-- Run beforeEachMigrate__note_grantees.sql, the migration and this file in one transaction, as Flyway does by itself.
DO $block$
DECLARE
  earlier CONSTANT oid[] := pg_catalog.current_setting('outbox.earlier_grantees');
  other record;
BEGIN
  FOR other IN
    SELECT role, pg_catalog.string_agg(DISTINCT pg_catalog.concat('REVOKE ALL ON ', identity, ' FROM ', role), '; ') AS commands
    FROM (
      SELECT relname, relnamespace, relowner, relacl, pg_catalog.concat('TABLE ', oid::regclass), true FROM pg_catalog.pg_class
      WHERE NOT EXISTS (SELECT FROM pg_catalog.pg_attribute WHERE attrelid = pg_class.oid AND attname = 'installed_rank')
      UNION ALL SELECT proname, pronamespace, proowner, proacl, pg_catalog.concat('ROUTINE ', oid::regprocedure), false FROM pg_catalog.pg_proc
    ) AS object (name, home, owner, acl, identity, is_table)
    JOIN pg_catalog.pg_namespace ON pg_namespace.oid = home, pg_catalog.aclexplode(acl),
    LATERAL (SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END) AS named (role)
    WHERE nspname = pg_catalog.current_schema() AND pg_catalog.starts_with(name, 'inbox')
      AND (is_table OR grantee <> 0) -- The migrations themselves decide which routines PUBLIC may call.
      AND grantee <> ALL (earlier || owner) AND grantee IN (
        SELECT inherited.grantee FROM pg_catalog.pg_default_acl, pg_catalog.aclexplode(defaclacl) AS inherited
        WHERE pg_catalog.pg_get_userbyid(defaclrole) = current_user AND inherited.grantee <> defaclrole)
    GROUP BY role
  LOOP
    EXECUTE other.commands;
    RAISE WARNING 'Role % does not get its default privileges on the inbox, because it could then read or change events.', other.role
      USING HINT = 'If it makes backups or is a service, grant what it needs after the migrations.';
  END LOOP;
END
$block$;

-- Warns about unexpected privileges on the objects of an outbox. It does not revoke the privileges, because a service may
-- depend on them. It is called by outbox_create, by outboxctl doctor, and at the end of admin/1_roles.sql, the script that
-- creates the roles and assigns the owner.
--
-- The function takes these steps:
--
-- 1. It finds the roles that back the database up. The candidates come from outbox_dump_roles, which lists the roles that
--    have been granted the privileges to dump the installation. A candidate is a backup role if it owns the database, or if
--    it can read all tables apart from those of the system and of extensions. A backup has to read everything, so the
--    SELECT privileges of a backup role are not reported. Its other privileges are reported.
-- 2. It raises one warning for each grantee that has privileges to report, except for the roles that admin/1_roles.sql
--    creates. The warning's hint has the REVOKE commands.
CREATE FUNCTION outbox_report_grants(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  other record;
  backup_roles oid[];
BEGIN
  -- A role that backs the database up has to read everything. Any other privilege that it has is still reported.
  backup_roles := ARRAY(
    SELECT reader::oid FROM outbox_home.outbox_dump_roles() AS reader
    WHERE reader = (SELECT datdba FROM pg_database WHERE datname = current_database()) OR NOT EXISTS (
      SELECT FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
      WHERE relkind = 'r' AND nspname !~ '^(pg_|information_schema$)' AND NOT has_table_privilege(reader, pg_class.oid, 'SELECT')
        AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = pg_class.oid AND deptype = 'e')));

  FOR other IN
    SELECT role, string_agg(format('REVOKE ALL ON %s %s FROM %s CASCADE;', kind, names, role), ' ' ORDER BY kind) AS commands
    FROM (
      SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, kind, string_agg(name, ', ' ORDER BY name)
      FROM outbox_home.outbox_grants(outbox) AS held
      WHERE CASE WHEN kind = 'TABLE' AND grantee = ANY (backup_roles) THEN EXISTS (
          SELECT FROM (
            SELECT relacl FROM pg_class WHERE oid = held.name::regclass
            UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = held.name::regclass) AS lists (acl), aclexplode(acl) AS privilege
          WHERE privilege.grantee = held.grantee AND privilege_type <> 'SELECT')
        ELSE true END
      GROUP BY grantee, kind) AS granted (role, kind, names)
    WHERE role NOT IN (
      SELECT outbox_home.outbox_role(purpose)::text
      FROM unnest('{owner, writer, inserter, relay, poller, monitor, housekeeper}'::text[]) AS purpose)
    GROUP BY role ORDER BY role
  LOOP
    RAISE WARNING 'Role % has privileges on the tables or functions of %, from GRANT or ALTER DEFAULT PRIVILEGES. It may be able to write or read events.', other.role, outbox
      USING HINT = 'Unless that is intended, run: ' || other.commands;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_report_grants(regclass) IS
  'Private: warns about each grantee that is neither a role of admin/1_roles.sql nor a backup role.';

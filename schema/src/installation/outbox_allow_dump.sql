-- Grants SELECT on a new table and its sequences to the roles that back up the installation, so that their pg_dump keeps
-- working. Migrations call this function, as do the functions that create an outbox, a partition or a table of parked
-- events.
--
-- ALTER DEFAULT PRIVILEGES for the installation's owner would not achieve this. A role's default privileges apply only to
-- the tables that this role creates. But the tables of Outbox Connect are created by an administrator, and only then
-- transferred to their owner.
CREATE FUNCTION outbox_allow_dump(new_table regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  command text;
BEGIN
  FOR command IN
    SELECT format('GRANT SELECT ON %s TO %s', oid::regclass, reader)
    FROM pg_class, outbox_home.outbox_dump_roles() AS reader
    WHERE relkind IN ('r', 'p', 'S') AND (oid = new_table OR relkind = 'S' AND oid IN (
      SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_class'::regclass AND refobjid = new_table))
  LOOP
    EXECUTE command;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_allow_dump(regclass) IS
  'Private: lets the roles that can dump the installation read a new table and its sequences.';

-- Returns the roles that back up the installation. outbox_allow_dump and outbox_report_grants call this function. A role is
-- returned if it has been granted SELECT on all three of these objects: the table outbox, its sequence, and the table
-- outbox_held. PUBLIC and the owner are never returned.
--
-- None of our roles has all three grants. And outbox_held can contain the payloads of every outbox, so a role that may read
-- it can safely be allowed to read a new outbox too.
CREATE FUNCTION outbox_dump_roles() RETURNS SETOF regrole
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT grantee::regrole FROM pg_class, aclexplode(relacl)
  WHERE oid IN (
      $name$outbox_home.outbox$name$::regclass, $name$outbox_home.outbox_held$name$::regclass,
      pg_get_serial_sequence($name$outbox_home.outbox$name$, 'position')::regclass)
    AND privilege_type = 'SELECT' AND grantee NOT IN (0, relowner)
  GROUP BY grantee HAVING count(DISTINCT oid) = 3
$function$;

COMMENT ON FUNCTION outbox_dump_roles() IS
  'Private: the roles that were granted SELECT on the tables and sequences of the installation, as pg_dump needs.';

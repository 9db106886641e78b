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
-- returned if it has been granted SELECT on all three of these objects: the table outbox, the table outbox_copies and the
-- sequence outbox_separator. PUBLIC and the owner are never returned.
--
-- There are two reasons why these grants are a sufficient test:
--
-- - The value of outbox_separator has no meaning, so only a dump has a reason to read that sequence.
-- - outbox_copies holds copies of events for recovery, and so contains the payloads of every outbox. So if a role may read
--   outbox_copies, outbox_allow_dump can safely let that role read a new outbox too.
CREATE FUNCTION outbox_dump_roles() RETURNS SETOF regrole
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT grantee::regrole FROM pg_class, aclexplode(relacl)
  WHERE oid IN (
      $name$outbox_home.outbox$name$::regclass, $name$outbox_home.outbox_copies$name$::regclass,
      $name$outbox_home.outbox_separator$name$::regclass)
    AND privilege_type = 'SELECT' AND grantee NOT IN (0, relowner)
  GROUP BY grantee HAVING count(DISTINCT oid) = 3
$function$;

COMMENT ON FUNCTION outbox_dump_roles() IS
  'Private: the roles that were granted SELECT on the tables and sequences of the installation, as pg_dump needs.';

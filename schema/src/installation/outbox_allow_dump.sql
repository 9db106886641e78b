-- Grants SELECT on a new table to the roles that back up the installation. Default privileges cannot do this, because a
-- table is created by an
-- administrator and only then given to its owner.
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

-- Finds the roles that back up the installation. A role counts if it can read outbox, outbox_copies and outbox_separator.
-- These three objects are enough to decide: a role that can read outbox_copies already sees the payloads of every outbox,
-- and only a dump has a reason to read the sequence outbox_separator.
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

-- Sets the owner and the privileges of new inbox objects. scripts/migration copies this block into the installation script
-- and into each migration that adds objects, and fills in new_names with the names of those objects.
--
-- 1. The block gives each new object the same owner as the table "inbox", and sets the object's privileges:
--    - PUBLIC may execute the routines in the array for_everyone. Every routine of the inbox runs with its caller's
--      privileges, so this grant gives no role access to data that the role could not access anyway.
--    - The objects in the array keeps_default_privileges keep the privileges with which they were created.
--    - On all other objects, PUBLIC loses its privileges.
-- 2. The block grants SELECT on each new table to the roles that have been granted SELECT on the table inbox_parked. Those
--    roles may be making backups, and pg_dump fails if it cannot read a table.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := :new_names;
  for_everyone CONSTANT name[] := '{
    inbox_record, inbox_record_local, inbox_claim, inbox_claim_local, inbox_hashes, inbox_first_time, inbox_first_record,
    inbox_installed_version, inbox_installed_objects}';
  keeps_default_privileges CONSTANT name[] := '{
    inbox, inbox_progress, inbox_attempt, inbox_parked, inbox_first_id, inbox_id_time, inbox_partitions,
    inbox_prune_until, inbox_delete_rows, inbox_empty_partition, inbox_unpark_applied}';
  owner regrole;
  object record;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT relowner INTO STRICT owner FROM pg_class WHERE oid = $name$inbox_home.inbox$name$::regclass;
  FOR object IN
    SELECT name, coalesce('TABLE ' || relation, 'ROUTINE ' || routine) AS identity
    FROM inbox_home.inbox_installed_objects() WHERE name = ANY (new_names)
  LOOP
    IF object.name = ANY (for_everyone) THEN
      EXECUTE format('GRANT EXECUTE ON %s TO PUBLIC', object.identity);
    ELSIF object.name <> ALL (keeps_default_privileges) THEN
      EXECUTE format('REVOKE ALL ON %s FROM PUBLIC', object.identity);
    END IF;
    EXECUTE format('ALTER %s OWNER TO %s', object.identity, owner);
  END LOOP;

  -- Backups must keep working.
  FOR object IN
    SELECT DISTINCT added.relation, grantee::regrole FROM inbox_home.inbox_installed_objects() AS added, pg_class, aclexplode(relacl)
    WHERE added.name = ANY (new_names) AND added.kind = 'table'
      AND oid = $name$inbox_home.inbox_parked$name$::regclass AND privilege_type = 'SELECT' AND grantee NOT IN (0, relowner)
      AND 'inbox_parked' <> ALL (new_names)
  LOOP
    EXECUTE format('GRANT SELECT ON %s TO %s', object.relation, object.grantee);
  END LOOP;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;

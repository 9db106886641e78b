-- Lists who has privileges on the objects of one outbox, and on the objects that all outboxes share. The objects of one
-- outbox are its table, sequence, partitions, table of parked events and write functions. admin/1_roles.sql uses the list
-- to revoke privileges, and outbox_report_grants uses it to warn about them.
--
-- Each row has the kind of object (TABLE or ROUTINE), the object's name, and the grantee, which is 0 for PUBLIC. The list
-- omits each object's owner, and two kinds of expected grants:
--
-- - Grants on outbox_check_event. A CHECK constraint of the outbox table calls that function, so every role that inserts or
--   changes a row must be able to execute it.
-- - Grants on a trigger function outbox_forward_* to the owner of an adopted table. outbox_adopt generates that function to
--   forward the table's new rows to an outbox. If the table is partitioned, its owner needs this grant whenever it creates
--   a partition, which gets the trigger too.
CREATE FUNCTION outbox_grants(outbox regclass, OUT kind text, OUT name text, OUT grantee oid) RETURNS SETOF record
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH own AS (SELECT relnamespace AS schema, relname AS name, relowner AS owner FROM pg_class WHERE oid = outbox),
  home AS (SELECT relowner AS owner FROM pg_class WHERE oid = $name$outbox_home.outbox$name$::regclass),
  shared AS (SELECT relation, routine FROM outbox_home.outbox_installed_objects())
  SELECT 'TABLE', class.oid::regclass::text, privilege.grantee
  FROM own, home, pg_class AS class,
  LATERAL (SELECT class.relacl UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = class.oid AND NOT attisdropped) AS granted (acl),
  aclexplode(granted.acl) AS privilege
  WHERE privilege.grantee <> class.relowner AND class.relowner IN (own.owner, home.owner)
    AND (class.oid = outbox OR class.oid = to_regclass(pg_get_serial_sequence(outbox::text, 'position'))
         OR class.oid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = outbox)
         OR class.oid = (SELECT outbox_home.outbox_parked_table(outbox))
         OR class.oid IN (SELECT shared.relation FROM shared))
  UNION
  SELECT 'ROUTINE', routine.oid::regprocedure::text, privilege.grantee
  FROM own, home, pg_proc AS routine, aclexplode(coalesce(routine.proacl, acldefault('f', routine.proowner))) AS privilege
  WHERE privilege.grantee <> routine.proowner AND routine.proowner IN (own.owner, home.owner)
    AND CASE WHEN starts_with(routine.prosrc, '-- Made by outbox_create')
      THEN routine.pronamespace = own.schema AND own.name::text = substring(routine.proname FROM '^(.*)_(?:write|append|emit|names|order)(?:_bytes|_tombstone)?(?:_to)?$')
      ELSE routine.oid IN (SELECT shared.routine FROM shared) END
    AND routine.proname <> 'outbox_check_event' -- whoever changes a row calls it
    -- The owner of a partitioned adopted table needs its trigger function to create partitions.
    AND NOT (starts_with(routine.proname, 'outbox_forward_')
             AND privilege.grantee IN (SELECT relowner FROM pg_class JOIN outbox_home.outbox_adoptions ON source_table = pg_class.oid))
$function$;

COMMENT ON FUNCTION outbox_grants(regclass) IS
  'Private: who has privileges on the objects of an outbox, apart from their owner. Grantee 0 is PUBLIC.';

-- Everything about the objects of the current schema, one fact per row. It omits only what must differ:
--   * OIDs, the positions of dropped columns, and the order of grants;
--   * the option pg_attver, in which PostgreSQL keeps a column's version;
--   * NOT VALID, with which a migration adds a constraint to a table that has had rows;
--   * outbox_registry.relay_since, which is the time of the installation.
WITH home AS (SELECT * FROM pg_namespace WHERE nspname = current_schema()),
relations AS (SELECT class.* FROM pg_class AS class JOIN home ON relnamespace = home.oid),
routines AS (SELECT routine.* FROM pg_proc AS routine JOIN home ON pronamespace = home.oid),
columns AS (
  SELECT relname, attribute.*, row_number() OVER (PARTITION BY attrelid ORDER BY attnum) AS place
  FROM relations JOIN pg_attribute AS attribute ON attrelid = oid WHERE relkind IN ('r', 'p', 'v') AND attnum > 0 AND NOT attisdropped)
SELECT concat_ws(' ', 'routine', oid::regprocedure, proowner::regrole, obj_description(oid, 'pg_proc'), pg_get_functiondef(oid)) FROM routines
UNION ALL
SELECT concat_ws(' ', 'relation', relname, relkind, relowner::regrole, relpersistence, relreplident, relrowsecurity, reloptions,
  (SELECT reloptions FROM pg_class WHERE oid = relations.reltoastrelid), obj_description(oid, 'pg_class'),
  pg_get_viewdef(oid), pg_get_indexdef(oid), (SELECT to_jsonb(pg_sequence) - 'seqrelid' FROM pg_sequence WHERE seqrelid = oid))
FROM relations
UNION ALL
SELECT concat_ws(' ', 'column', relname, place, attname, format_type(atttypid, atttypmod), attcollation::regcollation, attnotnull,
  attidentity, attgenerated, attstorage, attcompression, attstattarget,
  ARRAY(SELECT option FROM unnest(attoptions) AS option WHERE NOT starts_with(option, 'pg_attver=')), pg_get_expr(adbin, adrelid),
  pg_get_serial_sequence(attrelid::regclass::text, attname), col_description(attrelid, attnum))
FROM columns LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
UNION ALL
SELECT concat_ws(' ', 'constraint', relname, conname, replace(pg_get_constraintdef(pg_constraint.oid), ' NOT VALID', ''),
  obj_description(pg_constraint.oid, 'pg_constraint'))
FROM relations JOIN pg_constraint ON conrelid = relations.oid
UNION ALL
SELECT concat_ws(' ', 'trigger', tgenabled, pg_get_triggerdef(pg_trigger.oid), obj_description(pg_trigger.oid, 'pg_trigger'))
FROM relations JOIN pg_trigger ON tgrelid = relations.oid WHERE NOT tgisinternal
UNION ALL
SELECT concat_ws(' ', 'type', typname, typtype) FROM pg_type JOIN home ON typnamespace = home.oid
UNION ALL
SELECT concat_ws(' ', 'privilege', name, grantee::regrole, privilege_type, is_grantable)
FROM (
  SELECT oid::regprocedure::text, coalesce(proacl, acldefault('f', proowner)) FROM routines
  UNION ALL SELECT relname, coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner)) FROM relations WHERE relkind <> 'i'
  UNION ALL SELECT relname || '.' || attname, attacl FROM columns
  UNION ALL SELECT 'schema', nspacl FROM home) AS granted (name, acl), aclexplode(acl)
UNION ALL
SELECT concat_ws(' ', 'rows', relname, query_to_xml(
  format('SELECT to_jsonb(stored) - ''relay_since'' AS row FROM %s AS stored ORDER BY 1', oid::regclass), false, true, ''))
FROM relations WHERE relkind = 'r'

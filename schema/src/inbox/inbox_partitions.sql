-- Lists the partitions of the inbox, oldest first, for the functions that create, prune and drop partitions. The bounds of
-- a partition are UUIDv7 message IDs, and "starts" and "ends" are the timestamps in those IDs. pg_get_expr returns NULL for
-- a partition that a concurrent transaction has just dropped, so the WHERE clause omits such a partition.
CREATE FUNCTION inbox_partitions(OUT partition regclass, OUT starts timestamptz, OUT ends timestamptz) RETURNS SETOF record
LANGUAGE sql STABLE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
  SELECT inhrelid::regclass, inbox_id_time(bound[1]::uuid) AS lower_bound, inbox_id_time(bound[2]::uuid)
  FROM pg_inherits,
       LATERAL (SELECT pg_get_expr(relpartbound, oid) FROM pg_class WHERE oid = inhrelid) AS bounds (text),
       LATERAL (SELECT regexp_match(bounds.text, '^FOR VALUES FROM \(''(.+)''\) TO \(''(.+)''\)$')) AS match (bound)
  WHERE inhparent = 'inbox'::regclass AND bounds.text IS NOT NULL -- as it is for a table that has just been dropped
  ORDER BY lower_bound
$function$;

COMMENT ON FUNCTION inbox_partitions() IS
  'Lists the partitions of the inbox by the timestamps of their IDs. `starts` is inclusive and `ends` exclusive; both are NULL for the default partition.';

-- Lists the partitions of an outbox, oldest first, each with the range of created_at that it covers. It fails unless the
-- outbox is partitioned by range of created_at. Operators call it, and so do the functions that create and drop partitions.
--
-- The function parses the range from the text that pg_get_expr returns for the partition's bounds. These bounds are NULL
-- for a partition that another session has just dropped, and the function omits such a partition.
CREATE FUNCTION outbox_partitions(
  outbox regclass, OUT partition regclass, OUT starts timestamptz, OUT ends timestamptz
) RETURNS SETOF record
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
SET timezone = 'UTC' -- the function converts the partition bounds to text and parses them again
SET datestyle = 'ISO'
AS $function$
BEGIN
  IF NOT EXISTS (
    SELECT FROM pg_partitioned_table AS partitioned JOIN pg_attribute AS key ON key.attrelid = partrelid
    WHERE partrelid = outbox AND partstrat = 'r' AND partnatts = 1
      AND key.attname = 'created_at' AND key.attnum = partattrs[0]) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a partitioned outbox: expected a table that is partitioned by range of created_at.',
                       coalesce(outbox::text, 'NULL')),
      HINT = 'Create one with outbox_create_partitioned.';
  END IF;

  RETURN QUERY
  SELECT inhrelid::regclass,
         CASE bound[1] WHEN 'MINVALUE' THEN '-infinity' ELSE trim('''' FROM bound[1])::timestamptz END AS lower_bound,
         CASE bound[2] WHEN 'MAXVALUE' THEN 'infinity' ELSE trim('''' FROM bound[2])::timestamptz END
  FROM pg_inherits JOIN pg_class ON pg_class.oid = inhrelid,
       LATERAL pg_get_expr(relpartbound, inhrelid) AS bounds,
       LATERAL (SELECT regexp_match(bounds, '^FOR VALUES FROM \((.+)\) TO \((.+)\)$')) AS match (bound)
  WHERE inhparent = outbox AND bounds IS NOT NULL -- as they are for a table that has just been dropped
  ORDER BY lower_bound;
END
$function$;

COMMENT ON FUNCTION outbox_partitions(regclass) IS
  'Lists the partitions of an outbox. `starts` is inclusive and `ends` exclusive; both are NULL for a default partition.';

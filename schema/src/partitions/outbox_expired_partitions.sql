-- Lists the expired partitions of an outbox that is partitioned by created_at. A partition has expired if its upper bound,
-- "ends", lies at least the retention period "keep" in the past. The procedure outbox_drop_partitions calls this function
-- to find the partitions to drop. Operators can call it to see what that procedure would do.
--
-- "slots" is ignored. The result column kept_because says why a partition must not be dropped yet, and is NULL if the
-- partition may be dropped.
CREATE FUNCTION outbox_expired_partitions(
  outbox regclass, keep interval, slots name[],
  OUT partition regclass, OUT ends timestamptz, OUT kept_because text
) RETURNS SETOF record
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET timezone = 'UTC' -- so that each day in the argument "keep" has exactly 24 hours
AS $function$
#variable_conflict use_column
BEGIN
  IF (keep >= interval '0' AND isfinite(keep)) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Partitions of %s: expected a retention period of 0 or more, found %s.', outbox, coalesce(keep::text, 'NULL'));
  END IF;
  RETURN QUERY
  SELECT partition, ends, outbox_home.outbox_partition_kept_because(outbox, partition)
  FROM outbox_home.outbox_partitions(outbox)
  WHERE ends + keep <= now();
END
$function$;

COMMENT ON FUNCTION outbox_expired_partitions(regclass, interval, name[]) IS
  'Lists the partitions that ended at least `keep` ago. kept_because is the reason why outbox_drop_partitions would keep one, or NULL.';

-- Returns the name of a shard's slot or publication, given the name that is registered for the outbox. With one shard, the
-- name stays unchanged. With several shards, the function appends their number and the shard's index, as in outbox_4_0.
--
-- Because the names contain the number of shards, the slots and publications for a new number of shards can be created
-- while the current slots are still being read.
CREATE FUNCTION outbox_shard_name(name text, shards integer, shard integer) RETURNS text
LANGUAGE sql IMMUTABLE STRICT
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN shards = 1 THEN name ELSE format('%s_%s_%s', name, shards, shard) END
$function$;

COMMENT ON FUNCTION outbox_shard_name(text, integer, integer) IS
  'Returns the name of the slot or publication of a shard.';

-- Slots and publications of an outbox that several relays share carry the number of shards, so that the next
-- set can be made beside the one that is read.
CREATE FUNCTION outbox_shard_name(name text, shards integer, shard integer) RETURNS text
LANGUAGE sql IMMUTABLE STRICT
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN shards = 1 THEN name ELSE format('%s_%s_%s', name, shards, shard) END
$function$;

COMMENT ON FUNCTION outbox_shard_name(text, integer, integer) IS
  'Returns the name of the slot or publication of a shard.';

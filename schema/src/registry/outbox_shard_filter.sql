-- Returns the row filter that a shard's publication must have, or NULL if a single shard publishes all rows. "shards" is
-- the number of shards, and "shard" is an index that starts at 0. The view outbox_shards shows the result. The result is
-- written exactly as PostgreSQL prints a filter, so that it can be compared with the publication's actual filter when the
-- publication is checked.
--
-- The filter selects rows by a hash of the aggregate ID. It clears the sign bit of the hash, because mod would return a
-- negative shard index for a negative hash. The script admin/2_publication.sql creates the publications, and must use the
-- same expression.
CREATE FUNCTION outbox_shard_filter(shards integer, shard integer) RETURNS text
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN shards > 1 THEN format(
    '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (%s)::bigint) = %s)',
    shards, shard) END
$function$;

COMMENT ON FUNCTION outbox_shard_filter(integer, integer) IS 'Returns the row filter of the publication of a shard.';

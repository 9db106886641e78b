-- Returns the row filter of a shard's publication, in the form in which PostgreSQL prints it, or NULL if a single shard
-- publishes all rows. The sign bit of the hash is cleared, because mod would return a negative shard number for a negative
-- hash. admin/2_publication.sql must use the same expression.
CREATE FUNCTION outbox_shard_filter(shards integer, shard integer) RETURNS text
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN shards > 1 THEN format(
    '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (%s)::bigint) = %s)',
    shards, shard) END
$function$;

COMMENT ON FUNCTION outbox_shard_filter(integer, integer) IS 'Returns the row filter of the publication of a shard.';

-- Returns the hashes of a consumer's rows with these IDs. Each call is planned with the range of its IDs. A cached plan would
-- lock the old partitions, which pruning must truncate, or could be one that was made while the table was small.
CREATE FUNCTION inbox_hashes(inbox regclass, consumer text, message_ids uuid[])
RETURNS TABLE (message_id uuid, key_hash bigint, type_hash bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET jit = off
SET plan_cache_mode = force_custom_plan
AS $function$
BEGIN
  RETURN QUERY EXECUTE format($query$
    SELECT found.* FROM unnest($2) AS wanted, LATERAL (
      SELECT message_id, key_hash, type_hash FROM %s
      WHERE consumer = $1 AND message_id = wanted AND message_id BETWEEN $3 AND $4 OFFSET 0) AS found $query$, inbox)
  USING consumer, message_ids,
    (SELECT id FROM unnest(message_ids) AS id ORDER BY id LIMIT 1),
    (SELECT id FROM unnest(message_ids) AS id ORDER BY id DESC NULLS LAST LIMIT 1);
END
$function$;

COMMENT ON FUNCTION inbox_hashes(regclass, text, uuid[]) IS 'Private: Returns the hashes of the inbox rows with these IDs.';

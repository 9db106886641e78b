CREATE FUNCTION outbox_copies_since(outbox regclass) RETURNS timestamptz
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
  SELECT min(written_at) FROM outbox_home.outbox_shards AS served, LATERAL (
    SELECT written_at FROM outbox_home.outbox_copies AS copy
    WHERE (copy.outbox_table, copy.shards, copy.shard) = (outbox, served.shards, served.shard) ORDER BY lsn LIMIT 1) AS oldest
  WHERE served.outbox_table = outbox
$function$;

COMMENT ON FUNCTION outbox_copies_since(regclass) IS
  'Returns when the event of the oldest safety copy was written, or NULL if the outbox has no copies.';

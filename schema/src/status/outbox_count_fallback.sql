-- Returns the number of an outbox's fallback rows and the creation time of the oldest, for the view outbox_status. "shards"
-- is the outbox's number of shards. A fallback row is an event that the relay has to read from the outbox table instead of
-- from the slot, for example because no slot was working when the event was written.
--
-- Each fallback row has a flag, which is an entry in outbox_fallback. A flag can remain after its row has been published or
-- deleted. The function therefore looks up the row of each flag, and counts only the unpublished rows. Above 10,000 rows,
-- it estimates the number instead.
CREATE FUNCTION outbox_count_fallback(outbox regclass, shards integer, OUT events bigint, OUT oldest timestamptz)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  flags CONSTANT regclass := $name$outbox_home.outbox_fallback$name$;
BEGIN
  EXECUTE format(
    'SELECT count(*), min(created_at) FROM (
       SELECT created_at
       FROM (
         SELECT position, id FROM %1$s
         WHERE outbox_table = $1 AND lsn >= (SELECT min(%3$s($1, $2, shard)) FROM generate_series(0, $2 - 1) AS shard)
         ORDER BY lsn, position OFFSET 0) AS flag,
       LATERAL (SELECT position, created_at, published_at FROM %2$s WHERE id = flag.id OFFSET 0) AS event
       WHERE event.position = flag.position AND published_at IS NULL LIMIT 10001) AS first_rows',
    flags, outbox, $name$outbox_home.outbox_first_flag$name$)
  INTO events, oldest USING outbox, shards;
  IF events > 10000 THEN
    events := greatest(events, outbox_home.outbox_estimate(flags, outbox, 'true'::text));
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_count_fallback(regclass, integer) IS
  'Private: part of outbox_status. A number above 10,000 is an estimate.';

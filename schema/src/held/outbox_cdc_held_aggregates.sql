-- Lists the aggregates that have events in outbox_held for a slot. That table lists "held" events, which the CDC relay
-- cannot send yet. An aggregate is identified by the hash of its type and ID. One call returns one page, which has up to
-- max_rows hashes in ascending order, starting at least_hash. The CDC relay reads all pages to learn which aggregates' new
-- events have to wait behind held events.
CREATE FUNCTION outbox_cdc_held_aggregates(slot text, least_hash bigint, max_rows integer) RETURNS SETOF bigint
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT DISTINCT aggregate_hash FROM outbox_home.outbox_held WHERE slot_name = slot AND aggregate_hash >= least_hash ORDER BY 1 LIMIT max_rows
$function$;

COMMENT ON FUNCTION outbox_cdc_held_aggregates(text, bigint, integer) IS
  'Private: a page of the aggregates that have held events.';

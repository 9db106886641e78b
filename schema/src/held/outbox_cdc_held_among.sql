-- Returns those of the given aggregate hashes that have held events. The query is written so that the planner must use the
-- index outbox_held_aggregate, which is the only index that provides
-- the order of the ORDER BY. With plain equality conditions, the planner would scan the primary key instead if the
-- statistics show one large aggregate.
CREATE FUNCTION outbox_cdc_held_among(slot text, hashes bigint[]) RETURNS SETOF bigint
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_sort = off
SET jit = off
AS $function$
  -- Only outbox_held_aggregate has this order. With equalities, statistics of one large aggregate make it scan the primary key.
  SELECT hash FROM unnest(hashes) AS hash,
  LATERAL (
    SELECT FROM outbox_home.outbox_held WHERE aggregate_hash BETWEEN hash AND hash AND slot_name || '' = slot
    ORDER BY aggregate_hash DESC, slot_name DESC, place DESC LIMIT 1) AS found
$function$;

COMMENT ON FUNCTION outbox_cdc_held_among(text, bigint[]) IS
  'Private: those of the given aggregates that have held events.';

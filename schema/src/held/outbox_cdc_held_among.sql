-- Returns those of the given aggregates that have held events for a slot. A held event waits in the table outbox_held,
-- because the CDC relay cannot send it yet. An aggregate is identified by the hash of its type and ID. The CDC relay calls
-- this function to find out which new events have to wait behind held events.
--
-- The query is written so that the planner has to use the index outbox_held_aggregate, on (aggregate_hash, slot_name,
-- outbox_table, row_position). Sorting is disabled, and only that index provides the order of the ORDER BY.
--
-- For the same purpose, the conditions on aggregate_hash and slot_name use BETWEEN and || '' instead of plain equalities.
-- With plain equalities, the planner would know that both columns are constant, so the rows would only have to be ordered
-- by position. The primary key provides that order too. The planner would then scan the primary key if the
-- table's statistics show one large aggregate, which means an aggregate with many held events.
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
    ORDER BY aggregate_hash DESC, slot_name DESC, outbox_table DESC, row_position DESC LIMIT 1) AS found
$function$;

COMMENT ON FUNCTION outbox_cdc_held_among(text, bigint[]) IS
  'Private: those of the given aggregates that have held events.';

-- Returns the next page of a slot's held events, in the order of their outboxes and positions. The page begins with the first
-- event after the given one that is not parked, and has only events of that event's outbox.
--
-- is_free is false if the event is parked, or if its aggregate has a held event before the page. is_refused shows that the event
-- has once failed a task.
CREATE FUNCTION outbox_cdc_next_held(slot text, after_outbox regclass, after_position bigint, max_rows integer)
RETURNS TABLE (outbox oid, row_position bigint, event_id uuid, aggregate_hash bigint, topic text, state text, is_free boolean, is_refused boolean)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_sort = off SET jit = off
AS $function$
  WITH start AS MATERIALIZED (
    SELECT outbox_table, row_position FROM outbox_home.outbox_held
    WHERE slot_name = slot AND (outbox_table, row_position) > (after_outbox, after_position) AND state <> 'parked'
    ORDER BY slot_name, outbox_table, row_position LIMIT 1),
  page AS MATERIALIZED (
    SELECT * FROM outbox_home.outbox_held
    WHERE outbox_table = (SELECT outbox_table FROM start) AND row_position >= (SELECT row_position FROM start) AND slot_name || '' = slot
    ORDER BY row_position FETCH FIRST (max_rows) ROWS WITH TIES),
  behind AS MATERIALIZED (
    SELECT hash FROM (SELECT DISTINCT aggregate_hash FROM page) AS aggregates (hash), start,
    LATERAL (
      SELECT outbox_table, row_position FROM outbox_home.outbox_held WHERE aggregate_hash BETWEEN hash AND hash AND slot_name || '' = slot
      ORDER BY aggregate_hash, slot_name, outbox_table, row_position LIMIT 1) AS oldest -- as in outbox_cdc_held_among
    WHERE (oldest.outbox_table, oldest.row_position) < (start.outbox_table, start.row_position))
  SELECT outbox_table::oid, row_position, event_id, aggregate_hash, topic, state, state <> 'parked' AND aggregate_hash NOT IN (TABLE behind), is_refused
  FROM page ORDER BY row_position
$function$;

COMMENT ON FUNCTION outbox_cdc_next_held(text, regclass, bigint, integer) IS 'Private: the next held events of a slot.';

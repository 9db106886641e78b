-- Returns the next page of a slot's events in outbox_held, so that the CDC relay can send them. That table has the events
-- that the relay could not send when they arrived.
--
-- The column "place" is an event's sequence number. The page begins with the first event that is not parked, and whose
-- place is greater than the argument "after". is_last is true for the slot's last event.
--
-- The "content" of an event is its outbox row, which is returned in the arrays column_names, column_types and column_texts.
-- The page has at most max_rows events, and ends earlier once the returned content has reached max_bytes.
--
-- The three arrays are NULL for an event that the relay must not send yet. There are two such cases:
-- - The event is parked, which means that an attempt to send it has failed, for example because it is too large.
-- - outbox_held still has an event of the same aggregate whose place lies before this page. That earlier event must be sent
--   first.
--
-- The subquery "oldest" finds the first event of an aggregate. Its unusual conditions and its ORDER BY force the planner to
-- use the index outbox_held_aggregate. With plain equalities, the planner could scan the primary key instead. The header of
-- outbox_cdc_held_among has the details.
CREATE FUNCTION outbox_cdc_held_page(slot text, after bigint, max_rows integer, max_bytes bigint)
RETURNS TABLE (place bigint, is_last boolean, aggregate_hash bigint, topic text, state text, schema_name name, table_name name,
               column_names text[], column_types text[], column_texts text[])
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_sort = off
SET jit = off
AS $function$
  WITH start AS MATERIALIZED (
    SELECT place FROM outbox_home.outbox_held WHERE slot_name = slot AND place > after AND state <> 'parked' ORDER BY place LIMIT 1),
  page AS MATERIALIZED (
    SELECT * FROM outbox_home.outbox_held WHERE slot_name = slot AND place >= (TABLE start) ORDER BY place LIMIT max_rows),
  behind AS MATERIALIZED (
    SELECT hash FROM (SELECT DISTINCT aggregate_hash FROM page) AS aggregates (hash),
    LATERAL (
      SELECT place FROM outbox_home.outbox_held WHERE aggregate_hash BETWEEN hash AND hash AND slot_name || '' = slot
      ORDER BY aggregate_hash, slot_name, place LIMIT 1) AS oldest -- as in outbox_cdc_held_among
    WHERE oldest.place < (TABLE start)),
  sized AS (
    SELECT page.*, is_free, sum(bytes * is_free::integer) OVER (ORDER BY place ROWS UNBOUNDED PRECEDING) - bytes * is_free::integer AS bytes_before
    FROM page, LATERAL (SELECT state <> 'parked' AND aggregate_hash NOT IN (TABLE behind)) AS verdict (is_free))
  SELECT place, place = (SELECT max(place) FROM outbox_home.outbox_held WHERE slot_name = slot), aggregate_hash, topic, state,
         coalesce(home.nspname, 'public'), coalesce(class.relname, 'outbox'),
         CASE WHEN is_free THEN column_names END, CASE WHEN is_free THEN column_types END, CASE WHEN is_free THEN column_texts END
  FROM sized LEFT JOIN pg_class AS class ON class.oid = outbox_table LEFT JOIN pg_namespace AS home ON home.oid = class.relnamespace
  WHERE bytes_before < max_bytes
  ORDER BY place
$function$;

COMMENT ON FUNCTION outbox_cdc_held_page(text, bigint, integer, bigint) IS
  'Private: the next held events of a slot. Those that are parked, or wait for an event before the page, come without their columns.';

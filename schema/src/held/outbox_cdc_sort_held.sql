-- Restores the order of an outbox's held events after the relay has read rows from the table. The relay calls it before it
-- sends any held event.
--
-- Suppose that event A is in flight when the later event B of the same aggregate is held, and that the task then crashes.
-- The slot normally repeats both, which moves B behind A. If the slot is lost, A comes from the table and is stored behind
-- B, but nothing repeats B. This function therefore orders the events up to the baseline by their positions, ahead of the
-- later events of their aggregate. It moves all events of such an aggregate to the end. An event without a position stays
-- behind the events that precede it.
CREATE FUNCTION outbox_cdc_sort_held(slot text, session uuid, outbox regclass, baseline bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  place_before CONSTANT bigint := outbox_home.outbox_cdc_hold(slot, session, '[]'::jsonb);
  moved bigint;
BEGIN
  WITH own AS (
    SELECT place, aggregate_hash, CASE WHEN row_position > baseline THEN baseline + 1::numeric ELSE row_position END AS rank
    FROM outbox_home.outbox_held WHERE slot_name = slot AND outbox_table = outbox),
  ranked AS MATERIALIZED (
    SELECT place, aggregate_hash, coalesce(rank, max(rank) OVER so_far) AS rank, rank < max(rank) OVER so_far AS is_late
    FROM own WINDOW so_far AS (PARTITION BY aggregate_hash ORDER BY place)),
  sorted AS (
    SELECT place, place_before + row_number() OVER (ORDER BY rank NULLS FIRST, place) AS new_place
    FROM ranked WHERE aggregate_hash IN (SELECT aggregate_hash FROM ranked WHERE is_late))
  UPDATE outbox_home.outbox_held AS held SET place = new_place FROM sorted WHERE (held.slot_name, held.place) = (slot, sorted.place);
  GET DIAGNOSTICS moved = ROW_COUNT;
  UPDATE outbox_home.outbox_held_slots SET last_place = last_place + moved WHERE slot_name = slot;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_sort_held(text, uuid, regclass, bigint) IS
  'Private: orders the held events up to a baseline by their positions.';

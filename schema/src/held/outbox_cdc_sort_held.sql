-- Restores the order of an outbox's held events after the relay has read rows from the table. The relay calls it before it
-- sends any held event.
--
-- Suppose that event A is in flight when the later event B of the same aggregate is held, and that the task then crashes.
-- The slot normally repeats both, which moves B behind A. If the slot is lost, A comes from the table and is stored behind
-- B, but nothing repeats B. This function therefore orders the events that the table supplies by the current positions of
-- their rows, ahead of the later events of their aggregate. It moves all events of such an aggregate to the end.
--
-- An event without a row keeps its place between its neighbors. The trigger outbox_order cannot see it, so a transaction
-- that it has overtaken has not moved. Nothing is sorted while the sequence is at fault, because the slot's order is better.
--
-- Only an event that is stored behind another one can spoil the order. The function therefore checks only the aggregates that
-- have got such an event since its last call.
CREATE FUNCTION outbox_cdc_sort_held(slot text, session uuid, outbox regclass, baseline bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  place_before CONSTANT bigint := outbox_home.outbox_cdc_hold(slot, session, '[]'::jsonb);
  sorted_place CONSTANT bigint := (SELECT (sorted_places ->> outbox::text)::bigint FROM outbox_home.outbox_held_slots WHERE slot_name = slot);
  moved bigint;
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  IF outbox_home.outbox_sequence_fault(outbox) IS NOT NULL THEN
    RETURN;
  END IF;
  EXECUTE format(
    $query$WITH changed AS MATERIALIZED (
       SELECT DISTINCT aggregate_hash AS hash FROM %1$s WHERE slot_name = $1 AND place > $5 AND NOT is_first),
     own AS (
       SELECT place, aggregate_hash, event_id, row_position, count(*) OVER alike > 1 AND min(row_position) OVER alike <= $3 AS may_change
       FROM changed, LATERAL (SELECT * FROM %1$s WHERE aggregate_hash = hash OFFSET 0) AS held
       WHERE slot_name = $1 AND outbox_table = $2 WINDOW alike AS (PARTITION BY aggregate_hash)),
     located AS MATERIALIZED (
       SELECT place, aggregate_hash, (
         SELECT CASE WHEN %3$s THEN event.position ELSE $3 + 1::numeric END FROM %2$s AS event
         WHERE event.id = own.event_id AND (own.row_position IN (event.position, event.first_position)) IS TRUE LIMIT 1) AS rank
       FROM own WHERE may_change),
     ranked AS MATERIALIZED (
       SELECT place, aggregate_hash, coalesce(rank, max(rank) OVER so_far) AS rank, rank < max(rank) OVER so_far AS is_late
       FROM located WINDOW so_far AS (PARTITION BY aggregate_hash ORDER BY place)),
     sorted AS (
       SELECT place, $4 + row_number() OVER (ORDER BY rank NULLS FIRST, place) AS new_place
       FROM ranked WHERE aggregate_hash IN (SELECT aggregate_hash FROM ranked WHERE is_late))
     UPDATE %1$s AS held SET place = new_place FROM sorted WHERE (held.slot_name, held.place) = ($1, sorted.place)$query$,
    $name$outbox_home.outbox_held$name$, outbox, outbox_home.outbox_table_condition(slot, outbox))
  USING slot, outbox, baseline, place_before, coalesce(sorted_place, 0);
  GET DIAGNOSTICS moved = ROW_COUNT;
  UPDATE outbox_home.outbox_held_slots
  SET last_place = last_place + moved, sorted_places = sorted_places || jsonb_build_object(outbox::text, last_place + moved) WHERE slot_name = slot;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_sort_held(text, uuid, regclass, bigint) IS
  'Private: orders the held events up to a baseline by their positions.';

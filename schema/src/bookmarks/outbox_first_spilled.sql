-- Finds a slot's first spilled event in the table outbox_held, and returns the value of its column "place". The result is
-- NULL if the slot has no spilled events. A spilled event is one that outboxctl spill has moved from a stalled slot into
-- that table.
--
-- The column "place" numbers the events in the order in which the slot delivered them, and is negative for spilled events.
-- outbox_advance_bookmarks, outbox_cdc_spill_state and outbox_cdc_spill_reader call this function.
--
-- Delivered events are deleted from the table, but leave dead entries at the start of its index. To let the search skip
-- those entries, outbox_advance_bookmarks stores a place at which the search can start. That stored place is called a
-- "bookmark", and the function outbox_bookmark reads it. The search starts at the beginning if there is no bookmark, or if
-- the bookmark is out of date, for example because more events have been spilled since it was stored.
CREATE FUNCTION outbox_first_spilled(slot text) RETURNS bigint
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
  SELECT place FROM outbox_home.outbox_held
  WHERE slot_name = slot AND place < 0 AND place >= (
    SELECT coalesce(outbox_home.outbox_bookmark('spilled places'::text, slot, outbox_home.outbox_held_basis(true), false), -9223372036854775807)::bigint)
  ORDER BY place LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_first_spilled(text) IS 'Private: the place of the first spilled event of a slot, or NULL.';

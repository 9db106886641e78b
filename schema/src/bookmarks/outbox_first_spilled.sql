-- Returns the place of a slot's first spilled event, or NULL if the slot has no spilled events. The column "place" of
-- outbox_held numbers the events in the order in which the slot delivered them, and is negative for spilled events.
-- outbox_advance_bookmarks, outbox_cdc_spill_state and outbox_cdc_spill_reader call this function.
--
-- To skip the dead index entries of delivered events, the search starts at a place that outbox_advance_bookmarks has
-- stored. That stored place is called a "bookmark". The search starts at the beginning if there is no bookmark, or if
-- outbox_bookmark rejects the bookmark, for example because more events have been spilled since the bookmark was stored.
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

-- Returns a text that changes whenever events may have been added to the table outbox_held. This text is called the
-- "basis". The functions that read or move the table's bookmarks call this function, to find out whether a bookmark is out
-- of date.
--
-- outbox_held stores two kinds of event. A "held" event is one that the CDC relay cannot send yet. A "spilled" event is one
-- that outboxctl spill has moved out of a stalled slot, to release WAL.
--
-- Some queries repeatedly scan an index of outbox_held for the first held or spilled event, for example in the order of
-- commit time. Delivered events leave dead entries at the start of the index. A "bookmark" stores a point after those dead
-- entries, at which the next scan can start. However, the scan would then miss an event that is later added before that
-- point. Each bookmark is therefore stored with the basis of that moment. A reader ignores the bookmark if the stored basis
-- differs from the current one.
--
-- Held events and spilled events have separate bookmarks, and is_spilled selects the basis for the spilled events. The
-- basis has two parts:
--
-- - The table's file node, which changes when the table is truncated or rewritten.
-- - The sum of last_place over all slots. The column outbox_held.place numbers a slot's events in order, and last_place is
--   the last number that the slot has used. Each added event takes a new number, and so changes the sum.
--
-- The basis does not change when a stored event gets another state, for example when an event that has failed is queued for
-- a retry. Such a change cannot put the event before a bookmark, because the event keeps its commit time, and never changes
-- from held to spilled or back.
CREATE FUNCTION outbox_held_basis(is_spilled boolean) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat(pg_relation_filenode($name$outbox_home.outbox_held$name$), ' ', CASE WHEN is_spilled
    THEN (SELECT sum(last_place) FROM outbox_home.outbox_spills)
    ELSE (SELECT sum(last_place) FROM outbox_home.outbox_held_slots) END)
$function$;

COMMENT ON FUNCTION outbox_held_basis(boolean) IS 'Private: the basis of the bookmarks in outbox_held.';

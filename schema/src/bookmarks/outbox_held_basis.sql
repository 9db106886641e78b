-- Returns the basis of the bookmarks in outbox_held, for the functions that read or move these bookmarks. A bookmark is the
-- stored point at which a repeated scan can start. It is valid only as long as its basis stays the same.
--
-- The basis changes whenever an event is held or, if is_spilled is true, whenever an event is spilled. Each such event
-- takes a new number for the column "place", which orders the events, and the basis includes the sum of the last numbers
-- that the slots have taken. It also includes the table's file node, which changes when the table is truncated or
-- rewritten.
--
-- A change of an event's state does not affect the basis. The bookmarks remain correct, because the event keeps its commit
-- time, and does not change from held to spilled or back.
CREATE FUNCTION outbox_held_basis(is_spilled boolean) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat(pg_relation_filenode($name$outbox_home.outbox_held$name$), ' ', CASE WHEN is_spilled
    THEN (SELECT sum(last_place) FROM outbox_home.outbox_spills)
    ELSE (SELECT sum(last_place) FROM outbox_home.outbox_held_slots) END)
$function$;

COMMENT ON FUNCTION outbox_held_basis(boolean) IS 'Private: the basis of the bookmarks in outbox_held.';

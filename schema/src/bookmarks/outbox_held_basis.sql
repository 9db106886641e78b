-- Returns a value that invalidates the bookmarks (the stored starting points of scans) in outbox_held when it changes. It
-- changes whenever an event is held or, with is_spilled, whenever an event is spilled, because each such event takes a new
-- number for the column "place", which orders the events. The value is computed from the last numbers that were taken. A
-- change of an event's state does not affect the value, because the event keeps its commit time and remains either held or
-- spilled.
CREATE FUNCTION outbox_held_basis(is_spilled boolean) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat(pg_relation_filenode($name$outbox_home.outbox_held$name$), ' ', CASE WHEN is_spilled
    THEN (SELECT sum(last_place) FROM outbox_home.outbox_spills)
    ELSE (SELECT sum(last_place) FROM outbox_home.outbox_held_slots) END)
$function$;

COMMENT ON FUNCTION outbox_held_basis(boolean) IS 'Private: the basis of the bookmarks in outbox_held.';

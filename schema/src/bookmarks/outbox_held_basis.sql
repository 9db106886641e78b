-- Returns a value that changes whenever an event is held, or whenever one is spilled, because each takes a new place. A
-- change of state does not affect it, because the event keeps its time and its kind.
CREATE FUNCTION outbox_held_basis(is_spilled boolean) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat(pg_relation_filenode($name$outbox_home.outbox_held$name$), ' ', CASE WHEN is_spilled
    THEN (SELECT sum(last_place) FROM outbox_home.outbox_spills)
    ELSE (SELECT sum(last_place) FROM outbox_home.outbox_held_slots) END)
$function$;

COMMENT ON FUNCTION outbox_held_basis(boolean) IS 'Private: the basis of the bookmarks in outbox_held.';

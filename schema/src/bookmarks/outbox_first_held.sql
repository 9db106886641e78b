-- Returns the commit time at which a search of outbox_held for an outbox's events in the given state can start. No such
-- event was committed before that time. The result is the bookmark that outbox_advance_held_bookmark has stored, or
-- -infinity if there is no valid bookmark. Spilled events have their own bookmark, and all other states share one.
-- outbox_count_held, outbox_oldest_held and outbox_held_problem call this function.
CREATE FUNCTION outbox_first_held(outbox regclass, state text) RETURNS timestamptz
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(to_timestamp(outbox_home.outbox_bookmark(
    CASE state WHEN 'spilled' THEN 'spilled' ELSE 'held' END::text, outbox::oid::text, outbox_home.outbox_held_basis(state = 'spilled'), false)), '-infinity');
END
$function$;

COMMENT ON FUNCTION outbox_first_held(regclass, text) IS
  'Private: a time before which no held event in this state was committed.';

-- Returns the commit time at which a search of the table outbox_held can start. That table stores ("holds") the events that
-- the CDC relay cannot send yet. The search is for the events that belong to the given outbox and have the given state.
-- None of those events was committed before the returned time. By starting at that time, the search skips the dead index
-- entries of delivered events. outbox_count_held, outbox_oldest_held and outbox_held_problem call this function.
--
-- The time comes from a "bookmark", which is a starting point that outbox_advance_held_bookmark has stored. Each outbox has
-- one bookmark for the state "spilled", and one for all other states. An event is spilled if it was moved into the table so
-- that the slot could release its WAL.
--
-- The result is -infinity if the search has to start at the beginning. That is the case if there is no bookmark, or if the
-- function outbox_bookmark rejects the bookmark. For example, it rejects a bookmark if events have been added since the
-- bookmark was stored, because those events may have earlier commit times.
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

-- Returns the commit time at which a search for an outbox's held events can start. None of those events was committed
-- before the returned time. By starting there, the search skips the dead index entries of delivered events.
--
-- The time comes from the bookmark that outbox_advance_held_bookmark has stored. The result is -infinity if there is no
-- valid bookmark, for example because events have been added since, which may have earlier commit times.
CREATE FUNCTION outbox_first_held(outbox regclass) RETURNS timestamptz
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(to_timestamp(outbox_home.outbox_bookmark('held'::text, outbox::oid::text, outbox_home.outbox_held_basis(), false)), '-infinity');
END
$function$;

COMMENT ON FUNCTION outbox_first_held(regclass) IS 'Private: a time before which no held event was committed.';

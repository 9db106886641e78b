-- Moves the bookmarks of a slot's outboxes forward. A "bookmark" is a stored point at which a repeated index search can
-- start (see the table outbox_bookmarks). Without it, each search would have to step over the dead index entries of
-- delivered events. The connector OutboxCdcSource calls this function with each heartbeat, through outbox_cdc_register.
--
-- There are searches for four kinds of events:
-- - Fallback rows stay in the outbox table because the slot cannot deliver them. The relay reads them from that table.
-- - Missed rows are unpublished outbox rows that the slot may never have seen, and that the relay will not send.
-- - Held events wait in the table outbox_held, because the relay cannot send them yet.
-- - Spilled events wait in outbox_held too. The command outboxctl spill has moved them there from a stalled slot.
--
-- The function takes these steps:
-- 1. For each outbox, it moves the bookmark of the search for fallback rows. Each shard has its own bookmark for that
--    search.
-- 2. It moves the outbox's other bookmarks, which belong to the searches for missed rows, held events and spilled events.
--    The connectors of all shards share these bookmarks. Each connector tries to take an advisory lock for the outbox, and
--    skips this step if another connector holds that lock.
-- 3. It moves the slot's bookmark "spilled places", at which outbox_first_spilled starts to search for the slot's first
--    spilled event.
--
-- The bookmarks for held and spilled events are moved only if the table outbox_held is large, because a small table is
-- cheap to search from the beginning.
CREATE FUNCTION outbox_advance_bookmarks(slot text) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  has_held_many CONSTANT boolean := outbox_home.outbox_needs_bookmarks($name$outbox_home.outbox_held$name$::regclass);
  served outbox_home.outbox_shards;
BEGIN
  FOR served IN SELECT * FROM outbox_home.outbox_shards WHERE slot_name = slot AND outbox_home.outbox_is_owned(outbox_table) LOOP
    PERFORM outbox_home.outbox_advance_flag_bookmark(served.outbox_table, served.shards, served.shard);
    -- The connectors of all shards share the others.
    CONTINUE WHEN NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', served.outbox_table::oid::bigint));
    PERFORM outbox_home.outbox_check_missed(served.outbox_table, true);
    IF has_held_many THEN
      PERFORM outbox_home.outbox_advance_held_bookmark(served.outbox_table, 'held'::text, '{parked, queued, topic_denied, topic_missing}'::text[]);
      PERFORM outbox_home.outbox_advance_held_bookmark(served.outbox_table, 'spilled'::text, '{spilled}'::text[]);
    END IF;
  END LOOP;
  IF has_held_many THEN
    PERFORM outbox_home.outbox_set_bookmark(
      'spilled places'::text, slot, outbox_home.outbox_held_basis(true), coalesce(outbox_home.outbox_first_spilled(slot), 0)::numeric, false);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_advance_bookmarks(text) IS
  'Private: moves the bookmarks of a slot. OutboxCdcSource does that with each heartbeat.';

-- Moves one of an outbox's bookmarks for the table outbox_held. "of_subject" is the bookmark's name, which is "held" or
-- "spilled". The function searches for the outbox's oldest event that is in one of the given states, and stores that
-- event's commit time as the bookmark. If there is no such event, it stores infinity. outbox_advance_bookmarks calls it.
--
-- The time is stored as a number of seconds, and to_timestamp rounds that number when it is converted back. The function
-- subtracts a margin of 1 ms, so that the rounded bookmark cannot be later than the event.
--
-- An event that is added to outbox_held can be older than the bookmark, so readers ignore the bookmark once any event has
-- been added (see outbox_held_basis). While events keep being added, a search would therefore be wasted. The function
-- avoids such searches as follows:
--
-- 1. If the bookmark is missing, or an event has been added since it was stored, the function does not search. It only
--    stores the bookmark -infinity, which stands for the beginning.
-- 2. If no event is added before the next call, that call can use the bookmark, and searches from there.
CREATE FUNCTION outbox_advance_held_bookmark(outbox regclass, of_subject text, states text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  basis CONSTANT text := outbox_home.outbox_held_basis(of_subject = 'spilled');
  start numeric := outbox_home.outbox_bookmark(of_subject, outbox::oid::text, basis, false);
BEGIN
  IF start IS NULL THEN
    start := '-infinity'; -- while events are still being added, a scan would be wasted
  ELSE
    -- The margin covers the rounding of to_timestamp.
    SELECT coalesce(extract(epoch FROM min(committed_at)) - 0.001, 'infinity') INTO start
    FROM unnest(states) AS kind, LATERAL (
      SELECT committed_at FROM outbox_home.outbox_held
      WHERE outbox_table = outbox AND state = kind AND committed_at >= to_timestamp(start) ORDER BY committed_at LIMIT 1) AS oldest;
  END IF;
  PERFORM outbox_home.outbox_set_bookmark(of_subject, outbox::oid::text, basis, start, false);
END
$function$;

COMMENT ON FUNCTION outbox_advance_held_bookmark(regclass, text, text[]) IS
  'Private: part of outbox_advance_bookmarks.';

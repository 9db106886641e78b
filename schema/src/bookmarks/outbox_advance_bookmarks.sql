-- Moves the bookmarks of a slot's outboxes forward. A "bookmark" is a stored point at which a repeated index search can
-- start (see the table outbox_bookmarks). Without it, each query of outbox_status would have to step over the dead index
-- entries of delivered events. The connector OutboxCdcSource calls this function with each heartbeat, through
-- outbox_cdc_register.
--
-- Each outbox has one bookmark for its pending rows, and one for its held events. A bookmark is moved only if its table is
-- large, because a small table is cheap to search from the beginning. The connectors of all shards share the bookmarks, so
-- a connector skips an outbox while another one holds its advisory lock.
CREATE FUNCTION outbox_advance_bookmarks(slot text) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  small_bytes CONSTANT bigint := 128 * 1024;
  outbox regclass;
  settled bigint;
BEGIN
  FOR outbox IN SELECT served.outbox FROM outbox_home.outbox_served_by(slot) AS served LOOP
    CONTINUE WHEN NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', outbox::oid::bigint));
    settled := NULL;
    IF outbox_home.outbox_table_bytes(outbox) > small_bytes THEN
      settled := outbox_home.outbox_advance_waiting_bookmark(outbox);
    END IF;
    IF pg_relation_size($name$outbox_home.outbox_held$name$) > small_bytes THEN
      PERFORM outbox_home.outbox_advance_held_bookmark(outbox);
      PERFORM outbox_home.outbox_advance_held_until(slot, outbox, settled);
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_advance_bookmarks(text) IS
  'Private: moves the bookmarks of a slot. OutboxCdcSource does that with each heartbeat.';

-- Moves an outbox's bookmark for the table outbox_held. The function searches for the outbox's oldest held event, and
-- stores that event's commit time. If there is no such event, it stores infinity. outbox_advance_bookmarks calls it.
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
CREATE FUNCTION outbox_advance_held_bookmark(outbox regclass) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  basis CONSTANT text := outbox_home.outbox_held_basis();
  start numeric := outbox_home.outbox_bookmark('held'::text, outbox::oid::text, basis, false);
BEGIN
  IF start IS NULL THEN
    start := '-infinity'; -- while events are still being added, a scan would be wasted
  ELSE
    -- The margin covers the rounding of to_timestamp.
    SELECT coalesce(extract(epoch FROM min(committed_at)) - 0.001, 'infinity') INTO start
    FROM unnest('{parked, queued, topic_denied, topic_missing}'::text[]) AS kind, LATERAL (
      SELECT committed_at FROM outbox_home.outbox_held
      WHERE outbox_table = outbox AND state = kind AND committed_at >= to_timestamp(start) ORDER BY committed_at LIMIT 1) AS oldest;
  END IF;
  PERFORM outbox_home.outbox_set_bookmark('held'::text, outbox::oid::text, basis, start, false);
END
$function$;

COMMENT ON FUNCTION outbox_advance_held_bookmark(regclass) IS
  'Private: part of outbox_advance_bookmarks.';

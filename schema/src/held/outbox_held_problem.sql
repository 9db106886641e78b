-- Returns the code and the message of the first problem with an outbox's held events, for the view outbox_status. Both are
-- NULL if there is no problem. A held event is one that the CDC relay has read but cannot send yet.
--
-- The problems are checked in this order:
--
-- 1. held_stranded: there are held events, but no connector sends them.
-- 2. topic_denied or topic_missing: the connector may not write to the events' topic, or the topic does not exist.
-- 3. topic_held: several events of a topic have failed, so all events of that topic wait behind a parked event.
-- 4. topic_unavailable: a partition of the topic has no leader, or too few in-sync replicas.
CREATE FUNCTION outbox_held_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $function$
  SELECT 'held_stranded', format(
    'Events of %s are held for slot "%s", but no connector releases them, and later events of their aggregates can pass them. Run OutboxCdcSource with on.violation=park on that slot until they are delivered (docs/operations/undeliverable-events.md).',
    outbox, known.slot_name)
  FROM (
    SELECT slot_name FROM outbox_home.outbox_held_slots
    WHERE NOT is_served OR slot_name NOT IN (SELECT slot_name FROM outbox_home.outbox_shards WHERE relay IN ('cdc', 'switching')) OFFSET 0) AS known,
  LATERAL (SELECT FROM outbox_home.outbox_held WHERE slot_name = known.slot_name AND outbox_table = outbox LIMIT 1) AS held
  UNION ALL
  SELECT waiting.state, format(waiting.text || ' If the topic is a mistake, correct or discard them by ID; the oldest is %s.', outbox, held.topic, held.event_id)
  FROM (VALUES
    ('topic_denied', 'Events of %s are held, because the connector may not write to topic "%s". Grant its producer Write on that topic; they then follow in order.'),
    ('topic_missing', 'Events of %s are held, because topic "%s" does not exist and nothing creates it. Create it; they then follow in order.')
  ) AS waiting (state, text),
  outbox_home.outbox_oldest_held(outbox, waiting.state) AS held
  UNION ALL
  SELECT 'topic_held', format(
    'All events of %s for topic "%s" are held, because several have failed with %s. They follow when event %s is delivered or discarded.',
    outbox, topic, reason, event_id)
  FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = 'parked' AND holds_topic
  UNION ALL
  SELECT reason, format(
    'Events of %s are held, because a partition of topic "%s" has no leader, or fewer in-sync replicas than min.insync.replicas. They follow in order when it is available.',
    outbox, topic)
  FROM (
    SELECT topic, reason FROM outbox_home.outbox_held
    WHERE outbox_table = outbox AND state = 'queued' AND committed_at >= (SELECT outbox_home.outbox_first_held(outbox))
    ORDER BY committed_at LIMIT 1000) AS oldest
  WHERE reason = 'topic_unavailable'
  LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_held_problem(regclass) IS 'Private: part of outbox_status.';

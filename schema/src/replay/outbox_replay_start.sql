-- Starts a replay, and returns the replay's ID. A replay takes events that are still in the outbox table, and publishes
-- them again. Operators call this function, directly or with "outboxctl replay". The function only adds the selected events
-- to outbox_replay_queue. The caller must then call outbox_replay_step repeatedly to send them.
--
-- The arguments from "ids" to "until" select the events, as in outbox_replay_events. "label" is only stored in
-- outbox_replays. A consumer's inbox normally skips a replayed event as a duplicate. If "for_consumer" names a consumer,
-- that consumer applies the events once more, and all other consumers skip them. "follow_ups" then says whether the events
-- that it writes meanwhile are published or dropped. Such a replay must not include a discarded event, because the other
-- consumers have never received it.
--
-- outbox_cleanup does not delete rows that are in the queue, but it cannot see the new entries before this transaction
-- commits. The function therefore takes an advisory lock that makes outbox_cleanup wait until then.
CREATE FUNCTION outbox_replay_start(
  ids uuid[] DEFAULT NULL, aggregate_type text DEFAULT NULL, aggregate_id text DEFAULT NULL, event_type text DEFAULT NULL,
  since timestamptz DEFAULT NULL, until timestamptz DEFAULT NULL, outbox regclass DEFAULT 'outbox',
  for_consumer text DEFAULT NULL, label text DEFAULT NULL, follow_ups text DEFAULT NULL
) RETURNS uuid
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  replay CONSTANT uuid := outbox_home.outbox_uuidv7();
  queued bigint;
  too_large text;
BEGIN
  IF outbox_home.outbox_entry(outbox) IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('Cannot replay events of %s, because it is not a registered outbox.', outbox),
      HINT = 'outbox_status lists the registered ones.';
  END IF;
  IF for_consumer !~ '^\S(.*\S)?$' OR length(for_consumer) > 200 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'Expected a consumer name of 1 to 200 characters, without surrounding whitespace.',
      HINT = 'Use the name in column consumer of its inbox.';
  END IF;
  IF (for_consumer IS NULL) <> (follow_ups IS NULL) OR follow_ups NOT IN ('publish', 'drop') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'Expected for_consumer together with follow_ups, which is publish or drop.',
      HINT = 'If the consumer has already published the events that it writes while it applies these, use drop.';
  END IF;
  -- outbox_cleanup cannot see the queue before this transaction commits.
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_replay', outbox::oid::bigint));
  INSERT INTO outbox_home.outbox_replays (id, outbox_table, label, for_consumer, follow_ups)
  VALUES (replay, outbox, label, for_consumer, follow_ups) ON CONFLICT DO NOTHING;
  IF NOT FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_in_use',
      MESSAGE = format('Another replay of %s has not finished.', outbox),
      HINT = 'Finish it with outbox_replay_step, or end it with outbox_replay_cancel.';
  END IF;

  WITH event AS (SELECT * FROM outbox_home.outbox_replay_events(ids, aggregate_type, aggregate_id, event_type, since, until, outbox)),
  inserted AS (INSERT INTO outbox_home.outbox_replay_queue SELECT outbox, event_position, event_id, event_time FROM event)
  SELECT count(*), min(event_id::text) FILTER (WHERE NOT fits) INTO queued, too_large FROM event;
  IF too_large IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'program_limit_exceeded',
      MESSAGE = format('Event %s is too large for the replay headers: its aggregate ID, event type and headers exceed 64,000 bytes.', too_large),
      HINT = 'Leave it out of the selection, or shorten its headers.';
  END IF;
  IF for_consumer IS NOT NULL AND EXISTS (
    SELECT FROM outbox_home.outbox_replay_queue JOIN outbox_home.outbox_discarded USING (outbox_table, id) WHERE outbox_table = outbox)
  THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = 'Cannot replay a discarded event for one consumer, because no other consumer has received it.',
      HINT = 'Replay it without for_consumer.';
  END IF;
  UPDATE outbox_home.outbox_replays SET events = queued WHERE id = replay;
  RETURN replay;
END
$function$;

COMMENT ON FUNCTION outbox_replay_start(uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass, text, text, text) IS
  'Queues the matching retained events for outbox_replay_step, and returns the ID of the replay. Only the inbox of for_consumer applies them again, and follow_ups must then be `publish` or `drop`. It cannot check whether a topic is compacted. An outbox has at most one unfinished replay. Cleanup keeps queued rows and their partitions.';

-- Computes the rows of the view outbox_status, one for each registered outbox. The comments on that view describe the
-- columns. For each outbox, the function does the following:
--
-- 1. It looks for problems, such as a missing slot, and reports the first one that it finds. It also counts the pending
--    rows.
-- 2. It counts the events that the polling relay has parked, that is, has stopped trying to send. Unless the CDC relay has
--    registered, it also finds the oldest pending row that is not parked. Its age shows whether the relay is late.
-- 3. For the CDC relay, it uses the heartbeats to find the time up to which the slowest shard has delivered events.
-- 4. It includes the CDC relay's events in the table outbox_held. These events are parked, or are waiting behind a parked
--    event or for their topic.
-- 5. If it has found no other problem, it checks whether the table has the order of commits.
--
-- Step 2 uses a single statement, so that both of its results come from one snapshot. Suppose that an operator is releasing
-- a parked event for a retry at that moment. With two statements, the first could count the event as parked, and the second
-- could then report the same event as late.
--
-- Steps 2 to 4 store the times that they find in two variables:
-- - waiting_since is the time since which the oldest undelivered event may have been waiting. Parked events count.
-- - relayed_until is the time since which the oldest undelivered event that is not parked may have been waiting.
CREATE FUNCTION outbox_read_status() RETURNS TABLE(outbox_table text, relay text, slot_name text, publication_name text, shards integer, max_event_age interval, problem text, possible_gap text, possible_gap_at timestamptz, slots text[], relay_delay interval, heartbeat_age interval, parked_events bigint, parked_event_id uuid, parked_reason text, publish_errors bigint, last_publish_error text, last_publish_error_at timestamptz, quarantined_events bigint, problem_code text, parked_events_estimated boolean, pending_rows bigint, table_bytes bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET jit = off
AS $function$
#variable_conflict use_column
DECLARE
  entry outbox_home.outbox_registry;
  parked regclass;
  waiting_since timestamptz;
  relayed_until timestamptz;
  last_beat timestamptz;
  first_pending timestamptz;
  held record;
BEGIN
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry WHERE outbox_home.outbox_is_outbox(outbox_table) ORDER BY outbox_table::text
  LOOP
    SELECT NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL
    INTO waiting_since, relayed_until, last_beat, pending_rows, table_bytes, parked_events, parked_event_id, parked_reason;

    IF NOT outbox_home.outbox_is_owned(entry.outbox_table) THEN
      problem_code := 'not_owned';
      problem := format('%s does not belong to %I. Run admin/1_roles.sql for it.', entry.outbox_table, current_user);
    ELSE
      SELECT * INTO problem_code, problem FROM outbox_home.outbox_find_problem(entry.outbox_table);
      pending_rows := outbox_home.outbox_count_pending(entry.outbox_table);
      table_bytes := outbox_home.outbox_table_bytes(entry.outbox_table);

      parked := outbox_home.outbox_parked_table(entry.outbox_table);
      IF parked IS NOT NULL THEN
        -- One statement has one snapshot: an event that is being released counts as parked or as late, never as both.
        EXECUTE format(
          'SELECT * FROM (
             SELECT count(*), (array_agg(event_id ORDER BY first_at, event_id))[1], (array_agg(reason ORDER BY first_at, event_id))[1]
             FROM %s WHERE state = ''parked'') AS parked (events, event_id, reason)
           LEFT JOIN %s($1) ON $2', parked, $name$outbox_home.outbox_polled_until$name$)
        INTO parked_events, parked_event_id, parked_reason, waiting_since, relayed_until
        USING entry.outbox_table, entry.relay IN ('polling', 'unknown');
      ELSIF entry.relay IN ('polling', 'unknown') THEN
        SELECT * INTO waiting_since, relayed_until FROM outbox_home.outbox_polled_until(entry.outbox_table);
      END IF;
    END IF;

    IF entry.relay <> 'polling' THEN
      first_pending := nullif(waiting_since, 'infinity');
      SELECT CASE WHEN count(read_until) = count(*) THEN min(read_until) END,
             CASE WHEN count(beats.newest) = count(*) THEN min(beats.newest) END
      INTO relayed_until, last_beat
      FROM outbox_home.outbox_shards AS shard,
      LATERAL (
        SELECT min(beat_at), max(beat_at), max(acknowledged)
        FROM outbox_home.outbox_heartbeat AS beat
        WHERE beat.slot_name = shard.slot_name AND beat_at <= clock_timestamp()) AS beats (oldest, newest, acknowledged),
      LATERAL (SELECT coalesce(
        greatest(outbox_home.outbox_read_until(shard.slot_name), beats.acknowledged), beats.oldest,
        CASE WHEN entry.relay <> 'unknown' AND entry.relay_since <= clock_timestamp() THEN entry.relay_since END)) AS progress (read_until)
      WHERE shard.outbox_table = entry.outbox_table;
      waiting_since := least(relayed_until, first_pending);
    END IF;

    SELECT min(oldest.committed_at) AS since, min(oldest.committed_at) FILTER (WHERE kind <> 'parked') AS sendable_since,
           max(oldest.event_id::text) FILTER (WHERE kind = 'parked') AS event_id, max(oldest.reason) FILTER (WHERE kind = 'parked') AS reason,
           outbox_home.outbox_count_held(entry.outbox_table, '{parked}'::text[]) AS parked
    INTO held
    FROM unnest('{parked, queued, topic_denied, topic_missing}'::text[]) AS kind, outbox_home.outbox_oldest_held(entry.outbox_table, kind) AS oldest;
    IF held.since IS NOT NULL THEN
      waiting_since := least(waiting_since, held.since);
      relayed_until := least(relayed_until, held.sendable_since);
      parked_events := parked_events + held.parked;
      parked_event_id := coalesce(parked_event_id, held.event_id::uuid);
      parked_reason := coalesce(parked_reason, held.reason);
      IF problem IS NULL THEN
        SELECT * INTO problem_code, problem FROM outbox_home.outbox_held_problem(entry.outbox_table);
      END IF;
    END IF;

    IF problem IS NULL THEN
      SELECT * INTO problem_code, problem FROM outbox_home.outbox_order_problem(entry.outbox_table);
    END IF;

    outbox_table := entry.outbox_table::text;
    relay := entry.relay;
    slot_name := entry.slot_name;
    publication_name := entry.publication_name;
    shards := entry.shards;
    slots := ARRAY(SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = entry.outbox_table ORDER BY shard);
    relay_delay := outbox_home.outbox_age(relayed_until);
    heartbeat_age := outbox_home.outbox_age(last_beat);
    max_event_age := outbox_home.outbox_age(waiting_since);
    possible_gap := entry.possible_gap;
    possible_gap_at := entry.possible_gap_at;
    parked_events_estimated := held.parked > 10000;
    publish_errors := entry.publish_errors;
    last_publish_error := entry.publish_error;
    last_publish_error_at := entry.publish_error_at;
    quarantined_events := entry.quarantined_events;
    RETURN NEXT;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_read_status() IS 'Private: part of outbox_status.';

-- Returns the time that has passed since a timestamp, or 0 if the timestamp is in the future. outbox_read_status uses it
-- for the ages that the view outbox_status shows.
CREATE FUNCTION outbox_age(since timestamptz) RETURNS interval
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN since >= clock_timestamp() THEN interval '0' ELSE clock_timestamp() - since END
$function$;

COMMENT ON FUNCTION outbox_age(timestamp with time zone) IS 'Private: part of outbox_status.';

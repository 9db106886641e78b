-- Sends the next batch of an outbox's running replay. A replay publishes retained events again, and outbox_replay_queue
-- lists the events that it still has to send (see outbox_replay_start). The function returns the number of events that it
-- took off that queue. The caller, usually "outboxctl replay", commits and calls the function again until it returns 0.
--
-- The function takes these steps:
-- 1. It locks the replay's row in outbox_replays. Concurrent callers therefore take turns, and the events stay in order.
-- 2. It takes up to "batch" events off the queue, in the order of the column "position", and checks that the relay can
--    publish them.
-- 3. It hands the events to the relay, by inserting copies of them. Each event gets the header outboxReplayId.
--    If the replay is for one consumer, each event also gets the headers outboxReplayFor and outboxReplayFollowUps.
-- 4. It updates the replay's count of sent events, and marks the replay as completed if the queue is empty.
CREATE FUNCTION outbox_replay_step(batch integer DEFAULT 1000, outbox regclass DEFAULT 'outbox') RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $function$
DECLARE
  replay outbox_home.outbox_replays;
  added jsonb;
  ids uuid[];
  times timestamptz[];
  handed_over integer;
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_replay_step'::text, batch, outbox);
  -- Concurrent callers take turns, which keeps the order.
  SELECT * INTO replay FROM outbox_home.outbox_replays WHERE outbox_table = outbox AND state = 'running' FOR UPDATE;
  IF NOT FOUND THEN
    RETURN 0;
  END IF;
  WITH taken AS (
    DELETE FROM outbox_home.outbox_replay_queue WHERE ctid = ANY (ARRAY(
      SELECT ctid FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox ORDER BY outbox_table, position LIMIT batch))
    RETURNING *)
  SELECT array_agg(id ORDER BY position, id), array_agg(created_at ORDER BY position, id) INTO ids, times FROM taken;
  PERFORM outbox_home.outbox_replay_check_payloads(outbox, ids);

  added := jsonb_strip_nulls(jsonb_build_object(
    'outboxReplayId', replay.id, 'outboxReplayFor', replay.for_consumer, 'outboxReplayFollowUps', replay.follow_ups));
  handed_over := outbox_home.outbox_replay_as_copies(outbox, ids, times, added);

  UPDATE outbox_home.outbox_replays SET sent = sent + handed_over WHERE id = replay.id;
  UPDATE outbox_home.outbox_replays SET state = 'completed', ended_at = clock_timestamp()
  WHERE id = replay.id AND NOT EXISTS (SELECT FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox);
  RETURN coalesce(cardinality(ids), 0);
END
$function$;

COMMENT ON FUNCTION outbox_replay_step(integer, regclass) IS
  'Hands up to `batch` queued events to the relay, in the order of `position`, and returns how many it took off the queue. Commit, and repeat until it returns 0.';

-- Replays rows by inserting pending copies of them, and returns the number of copies.
-- outbox_replay_step calls it. "ids" and "times" hold the ID and the created_at of each row, and "added" holds the headers
-- to add.
--
-- The CDC relay deletes a copy after its delivery, and the polling relay marks it. Reinserting the original row instead
-- would not work, because the acknowledgment of its first delivery could settle it.
--
-- Each copy gets a new row ID. The function generates one UUIDv7, and replaces its last eight hexadecimal digits with a
-- counter. Such consecutive IDs are cheaper to generate and to index than random IDs.
--
-- The relay still publishes the event with the original's IDs and creation time. It reads them from the copy's headers:
-- - __outbox.eventId holds the original's row ID, for the Kafka header eventId.
-- - __outbox.id holds the value for the Kafka header "id". That is also the original's row ID, unless the original has its
--   own header __outbox.id.
-- - __outbox.createdAt holds the original's creation time.
CREATE FUNCTION outbox_replay_as_copies(outbox regclass, ids uuid[], times timestamptz[], added jsonb) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $function$
DECLARE
  columns text;
  copied integer;
  existing bigint;
BEGIN
  SELECT string_agg(quote_ident(attname), ', ') INTO columns FROM pg_attribute
  WHERE attrelid = outbox AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attidentity = ''
    AND attname NOT IN ('id', 'headers', 'created_at', 'published_at', 'transient', 'first_position');
  -- Consecutive UUIDv7 values, which are cheaper than random ones to generate and to index.
  EXECUTE format(
    $sql$INSERT INTO %1$s (%2$s, transient, id, headers)
     SELECT %2$s, $5, ($4 || lpad(to_hex(outbox_number), 8, '0'))::uuid,
            jsonb_build_object('__outbox.id', id) || (headers - 'outboxReplayFor' - 'outboxReplayFollowUps') || $3 || jsonb_build_object(
              '__outbox.eventId', id, '__outbox.createdAt', to_char(created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"'))
     FROM unnest($1, $2) WITH ORDINALITY AS given (id, created_at, outbox_number) JOIN %1$s USING (id, created_at)
     ORDER BY outbox_number$sql$, outbox, columns)
  USING ids, times, added, left(outbox_home.outbox_uuidv7()::text, 28), nullif((outbox_home.outbox_entry(outbox)).relay <> 'polling', false);
  GET DIAGNOSTICS copied = ROW_COUNT;
  -- An original can have been deleted, or a trigger or a rule can have skipped its copy.
  IF copied < cardinality(ids) THEN
    EXECUTE format('SELECT count(*) FROM unnest($1, $2) AS given (id, created_at) JOIN %s USING (id, created_at)', outbox)
    INTO existing USING ids, times;
    IF copied < existing THEN
      PERFORM outbox_home.outbox_refuse_trigger(outbox::text, existing, copied::bigint);
    END IF;
  END IF;
  RETURN copied;
END
$function$;

COMMENT ON FUNCTION outbox_replay_as_copies(regclass, uuid[], timestamp with time zone[], jsonb) IS
  'Private: replays rows by inserting copies of them.';

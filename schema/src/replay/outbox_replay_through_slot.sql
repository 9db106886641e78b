-- Makes the CDC relay publish the given outbox rows again, which is called a replay. Returns the number of rows.
-- outbox_replay_step and outbox_replay_unmarked call it. "ids" and "times" hold the ID and the created_at of each row.
-- "added" holds the headers that mark an event as replayed, such as outboxReplayId.
--
-- The relay publishes only the inserts that it reads from the slot, so each row has to be inserted again:
-- 1. One statement deletes the rows, and reinserts them with the added headers. The INSERT sorts the deleted rows by
--    "position". That sort has to read all its input first, so all rows are deleted before the first is reinserted.
-- 2. An UPDATE gives the rows their original headers back. The relay still publishes the added headers, because it reads
--    the insert from the WAL. The function fails if the UPDATE does not find every row.
--
-- The outbox limits the size of a row's headers. If a row has no room for the added headers (see outbox_replay_fits), step
-- 1 reinserts that row with its original headers only.
--
-- The rows end up as they were, so other transactions see no change. The relay reads ordinary inserts with the original
-- event IDs, so the replay works with every version of the connector.
CREATE FUNCTION outbox_replay_through_slot(outbox regclass, ids uuid[], times timestamptz[], added jsonb) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $function$
DECLARE
  blocker CONSTANT name := (SELECT min(conname) FROM pg_constraint WHERE confrelid = outbox);
  columns text;
  own_headers jsonb[];
  restored integer;
BEGIN
  IF blocker IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'dependent_objects_still_exist',
      MESSAGE = format('Cannot replay rows of %s, because foreign key %I references it.', outbox, blocker),
      HINT = 'Under CDC, a replay deletes and reinserts each row. Drop the foreign key.';
  END IF;
  SELECT string_agg(quote_ident(attname), ', ') INTO columns FROM pg_attribute
  WHERE attrelid = outbox AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attname <> 'headers';

  -- The sort reads all deleted rows before the first insert.
  EXECUTE format(
    'WITH taken AS (
       DELETE FROM %1$s AS event USING unnest($1, $2) AS given (id, created_at)
       WHERE event.id = given.id AND event.created_at = given.created_at RETURNING event.*),
     sent AS (
       INSERT INTO %1$s (%2$s, headers) OVERRIDING SYSTEM VALUE
       SELECT %2$s, CASE WHEN %3$s(aggregate_id, event_type, headers) THEN headers - ''outboxReplayFor'' || $3 ELSE headers END
       FROM taken ORDER BY position)
     SELECT array_agg(id), array_agg(created_at), array_agg(headers) FROM taken',
    outbox, columns, $name$outbox_home.outbox_replay_fits$name$)
  INTO ids, times, own_headers USING ids, times, added;
  EXECUTE format(
    'UPDATE %s AS event SET headers = given.headers FROM unnest($1, $2, $3) AS given (id, created_at, headers)
     WHERE event.id = given.id AND event.created_at = given.created_at', outbox)
  USING ids, times, own_headers;
  GET DIAGNOSTICS restored = ROW_COUNT;
  IF restored <> cardinality(ids) THEN
    PERFORM outbox_home.outbox_refuse_trigger(outbox::text, cardinality(ids)::bigint, restored::bigint);
  END IF;
  RETURN restored;
END
$function$;

COMMENT ON FUNCTION outbox_replay_through_slot(regclass, uuid[], timestamp with time zone[], jsonb) IS
  'Private: replays rows under CDC.';

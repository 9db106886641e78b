-- Replays (publishes again) the outbox rows whose published_at this transaction has set to NULL. outbox_note_unmarked has
-- collected those rows in the table outbox_unmarked. That table has a deferred trigger, which calls this function at
-- commit, once for each collected row. The first call takes all collected rows of the outbox, and the later calls find
-- nothing to do.
--
-- If the slot works, the function deletes and reinserts the rows, so that the relay reads them from the slot again.
-- Afterwards, each row has to be marked, which means that its published_at is set again. Who marks a row depends on the
-- outbox's baseline. The baseline is a value of the column "position", which outbox_baseline returns.
-- - A row above the baseline was written after the slot was created. The housekeeping function outbox_mark_published marks
--   the row once the slot has confirmed this commit.
-- - A row at or below the baseline may be older than the slot, so outbox_mark_published never marks it. This function
--   therefore marks the row itself.
--
-- If the rows cannot be sent through the slot, the outcome depends on the kind of relay in outbox_registry:
-- - The kind "unknown" means that no relay has registered, or that Debezium's PostgresConnector reads the outbox. The
--   function then leaves the rows as they are.
-- - With any other kind, the function turns the rows into fallback rows, which the CDC relay reads from the outbox table
--   instead of from the slot.
CREATE FUNCTION outbox_replay_unmarked() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  outbox CONSTANT regclass := NEW.outbox_table;
  entry outbox_home.outbox_registry;
  positions bigint[];
  ids uuid[];
  times timestamptz[];
  aggregate_ids text[];
BEGIN
  -- The first call of a transaction takes all rows.
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_unmarked WHERE outbox_table = outbox AND position = NEW.position AND id = NEW.id) THEN
    RETURN NULL;
  END IF;
  entry := outbox_home.outbox_entry(outbox);
  EXECUTE format(
    'WITH noted AS (DELETE FROM %s WHERE outbox_table = $1 RETURNING *)
     SELECT array_agg(position) AS positions, array_agg(id) AS ids, array_agg(created_at) AS times, array_agg(aggregate_id) AS aggregate_ids
     FROM noted, LATERAL (
       SELECT aggregate_id, published_at FROM %s WHERE (id, created_at, position) = (noted.id, noted.created_at, noted.position) OFFSET 0) AS event
     WHERE published_at IS NULL', $name$outbox_home.outbox_unmarked$name$, outbox)
  INTO positions, ids, times, aggregate_ids USING outbox;

  IF current_setting('outbox.test_healing', true) = 'on' THEN
    -- A relay that heals would take a reinserted row for one that it has already read from the table.
    PERFORM outbox_home.outbox_replay_as_copies(
      outbox, array_agg(id ORDER BY position), array_agg(created_at ORDER BY position),
      jsonb_build_object('outboxReplayId', outbox_home.outbox_uuidv7()))
    FROM unnest(positions, ids, times) AS given (position, id, created_at);
    EXECUTE format('UPDATE %s SET published_at = now() WHERE id = ANY ($1) AND published_at IS NULL', outbox) USING ids;
  ELSIF outbox_home.outbox_replay_obstacle(outbox) IS NULL THEN
    PERFORM outbox_home.outbox_replay_through_slot(
      outbox, ids, times, jsonb_build_object('outboxReplayId', outbox_home.outbox_uuidv7()));
    -- outbox_mark_published marks the others once the slot has confirmed this commit, but never a row that is older than the slot.
    EXECUTE format('UPDATE %s SET published_at = now() WHERE id = ANY ($1) AND published_at IS NULL AND position <= $2', outbox)
    USING ids, outbox_home.outbox_baseline(outbox, entry.slot_name::name, entry.publication_name::name, entry.shards);
  ELSIF entry.relay <> 'unknown' THEN
    PERFORM outbox_home.outbox_flag_fallback(outbox, positions, ids, aggregate_ids, true);
  END IF;
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_replay_unmarked() IS 'Private: replays the collected rows at commit.';

-- Publishes the rows again whose published_at this transaction has set to NULL, and which are listed in outbox_unmarked.
-- The trigger runs at commit, once for each listed row. The first call handles all rows of the outbox, so the later calls
-- find nothing to do. Rows that are older than the slot are marked as published here, because outbox_mark_published never
-- marks such rows. outbox_mark_published marks the other replayed rows once the slot has confirmed this commit.
CREATE FUNCTION outbox_replay_unmarked() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  outbox CONSTANT regclass := NEW.outbox_table;
  entry outbox_home.outbox_registry;
  unmarked record;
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
  INTO unmarked USING outbox;

  IF outbox_home.outbox_replay_obstacle(outbox) IS NULL THEN
    PERFORM outbox_home.outbox_replay_through_slot(
      outbox, unmarked.ids, unmarked.times, jsonb_build_object('outboxReplayId', outbox_home.outbox_uuidv7()));
    -- outbox_mark_published marks the others once the slot has confirmed this commit, but never a row that is older than the slot.
    EXECUTE format('UPDATE %s SET published_at = now() WHERE id = ANY ($1) AND published_at IS NULL AND position <= $2', outbox)
    USING unmarked.ids, outbox_home.outbox_baseline(outbox, entry.slot_name::name, entry.publication_name::name, entry.shards);
  ELSIF entry.relay <> 'unknown' THEN
    PERFORM outbox_home.outbox_flag_fallback(outbox, unmarked.positions, unmarked.ids, unmarked.aggregate_ids, true);
  END IF;
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_replay_unmarked() IS 'Private: replays the collected rows at commit.';

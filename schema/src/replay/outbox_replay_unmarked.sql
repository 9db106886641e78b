-- Replays (publishes again) the outbox rows whose published_at this transaction has set to NULL. outbox_note_unmarked has
-- collected those rows in the table outbox_unmarked. That table has a deferred trigger, which calls this function at
-- commit, once for each collected row. The first call takes all collected rows of the outbox, and the later calls find
-- nothing to do.
--
-- The CDC relay has passed the position of such a row, so the function inserts a copy of it, and marks the row again.
CREATE FUNCTION outbox_replay_unmarked() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  outbox CONSTANT regclass := NEW.outbox_table;
  ids uuid[];
  times timestamptz[];
BEGIN
  -- The first call of a transaction takes all rows.
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_unmarked WHERE outbox_table = outbox AND position = NEW.position AND id = NEW.id) THEN
    RETURN NULL;
  END IF;
  EXECUTE format(
    'WITH noted AS (DELETE FROM %s WHERE outbox_table = $1 RETURNING *)
     SELECT array_agg(id ORDER BY position) AS ids, array_agg(created_at ORDER BY position) AS times
     FROM noted, LATERAL (
       SELECT published_at FROM %s WHERE (id, created_at, position) = (noted.id, noted.created_at, noted.position) OFFSET 0) AS event
     WHERE published_at IS NULL', $name$outbox_home.outbox_unmarked$name$, outbox)
  INTO ids, times USING outbox;
  PERFORM outbox_home.outbox_replay_as_copies(outbox, ids, times, jsonb_build_object('outboxReplayId', outbox_home.outbox_uuidv7()));
  PERFORM set_config('outbox.marking', 'on', true);
  -- In a partitioned outbox, another pending row can have the same ID.
  EXECUTE format(
    'UPDATE %s SET published_at = clock_timestamp()
     WHERE id = ANY ($1) AND published_at IS NULL AND ((id, created_at) IN (SELECT * FROM unnest($1, $2))) IS TRUE', outbox)
  USING ids, times;
  PERFORM set_config('outbox.marking', '', true);
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_replay_unmarked() IS 'Private: replays the collected rows at commit.';

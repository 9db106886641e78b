-- Sets published_at of the retained rows that the CDC relay has published, and returns their number. Setting this column is
-- called marking. A retained row is an event that stays in the outbox table after it has been published. Housekeeping jobs
-- call this function regularly, because outbox_cleanup deletes only marked rows.
--
-- Marking a row takes two calls. Each call records up to "batch" unmarked rows in the table outbox_marks. A later call
-- marks those rows once the slot shows that they have been published. outbox_mark_rows, below, does that work.
--
-- Nothing is marked in these cases:
-- - The outbox is polled. The polling relay marks its rows itself.
-- - The outbox's entry in outbox_marks is stale, so that rows could be marked although they have never reached the slot.
--   outbox_discard_stale_marks detects this case, and deletes the entry.
-- - The relay has not yet shown that it still receives the outbox's inserts. outbox_marks_await_read, below, detects this
--   case.
CREATE FUNCTION outbox_mark_published(
  batch integer DEFAULT 10000, outbox regclass DEFAULT 'outbox',
  slot name DEFAULT NULL, publication name DEFAULT NULL, shards integer DEFAULT NULL) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
BEGIN
  IF entry.relay = 'polling' THEN
    RAISE WARNING 'outbox_mark_published: nothing is marked, because the polling relay of % marks its rows itself.', outbox;
    RETURN 0;
  ELSIF outbox_home.outbox_discard_stale_marks(outbox) OR outbox_home.outbox_marks_await_read(outbox) THEN
    RETURN 0;
  END IF;
  RETURN outbox_home.outbox_mark_rows(
    batch, outbox, coalesce(slot, entry.slot_name::name, 'outbox'), coalesce(publication, entry.publication_name::name, 'outbox'),
    coalesce(shards, entry.shards, 1));
END
$function$;

COMMENT ON FUNCTION outbox_mark_published(integer, regclass, name, name, integer) IS
  'Sets published_at of the retained rows that the previous call recorded, if the slot has confirmed them, and records up to `batch` more. Returns how many it marked, and logs a warning if it cannot mark. It does nothing for a polled outbox. Slot, publication and shards default to the registered ones.';

-- Returns whether outbox_mark_published has to wait before it marks the rows that its previous call recorded. Marking has
-- to wait until the CDC relay has read a row or probe of this outbox that is newer than the recorded rows. Such a read
-- shows that the outbox's inserts still arrive through the slot. A probe is a test row that the relay inserts for this
-- purpose, and never publishes.
--
-- On a standby, this function returns false, so that outbox_mark_published goes on to its first write. That write fails
-- with the error for a read-only transaction. The failure is intended, because job schedulers recognize a standby by that
-- error.
CREATE FUNCTION outbox_marks_await_read(outbox regclass) RETURNS boolean
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  -- On a standby, the caller's first write then fails as read-only, which schedulers recognize.
  SELECT NOT pg_is_in_recovery() AND EXISTS (
    SELECT FROM outbox_home.outbox_marks AS mark
    JOIN outbox_home.outbox_shards AS shard USING (outbox_table)
    JOIN outbox_home.outbox_reads AS reads ON reads.outbox_table = outbox AND reads.slot_name = shard.slot_name
    JOIN outbox_home.outbox_slots AS known ON known.slot_name = shard.slot_name AND known.relay_lsn = reads.relay_lsn
    WHERE mark.outbox_table = outbox AND mark.noted_lsn > reads.read_lsn AND mark.noted_lsn <= pg_current_wal_insert_lsn()
      AND outbox_home.outbox_slot_skip(shard.slot_name) IS NULL)
  AND outbox_home.outbox_relay_obstacle(outbox, NULL::name, NULL::name, NULL::integer) IS NULL
$function$;

COMMENT ON FUNCTION outbox_marks_await_read(regclass) IS
  'Private: whether OutboxCdcSource has yet to read a row or probe that is newer than the rows waiting to be marked.';

-- Marks rows as published for outbox_mark_published, and returns their number. A row can be marked once the slot has
-- confirmed the LSN of the row's commit, but a row does not record that LSN. Marking a row therefore takes two calls. The
-- first call stores a "note", which consists of the visible rows and of the LSN at the end of the WAL. The LSN is read
-- after the rows, so all these rows have committed before it. A later call marks the noted rows once the slot has confirmed
-- the noted LSN. See docs/development/rationale.md#why-does-outbox_mark_published-need-two-calls.
--
-- Rows that were committed before the slot was created have never reached the slot, and must not be marked. The "baseline"
-- excludes them. It is a value of the outbox's column "position", chosen so that every row with a higher value has reached
-- the slot. The function notes only rows above the baseline. The outbox's row in outbox_marks stores both the note and the
-- baseline.
--
-- The function takes these steps:
--
-- 1. If the slot or the publication cannot deliver events, the function deletes the note and the baseline, logs a warning
--    and returns 0.
-- 2. If no baseline is stored for this server, slot, publication and number of shards, the function stores one and returns
--    0.
-- 3. It locks the outbox's row in outbox_marks. If a concurrent call has that lock, the function returns 0 and leaves the
--    work to that call.
-- 4. It checks the noted LSN. An LSN beyond the current end of the WAL comes from another server or timeline ("another
--    history"), so the function ignores the note and continues with step 6. For any other note, the function returns 0
--    unless the slot has confirmed the noted LSN.
-- 5. It marks the noted rows, except those whose events are in outbox_held, because those events have not been published.
--    The relay stores an event in outbox_held before it lets the slot advance past the event. The function reads
--    outbox_held only after step 4 has read the slot's confirmed LSN, so it sees every held event that the slot has passed.
-- 6. It notes the next batch of unpublished rows above the baseline. It reads the end of the WAL in a separate, later
--    statement, so that the LSN is read after the snapshot in which those rows were visible.
CREATE FUNCTION outbox_mark_rows(batch integer DEFAULT 10000, outbox regclass DEFAULT 'outbox', slot name DEFAULT 'outbox', publication name DEFAULT 'outbox', shards integer DEFAULT 1)
RETURNS integer
LANGUAGE plpgsql
SET enable_seqscan = off
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  is_not_held CONSTANT text := pg_catalog.format(
    'AND NOT EXISTS (SELECT FROM outbox_held AS held WHERE held.event_id = event.id AND held.outbox_table OPERATOR(pg_catalog.=) %L::regclass OFFSET 0)', outbox);
  obstacle text;
  state record;
  confirmed boolean;
  marked integer := 0;
  visible bigint[];
  not_held text;
BEGIN
  PERFORM outbox_check_arguments('outbox_mark_published', batch, outbox);
  IF pg_catalog.pg_current_xact_id_if_assigned() IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'active_sql_transaction',
      MESSAGE = 'outbox_mark_published: expected a transaction that has written nothing yet, found one that has.',
      HINT = 'Call it in a separate transaction. Otherwise the rows that this one has written would be recorded before they are committed.';
  END IF;
  obstacle := outbox_relay_obstacle(outbox, slot, publication, shards);
  IF obstacle IS NOT NULL THEN
    DELETE FROM outbox_marks AS mark
    WHERE mark.outbox_table OPERATOR(pg_catalog.=) outbox
      AND mark.slot_name = slot AND mark.shards = outbox_mark_rows.shards;
    RAISE WARNING 'outbox_mark_published: nothing is marked, because %.', obstacle;
    RETURN 0;
  END IF;

  IF outbox_baseline(outbox, slot, publication, shards) IS NULL THEN
    PERFORM outbox_start_marks(outbox, slot, publication, shards);
    RETURN 0;
  END IF;
  SELECT * INTO state FROM outbox_marks AS mark
  WHERE mark.outbox_table OPERATOR(pg_catalog.=) outbox FOR UPDATE SKIP LOCKED;
  IF NOT FOUND THEN
    RETURN 0; -- another call is at it
  END IF;

  -- An LSN that lies ahead is one of another history: the note says nothing here.
  IF state.noted_lsn <= pg_catalog.pg_current_wal_insert_lsn() THEN
    confirmed := outbox_confirmed(slot, shards) >= state.noted_lsn;
    IF confirmed IS NOT TRUE THEN
      RETURN 0;
    END IF;
    -- Only now: an event is held before the slot passes it.
    not_held := CASE WHEN pg_catalog.pg_relation_size('outbox_held') > 0 THEN is_not_held END;
    PERFORM pg_catalog.set_config('outbox.marking', 'on', true);
    EXECUTE pg_catalog.format(
      'UPDATE %1$s SET published_at = pg_catalog.clock_timestamp()
       WHERE published_at IS NULL AND position = ANY (ARRAY(
         SELECT position FROM %1$s AS event
         WHERE published_at IS NULL AND position = ANY ($1) %2$s
         ORDER BY position
         FOR NO KEY UPDATE SKIP LOCKED))', outbox, not_held)
    USING state.noted_positions;
    GET DIAGNOSTICS marked = ROW_COUNT;
    PERFORM pg_catalog.set_config('outbox.marking', '', true);
  END IF;

  EXECUTE pg_catalog.format(
    'SELECT pg_catalog.array_agg(position) FROM (
       SELECT position FROM %s AS event
       WHERE published_at IS NULL AND position > $1 %s
       ORDER BY position LIMIT $2) AS visible',
    outbox, CASE WHEN pg_catalog.pg_relation_size('outbox_held') > 0 THEN is_not_held END)
  INTO visible
  USING state.baseline, batch;
  -- A statement of its own: the LSN has to be read after the snapshot.
  UPDATE outbox_marks AS mark
  SET noted_positions = visible,
      noted_lsn = CASE WHEN visible IS NOT NULL THEN pg_catalog.pg_current_wal_insert_lsn() END
  WHERE mark.outbox_table OPERATOR(pg_catalog.=) outbox;
  RETURN marked;
END
$function$;

COMMENT ON FUNCTION outbox_mark_rows(integer, regclass, name, name, integer) IS
  'Private: part of outbox_mark_published.';

-- Changes the number of shards of an outbox, and returns the LSN at which the new connectors continue.
--
-- Each shard has its own publication, slot and connector. An operator first creates the new publications and slots, while
-- the old connectors keep running. The operator then waits until the old slots have confirmed all the WAL before the start
-- of the new slots. Only then does the operator stop the old connectors, call this function, and start the new connectors.
--
-- With this order, every event is either delivered already or available in a new slot. Events stay in order, because the
-- old connectors have stopped before any new connector starts. The change therefore needs no lock on the outbox: no writer
-- waits, and only delivery pauses. See docs/development/rationale.md#how-can-the-number-of-shards-change-without-a-lock.
--
-- 1. The function fails if outbox_change_obstacle reports that a precondition is not met, for example because the old slots
--    have not confirmed enough WAL yet.
-- 2. It advances the new slots to the LSN that all old slots have confirmed. The fastest old shards may have delivered
--    events beyond that LSN, and the new shards deliver those events again.
-- 3. It transfers the outbox's row in outbox_marks to the new shards. In that row, the housekeeping function
--    outbox_mark_published notes the RETAINED rows that it will mark as published once the slots have confirmed them. What
--    is noted stays true with the new slots, because no event is skipped: the old shards have published the events before
--    the LSN of step 2, and the new shards publish the later events.
-- 4. It registers the new number of shards, by calling outbox_create.
CREATE FUNCTION outbox_change_shards(
  old_shards integer, new_shards integer, outbox regclass DEFAULT 'outbox',
  slot name DEFAULT 'outbox', publication name DEFAULT 'outbox'
) RETURNS pg_lsn
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  obstacle text;
  reached pg_lsn;
  schema_name text;
  table_name text;
BEGIN
  PERFORM outbox_check_arguments('outbox_change_shards', 1, outbox);
  obstacle := outbox_change_obstacle(old_shards, new_shards, outbox, slot, publication);
  IF obstacle IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = pg_catalog.format('outbox_change_shards: the shards of %s were not changed, because %s.', outbox, obstacle),
      HINT = 'See docs/operations/sharding.md#changing-the-number-of-shards. Nothing has been changed.';
  END IF;

  -- What the fastest old shards have delivered beyond that is delivered once more.
  reached := outbox_confirmed(slot, old_shards);
  PERFORM pg_catalog.pg_replication_slot_advance(s.slot_name, reached)
  FROM pg_catalog.generate_series(0, new_shards - 1) AS shard
  JOIN pg_catalog.pg_replication_slots AS s ON s.slot_name = outbox_shard_name(slot::text, new_shards, shard)
  WHERE s.confirmed_flush_lsn < reached;

  -- What is noted stays true: a row before that LSN is published by an old shard, another one by a new.
  UPDATE outbox_marks AS mark
  SET shards = new_shards, publication_entry = outbox_publication_entry(outbox, publication, new_shards)
  WHERE mark.outbox_table OPERATOR(pg_catalog.=) outbox AND outbox_baseline(outbox, slot, publication, old_shards) IS NOT NULL;
  SELECT n.nspname, c.relname INTO STRICT schema_name, table_name
  FROM pg_catalog.pg_class AS c JOIN pg_catalog.pg_namespace AS n ON n.oid = c.relnamespace
  WHERE c.oid OPERATOR(pg_catalog.=) outbox;
  PERFORM outbox_create(schema_name, table_name, slot::text, publication::text, new_shards);
  RETURN reached;
END
$function$;

COMMENT ON FUNCTION outbox_change_shards(integer, integer, regclass, name, name) IS
  'Registers the new shard count, advances the new slots to the LSN that the old ones have confirmed, and returns that LSN. First create the new publications and slots, and stop the old connectors.';

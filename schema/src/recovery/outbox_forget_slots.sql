-- Records that slots are retired, which means that they are dropped on purpose and writers do not rely on them. The script
-- recovery/retire_slot.sql calls it after moving the slots' undelivered events into the outbox tables, in the transaction
-- that drops the slots.
--
-- 1. It fails if another session has made writers rely on one of the slots again.
-- 2. It marks the RETAINED rows that the slots have delivered as published. It selects the rows that the slots saw by the
--    column "position". The range begins above the outbox's baseline, the position above which the slots have seen every
--    row. It ends at retired_after, the last position before the retirement began. A row in that range has been delivered
--    unless it is listed in outbox_fallback or outbox_held. The script has already listed the rows that the slots still
--    held in outbox_fallback.
-- 3. It restores the safety copies of lost events, deletes the other copies, and deletes the stored state of the slots.
-- 4. It records the LSN and the time of the retirement in outbox_retirements.
CREATE FUNCTION outbox_forget_slots(slots text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry outbox_home.outbox_registry;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry
    WHERE outbox_table IN (
      SELECT outbox_table FROM outbox_home.outbox_shards
      WHERE slot_name = ANY (slots) AND outbox_home.outbox_is_published(outbox_table, publication_name))
  LOOP
    IF entry.retired_after IS NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('The writers of %s rely on slot "%s" again. The slot was not changed.', entry.outbox_table, entry.slot_name),
        HINT = 'Another session ran admin/3_slot.sql or added an outbox. Run this file again.';
    END IF;
    -- The slots have delivered the retained rows that they saw and no longer hold.
    IF entry.relay = 'cdc' THEN
      EXECUTE format(
        'UPDATE %s AS event SET published_at = now()
         WHERE published_at IS NULL AND position > $1 AND position <= $2
           AND NOT EXISTS (SELECT FROM %s WHERE (outbox_table, position, id) = ($3, event.position, event.id))
           AND NOT EXISTS (SELECT FROM %s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $3))',
        entry.outbox_table, $name$outbox_home.outbox_fallback$name$, $name$outbox_home.outbox_held$name$)
      USING outbox_home.outbox_baseline(entry.outbox_table, entry.slot_name::name, entry.publication_name::name, entry.shards),
            entry.retired_after, entry.outbox_table;
    END IF;
    DELETE FROM outbox_home.outbox_marks WHERE outbox_table = entry.outbox_table;
  END LOOP;
  PERFORM outbox_home.outbox_end_copying(slot) FROM unnest(slots) AS slot;
  DELETE FROM outbox_home.outbox_slots WHERE slot_name = ANY (slots);
  INSERT INTO outbox_home.outbox_retirements (slot_name, wal_end, retired_at)
  SELECT slot, pg_current_wal_insert_lsn(), clock_timestamp() FROM unnest(slots) AS slot
  ON CONFLICT (slot_name) DO UPDATE SET wal_end = excluded.wal_end, retired_at = excluded.retired_at;
END
$function$;

COMMENT ON FUNCTION outbox_forget_slots(text[]) IS 'Private: part of the files in recovery/.';

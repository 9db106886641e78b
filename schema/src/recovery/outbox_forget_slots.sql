-- Records that slots are retired. To retire a slot is to drop it on purpose, so that the outbox's events are kept in the
-- outbox table instead. The script recovery/retire_slot.sql first makes the writers leave new events in the outbox tables.
-- It then copies the slots' undelivered events into those tables as "fallback rows", which a relay later publishes from the
-- table. Finally, it calls this function in the transaction that drops the slots.
--
-- The function takes these steps:
--
-- 1. It fails if another session has cancelled the retirement in the meantime. After a cancellation, writers rely on one of
--    the slots again to deliver their events.
-- 2. It sets published_at on the retained rows that the slots have delivered, as explained below. A retained row is one
--    that stays in the outbox table after its delivery.
-- 3. It turns the copies of lost events in outbox_copies into fallback rows, and deletes the other copies. An event is lost
--    if the slots can no longer deliver it, and are not known to have delivered it.
-- 4. It deletes the stored state of the slots.
-- 5. It records the LSN and the time of the retirement in outbox_retirements.
--
-- Step 2 considers only the rows whose inserts the slots have seen. It selects those rows by two bounds on the column
-- "position":
--
-- - The position must be above the outbox's baseline. The baseline is a stored position above which every row was written
--   after the slots were created.
-- - The position must be at most outbox_registry.retired_after, which is the last position before the retirement began.
--
-- Step 2 skips two kinds of row in that range, because they have not been delivered:
--
-- - Rows whose events a slot still holds. The script has listed these rows in outbox_fallback.
-- - Rows whose events wait in outbox_held, the table of the events that the CDC relay could not send yet.
--
-- All other rows in the range have been delivered.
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

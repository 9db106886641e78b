-- Returns whether a slot has skipped WAL, and records the consequences if it has. The column outbox_slots.relay_lsn holds
-- the highest LSN that the relay has confirmed. If the slot's position is ahead of that LSN, the slot has skipped WAL. That
-- happens when the slot is recreated, or advanced by another program. Functions that rely on the slot's position, such as
-- outbox_cdc_confirm, call this function first.
--
-- If the slot has skipped WAL, the function takes these steps:
-- 1. It records a possible gap, unless safety copies cover the skipped events (see outbox_record_gap).
-- 2. It clears relay_lsn, so that the same skip is not reported again.
-- 3. For each outbox that uses the slot, it deletes the outbox's entry from the table outbox_marks. The housekeeping
--    function outbox_mark_published uses that entry to decide which events were read from the slot, and so may be marked as
--    published. If the entry stayed after a skip, outbox_mark_published could mark events that the relay has never read.
CREATE FUNCTION outbox_note_slot_skip(slot text) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  skip text;
BEGIN
  IF outbox_home.outbox_slot_skip(slot) IS NOT NULL THEN
    PERFORM FROM outbox_home.outbox_slots WHERE slot_name = slot FOR UPDATE;
    skip := outbox_home.outbox_slot_skip(slot);
  END IF;
  IF skip IS NOT NULL THEN
    PERFORM outbox_home.outbox_record_gap(slot, skip, true);
    UPDATE outbox_home.outbox_slots SET relay_lsn = NULL WHERE slot_name = slot;
    DELETE FROM outbox_home.outbox_marks
    WHERE outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_shards WHERE slot_name = slot);
  END IF;
  RETURN skip IS NOT NULL;
END
$function$;

COMMENT ON FUNCTION outbox_note_slot_skip(text) IS
  'Private: if the slot has skipped WAL, records the gap and discards what outbox_mark_published knew.';

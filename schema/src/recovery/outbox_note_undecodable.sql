-- Records a "possible gap" for a slot that contains undecodable changes. A possible gap is a warning to the operator that
-- some events may never reach Kafka. Up to PostgreSQL 17, decoding fails at a change that was written while the slot's
-- publication did not exist. The script recovery/repair_slot.sql calls this function, and then skips such changes.
--
-- The function also discards two pieces of stored state, which would be wrong once the script has advanced the slot:
-- - It clears outbox_slots.relay_lsn, the highest LSN that the relay has confirmed to the slot. The script advances the
--   slot without the relay, so the slot's position would not match that LSN.
-- - It deletes the entries of the slot's outboxes from outbox_marks. While an outbox has such an entry, the housekeeping
--   function outbox_mark_published marks an event as published once the slot has passed the event's commit. It would then
--   also mark the skipped events, which were never published.
CREATE FUNCTION outbox_note_undecodable(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_record_gap(
    slot, format('slot "%s" was undecodable, and recovery skipped the changes that were written without its publication', slot), true);
  UPDATE outbox_home.outbox_slots SET relay_lsn = NULL WHERE slot_name = slot;
  DELETE FROM outbox_home.outbox_marks
  WHERE outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_shards WHERE slot_name = slot);
$function$;

COMMENT ON FUNCTION outbox_note_undecodable(text) IS 'Private: part of the files in recovery/.';

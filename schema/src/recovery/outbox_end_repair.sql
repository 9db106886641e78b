-- Records the result of repairing a slot. The script recovery/repair_slot.sql calls this function as its last step. By
-- then, the slot either can be decoded or is gone. outbox_begin_retirement, which prepares a slot for being dropped on
-- purpose, also calls this function if it finds that the slot is already gone.
--
-- - If the slot is gone, the function records a "possible gap", which is a warning that some events may never reach Kafka.
--   It does not restore the slot's undelivered events from their copies in outbox_copies, because admin/3_slot.sql does
--   that later, in batches.
-- - If the slot exists, the function records that the slot can be decoded with "publication", and that its repair has
--   ended. The function also records a possible gap if the slot has moved past WAL that the connector had not read.
--
-- The function can also delete the "marks" of the slot's outboxes. An outbox's marks are its entry in outbox_marks, which
-- shows which of the outbox's rows have reached the slot. Without that entry, outbox_resend assumes that no
-- row has reached the slot, and sends all unpublished rows again. The entry is deleted in two cases:
--
-- - The slot is gone.
-- - The outbox's relay is not OutboxCdcSource. Only that connector records how far it has read. With another relay, someone
--   could have recreated the slot by hand without leaving a trace, so the entry cannot be trusted.
CREATE FUNCTION outbox_end_repair(slot text, publication text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  is_gone CONSTANT boolean := NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot);
BEGIN
  IF is_gone THEN
    PERFORM outbox_home.outbox_note_slot_gone(slot::name, 1); -- admin/3_slot.sql restores the copies, in batches
  ELSE
    PERFORM outbox_home.outbox_note_slot_skip(slot);
    INSERT INTO outbox_home.outbox_slots (slot_name, decodable_with)
    VALUES (slot, (SELECT oid FROM pg_publication WHERE pubname = publication))
    ON CONFLICT (slot_name) DO UPDATE SET decodable_with = excluded.decodable_with, undecodable_at = NULL, in_repair = false;
  END IF;
  -- Without OutboxCdcSource, nothing shows that a slot was recreated by hand. With no marks, every unpublished row is resent.
  DELETE FROM outbox_home.outbox_marks
  WHERE outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_shards WHERE slot_name = slot AND (is_gone OR relay <> 'cdc'));
END
$function$;

COMMENT ON FUNCTION outbox_end_repair(text, text) IS 'Private: part of the files in recovery/.';

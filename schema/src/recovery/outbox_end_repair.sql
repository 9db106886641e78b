-- Records the result of a repair, after which the slot is either decodable or gone. If the slot is gone, or its relay is
-- not OutboxCdcSource, the function also deletes the outbox's entry in outbox_marks, which says which rows the slot has
-- seen. Without OutboxCdcSource, nothing would show that the slot had been recreated by hand. Once the entry is deleted,
-- outbox_resend sends every unpublished row again.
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

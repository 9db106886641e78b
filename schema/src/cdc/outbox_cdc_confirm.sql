-- Records in outbox_slots.relay_lsn that the relay is about to confirm an LSN to its slot. OutboxCdcSource and outboxctl
-- spill must call this function before each confirmation.
--
-- As long as only these two callers advance the slot, the slot's confirmed position is never ahead of relay_lsn. If the
-- slot is ahead, another program is assumed to have recreated or advanced it, so the slot has skipped events. Updating
-- relay_lsn would hide such a skip. This function therefore first calls outbox_note_slot_skip, which checks for a skip and
-- records the loss of events.
CREATE FUNCTION outbox_cdc_confirm(slot text, lsn pg_lsn) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_note_slot_skip(slot);
  UPDATE outbox_home.outbox_slots
  SET relay_lsn = greatest(relay_lsn, lsn, (SELECT confirmed_flush_lsn FROM pg_replication_slots AS s WHERE s.slot_name = slot))
  WHERE slot_name = slot AND (relay_lsn >= lsn) IS NOT TRUE;
$function$;

COMMENT ON FUNCTION outbox_cdc_confirm(text, pg_lsn) IS
  'Private: OutboxCdcSource calls it before it confirms an LSN to the slot.';

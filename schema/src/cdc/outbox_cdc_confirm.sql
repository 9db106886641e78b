-- Records in outbox_slots.relay_lsn that the relay is about to confirm an LSN to its slot. OutboxCdcSource and outboxctl
-- spill must call it before each confirmation, because a slot that is ahead of relay_lsn is taken to have skipped WAL. If
-- the slot is already ahead of relay_lsn, the function first handles that as a loss of events (see outbox_note_slot_skip).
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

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

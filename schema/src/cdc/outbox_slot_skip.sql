-- Detects that a slot has moved beyond outbox_slots.relay_lsn, the highest LSN that the relay has confirmed. The relay
-- updates relay_lsn first, and then confirms the LSN to the slot. This function reads the two in the opposite order, so
-- that it cannot mistake a concurrent confirmation for skipped WAL.
CREATE FUNCTION outbox_slot_skip(slot text) RETURNS text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  confirmed CONSTANT pg_lsn := (
    SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot AND database = current_database());
BEGIN
  RETURN (
    SELECT format('slot "%s" is at %s, but the connector had confirmed only %s: it was recreated or advanced', slot, confirmed, relay_lsn)
    FROM outbox_home.outbox_slots WHERE slot_name = slot AND confirmed > relay_lsn);
END
$function$;

COMMENT ON FUNCTION outbox_slot_skip(text) IS
  'Private: describes how the slot has moved without OutboxCdcSource, or NULL.';

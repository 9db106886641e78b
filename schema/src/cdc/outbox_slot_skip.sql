-- Returns a message if a slot has skipped WAL, and NULL if it has not. The column outbox_slots.relay_lsn holds the highest
-- LSN that the relay has confirmed. A slot has skipped WAL if its confirmed_flush_lsn is ahead of relay_lsn. That happens
-- when the slot is recreated, or advanced by another program. This function changes nothing. The view outbox_status shows
-- the message, and outbox_note_slot_skip records the consequences of the skip, such as a warning that events may be
-- missing.
--
-- The relay may confirm an LSN while this function runs. The relay updates relay_lsn first, and then confirms the LSN to
-- the slot. This function reads in the opposite order: the slot first, and relay_lsn second. If it sees the slot's new
-- position, it therefore also sees the new relay_lsn, and does not mistake the confirmation for skipped WAL.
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

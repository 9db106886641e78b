-- Records that PostgreSQL has failed to decode a slot from its current position, confirmed_flush_lsn. OutboxCdcSource calls
-- it after such a failure. While the slot stays at that position, outbox_slot_check reports slot_undecodable, so the
-- connector reads the outboxes from their tables and replaces the slot.
CREATE FUNCTION outbox_cdc_undecodable(slot text) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots AS known SET undecodable_at = s.confirmed_flush_lsn
  FROM pg_replication_slots AS s WHERE s.slot_name = slot AND known.slot_name = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_undecodable(text) IS
  'Private: records that decoding from the slot''s position has failed.';

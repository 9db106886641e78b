-- Records how far a spill has read a slot, before the spill confirms that LSN to the slot. The function locks the slot's
-- row in outbox_spills, and then checks that the spill still holds the slot. If a connector had taken the
-- slot back, that connector would not notice the newly spilled changes.
--
-- outbox_reads records what the connector has read from each outbox. Such a row applies only while its relay_lsn, the
-- highest confirmed LSN, equals that in outbox_slots. A spill does not change what the
-- connector has read, so the function updates relay_lsn in both tables.
CREATE FUNCTION outbox_cdc_spill_confirm(slot text, sender integer, lsn pg_lsn, end_lsn bigint, transaction_id bigint, micros bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  previous pg_lsn;
BEGIN
  UPDATE outbox_home.outbox_spills SET last_lsn = end_lsn, last_transaction = transaction_id, last_micros = micros WHERE slot_name = slot;
  -- With that row locked: a connector that has the slot again would not notice the new changes.
  IF NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot AND active_pid = sender) THEN
    RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('The spill has lost its connection to slot "%s". No event is lost.', slot),
      HINT = 'Run it again.';
  END IF;
  PERFORM outbox_home.outbox_note_slot_skip(slot);
  SELECT relay_lsn INTO previous FROM outbox_home.outbox_slots WHERE slot_name = slot FOR UPDATE;
  PERFORM outbox_home.outbox_cdc_confirm(slot, lsn);
  -- What the connector has read stays true.
  UPDATE outbox_home.outbox_reads AS reads SET relay_lsn = known.relay_lsn FROM outbox_home.outbox_slots AS known
  WHERE reads.slot_name = slot AND known.slot_name = slot AND reads.relay_lsn = previous;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_spill_confirm(text, integer, pg_lsn, bigint, bigint, bigint) IS
  'Private: outbox_cdc_confirm for a spill, with the last transaction that has been spilled.';

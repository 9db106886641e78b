-- Records how far "outboxctl spill" has read a slot. The command calls this function at the end of each transaction in
-- which it stores spilled changes, and afterwards confirms "lsn" to the slot. "sender" is the process ID of the command's
-- WAL sender. "end_lsn", "transaction_id" and "micros" describe the last transaction that the command has read from the
-- slot and spilled. They are its end LSN, its ID and its commit time in microseconds.
--
-- 1. The function stores these three values in the slot's row of outbox_spills, which locks that row.
-- 2. With that row locked, the function checks that the command is still connected to the slot, and fails otherwise. If the
--    command has lost its connection, a connector may already be reading the slot again. That connector would not notice
--    the newly spilled changes.
-- 3. outbox_slots.relay_lsn is the highest LSN that the relay or a spill has confirmed. If the slot is ahead of relay_lsn,
--    the slot was recreated or another program has advanced it, so the function records a possible gap. With or without a
--    gap, the function then raises relay_lsn to "lsn".
-- 4. The table outbox_reads records how far the connector has read each outbox. Each of its rows has a copy of relay_lsn,
--    and is ignored if that copy differs from the original. Step 3 would thus cause the slot's rows to be ignored, although
--    a spill does not change what the connector has read. The function therefore updates each copy that matched before.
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

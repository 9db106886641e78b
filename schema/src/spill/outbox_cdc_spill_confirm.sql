-- Records how far "outboxctl spill" has read a slot. The command reads changes from the slot, and stores them in a table.
-- It calls this function at the end of each transaction in which it stores changes, and afterwards confirms "lsn" to the
-- slot. "sender" is the process ID of the WAL sender through which the command reads the slot. "end_lsn", "transaction_id"
-- and "micros" describe the last transaction that the command has read from the slot and spilled. They are that
-- transaction's end LSN, its ID and its commit time in microseconds.
--
-- The function takes these steps:
-- 1. It stores those three values in the slot's row of outbox_spills. The update locks that row.
-- 2. With that row locked, it checks that the command is still connected to the slot, and fails otherwise. If the command
--    has lost its connection, a connector may already be reading the slot again. That connector would not notice the newly
--    spilled changes.
-- 3. It raises outbox_slots.relay_lsn to "lsn". That column holds the highest LSN that the connector or a spill has
--    confirmed. If the slot is ahead of the column's old value, the slot was recreated or another program has advanced it.
--    In that case, the function first records a possible gap.
-- 4. It keeps the slot's rows in outbox_reads in effect. That table records how far the connector has read each outbox, and
--    a spill does not change what the connector has read. However, each row has its own column relay_lsn, and the row is
--    ignored if that column differs from outbox_slots.relay_lsn. Step 3 has just changed outbox_slots.relay_lsn, so the
--    function writes the new value into each row that had the old value.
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

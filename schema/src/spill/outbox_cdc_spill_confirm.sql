-- Records how far "outboxctl spill" has read a slot. The command calls it at the end of each transaction that stores
-- spilled changes, and afterwards confirms "lsn" to the slot. "sender" is the process ID of the command's WAL sender.
-- "end_lsn", "transaction_id" and "micros" are the end LSN, the ID and the commit time (in microseconds) of the last
-- spilled transaction.
--
-- 1. The function stores the last spilled transaction in the slot's row of outbox_spills, which locks that row.
-- 2. With that row locked, it checks that the command is still connected to the slot, and fails if it is not. A connector
--    might have taken the slot back, and that connector would not notice the newly spilled changes.
-- 3. It records a possible gap if something else has moved the slot. It then raises outbox_slots.relay_lsn, the highest LSN
--    that was confirmed on behalf of the relay, to "lsn".
-- 4. It copies the new relay_lsn to outbox_reads. That table records what the connector has read from each outbox, and a
--    row there applies only while its relay_lsn equals that in outbox_slots. A spill does not change what the connector has
--    read, so those rows must stay valid.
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

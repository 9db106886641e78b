-- Tells "outboxctl spill" which changes it has already moved from a slot into the table outbox_held. All results are NULL
-- if the slot has no row in outbox_spills.
--
-- - "first_place" is the sequence number (outbox_held.place) of the first spilled change that is still waiting for the
--   relay, or NULL if none is waiting.
-- - "end_lsn", "transaction_id" and "micros" are the end LSN, the ID and the commit time (in microseconds) of the last
--   spilled transaction. "end_lsn" is NULL if the stored LSN lies beyond the end of this server's WAL.
--
-- If "is_check" is true, the function also sets outbox_spills.checked_at to the current time. It skips that update if
-- another transaction has locked the row. "outboxctl doctor" reads the column to learn whether "outboxctl spill" has
-- checked the slot recently.
CREATE FUNCTION outbox_cdc_spill_state(slot text, is_check boolean,
  OUT first_place bigint, OUT end_lsn bigint, OUT transaction_id bigint, OUT micros bigint)
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  UPDATE outbox_home.outbox_spills SET checked_at = now()
  WHERE slot_name = (SELECT slot_name FROM outbox_home.outbox_spills WHERE slot_name = slot AND is_check FOR UPDATE SKIP LOCKED);
  SELECT outbox_home.outbox_first_spilled(slot),
         CASE WHEN last_lsn <= pg_current_wal_insert_lsn() - '0/0' THEN last_lsn END, last_transaction, last_micros
  FROM outbox_home.outbox_spills WHERE slot_name = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_spill_state(text, boolean) IS
  'Private: the first spilled event of a slot, and the last spilled transaction.';

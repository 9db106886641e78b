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

-- Records that the relay is about to confirm an LSN to its slot, so that the baselines stay valid. A baseline that the slot
-- has already passed is left as it is, because another program has moved the slot.
--
-- The commit is flushed, and so are all earlier commits. The relay therefore also calls this function with NULL, before it
-- sends rows that it has read from a table. A writer may have committed those rows asynchronously.
CREATE FUNCTION outbox_cdc_confirm(slot text, lsn pg_lsn) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_baselines
  SET confirmed_lsn = CASE
    WHEN confirmed_lsn >= (SELECT confirmed_flush_lsn FROM pg_replication_slots AS s WHERE s.slot_name = slot) THEN greatest(confirmed_lsn, lsn)
    ELSE confirmed_lsn END
  WHERE slot_name = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_confirm(text, pg_lsn) IS
  'Private: OutboxCdcSource calls it before it confirms an LSN, and before it sends rows from a table.';

CREATE FUNCTION outbox_cdc_discarded(slot text, first_lsn pg_lsn, last_lsn pg_lsn) RETURNS TABLE (lsn bigint, event_id uuid)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT (discard.lsn - '0/0')::bigint, discard.event_id FROM outbox_home.outbox_held_discards AS discard
  WHERE discard.slot_name = slot AND discard.lsn BETWEEN first_lsn AND last_lsn
$function$;

COMMENT ON FUNCTION outbox_cdc_discarded(text, pg_lsn, pg_lsn) IS
  'Private: the discarded events of a slot between two LSNs.';

CREATE FUNCTION outbox_cdc_discards_of(slot text, event_ids uuid[]) RETURNS TABLE (lsn bigint, event_id uuid, covers_earlier boolean)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT (discard.lsn - '0/0')::bigint, discard.event_id, discard.covers_earlier FROM outbox_home.outbox_held_discards AS discard
  WHERE discard.event_id = ANY (event_ids) AND discard.slot_name || '' = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_discards_of(text, uuid[]) IS
  'Private: the remembered discards of these events in a slot.';

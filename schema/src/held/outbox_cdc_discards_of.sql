CREATE FUNCTION outbox_cdc_discards_of(slot text, event_ids uuid[]) RETURNS TABLE (lsn bigint, event_id uuid, fallback_of text)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT (discard.lsn - '0/0')::bigint, discard.event_id, nspname || '.' || relname
  FROM outbox_home.outbox_held_discards AS discard
  LEFT JOIN pg_class AS class ON class.oid = discard.fallback_of LEFT JOIN pg_namespace AS home ON home.oid = relnamespace
  WHERE discard.event_id = ANY (event_ids) AND discard.slot_name || '' = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_discards_of(text, uuid[]) IS
  'Private: the remembered discards of these events in a slot.';

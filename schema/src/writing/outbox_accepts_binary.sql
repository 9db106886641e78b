CREATE FUNCTION outbox_accepts_binary(entry outbox_registry) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT entry.binary_payloads
    AND NOT (entry.relay IN ('polling', 'switching') AND 'polling relay' = ANY (entry.text_only_relays))
    AND NOT EXISTS (
      SELECT FROM outbox_home.outbox_shards
      WHERE outbox_table = entry.outbox_table AND relay <> 'polling' AND slot_name = ANY (entry.text_only_relays))
$function$;

COMMENT ON FUNCTION outbox_accepts_binary(outbox_registry) IS
  'Private: whether the write functions accept binary payloads and tombstones.';

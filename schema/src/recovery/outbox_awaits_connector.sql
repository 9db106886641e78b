CREATE FUNCTION outbox_awaits_connector(slot text) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM outbox_home.outbox_copying WHERE slot_name = slot AND relay_cluster IS NOT NULL)
    AND (SELECT bool_and(shard.relay = 'cdc' AND entry.retired_after IS NULL)
         FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_registry AS entry USING (outbox_table)
         WHERE shard.slot_name = slot) IS TRUE
$function$;

COMMENT ON FUNCTION outbox_awaits_connector(text) IS
  'Private: whether OutboxCdcSource has read a slot of this name, and is still the relay of its outboxes.';

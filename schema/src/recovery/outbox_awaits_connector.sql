-- Returns whether the connector OutboxCdcSource is expected to read a slot of this name. The slot itself does not have to
-- exist. outbox_note_slot_gone and outbox_slot_made call this function when a slot is lost or replaced. The result is true
-- if two conditions hold:
--
-- 1. The connector has read a slot of this name before. Its heartbeats set outbox_copying.relay_cluster, and that value
--    outlasts the slot.
-- 2. Every outbox of the slot is still registered with the CDC relay, and recovery/retire_slot.sql has not taken the slot
--    out of use.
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

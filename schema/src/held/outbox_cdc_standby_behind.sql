-- Finds a standby that has not received the WAL up to "lsn", and returns the name of its physical slot. Returns NULL if
-- there is no such standby.
--
-- The CDC relay calls this function before it sends rows that only the table has shown, or whose numbers it has recorded.
-- It continues only when the standbys have received them. Otherwise, Kafka could get an event that a failover undoes.
--
-- The function therefore considers only the standbys that may keep a synchronized copy of the logical slot. It recognizes
-- such a standby by either of these signs:
--
-- - The standby's physical slot is active and has a catalog_xmin. A standby reports a catalog_xmin only if it has logical
--   slots.
-- - The standby's physical slot is listed in pg_failover_slots.standby_slot_names or, unless "slot" exists without the
--   failover flag, in synchronized_standby_slots. The connector creates a missing slot with that flag. A listed slot counts
--   even if it is inactive or missing, because PostgreSQL itself also waits for such a slot.
CREATE FUNCTION outbox_cdc_standby_behind(slot text, lsn pg_lsn) RETURNS name
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  -- A standby reports a catalog_xmin only if it has logical slots. The server itself waits for a listed one that is inactive or missing.
  SELECT min(coalesce(standby.slot_name::text, listed.name))::name
  FROM (SELECT * FROM pg_replication_slots WHERE slot_type = 'physical') AS standby
  FULL JOIN regexp_split_to_table(lower(concat_ws(',',
    current_setting('pg_failover_slots.standby_slot_names', true),
    (SELECT current_setting('synchronized_standby_slots', true) WHERE NOT EXISTS (
       SELECT FROM pg_replication_slots AS own WHERE own.slot_name = slot::name AND to_jsonb(own) @> '{"failover": false}')))), '[^a-z0-9_]+') AS listed (name)
    ON listed.name = standby.slot_name::text
  WHERE (restart_lsn >= lsn) IS NOT TRUE AND (active AND catalog_xmin IS NOT NULL OR listed.name <> '')
$function$;

COMMENT ON FUNCTION outbox_cdc_standby_behind(text, pg_lsn) IS
  'Private: the physical slot of a standby that may synchronize this slot and has not received an LSN, or NULL.';

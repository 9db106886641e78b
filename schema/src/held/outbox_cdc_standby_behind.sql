CREATE FUNCTION outbox_cdc_standby_behind(slot text, lsn pg_lsn) RETURNS name
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  -- A standby reports a catalog_xmin only if it has logical slots. The server itself waits for a listed one that is inactive or missing.
  SELECT min(coalesce(standby.slot_name::text, listed.name))::name
  FROM (SELECT * FROM pg_replication_slots WHERE slot_type = 'physical') AS standby
  FULL JOIN regexp_split_to_table(lower(concat_ws(',',
    current_setting('pg_failover_slots.standby_slot_names', true),
    (SELECT current_setting('synchronized_standby_slots', true) FROM pg_replication_slots AS own
     WHERE own.slot_name = slot::name AND to_jsonb(own) @> '{"failover": true}'))), '[^a-z0-9_]+') AS listed (name)
    ON listed.name = standby.slot_name::text
  WHERE (restart_lsn >= lsn) IS NOT TRUE AND (active AND catalog_xmin IS NOT NULL OR listed.name <> '')
$function$;

COMMENT ON FUNCTION outbox_cdc_standby_behind(text, pg_lsn) IS
  'Private: the physical slot of a standby that may synchronize this slot and has not received an LSN, or NULL.';

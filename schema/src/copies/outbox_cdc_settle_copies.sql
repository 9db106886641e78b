CREATE FUNCTION outbox_cdc_settle_copies(slot text, max_rows integer, OUT restored bigint, OUT deleted bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  position_now record;
  passed_from pg_lsn;
BEGIN
  restored := outbox_home.outbox_restore_copies(slot, max_rows);
  -- A transaction that wrote before restart_lsn has committed before confirmed_flush_lsn. The slot is read first, so
  -- that the next statement notices if it was recreated.
  SELECT restart_lsn, confirmed_flush_lsn INTO position_now FROM pg_replication_slots
  WHERE slot_name = slot AND database = current_database() AND wal_status <> 'lost';
  SELECT read_from INTO passed_from FROM outbox_home.outbox_copying JOIN outbox_home.outbox_slots USING (slot_name) JOIN pg_control_system() USING (system_identifier)
  WHERE slot_name = slot AND relay_lsn >= position_now.confirmed_flush_lsn;

  DELETE FROM outbox_home.outbox_copies WHERE ctid = ANY (ARRAY(
    SELECT passed.ctid FROM outbox_home.outbox_shards AS served, LATERAL (
      SELECT ctid FROM outbox_home.outbox_copies AS copy
      WHERE (copy.outbox_table, copy.shards, copy.shard) = (served.outbox_table, served.shards, served.shard)
        AND lsn >= passed_from AND lsn < position_now.restart_lsn
      ORDER BY lsn LIMIT max_rows) AS passed
    WHERE slot_name = slot));
  GET DIAGNOSTICS deleted = ROW_COUNT;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_settle_copies(text, integer) IS
  'Private: restores a batch of the safety copies that a slot has lost, and deletes one of those that it has passed.';

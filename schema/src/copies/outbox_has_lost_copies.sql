CREATE FUNCTION outbox_has_lost_copies(slot text) RETURNS boolean
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (
    SELECT FROM outbox_home.outbox_shards AS served
    LEFT JOIN pg_replication_slots AS s ON s.slot_name = slot AND s.database = current_database() AND s.wal_status <> 'lost'
    LEFT JOIN outbox_home.outbox_copying AS state ON state.slot_name = slot AND s.slot_name IS NOT NULL AND outbox_home.outbox_slot_skip(slot) IS NULL,
    outbox_home.outbox_next_copies(
      outbox_table, shards, shard, '0/0'::pg_lsn, coalesce(state.read_from, s.confirmed_flush_lsn, 'FFFFFFFF/FFFFFFFF'), 1)
    WHERE served.slot_name = slot)
$function$;

COMMENT ON FUNCTION outbox_has_lost_copies(text) IS
  'Private: whether a missing or moved slot has left safety copies to restore. It changes nothing.';

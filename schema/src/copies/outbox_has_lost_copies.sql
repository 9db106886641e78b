-- Returns whether a slot has lost events that have safety copies. An event is lost if the slot can no longer deliver it. A
-- safety copy is a copy of an event in the table outbox_copies, from which a lost event can be restored. admin/3_slot.sql
-- calls this function to find out whether copies have to be restored.
--
-- Each copy has an LSN that shows where its event lies in the WAL. The state of the slot determines which events are lost:
--
-- - If the slot is missing or invalidated, the events of all copies count as lost.
-- - If the slot is ahead of the last LSN that the relay has confirmed, it has been recreated, or advanced by another
--   program. The events before the slot's confirmed_flush_lsn then count as lost.
-- - Otherwise, the slot works, but may have skipped WAL at an earlier time. The column outbox_copying.read_from holds the
--   LSN since which the slot has skipped nothing, so only the events before read_from count as lost. If read_from is not
--   known, the function uses confirmed_flush_lsn instead.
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

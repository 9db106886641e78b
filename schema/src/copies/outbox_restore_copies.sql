-- Restores events from their safety copies, and returns the number of copies that it has processed. A safety copy is a row
-- in outbox_copies that preserves an event in case the slot is lost. The function turns the copy into a fallback row, which
-- the relay reads from the outbox table instead of from the slot.
--
-- Only the copies that are due are restored. A copy is due if the slot can no longer deliver the copy's event, and nothing
-- proves that the slot has already delivered that event. outbox_cdc_settle_copies, outbox_end_copying and the recovery of a
-- slot call this function. max_rows is the largest number of copies to restore for each outbox. If it is NULL, all due
-- copies are restored.
--
-- Each copy has the LSN at which it was written. The function first determines due_before, the LSN below which copies are
-- due. There are three cases:
-- - The slot is missing or invalidated, or the copies come from another PostgreSQL cluster, as after a restored dump or an
--   upgrade. All copies are due.
-- - No connector has taken the slot yet, which means that none has registered for it. The slot cannot deliver anything
--   before its confirmed_flush_lsn, so the copies before that LSN are due. The function does not store that LSN for later
--   calls, because the recovery may still advance the slot.
-- - A connector has taken the slot. outbox_copying.read_from is the LSN since which the slot has skipped no WAL, so only
--   the copies before read_from are due. If read_from is not known yet, the function sets it to confirmed_flush_lsn.
--
-- The function then takes these steps:
-- 1. Each copy records the shard of its event. If the number of shards has changed since a copy was stored, the function
--    computes the copy's shard again.
-- 2. It restores the copies that are due. Each resulting fallback row gets an LSN, and the relay publishes the row before
--    any change that the slot delivers at or after that LSN. A row normally gets the LSN of its copy. Copies from another
--    cluster, however, are older than everything in this server's WAL, so their rows get the LSN 0/1 and are published
--    first.
-- 3. If the copies come from another cluster, the slot's row in outbox_copying describes that cluster too. The function
--    deletes that row once all of those copies are restored.
-- 4. It adds the number of processed copies to the setting outbox.restored_copies of the database session. admin/3_slot.sql
--    and outboxctl recover read that setting to report the total of all calls.
CREATE FUNCTION outbox_restore_copies(slot text, max_rows integer) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  this_system CONSTANT bigint := (pg_control_system()).system_identifier;
  everything CONSTANT pg_lsn := 'FFFFFFFF/FFFFFFFF';
  state outbox_home.outbox_copying;
  confirmed pg_lsn;
  due_before pg_lsn;
  served outbox_home.outbox_shards;
  restored bigint := 0;
BEGIN
  PERFORM outbox_home.outbox_track_copies(slot);
  PERFORM outbox_home.outbox_note_slot_skip(slot);
  SELECT * INTO STRICT state FROM outbox_home.outbox_copying WHERE slot_name = slot FOR UPDATE;
  SELECT confirmed_flush_lsn INTO confirmed FROM pg_replication_slots
  WHERE slot_name = slot AND database = current_database() AND wal_status <> 'lost';

  IF confirmed IS NULL OR state.system_identifier <> this_system THEN
    due_before := everything;
  ELSIF NOT EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_lsn >= confirmed) THEN
    due_before := confirmed; -- no connector has taken the slot, and recovery may still move it
  ELSIF state.read_from IS NULL THEN
    UPDATE outbox_home.outbox_copying SET read_from = confirmed WHERE slot_name = slot;
    due_before := confirmed;
  ELSE
    due_before := state.read_from;
  END IF;

  FOR served IN SELECT * FROM outbox_home.outbox_shards WHERE slot_name = slot AND outbox_home.outbox_is_owned(outbox_table) LOOP
    UPDATE outbox_home.outbox_copies
    SET shards = served.shards, shard = mod(hashtextextended(event ->> 'aggregate_id', 0) & 9223372036854775807, served.shards)
    WHERE outbox_table = served.outbox_table AND shards = ANY (ARRAY(SELECT generate_series(1, 64) EXCEPT SELECT served.shards));
    IF FOUND THEN
      DELETE FROM outbox_home.outbox_bookmarks WHERE subject IN ('restored copies', 'passed copies');
    END IF;
    -- The events of a restored dump or an upgraded cluster are older than everything in this WAL.
    restored := restored + outbox_home.outbox_restore_shard(
      slot, served.outbox_table, served.shards, served.shard, due_before, max_rows,
      CASE WHEN state.system_identifier <> this_system THEN '0/1'::pg_lsn END);
  END LOOP;

  IF state.system_identifier <> this_system AND (max_rows IS NULL OR restored = 0) THEN
    DELETE FROM outbox_home.outbox_copying WHERE slot_name = slot;
  END IF;
  IF restored > 0 THEN -- recovery reports the total of its session
    PERFORM set_config(
      'outbox.restored_copies', (coalesce(nullif(current_setting('outbox.restored_copies', true), '')::bigint, 0) + restored)::text, false);
  END IF;
  RETURN restored;
END
$function$;

COMMENT ON FUNCTION outbox_restore_copies(text, integer) IS
  'Private: turns the safety copies that a slot has not provably delivered, and no longer can, into fallback rows. Without max_rows, it takes all.';

-- Restores one batch of safety copies whose events the slot has lost, and deletes one batch of copies whose events are
-- delivered. Returns the numbers of restored and deleted copies. A safety copy is a row of outbox_copies that preserves an
-- event in case the slot is lost. OutboxCdcSource, outboxctl spill and outbox_beat call this function. max_rows limits each
-- batch, for each outbox.
--
-- Each copy has the LSN at which it was written. The function compares that LSN with two others:
-- - The slot's restart_lsn. A transaction that wrote before restart_lsn has committed before the slot's
--   confirmed_flush_lsn, so the slot has passed that transaction's events.
-- - outbox_copying.read_from, the LSN since which the slot has skipped no WAL. If the slot has passed an event that was
--   written at or after read_from, the event is delivered. An earlier event may have been skipped instead.
--
-- The function takes these steps:
-- 1. It turns the copies of the lost events into fallback rows, which the relay reads from the outbox table instead of from
--    the slot (see outbox_restore_copies).
-- 2. It deletes the copies from read_from up to restart_lsn, because their events are delivered.
-- 3. If step 1 has restored nothing and the table outbox_copies is large, the function stores in outbox_bookmarks the LSN
--    that step 2 has reached. The next call starts at that LSN, so that it does not have to step over the deleted rows.
--
-- If the slot has been recreated, its position has advanced without any delivery, so step 2 must delete nothing. The
-- function recognizes a recreated slot because its confirmed_flush_lsn is ahead of outbox_slots.relay_lsn, the highest LSN
-- that the relay has confirmed. It reads the slot's LSNs first, and compares them with relay_lsn in the next statement.
-- This order ensures that the comparison checks the very LSNs that step 2 uses.
CREATE FUNCTION outbox_cdc_settle_copies(slot text, max_rows integer, OUT restored bigint, OUT deleted bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  position_now record;
  passed_from pg_lsn;
  served outbox_home.outbox_shards;
  scope text;
  start pg_lsn;
  batch record;
BEGIN
  restored := outbox_home.outbox_restore_copies(slot, max_rows);
  -- A transaction that wrote before restart_lsn has committed before confirmed_flush_lsn. The slot is read first, so
  -- that the next statement notices if it was recreated.
  SELECT restart_lsn, confirmed_flush_lsn INTO position_now FROM pg_replication_slots
  WHERE slot_name = slot AND database = current_database() AND wal_status <> 'lost';
  SELECT read_from INTO passed_from FROM outbox_home.outbox_copying JOIN outbox_home.outbox_slots USING (slot_name) JOIN pg_control_system() USING (system_identifier)
  WHERE slot_name = slot AND relay_lsn >= position_now.confirmed_flush_lsn;

  deleted := 0;
  FOR served IN SELECT * FROM outbox_home.outbox_shards WHERE slot_name = slot AND passed_from IS NOT NULL LOOP
    scope := concat_ws(' ', served.outbox_table::oid, served.shards, served.shard);
    start := greatest(passed_from, '0/0'::pg_lsn + outbox_home.outbox_bookmark('passed copies'::text, scope, passed_from::text, true));
    WITH passed AS (
      DELETE FROM outbox_home.outbox_copies WHERE ctid = ANY (ARRAY(
        SELECT row_id FROM outbox_home.outbox_next_copies(served.outbox_table, served.shards, served.shard, start, position_now.restart_lsn, max_rows)))
      RETURNING lsn)
    SELECT count(*) AS copies, max(lsn) AS last_lsn INTO batch FROM passed;
    deleted := deleted + batch.copies;
    IF restored = 0 AND outbox_home.outbox_needs_bookmarks($name$outbox_home.outbox_copies$name$::regclass) THEN
      start := greatest(start, coalesce(batch.last_lsn, position_now.restart_lsn));
      PERFORM outbox_home.outbox_set_bookmark('passed copies'::text, scope, passed_from::text, start - '0/0', false);
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_settle_copies(text, integer) IS
  'Private: restores a batch of the safety copies that a slot has lost, and deletes one of those that it has passed.';

-- Records that a probe did not arrive through the slot. A probe is a test row that the connector inserts into an outbox, to
-- check that the slot delivers the outbox's inserts. A slot that has skipped a probe may have skipped real events too.
--
-- OutboxCdcSource calls this function. "since" describes in words the point from which rows may be missing, and becomes
-- part of the warning in step 1. Steps 2 and 4 use "fallback rows", which are events that the connector reads from the
-- outbox table instead of the slot.
--
-- 1. The function reports a possible gap, by storing a warning in outbox_registry. Several probes can be lost in a row,
--    without any row or probe arriving in between. The function then keeps the first report, because that report has the
--    earlier start of the gap.
-- 2. It sets outbox_copying.read_from to the end of the WAL. The slot is trusted to deliver only the events after
--    read_from. Every earlier event that has a safety copy (a backup in the table outbox_copies) will therefore be restored
--    as a fallback row.
-- 3. It deletes the outbox's row in outbox_marks. Housekeeping uses that row to determine which RETAINED events the slot
--    has seen. Without the row, every event that is not marked as published counts as missed. For the same reason,
--    it makes the outbox's baseline in outbox_baselines infinite.
-- 4. It sets outbox_reads.lost_lsn, which makes writers store fallback rows until a later row or probe has arrived through
--    the slot.
CREATE FUNCTION outbox_cdc_probe_lost(slot text, outbox regclass, since text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  -- While the fault lasts, the first report has the earlier start.
  UPDATE outbox_home.outbox_registry
  SET possible_gap = format('slot "%s" skipped a probe, and may have skipped every row of %s since %s', slot, outbox, since),
      possible_gap_at = clock_timestamp()
  WHERE outbox_table = outbox AND (possible_gap IS NULL OR NOT EXISTS (
    SELECT FROM outbox_home.outbox_reads WHERE slot_name = slot AND outbox_table = outbox AND lost_lsn IS NOT NULL));
  UPDATE outbox_home.outbox_copying SET read_from = pg_current_wal_insert_lsn() WHERE slot_name = slot;
  DELETE FROM outbox_home.outbox_marks WHERE outbox_table = outbox;
  UPDATE outbox_home.outbox_baselines SET baseline = NULL, history_until = NULL WHERE slot_name = slot AND outbox_table = outbox;
  INSERT INTO outbox_home.outbox_reads (slot_name, outbox_table, relay_lsn, read_lsn, lost_lsn)
  SELECT slot, outbox, relay_lsn, '0/0', pg_current_wal_insert_lsn() FROM outbox_home.outbox_slots WHERE slot_name = slot
  ON CONFLICT (slot_name, outbox_table) DO UPDATE SET relay_lsn = excluded.relay_lsn, lost_lsn = excluded.lost_lsn;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_probe_lost(text, regclass, text) IS
  'Private: records a possible gap, makes every unpublished row count as missed, and makes writers store fallback rows.';

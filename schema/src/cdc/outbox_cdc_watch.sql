-- Lists the outboxes to which the connector of a slot may write a probe. A probe is a test row whose arrival shows that the
-- slot still delivers an outbox's rows. OutboxCdcSource calls this function periodically, and uses two of the result
-- columns to decide which outboxes need a probe: last_position and due_lsn.
--
-- last_position is the last value that the sequence of the outbox's column "position" has handed out. Its growth between
-- two calls shows how many rows may have been inserted. If fewer rows have arrived through the slot, the slot may have
-- skipped rows, so the outbox may need a probe.
--
-- due_lsn is set if housekeeping or the writers are waiting for proof that the slot still delivers the outbox's rows. The
-- proof is that the connector reads a row of the outbox at or after due_lsn. If the connector has read no such row, it
-- writes a probe to provide one. due_lsn is the higher of two LSNs:
-- - outbox_marks.noted_lsn is set while housekeeping waits to mark RETAINED rows as published. Housekeeping marks those
--   rows only after the connector has read a later row of the same outbox.
-- - outbox_reads.lost_lsn is set if an earlier probe did not arrive. Until a later row or probe arrives through the slot,
--   writers store their events as fallback rows, which the connector reads from the outbox table.
--
-- The function ignores either LSN if it lies ahead of the current end of the WAL. Such an LSN comes from the WAL of another
-- server or timeline.
CREATE FUNCTION outbox_cdc_watch(slot text)
RETURNS TABLE (outbox regclass, table_name text, last_position bigint, due_lsn pg_lsn)
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT shard.outbox_table, home.nspname || '.' || class.relname, outbox_home.outbox_last_position(shard.outbox_table),
         -- An LSN that lies ahead belongs to another WAL history.
         (SELECT max(lsn) FROM unnest(ARRAY[mark.noted_lsn, reads.lost_lsn]) AS lsn WHERE lsn <= pg_current_wal_insert_lsn())
  FROM outbox_home.outbox_shards AS shard
  JOIN pg_class AS class ON class.oid = shard.outbox_table
  JOIN pg_namespace AS home ON home.oid = class.relnamespace
  LEFT JOIN outbox_home.outbox_marks AS mark ON mark.outbox_table = shard.outbox_table
  LEFT JOIN outbox_home.outbox_reads AS reads ON reads.outbox_table = shard.outbox_table AND reads.slot_name = slot
  WHERE shard.slot_name = slot AND shard.relay IN ('cdc', 'switching')
    AND pg_has_role(class.relowner, 'USAGE') AND outbox_home.outbox_is_outbox(shard.outbox_table)
$function$;

COMMENT ON FUNCTION outbox_cdc_watch(text) IS
  'Private: the outboxes that OutboxCdcSource may probe, and the LSN after which it has to read a row of each.';

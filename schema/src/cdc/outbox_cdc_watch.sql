-- Lists the outboxes to which the connector of a slot may write a probe. OutboxCdcSource calls it periodically, to decide
-- which outboxes need a probe.
--
-- last_position is the last value that the outbox's sequence has handed out. The connector compares the sequence's movement
-- with the number of rows that have arrived through the slot.
--
-- due_lsn asks for evidence that the slot still delivers the outbox's rows. If the connector has read no row of the outbox
-- at or after this LSN, it writes a probe. due_lsn is the higher of two LSNs:
-- - outbox_marks.noted_lsn, which is set when housekeeping is waiting to mark rows as published.
-- - outbox_reads.lost_lsn, which is set when an earlier probe was lost.
--
-- The function ignores an LSN that lies ahead of the current end of the WAL. Such an LSN belongs to another WAL history,
-- that is, to another server or timeline.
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

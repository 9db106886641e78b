-- Calls outbox_cdc_confirm, which records that the connector is about to confirm an LSN to its slot. This function also
-- stores in outbox_reads how far the connector has read each outbox.
--
-- A probe is a test row with which the connector, OutboxCdcSource, checks that inserts arrive through its slot. If the
-- connector uses probes, it calls this function instead of calling outbox_cdc_confirm directly.
--
-- "outboxes" and "read_lsns" are parallel arrays. They give, for each outbox, the LSN of the newest row or probe that has
-- arrived through the slot.
--
-- The function can also clear outbox_reads.lost_lsn. When the connector reports that a probe has not arrived through the
-- slot, that column is set to the current end of the WAL. While the column is set, writers leave their events in the outbox
-- table as fallback rows. This function clears the column in two cases:
-- - A row or probe from that LSN or later has arrived, which shows that the slot delivers the outbox's rows again.
-- - lost_lsn lies beyond the end of the WAL, so it must come from another server or timeline.
CREATE FUNCTION outbox_cdc_confirm_reads(slot text, lsn pg_lsn, outboxes oid[], read_lsns pg_lsn[]) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_cdc_confirm(slot, lsn);
  INSERT INTO outbox_home.outbox_reads AS reads (slot_name, outbox_table, relay_lsn, read_lsn)
  SELECT slot, shard.outbox_table, known.relay_lsn, coalesce(given.read_lsn, '0/0')
  FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_slots AS known USING (slot_name)
  LEFT JOIN unnest(outboxes, read_lsns) AS given (outbox, read_lsn) ON given.outbox = shard.outbox_table
  WHERE slot_name = slot AND shard.relay IN ('cdc', 'switching') AND outbox_home.outbox_is_owned(shard.outbox_table)
  ON CONFLICT (slot_name, outbox_table) DO UPDATE
  SET relay_lsn = excluded.relay_lsn, read_lsn = excluded.read_lsn,
      lost_lsn = CASE WHEN reads.lost_lsn > excluded.read_lsn AND reads.lost_lsn <= pg_current_wal_insert_lsn() THEN reads.lost_lsn END;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_confirm_reads(text, pg_lsn, oid[], pg_lsn[]) IS
  'Private: outbox_cdc_confirm, with the newest row that OutboxCdcSource has read from each outbox.';

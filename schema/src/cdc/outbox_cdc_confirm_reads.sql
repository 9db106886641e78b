-- Records that the connector is about to confirm an LSN to its slot, by calling outbox_cdc_confirm. It also stores in
-- outbox_reads how far the connector has read each outbox. OutboxCdcSource calls it instead of outbox_cdc_confirm when it
-- uses probes.
--
-- "outboxes" and "read_lsns" are parallel arrays. They give, for each outbox, the LSN of the newest row or probe that has
-- arrived through the slot.
--
-- outbox_reads.lost_lsn is set if a probe did not arrive through the slot, and holds the end of the WAL at the time when
-- that loss was reported. While lost_lsn is set, writers store fallback rows. This function clears lost_lsn once a later
-- row or probe has arrived, which shows that the slot delivers the outbox's rows again. The function also clears a lost_lsn
-- that lies beyond the end of the WAL, because such an LSN comes from another server or timeline.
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

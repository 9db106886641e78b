-- Reads a slot's events up to the LSN "upto", and writes them into their outbox tables as fallback rows. A fallback row is
-- an event that the relay reads from the outbox table instead of the slot. The function does not advance the slot. The
-- scripts recovery/repair_slot.sql and recovery/retire_slot.sql call this function before they advance or drop a slot.
-- "reader" is the role with which the function reads the slot. That role has the REPLICATION privilege.
--
-- The function takes these steps:
-- 1. The slot may have skipped undelivered events, for example because it was recreated. The function restores those events
--    from their safety copies, which are backups in the table outbox_copies. It does so first because the skipped events
--    are older than those that the slot still holds.
-- 2. The function reads the slot's inserts and logical decoding messages. Every slot receives every message of the
--    database, including those for other slots. The function therefore takes only the messages that OutboxCdcSource would
--    accept from this slot.
-- 3. The function stores each event temporarily in outbox_copies, in the form of a safety copy. These temporary copies have
--    0 in the column "shards", which distinguishes them from the writers' copies.
-- 4. The function calls outbox_restore_shard, which turns the temporary copies into fallback rows.
--
-- Each fallback row has an entry in outbox_fallback. That entry is called a flag, and holds an LSN. The relay publishes
-- fallback rows in the order of their flags' LSNs. The function computes each event's LSN in the variable flag_lsn. The
-- value rises from event to event, so the rows are published in commit order. The value also stays below the LSN of the
-- event's commit record.
CREATE FUNCTION outbox_restore_events(slot text, publication text, upto pg_lsn, reader name) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outboxes CONSTANT oid[] := ARRAY(SELECT oid FROM outbox_home.outbox_registry JOIN pg_class ON pg_class.oid = outbox_table);
  -- Rises in commit order, and stays below the commit record of the event.
  flag_lsn pg_lsn := (SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot);
  change record;
  outbox regclass;
  found_event json;
BEGIN
  PERFORM outbox_home.outbox_restore_copies(slot, NULL::integer) WHERE outbox_home.outbox_has_copies(slot); -- what the slot has skipped is older
  FOR change IN SELECT * FROM outbox_home.outbox_read_slot(slot, publication, upto, reader, outboxes) LOOP
    IF change.prefix IS NULL THEN
      outbox := change.table_oid;
      found_event := outbox_home.outbox_event_of_row(outbox, change.column_texts);
    ELSE
      -- Every slot sees every message. Take the ones that OutboxCdcSource would accept.
      SELECT outbox_table INTO outbox
      FROM outbox_home.outbox_registry
      JOIN pg_class AS class ON class.oid = outbox_table
      JOIN pg_namespace AS home ON home.oid = class.relnamespace
      WHERE change.prefix = concat('outbox.', home.nspname, '.', class.relname);
      CONTINUE WHEN NOT FOUND OR (change.committed_at <= outbox_home.outbox_cdc_messages_until(slot, publication, change.prefix)) IS NOT TRUE;
      found_event := outbox_home.outbox_event_of_message(outbox, change.content, change.committed_at);
      IF found_event IS NULL THEN
        RAISE WARNING 'Skipped a logical decoding message with prefix "%": it is not an event.', change.prefix;
      END IF;
    END IF;
    CONTINUE WHEN found_event IS NULL;
    flag_lsn := greatest(flag_lsn + 1, change.change_lsn);
    INSERT INTO outbox_home.outbox_copies (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
    VALUES (outbox, 0, 0, flag_lsn, 0, change.committed_at, (found_event ->> 'id')::uuid, found_event);
  END LOOP;
  PERFORM outbox_home.outbox_restore_shard(slot, registered::regclass, 0, 0, flag_lsn + 1, NULL::integer, NULL::pg_lsn) FROM unnest(outboxes) AS registered;
END
$function$;

COMMENT ON FUNCTION outbox_restore_events(text, text, pg_lsn, name) IS 'Private: part of the files in recovery/.';

-- Records that the slots of an outbox are dropped for good, and returns the names of those that still exist. The caller
-- then drops them. Operators call this function, directly or through "outboxctl drop-slot".
--
-- A running connector releases such a slot, reads the outboxes from their tables, and creates no new slot until
-- admin/3_slot.sql has run. The function also forgets the server's identity. A planned move to another server, such as
-- pg_upgrade, undoes no commit, and is then not reported as a possible gap.
CREATE FUNCTION outbox_give_up_slots(outbox regclass DEFAULT 'outbox') RETURNS SETOF text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  slot text;
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);
  FOR slot IN SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox ORDER BY shard LOOP
    IF EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_cluster <> outbox_home.outbox_cluster()) THEN
      PERFORM outbox_home.outbox_note_gap(slot, 'the server was promoted, restored or upgraded, which can undo commits'::text);
    END IF;
    IF EXISTS (SELECT FROM outbox_home.outbox_slots JOIN pg_replication_slots AS s ON s.slot_name = slot AND wal_status <> 'lost'
               WHERE outbox_slots.slot_name = slot AND rowless_until IS NOT NULL) THEN
      RAISE object_not_in_prerequisite_state USING
        MESSAGE = format('Slot "%s" can have events from before the upgrade that have no row yet. Nothing was changed.', slot),
        HINT = 'Start the upgraded connector, which gives them rows.';
    END IF;
    INSERT INTO outbox_home.outbox_slots (slot_name, is_dropped) VALUES (slot, true)
    ON CONFLICT (slot_name) DO UPDATE SET is_dropped = true, relay_cluster = NULL, undecodable_at = NULL;
    RETURN QUERY SELECT slot FROM pg_replication_slots WHERE slot_name = slot AND database = current_database();
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_give_up_slots(regclass) IS
  'Makes the connector release the slots of an outbox, continue from the table, and create no slot until admin/3_slot.sql has run. Returns the slots that still exist; drop them with pg_drop_replication_slot, and call it once more. It needs the owner role.';

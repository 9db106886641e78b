-- Records a possible gap for each shard whose slot is missing or invalidated. "slot" is the slot name without the shard's
-- suffix, and "shards" is the number of shards. admin/3_slot.sql, outbox_end_repair and outbox_slot_gone call this
-- function. Unlike outbox_slot_gone, it does not restore safety copies, so the caller can commit the gap before it starts
-- to restore them.
--
-- 1. It handles the slots that the connector has used, but whose record in outbox_slots an earlier call has already
--    removed. Since that call, a new slot may have been created, used by writers and lost again, all before
--    outbox_slot_made could record the new slot. That would leave no trace, so the function extends the gap to the present.
-- 2. It removes the records of the other lost slots from outbox_slots, and records their gaps.
-- 3. It deletes the slot's entries in outbox_marks, which say which outbox rows the slot has seen.
--
-- It returns true if it has changed something. The caller then has to commit before it creates a new slot, because
-- PostgreSQL cannot create a logical slot in a transaction that has written.
CREATE FUNCTION outbox_note_slot_gone(slot name, shards integer) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  reason CONSTANT text := 'slot "%s" was dropped or invalidated, with any events that it had not delivered';
  gone text;
  was_known boolean := false;
BEGIN
  -- An earlier call has removed the record of the slot. Since then, a new slot may have been created, trusted by writers
  -- and lost, all before outbox_slot_made. Nothing would show that, so the gap extends to the present.
  PERFORM outbox_home.outbox_record_gap(slot_name, format(reason, slot_name), true)
  FROM outbox_home.outbox_copying AS state
  WHERE slot_name IN (SELECT outbox_home.outbox_shard_name(slot::text, shards, shard) FROM generate_series(0, shards - 1) AS shard)
    AND outbox_home.outbox_awaits_connector(state.slot_name)
    AND NOT EXISTS (SELECT FROM outbox_home.outbox_slots AS known WHERE known.slot_name = state.slot_name)
    AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = state.slot_name AND s.wal_status <> 'lost');
  was_known := FOUND; -- the caller has to commit before it creates a slot

  FOR gone IN
    DELETE FROM outbox_home.outbox_slots AS known
    WHERE known.slot_name IN (SELECT outbox_home.outbox_shard_name(slot::text, shards, shard) FROM generate_series(0, shards - 1) AS shard)
      AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = known.slot_name AND s.wal_status <> 'lost')
    RETURNING known.slot_name
  LOOP
    PERFORM outbox_home.outbox_record_gap(gone, format(reason, gone), true);
    was_known := true;
  END LOOP;
  DELETE FROM outbox_home.outbox_marks AS mark WHERE mark.slot_name = slot AND mark.shards = outbox_note_slot_gone.shards;
  RETURN FOUND OR was_known;
END
$function$;

COMMENT ON FUNCTION outbox_note_slot_gone(name, integer) IS
  'Private: outbox_slot_gone without restoring, so that the gap can be committed first.';

-- Records a possible gap for each shard whose slot is lost, which means missing or invalidated. A possible gap is a warning
-- to the operator that the events of some period may never reach Kafka. "slot" is the slot name without the shard's suffix,
-- and "shards" is the number of shards.
--
-- admin/3_slot.sql, outbox_end_repair and outbox_slot_gone call this function. outbox_slot_gone also restores undelivered
-- events from their safety copies in outbox_copies. This function restores nothing, so the caller can commit the gap before
-- it starts to restore events.
--
-- The table outbox_slots has a row for each known slot. This function deletes the row of a lost slot, and outbox_slot_made
-- adds a row again after a new slot has been created. The function takes these steps:
--
-- 1. It extends the gap to the present for each lost slot that the connector has used, but that has no row in outbox_slots.
--    The row is missing because an earlier call has deleted it and recorded a gap. Since that call, a new slot of the same
--    name may have been created, and writers may have relied on it. If the new slot was lost too before outbox_slot_made
--    ran, nothing shows that it ever existed. The function cannot rule this out, so it assumes that later events may be
--    missing too.
-- 2. It records a gap for each lost slot that still has a row in outbox_slots, and deletes that row.
-- 3. It deletes the slot's rows in outbox_marks. Housekeeping uses that table to tell which outbox rows the slot has
--    delivered.
--
-- The function returns true if it has changed something. The caller then has to commit before it creates a new slot,
-- because PostgreSQL cannot create a logical slot in a transaction that has written.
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

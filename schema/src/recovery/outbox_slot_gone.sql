-- Records a possible gap for a slot that is missing or invalidated, and restores the slot's safety copies to the outbox as
-- fallback rows. A safety copy is a backup of an event in the table outbox_copies. A fallback row is an event that the
-- relay reads from the outbox table instead of the slot.
--
-- The function also deletes the slot's entries in outbox_marks, from which the housekeeping function outbox_mark_published
-- decides which outbox rows the relay has read from the slot. The result is true if there was anything to record, restore
-- or delete. "slot" is the slot name without the shard's suffix, and "shards" is the number of shards.
--
-- The script admin/3_slot.sql calls this function before it creates a slot. An administrator who creates a slot by hand
-- must also call this function first, and must commit that call before creating the slot. The order matters because
-- restoring a copy inserts a row into the outbox. If the new slot already existed, it would have to retain the WAL of these
-- inserts. Each restored event would also be delivered twice: as a fallback row, and through the slot.
CREATE FUNCTION outbox_slot_gone(slot name DEFAULT 'outbox', shards integer DEFAULT 1) RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  gone text;
  was_known boolean := outbox_home.outbox_note_slot_gone(slot, shards);
BEGIN
  -- Before a new slot exists, which would deliver the restored rows again and have to retain their WAL.
  FOR gone IN SELECT outbox_home.outbox_shard_name(slot::text, shards, shard) FROM generate_series(0, shards - 1) AS shard LOOP
    IF outbox_home.outbox_has_copies(gone) THEN
      PERFORM outbox_home.outbox_restore_copies(gone, NULL::integer);
      was_known := true;
    END IF;
  END LOOP;
  RETURN was_known;
END
$function$;

COMMENT ON FUNCTION outbox_slot_gone(name, integer) IS
  'For a missing or invalidated slot, restores the safety copies and discards what outbox_mark_published has recorded. Returns whether there was anything. If you create a slot without admin/3_slot.sql, call it and commit beforehand.';

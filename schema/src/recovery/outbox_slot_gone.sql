-- Records that a slot is missing or invalidated, and restores its safety copies to the outbox as fallback rows. It also
-- deletes the slot's entries in outbox_marks, which tell outbox_mark_published which rows the slot has seen. It returns
-- true if there was anything to record, restore or delete. "slot" is the slot name without the shard's suffix, and "shards"
-- is the number of shards.
--
-- The script admin/3_slot.sql calls this function, and so must an administrator who creates a slot by hand. The call has to
-- be committed before the new slot is created. A slot that already existed would see the inserts of the restored rows. It
-- would deliver these events a second time, and would have to retain their WAL.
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

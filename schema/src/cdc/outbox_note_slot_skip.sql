CREATE FUNCTION outbox_note_slot_skip(slot text) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  skip text;
BEGIN
  IF outbox_home.outbox_slot_skip(slot) IS NOT NULL THEN
    PERFORM FROM outbox_home.outbox_slots WHERE slot_name = slot FOR UPDATE;
    skip := outbox_home.outbox_slot_skip(slot);
  END IF;
  IF skip IS NOT NULL THEN
    PERFORM outbox_home.outbox_record_gap(slot, skip, true);
    UPDATE outbox_home.outbox_slots SET relay_lsn = NULL WHERE slot_name = slot;
    DELETE FROM outbox_home.outbox_marks
    WHERE outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_shards WHERE slot_name = slot);
  END IF;
  RETURN skip IS NOT NULL;
END
$function$;

COMMENT ON FUNCTION outbox_note_slot_skip(text) IS
  'Private: if the slot has skipped WAL, records the gap and discards what outbox_mark_published knew.';

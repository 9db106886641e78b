-- Records a possible gap because recovery has skipped the undecodable changes of a slot. It also discards the relay's
-- confirmed LSN, and the state of outbox_mark_published for the slot's outboxes.
CREATE FUNCTION outbox_note_undecodable(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_record_gap(
    slot, format('slot "%s" was undecodable, and recovery skipped the changes that were written without its publication', slot), true);
  UPDATE outbox_home.outbox_slots SET relay_lsn = NULL WHERE slot_name = slot;
  DELETE FROM outbox_home.outbox_marks
  WHERE outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_shards WHERE slot_name = slot);
$function$;

COMMENT ON FUNCTION outbox_note_undecodable(text) IS 'Private: part of the files in recovery/.';

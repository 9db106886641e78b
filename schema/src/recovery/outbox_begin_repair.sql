-- Marks a slot as being in repair, so that writers and OutboxCdcSource do not use it until outbox_end_repair is called. The
-- script recovery/repair_slot.sql calls this function before it changes or drops the slot.
--
-- The function first checks whether another reader, meaning a program other than the connector, has advanced the slot. In
-- that case, writers may have stopped storing safety copies. The advance cannot be detected once the slot is dropped, so
-- the function records it by setting outbox_copying.healthy_age to NULL. That value means that writers store no copies. If
-- a possible gap is recorded for the slot later, no part of the gap counts as covered by copies.
CREATE FUNCTION outbox_begin_repair(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  -- Another reader has moved the slot, so writers may have stopped copying. That is unknown once the slot is dropped.
  UPDATE outbox_home.outbox_copying SET healthy_age = NULL WHERE slot_name = slot AND outbox_home.outbox_slot_skip(slot) IS NOT NULL;
  INSERT INTO outbox_home.outbox_slots (slot_name, in_repair) VALUES (slot, true)
  ON CONFLICT (slot_name) DO UPDATE SET in_repair = true
$function$;

COMMENT ON FUNCTION outbox_begin_repair(text) IS 'Private: part of the files in recovery/.';

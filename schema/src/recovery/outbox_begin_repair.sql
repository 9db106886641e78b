-- Marks a slot as being in repair, so that writers and OutboxCdcSource do not use it until outbox_end_repair is called. The
-- script recovery/repair_slot.sql calls this function before it changes or drops the slot.
--
-- The repair may later record a possible gap for the slot. Such a gap normally omits the time during which writers stored
-- safety copies, because those events can be restored. But if a program other than the connector has advanced the slot,
-- writers may have stopped storing copies. For example, they stop when Debezium's PostgresConnector takes over the slot.
--
-- The advance cannot be detected once the slot is dropped, so this function checks for it first. If the slot has been
-- advanced, the function sets outbox_copying.healthy_age to NULL, which means that writers store no copies. No part of a
-- later gap then counts as covered by copies.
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

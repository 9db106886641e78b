-- Marks a slot as being in repair, so that writers and OutboxCdcSource do not use it until outbox_end_repair is called. The
-- script recovery/repair_slot.sql calls this function before it changes or drops the slot.
--
-- The repair may later record a gap, which is a period whose events may be lost. A gap normally excludes the time during
-- which writers were meant to store safety copies. A safety copy is a row of outbox_copies from which a lost event can be
-- restored.
--
-- That exclusion is unsafe if a program other than the connector has advanced the slot, because writers may then have
-- stopped storing copies. For example, they stop when Debezium's PostgresConnector takes over the slot.
--
-- Once the slot is dropped, nothing shows that another program had advanced it, so this function checks beforehand. If
-- another program has advanced the slot, the function sets outbox_copying.healthy_age to NULL. That value means that
-- writers store no copies, so no time is excluded from a gap that is recorded later.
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

-- Adds a row for a slot to outbox_copying, unless the slot already has one. That table holds each slot's state for safety
-- copies. A safety copy is a stored copy of an event, from which the event can be restored if the slot is lost. The
-- functions that handle heartbeats, serve "outboxctl spill" or restore copies call this function before they use the row.
--
-- The row's column read_from is an LSN after which the slot has skipped no WAL. The slot itself delivers the events after
-- that LSN, so only earlier events have to be restored from their safety copies. The initial value of read_from depends on
-- whether copies already exist:
--
-- - If there are no copies, there is nothing to restore, and read_from starts at the lowest LSN, 0/0.
-- - If there are copies, they were made for another slot, and this slot cannot be assumed to deliver their events.
--   read_from then starts as NULL, which means that the LSN is unknown until a connector has started to read the slot.
CREATE FUNCTION outbox_track_copies(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  -- Copies that exist already were made for another slot, and prove nothing about this one.
  INSERT INTO outbox_home.outbox_copying (slot_name, system_identifier, read_from)
  SELECT slot, system_identifier, CASE WHEN NOT outbox_home.outbox_has_copies(slot) THEN '0/0'::pg_lsn END
  FROM pg_control_system() WHERE NOT EXISTS (SELECT FROM outbox_home.outbox_copying WHERE slot_name = slot)
  ON CONFLICT DO NOTHING
$function$;

COMMENT ON FUNCTION outbox_track_copies(text) IS 'Private: adds a slot to outbox_copying.';

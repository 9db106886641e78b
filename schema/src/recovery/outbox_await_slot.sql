-- Waits until no process reads the slot, and fails if that takes longer than the setting outbox.recovery_timeout. The
-- scripts recovery/repair_slot.sql and recovery/retire_slot.sql call it before they change a slot. The wait is needed
-- because Kafka Connect stops a task asynchronously, so a stopped connector can still hold the slot.
CREATE FUNCTION outbox_await_slot(slot text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  deadline CONSTANT timestamptz := outbox_home.outbox_recovery_deadline();
  reader integer;
BEGIN
  LOOP
    reader := (SELECT active_pid FROM pg_replication_slots WHERE slot_name = slot);
    EXIT WHEN reader IS NULL;
    IF clock_timestamp() > deadline THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_in_use',
        MESSAGE = format('Slot "%s" is still in use by process %s. The slot was not changed.', slot, reader),
        HINT = 'Stop the connector that reads it, then run this file again.';
    END IF;
    PERFORM pg_sleep(0.1);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_await_slot(text) IS 'Private: part of the files in recovery/.';

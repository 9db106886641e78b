-- Pauses the restoring of events while a slot is close to its WAL limit. Restoring writes WAL, which every slot of the
-- server has to retain, so it could invalidate a slot. A slot whose reader is running releases that WAL after a while. By
-- default, the function waits until each slot has half of max_slot_wal_keep_size left. A slot that has not moved by the
-- deadline is not waited for again. If a slot has moved, but not far enough, the restore may use half of the room that the
-- slot has left before it waits again. For each slot that has missed a deadline, "reserves" holds the bytes that must
-- remain, or null if the slot is ignored.
CREATE FUNCTION outbox_await_headroom(INOUT reserves jsonb, INOUT waiting jsonb)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  reserve CONSTANT bigint := pg_size_bytes(current_setting('max_slot_wal_keep_size')) / 2;
  patience CONSTANT interval := coalesce(nullif(current_setting('outbox.recovery_timeout', true), ''), '2 minutes');
  endangered CONSTANT jsonb := (
    SELECT jsonb_object_agg(slot_name, restart_lsn) FROM pg_replication_slots
    WHERE safe_wal_size < CASE WHEN reserves ? slot_name THEN (reserves ->> slot_name)::bigint ELSE reserve END);
  least_reserve CONSTANT bigint := pg_size_bytes('4MB'); -- about one batch
  slot record;
BEGIN
  IF endangered IS NULL THEN
    waiting := NULL;
  ELSIF waiting IS NULL THEN
    waiting := jsonb_build_object('until', clock_timestamp() + patience, 'slots', endangered);
    RAISE NOTICE 'Waiting up to % for these slots to release WAL, because restoring more could invalidate them: %.',
      patience, (SELECT string_agg(name, ', ') FROM jsonb_object_keys(endangered) AS name);
  ELSIF clock_timestamp() < (waiting ->> 'until')::timestamptz THEN
    PERFORM pg_sleep(0.25);
  ELSE
    FOR slot IN SELECT * FROM pg_replication_slots WHERE endangered ? slot_name LOOP
      IF to_jsonb(slot.restart_lsn) IS DISTINCT FROM waiting -> 'slots' -> slot.slot_name AND slot.safe_wal_size / 2 >= least_reserve THEN
        reserves := reserves || jsonb_build_object(slot.slot_name, slot.safe_wal_size / 2);
      ELSE
        reserves := reserves || jsonb_build_object(slot.slot_name, NULL);
        RAISE WARNING 'Slot "%" has released too little WAL within %, so the restore continues, and may invalidate it.', slot.slot_name, patience
          USING HINT = 'To keep that slot, interrupt this, start its reader or raise max_slot_wal_keep_size, and repeat the recovery.';
      END IF;
    END LOOP;
    waiting := NULL;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_await_headroom(jsonb, jsonb) IS
  'Private: one step of waiting until the other slots have half of their WAL limit left. Repeat it with its results until waiting is NULL.';

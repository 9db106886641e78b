-- Pauses a restore of safety copies while any slot is close to its WAL limit, max_slot_wal_keep_size. A safety copy is a
-- stored copy of an event, from which the event is restored after its slot was lost. The script admin/3_slot.sql calls this
-- function before each batch of copies that it restores. Restoring writes WAL, which every slot of the server has to
-- retain, so a restore could invalidate a slot. Waiting helps because a slot whose reader is running releases that WAL
-- after a while.
--
-- A slot's "headroom" (safe_wal_size) is the number of bytes of WAL that can still be written before the slot exceeds the
-- limit. A slot's "reserve" is the headroom that the slot must have for the restore to continue. By default, the reserve is
-- half of max_slot_wal_keep_size. The restore waits for every slot whose headroom is below its reserve. A wait has a
-- deadline, which the setting outbox.recovery_timeout determines. By default, the deadline is 2 minutes after the wait
-- began.
--
-- One call performs only one short step of the wait. The function returns the state of the wait in its two INOUT
-- parameters:
--
-- - "waiting" holds the deadline of the current wait, and the restart_lsn that each awaited slot had when the wait began.
--   It is NULL when the wait is over.
-- - "reserves" maps a slot's name to a reserve that replaces the default. A null value means that the slot is ignored.
--
-- The caller passes both results to the next call, and repeats the call until "waiting" is NULL. The caller may then
-- restore a batch.
--
-- If a slot still has less headroom than its reserve at the deadline, the function gives the slot a new entry in
-- "reserves":
--
-- - If the slot has advanced during the wait, its reserve becomes half of its current headroom. The restore can then use
--   the other half before it waits again.
-- - If the slot has not advanced, the function raises a warning, and ignores the slot from then on. It does the same if the
--   new reserve would be below 4 MB, which is about the amount of WAL that one batch writes.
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

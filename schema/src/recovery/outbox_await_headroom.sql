-- Performs one step of waiting for slots that are close to their WAL limit, max_slot_wal_keep_size. The script
-- admin/3_slot.sql calls it before each batch of safety copies that it restores. Restoring writes WAL, which every slot of
-- the server has to retain, so it could invalidate a slot. A slot whose reader is running releases that WAL after a while.
--
-- The caller passes both results to the next call, and repeats the call until "waiting" is NULL. It may then restore a
-- batch.
--
-- - "waiting" holds the deadline of the current wait, and the restart_lsn that each awaited slot had when the wait began.
--   The setting outbox.recovery_timeout gives the length of the wait, by default 2 minutes.
-- - "reserves" maps a slot's name to its reserve, which is the headroom in bytes (safe_wal_size) that the slot must have
--   left. A null value means that the slot is ignored. A slot without an entry must have half of max_slot_wal_keep_size
--   left.
--
-- If a slot still has too little headroom at the deadline, the function adds an entry for it to "reserves". If the slot has
-- advanced during the wait, its reserve becomes half of its current headroom, so the restore can use the other half before
-- it waits again. If the slot has not advanced, the function warns, and ignores the slot from then on. It does the same if
-- the new reserve would be below 4 MB, which is about the WAL that one batch writes.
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

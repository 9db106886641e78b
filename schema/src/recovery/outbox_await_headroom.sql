-- Restoring writes WAL, which every slot of the server has to retain. A slot whose reader runs releases it after a while.
-- One that has not moved by the deadline is not waited for again.
CREATE FUNCTION outbox_await_headroom(INOUT ignored text[], INOUT waiting jsonb)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  reserve CONSTANT bigint := pg_size_bytes(current_setting('max_slot_wal_keep_size')) / 2;
  patience CONSTANT interval := coalesce(nullif(current_setting('outbox.recovery_timeout', true), ''), '2 minutes');
  endangered CONSTANT jsonb := (
    SELECT jsonb_object_agg(slot_name, restart_lsn) FROM pg_replication_slots WHERE safe_wal_size < reserve AND slot_name <> ALL (ignored));
  slot text;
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
    FOR slot IN SELECT key FROM jsonb_each(endangered) WHERE value = waiting -> 'slots' -> key LOOP
      ignored := ignored || slot;
      RAISE WARNING 'Slot "%" has released no WAL for %, so the restore continues, and may invalidate it.', slot, patience
        USING HINT = 'To keep that slot, interrupt this, start its reader or raise max_slot_wal_keep_size, and repeat the recovery.';
    END LOOP;
    waiting := NULL;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_await_headroom(text[], jsonb) IS
  'Private: one step of waiting until the other slots have half of their WAL limit left. Repeat it with its results until waiting is NULL.';

-- Makes one attempt to lock a table against writers, and returns whether it got the lock. It is called in a loop while a
-- table is being adopted (see outbox_adopt), by outbox_end_adoption, and by outbox_await_writers.
--
-- 1. The function takes a SHARE UPDATE EXCLUSIVE lock. That lock blocks no writer, and makes PostgreSQL cancel an
--    autovacuum of the table.
-- 2. It requests the lock in the given mode. Writers have to wait behind a pending lock request, so the function gives up
--    after max_pause.
-- 3. After a failure, it sleeps for twice max_pause, so that the writers that had to wait can catch up, and then returns
--    false. If the deadline has passed, it instead raises an error that names the processes with conflicting locks. Only
--    outbox_end_adoption uses the mode ACCESS EXCLUSIVE, so the error for that mode is about ending an adoption.
CREATE FUNCTION outbox_pause_writers(source_table regclass, max_pause interval, deadline timestamptz, mode text DEFAULT 'SHARE ROW EXCLUSIVE')
RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  reason text;
BEGIN
  EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', source_table);
  PERFORM set_config('lock_timeout', greatest(1, ceil(1000 * extract(epoch FROM max_pause)))::text, true);
  EXECUTE format('LOCK TABLE %s IN %s MODE', source_table, mode);
  RETURN true;
EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
  IF clock_timestamp() > deadline THEN
    reason := format('other transactions have kept it locked (process %s)', (
      SELECT string_agg(DISTINCT coalesce(pid::text, 'of a prepared transaction'), ', ') FROM pg_locks
      WHERE relation = source_table AND granted AND pid IS DISTINCT FROM pg_backend_pid()
        AND (outbox_pause_writers.mode = 'ACCESS EXCLUSIVE' OR pg_locks.mode NOT IN ('AccessShareLock', 'RowShareLock'))));
    IF mode = 'ACCESS EXCLUSIVE' THEN
      RAISE EXCEPTION USING ERRCODE = 'lock_not_available', HINT = 'Try again when they have ended.',
        MESSAGE = format('Cannot end the adoption of %s: %s. Nothing was changed.', source_table, reason);
    END IF;
    PERFORM outbox_home.outbox_refuse_adoption(source_table, reason, 'Try again when they have ended, or let writers wait longer with max_pause => ''2s''.');
  END IF;
  PERFORM pg_sleep_for(max_pause + max_pause);
  RETURN false;
END
$function$;

COMMENT ON FUNCTION outbox_pause_writers(regclass, interval, timestamp with time zone, text) IS
  'Private: one attempt to lock an adopted table. After a failure, it lets the writers catch up.';

-- Makes one attempt to lock a table against writers, and returns whether it got the lock. outbox_adopt calls this function
-- in a loop while it adopts an application's table, that is, while it sets up a trigger that forwards the table's inserts
-- to an outbox. outbox_end_adoption and outbox_await_writers call this function too.
--
-- 1. The function takes a SHARE UPDATE EXCLUSIVE lock. That lock blocks no writer, and makes PostgreSQL cancel an
--    autovacuum of the table.
-- 2. The function requests a second lock, whose lock mode is the argument "mode". Writers have to wait behind this pending
--    request, so the function gives up after max_pause.
-- 3. If either lock request fails, the function sleeps for twice max_pause, so that the writers that had to wait can catch
--    up. It then returns false.
--
-- If a lock request fails after the deadline has passed, the function raises an error instead of taking step 3. The error
-- names the processes that hold conflicting locks. Only outbox_end_adoption passes the mode ACCESS EXCLUSIVE, so the error
-- for that mode says that the adoption cannot be ended.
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

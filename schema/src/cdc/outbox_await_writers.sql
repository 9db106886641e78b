-- Waits until the open transactions that have written to the tables in "added" have ended. To do so, it locks those tables
-- against writers. admin/2_publication.sql and outbox_queue_backlog call it in the transaction in which they have added the
-- tables to a publication. The locks last until the caller commits.
--
-- The wait avoids a fault of PostgreSQL before 14.18, 15.13, 16.9 and 17.5. Suppose that a transaction has written to a
-- table, and is still open when the table joins a slot's publication. On those older versions, the slot then never decodes
-- that table. On newer versions, the function does nothing.
--
-- If one table cannot be locked, the function releases its locks on the other tables, so that their writers can continue.
-- It releases the locks by raising and catching an error. It then starts again with the first table. It fails when the time
-- in the setting outbox.recovery_timeout has passed.
CREATE FUNCTION outbox_await_writers(added regclass[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  version CONSTANT integer := current_setting('server_version_num');
  deadline CONSTANT timestamptz := clock_timestamp() + coalesce(nullif(current_setting('outbox.recovery_timeout', true), ''), '60s')::interval;
  busy regclass;
BEGIN
  IF added IS NULL OR mod(version, 10000) >= (CASE version / 10000 WHEN 14 THEN 18 WHEN 15 THEN 13 WHEN 16 THEN 9 WHEN 17 THEN 5 ELSE 0 END) THEN
    RETURN;
  END IF;
  LOOP
    BEGIN
      FOREACH busy IN ARRAY added LOOP
        IF NOT outbox_home.outbox_pause_writers(busy, '0.5s'::interval, 'infinity'::timestamptz) THEN
          RAISE lock_not_available; -- releases the other tables
        END IF;
      END LOOP;
      RETURN;
    EXCEPTION WHEN lock_not_available THEN
      IF clock_timestamp() > deadline THEN
        RAISE EXCEPTION USING
          ERRCODE = 'lock_not_available',
          MESSAGE = format('Cannot add %s to the publication, because a transaction that has written to it is still open. PostgreSQL %s would then skip its events.',
                           busy, current_setting('server_version')),
          HINT = 'Repeat this step when that transaction has ended (see pg_locks), or update PostgreSQL to the latest minor version.';
      END IF;
      PERFORM pg_sleep(0.5);
    END;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_await_writers(regclass[]) IS
  'Private: call it after adding tables to a publication, in the same transaction.';

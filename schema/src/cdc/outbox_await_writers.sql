-- Locks the tables in "added", in order to wait for the end of the open transactions that have written to them.
-- admin/2_publication.sql and outbox_queue_backlog call it after they have added the tables to a publication, in the same
-- transaction. The locks last until that transaction commits.
--
-- The wait is needed only before PostgreSQL 14.18, 15.13, 16.9 and 17.5. On those older versions, a slot never decodes a
-- table that joins its publication while a transaction that has written to the table is still open. On newer versions, the
-- function does nothing.
--
-- If one table cannot be locked, the function raises and catches an error, which releases its locks on the other tables. It
-- then retries. It fails when the time in the setting outbox.recovery_timeout has passed.
CREATE FUNCTION outbox_await_writers(added regclass[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  version CONSTANT integer := current_setting('server_version_num');
  deadline CONSTANT timestamptz := outbox_home.outbox_recovery_deadline();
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

-- Calls the function alter_one for each registered outbox, with the outbox table as its argument. Migrations use
-- outbox_alter_each to change all outboxes. For example, they pass outbox_regenerate as alter_one, to generate the write
-- functions again.
--
-- If an outbox is locked, outbox_alter_each retries for up to a minute. Each attempt covers all outboxes in one
-- subtransaction, so that a failed attempt releases the locks on all of them.
--
-- An outbox is skipped if the current role lacks the privileges of the outbox's owner. If alter_one is outbox_regenerate,
-- or a function that outbox_regenerate calls, a skipped outbox still receives the change later. That happens at the next
-- call of outbox_regenerate for that outbox.
CREATE FUNCTION outbox_alter_each(alter_one regprocedure) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  deadline CONSTANT timestamptz := clock_timestamp() + interval '1 minute';
  outbox regclass;
BEGIN
  LOOP
    BEGIN
      FOREACH outbox IN ARRAY ARRAY(
        SELECT outbox_table FROM outbox_home.outbox_registry
        WHERE outbox_home.outbox_is_outbox(outbox_table) AND outbox_home.outbox_is_owned(outbox_table))
      LOOP
        EXECUTE format('SELECT %s($1)', alter_one::regproc) USING outbox;
      END LOOP;
      RETURN;
    EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
      IF clock_timestamp() > deadline THEN
        RAISE EXCEPTION USING
          ERRCODE = 'lock_not_available',
          MESSAGE = 'Cannot alter the outbox tables, because other transactions have kept one locked for a minute.',
          HINT = 'Run the migration again when no long transaction, such as pg_dump, uses an outbox.';
      END IF;
      PERFORM pg_sleep(0.5);
    END;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_alter_each(regprocedure) IS
  'Private: for migrations. Calls a function for each outbox, and retries while one is locked.';

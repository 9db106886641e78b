-- Waits until the transactions that are open in this database have ended, including those that have not written yet. The
-- function fails if the wait takes longer than the setting outbox.recovery_timeout. The argument "slot" is used only in the
-- error message.
--
-- The scripts recovery/repair_slot.sql and recovery/retire_slot.sql call this function before they read a slot to its end.
-- A slot shows a transaction's changes only after the commit, so the scripts would otherwise miss the changes of the open
-- transactions.
--
-- The function waits in two rounds. Each round lists the open and the prepared transactions, and waits until the listed
-- ones have ended. The second round is needed if a listed transaction runs PREPARE TRANSACTION during the first round. That
-- transaction leaves its session, so the first round takes it as ended, although it can still commit. The second round
-- lists it as a prepared transaction, and waits for it.
CREATE FUNCTION outbox_await_transactions(slot text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  deadline CONSTANT timestamptz := outbox_home.outbox_recovery_deadline();
  awaited text[];
BEGIN
  FOR round IN 1 .. 2 LOOP
    awaited := NULL;
    LOOP
      PERFORM pg_stat_clear_snapshot();
      awaited := ARRAY(
        SELECT name FROM (
          SELECT format('transaction %s of process %s', virtualxid, pid) FROM pg_locks JOIN pg_stat_activity USING (pid)
          WHERE locktype = 'virtualxid' AND virtualxid = virtualtransaction
            AND datname = current_database() AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
          UNION ALL
          SELECT format('prepared transaction %L', gid) FROM pg_prepared_xacts WHERE database = current_database()
        ) AS open (name)
        WHERE awaited IS NULL OR name = ANY (awaited));
      EXIT WHEN awaited = '{}';
      IF clock_timestamp() > deadline THEN
        RAISE EXCEPTION USING
          ERRCODE = 'object_in_use',
          MESSAGE = format('Cannot read slot "%s" to its end while %s is open. The slot was not changed.', slot, awaited[1]),
          HINT = 'Let it finish, then run this file again. Until then, writers keep their rows.';
      END IF;
      PERFORM pg_sleep(0.05);
    END LOOP;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_await_transactions(text) IS 'Private: part of the files in recovery/.';

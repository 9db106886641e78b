-- Drops the expired partitions of an outbox, provided that their events have been delivered. A scheduled housekeeping job
-- calls this procedure. The procedure raises a warning for each expired partition that it keeps.
--
-- - keep is the retention period. A partition expires that long after its upper bound.
-- - slots is ignored, because the relay marks each row that Kafka has. Scheduled jobs still pass it.
-- - attempts limits how often the procedure tries to drop a partition while other transactions are using the outbox. The
--   limit is a total for all partitions, but each partition gets at least one attempt. The procedure commits before it
--   sleeps between attempts, so it holds no lock while it sleeps.
--
-- The procedure commits after each step, and PostgreSQL does not allow that in a procedure with a SET clause. It therefore
-- does not set search_path.
CREATE PROCEDURE outbox_drop_partitions(outbox regclass, keep interval, slots name[], attempts integer DEFAULT 20)
LANGUAGE plpgsql
AS $procedure$
DECLARE
  expired CONSTANT regclass[] := ARRAY(SELECT partition FROM outbox_home.outbox_expired_partitions(outbox, keep, slots));
  names CONSTANT text[] := expired;
  attempts_left integer := attempts;
  attempt record;
BEGIN
  IF (attempts >= 1) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = pg_catalog.format('Partitions of %s: expected 1 or more attempts, found %s.', outbox, coalesce(attempts::text, 'NULL'));
  END IF;

  FOR nr IN 1 .. pg_catalog.cardinality(expired) LOOP
    LOOP
      COMMIT;
      SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
      attempt := outbox_home.outbox_drop_partition(outbox, expired[nr]);
      COMMIT;
      attempts_left := attempts_left - 1;
      EXIT WHEN attempt.kept_because IS NULL OR NOT attempt.try_again OR attempts_left < 1;
      PERFORM pg_catalog.pg_sleep(0.5); -- holds no lock
    END LOOP;
    IF attempt.kept_because IS NULL THEN
      RAISE NOTICE 'Dropped partition %.', names[nr];
    ELSE
      RAISE WARNING 'Kept partition %: %.', names[nr], attempt.kept_because;
    END IF;
  END LOOP;
END
$procedure$;

COMMENT ON PROCEDURE outbox_drop_partitions(regclass, interval, name[], integer) IS
  'Drops the partitions that ended at least `keep` ago and hold only published rows. `slots` is ignored. A warning explains each expired partition that stays. Attempts to lock the table are half a second apart. It commits after each step, so CALL it outside a transaction block.';

-- Makes one attempt, in one transaction, to drop the partition "candidate". outbox_drop_partitions calls it.
-- The result kept_because says why the partition was kept, and is NULL
-- if it was dropped. The result try_again says whether another attempt could succeed soon.
--
-- Dropping a partition needs an exclusive lock on the outbox, and all writers queue behind a request for that lock. The
-- function therefore never waits long for a lock.
--
-- 1. It checks whether the partition has to be kept, for example because its events are not known to be delivered.
-- 2. It checks whether a transaction that began more than a second ago is using the table. If so, the function returns
--    without requesting the lock. Such a transaction may go on for much longer, so the request would probably only delay
--    the writers.
-- 3. It locks the parent table first and then the partition. Other statements lock them in that order too, so the opposite
--    order could deadlock.
-- 4. Once it has both locks, nobody can write to the partition any more. It repeats the check of step 1, and drops the
--    partition if there is no reason to keep it.
CREATE FUNCTION outbox_drop_partition(
  outbox regclass, candidate regclass, OUT kept_because text, OUT try_again boolean
)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '100ms'
AS $function$
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'active_sql_transaction',
      MESSAGE = 'outbox_drop_partition: expected READ COMMITTED, because it checks the rows after taking the lock.',
      HINT = 'CALL outbox_drop_partitions.';
  END IF;

  try_again := true;
  IF NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_drop_partition', outbox::oid::bigint)) THEN
    kept_because := 'another outbox_drop_partitions is running';
    RETURN;
  END IF;
  kept_because := outbox_home.outbox_partition_kept_because(outbox, candidate);
  IF kept_because IS NOT NULL THEN
    try_again := false;
    RETURN;
  END IF;

  -- Whoever has used the table for a second may go on for an hour.
  SELECT format('%s uses it%s',
                coalesce('process ' || pid, 'a prepared transaction (see pg_prepared_xacts)'),
                CASE WHEN xact_start IS NOT NULL THEN ' and has been in a transaction for longer than a second' END)
  INTO kept_because
  FROM pg_locks LEFT JOIN pg_stat_activity AS activity USING (pid)
  WHERE locktype = 'relation' AND granted AND relation IN (outbox, candidate)
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
    AND pid IS DISTINCT FROM pg_backend_pid()
    AND (xact_start < clock_timestamp() - interval '1 second') IS NOT FALSE
  LIMIT 1;
  IF FOUND THEN
    RETURN;
  END IF;

  -- The parent first, as everybody does: the other way round there would be deadlocks.
  BEGIN
    EXECUTE format('LOCK TABLE ONLY %s IN ACCESS EXCLUSIVE MODE', outbox);
    IF NOT EXISTS (SELECT FROM pg_inherits WHERE inhrelid = candidate AND inhparent = outbox) THEN
      kept_because := format('it is no longer a partition of %s', outbox);
      try_again := false;
      RETURN;
    END IF;
    EXECUTE format('LOCK TABLE %s IN ACCESS EXCLUSIVE MODE', candidate);
    kept_because := outbox_home.outbox_partition_kept_because(outbox, candidate); -- nobody writes any more
    IF kept_because IS NULL THEN
      EXECUTE format('DROP TABLE %s', candidate);
    END IF;
    try_again := false;
  EXCEPTION
    WHEN lock_not_available THEN
      kept_because := 'other transactions are using it continuously';
    WHEN dependent_objects_still_exist THEN
      kept_because := 'other objects depend on it: ' || SQLERRM;
      try_again := false;
  END;
END
$function$;

COMMENT ON FUNCTION outbox_drop_partition(regclass, regclass) IS 'Part of outbox_drop_partitions.';

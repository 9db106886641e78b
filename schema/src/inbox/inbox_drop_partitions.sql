-- Drops the empty daily partitions of the inbox whose day ended at least 24 hours ago. A scheduled job should call it
-- daily. If other transactions are using the inbox, the procedure retries after half a second. It commits before it sleeps,
-- so it holds no lock meanwhile.
--
-- "attempts" limits the number of failed attempts, counted over all partitions together. Once that limit is reached, each
-- remaining partition is still tried once.
CREATE PROCEDURE inbox_drop_partitions(attempts integer DEFAULT 20)
LANGUAGE plpgsql
AS $procedure$
DECLARE
  empty CONSTANT regclass[] := ARRAY(SELECT partition FROM inbox_home.inbox_partitions() WHERE ends <= pg_catalog.now() - interval '24 hours');
  names CONSTANT text[] := empty;
  attempts_left integer := attempts;
  kept_because text;
BEGIN
  FOR nr IN 1 .. pg_catalog.cardinality(empty) LOOP
    LOOP
      COMMIT;
      SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
      kept_because := inbox_home.inbox_drop_partition(empty[nr]);
      COMMIT;
      EXIT WHEN kept_because IS NULL OR kept_because = 'it holds messages';
      attempts_left := attempts_left - 1;
      EXIT WHEN attempts_left < 1;
      PERFORM pg_catalog.pg_sleep(0.5); -- holds no lock
    END LOOP;
    IF kept_because IS NULL THEN
      RAISE NOTICE 'Dropped partition %.', names[nr];
    ELSIF kept_because <> 'it holds messages' THEN
      RAISE WARNING 'Kept empty partition %: %.', names[nr], kept_because;
    END IF;
  END LOOP;
END
$procedure$;

COMMENT ON PROCEDURE inbox_drop_partitions(integer) IS
  'Drops the empty partitions of past days. It locks the inbox briefly, with attempts half a second apart. It commits after each step, so CALL it outside a transaction block. Run it daily.';

-- Makes one attempt, in one transaction, to drop an empty partition for inbox_drop_partitions. It returns NULL if it has
-- dropped the partition, and otherwise the reason why it kept the partition.
--
-- Dropping needs an exclusive lock on the inbox. While the function waits for that lock, all consumers queue behind it. The
-- function keeps that delay short in two ways:
--
-- - It waits at most 100 ms for a lock.
-- - It does not request the lock at all if a transaction that is older than a second is using the inbox. That transaction
--   may run for much longer, so the request would probably only delay the consumers.
CREATE FUNCTION inbox_drop_partition(candidate regclass) RETURNS text
LANGUAGE plpgsql VOLATILE
SET lock_timeout = '100ms'
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
DECLARE
  used boolean;
BEGIN
  EXECUTE format('SELECT EXISTS (SELECT FROM %s)', candidate) INTO used;
  IF used THEN
    RETURN 'it holds messages';
  END IF;
  -- Whoever has used the inbox for a second may go on for an hour.
  PERFORM FROM pg_locks LEFT JOIN pg_stat_activity AS activity USING (pid)
  WHERE locktype = 'relation' AND granted AND relation IN (SELECT 'inbox'::regclass UNION SELECT candidate UNION SELECT partition FROM inbox_partitions() WHERE starts IS NULL)
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
    AND pid IS DISTINCT FROM pg_backend_pid()
    AND (xact_start < clock_timestamp() - interval '1 second') IS NOT FALSE;
  IF FOUND THEN
    RETURN 'a transaction that is older than a second uses the inbox';
  END IF;
  BEGIN
    LOCK TABLE ONLY inbox IN ACCESS EXCLUSIVE MODE;
    EXECUTE format('LOCK TABLE %s IN ACCESS EXCLUSIVE MODE', candidate);
    EXECUTE format('SELECT EXISTS (SELECT FROM %s)', candidate) INTO used;
    IF NOT used THEN
      EXECUTE format('DROP TABLE %s', candidate);
    END IF;
    RETURN CASE WHEN used THEN 'it holds messages' END;
  EXCEPTION
    WHEN lock_not_available THEN
      RETURN 'other transactions are using the inbox continuously';
  END;
END
$function$;

COMMENT ON FUNCTION inbox_drop_partition(regclass) IS 'Part of inbox_drop_partitions.';

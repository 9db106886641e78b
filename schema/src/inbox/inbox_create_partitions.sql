-- Creates the missing daily partitions of the inbox, and returns their number. inbox_create_partitioned calls it, and a
-- scheduled job should call it daily.
--
-- The function first locks the inbox in SHARE UPDATE EXCLUSIVE mode, so that two concurrent calls do not try to create the
-- same partitions. That mode does not conflict with the locks of consumers, so they are not blocked while the function
-- holds the lock or waits for it.
--
-- It creates each partition as a separate table, and then attaches it. It does not use CREATE TABLE ... PARTITION OF, which
-- would lock out all consumers.
--
-- Roles that can read the inbox also get SELECT on the partition, because pg_dump reads each partition directly. This grant
-- is omitted if the inbox has row-level security, because a direct read of the partition would bypass the inbox's policies.
--
-- Attaching a partition locks and scans the default partition, inbox_default. If that lock is not granted within 100 ms,
-- the function logs a warning and leaves the day to a later call. If inbox_default already holds messages of the day, the
-- function logs a notice and creates no partition for that day.
CREATE FUNCTION inbox_create_partitions(
  days_ahead integer DEFAULT 7, first_day date DEFAULT (now() AT TIME ZONE 'UTC')::date
) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET lock_timeout = '100ms'
SET timezone = 'UTC'
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
DECLARE
  home CONSTANT regnamespace := (SELECT relnamespace FROM pg_class WHERE oid = 'inbox'::regclass);
  day timestamptz;
  part text;
  reader regrole;
  made integer := 0;
BEGIN
  IF (SELECT relkind <> 'p' FROM pg_class WHERE oid = 'inbox'::regclass) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = 'inbox has no partitions. Call inbox_create_partitioned() first.';
  END IF;
  IF (days_ahead BETWEEN 0 AND 366 AND isfinite(first_day)) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Partitions of the inbox: expected 0 to 366 days ahead of a day, found %s days ahead of %s.',
                       coalesce(days_ahead::text, 'NULL'), coalesce(first_day::text, 'NULL'));
  END IF;
  -- Two calls at once would make the same partitions. Consumers wait neither for this lock nor behind it.
  LOCK TABLE ONLY inbox IN SHARE UPDATE EXCLUSIVE MODE;

  FOR day IN
    SELECT candidate FROM generate_series(first_day::timestamptz, first_day::timestamptz + make_interval(days => days_ahead), interval '1 day') AS candidate
    WHERE NOT EXISTS (SELECT FROM inbox_partitions() WHERE starts < candidate + interval '1 day' AND ends > candidate)
  LOOP
    part := format('%s.%I', home, to_char(day, '"inbox_p"YYYYMMDD'));
    BEGIN
      EXECUTE format('CREATE TABLE %s (LIKE inbox INCLUDING CONSTRAINTS INCLUDING DEFAULTS) WITH (vacuum_truncate = off, toast.vacuum_truncate = off)', part);
      -- pg_dump reads each partition directly. That would bypass row-level security.
      FOR reader IN
        SELECT DISTINCT grantee FROM pg_class, aclexplode(relacl)
        WHERE oid = 'inbox'::regclass AND privilege_type = 'SELECT' AND grantee NOT IN (0, relowner) AND NOT relrowsecurity
      LOOP
        EXECUTE format('GRANT SELECT ON %s TO %s', part, reader);
      END LOOP;
      EXECUTE format('ALTER TABLE %s OWNER TO %s', part, (SELECT relowner::regrole FROM pg_class WHERE oid = 'inbox'::regclass));
      EXECUTE format('ALTER TABLE inbox ATTACH PARTITION %s FOR VALUES FROM (%L) TO (%L)',
                     part, inbox_first_id(day), inbox_first_id(day + interval '1 day'));
      made := made + 1;
    EXCEPTION
      WHEN check_violation THEN
        RAISE NOTICE 'No partition for %: inbox_default already holds messages of that day, which stay there.', day::date;
      WHEN lock_not_available THEN
        RAISE WARNING 'No partition for % yet: inbox_default is in use.', day::date;
    END;
  END LOOP;
  RETURN made;
END
$function$;

COMMENT ON FUNCTION inbox_create_partitions(integer, date) IS
  'Creates the missing daily (UTC) partitions from first_day to days_ahead days later, and returns their number. Each one locks and scans inbox_default; after waiting 100 ms for that lock, it logs a warning and leaves the day to a later call. Run it daily.';

-- Creates the missing daily partitions of an outbox, from first_day to days_ahead days later, and returns how many it has
-- created. A daily housekeeping job calls it, as does outbox_create_partitioned.
--
-- 1. It locks the outbox in SHARE UPDATE EXCLUSIVE mode, so that two concurrent calls do not create the same partitions.
--    Writers do not wait for that lock, and they do not queue behind a request for it.
-- 2. It finds the gaps, which are the days or parts of days that no partition covers. It uses the bounds of the existing
--    partitions instead of their names, because a user may have created partitions that are longer or shorter than a day.
-- 3. It creates a table named <outbox>_p<yyyymmdd> for each gap. If that name is taken, it appends a number. The table is
--    created without INCLUDING IDENTITY, because the column "position" gets its values from the identity sequence of the
--    parent table.
-- 4. It attaches the table as a partition. The table is empty, so attaching it scans nothing and needs no CHECK constraint.
--
-- CREATE TABLE ... PARTITION OF could replace steps 3 and 4, but it would lock out all writers.
CREATE FUNCTION outbox_create_partitions(
  outbox regclass, days_ahead integer DEFAULT 7, first_day date DEFAULT (now() AT TIME ZONE 'UTC')::date
) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET timezone = 'UTC'
SET datestyle = 'ISO'
AS $function$
DECLARE
  default_partition regclass;
  home regnamespace;
  outbox_name name;
  outbox_owner regrole;
  gap tstzrange;
  partition_name text;
  made integer := 0;
BEGIN
  SELECT partition INTO default_partition FROM outbox_home.outbox_partitions(outbox) WHERE starts IS NULL;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('%s has a default partition: each new partition would lock and scan %s.', outbox, default_partition),
      HINT = 'Detach it, create the partitions, then move its rows.';
  END IF;
  IF (days_ahead BETWEEN 0 AND 366 AND isfinite(first_day)) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Partitions of %s: expected 0 to 366 days ahead of a day, found %s days ahead of %s.',
                       outbox, coalesce(days_ahead::text, 'NULL'), coalesce(first_day::text, 'NULL'));
  END IF;
  SELECT relnamespace, relname, relowner INTO STRICT home, outbox_name, outbox_owner FROM pg_class WHERE oid = outbox;
  IF octet_length(outbox_name) > 50 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Partitioned outbox %s: expected a name of at most 50 bytes, found %s bytes.',
                       outbox, octet_length(outbox_name)),
      HINT = 'PostgreSQL truncates names to 63 bytes, and partitions are named <table>_p<yyyymmdd>.';
  END IF;

  -- Two calls at once would make the same partitions. Writers wait neither for this lock nor behind it.
  EXECUTE format('LOCK TABLE ONLY %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);

  -- What counts is the bounds, not the names: somebody may have made partitions of other lengths.
  FOR gap IN
    SELECT unnest(tstzmultirange(tstzrange(day, day + interval '1 day')) - taken)
    FROM generate_series(first_day::timestamptz, first_day::timestamptz + make_interval(days => days_ahead), interval '1 day') AS day,
         (SELECT coalesce(range_agg(tstzrange(starts, ends)), '{}') FROM outbox_home.outbox_partitions(outbox)) AS partitions (taken)
    ORDER BY 1
  LOOP
    SELECT format('%s.%I', home, candidate) INTO STRICT partition_name
    FROM generate_series(0, 99) AS nr,
         concat(outbox_name, to_char(lower(gap), '"_p"YYYYMMDD'), '_' || nullif(nr, 0)) AS candidate
    WHERE to_regclass(format('%s.%I', home, candidate)) IS NULL
    ORDER BY nr
    LIMIT 1;
    -- No INCLUDING IDENTITY: positions come from the parent.
    EXECUTE format('CREATE TABLE %s (LIKE %s INCLUDING CONSTRAINTS INCLUDING DEFAULTS INCLUDING STORAGE INCLUDING COMPRESSION)', partition_name, outbox);
    PERFORM outbox_home.outbox_allow_dump(partition_name::regclass);
    PERFORM outbox_home.outbox_keep_pages(partition_name::regclass);
    EXECUTE format('ALTER TABLE %s OWNER TO %s', partition_name, outbox_owner);
    EXECUTE format('ALTER TABLE %s ATTACH PARTITION %s FOR VALUES FROM (%L) TO (%L)', outbox, partition_name, lower(gap), upper(gap));
    made := made + 1;
  END LOOP;
  PERFORM outbox_home.outbox_create_keep_triggers(outbox) WHERE made > 0 AND (outbox_home.outbox_entry(outbox)).outbox_table IS NOT NULL;
  RETURN made;
END
$function$;

COMMENT ON FUNCTION outbox_create_partitions(regclass, integer, date) IS
  'Creates the missing daily (UTC) partitions from first_day to days_ahead days later, and returns their number. It blocks neither readers nor writers, and fills only the gaps between partitions of your own. A name that is taken gets a number. Run it daily: an event is rejected if its day has no partition.';

-- Vacuum no longer truncates the tables of the inbox. That takes an exclusive lock, for which a standby cancels queries
-- such as those of pg_dump. An explicit setting stays.
--
-- Run it in one transaction, in the schema of V1. It does not block consumers.

DO $block$
DECLARE
  callers_timeout CONSTANT text := pg_catalog.current_setting('lock_timeout');
  command text;
BEGIN
  SET LOCAL lock_timeout = '3s'; -- long enough for an autovacuum to yield
  FOR command IN
    SELECT pg_catalog.format('ALTER TABLE %s SET (%s)', class.oid::pg_catalog.regclass, pg_catalog.string_agg(option, ', '))
    FROM pg_catalog.pg_class AS class LEFT JOIN pg_catalog.pg_class AS toast ON toast.oid = class.reltoastrelid, LATERAL (
      SELECT class.oid, 'vacuum_truncate = off'
      UNION ALL
      SELECT toast.oid, 'toast.vacuum_truncate = off'
      UNION ALL
      -- Autovacuum applies the table's settings to its TOAST table only while that has none of its own.
      SELECT toast.oid, 'toast.' || inherited FROM pg_catalog.unnest(class.reloptions) AS inherited
      WHERE toast.reloptions IS NULL AND inherited ~ '^(log_)?autovacuum_(?!analyze)') AS part (relation, option)
      JOIN pg_catalog.pg_class AS stored ON stored.oid = part.relation
    WHERE class.oid IN (
        SELECT pg_catalog.unnest('{inbox, inbox_progress, inbox_attempt}'::pg_catalog.regclass[])
        UNION SELECT relid FROM pg_catalog.pg_partition_tree('inbox'::pg_catalog.regclass))
      AND class.relkind = 'r' AND pg_catalog.pg_has_role(class.relowner, 'USAGE')
      AND NOT EXISTS (SELECT FROM pg_catalog.pg_options_to_table(stored.reloptions) WHERE option_name = 'vacuum_truncate')
    GROUP BY class.oid ORDER BY class.oid
  LOOP
    EXECUTE command;
  END LOOP;
  PERFORM pg_catalog.set_config('lock_timeout', callers_timeout, true);
END
$block$;

-- scripts/migration writes the lines from here to the next such comment.
DO $schema$
DECLARE
  home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
  checks_bodies CONSTANT text := pg_catalog.current_setting('check_function_bodies');
BEGIN
IF home IS NULL THEN
  RAISE invalid_schema_name USING MESSAGE = 'The search_path has no schema that this role can use.',
    HINT = 'Create the schema first, or correct search_path.';
END IF;
SET LOCAL check_function_bodies = off;

EXECUTE pg_catalog.replace($source$
DO $block$
BEGIN
  IF inbox_home.inbox_installed_version() <> 9 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 9 of the inbox.',
      HINT = 'SELECT inbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates each partition as a new table, and then attaches it. CREATE TABLE ... PARTITION OF would lock out all
-- consumers.
CREATE OR REPLACE FUNCTION inbox_create_partitions(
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
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- scripts/migration sets the number. Roles without privileges read it from pg_proc, so that line must keep its form.
CREATE OR REPLACE FUNCTION inbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 10 -- of Outbox Connect
  -- V8 removes a leftover of this function only if it has the text "SELECT 8 -- of Outbox Connect".
$function$;

COMMENT ON FUNCTION inbox_installed_version() IS 'Returns the number of the last inbox migration that this schema has.';
$source$, 'inbox_home', home);

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.

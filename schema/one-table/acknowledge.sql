-- Acknowledges a possible gap of a one-table setup, so that the monitor stops reporting it. It sends
-- no event. See docs/guides/one-table.md#a-possible-gap.
--
-- Run this file as the owner of the publication, with these settings:
--
--   outbox.gap_until         the end of the reported period. It has no default, because the present
--                            could cover a later gap that nothing has shown yet
--   outbox.publication_name  the default is outbox
--
--   psql -v ON_ERROR_STOP=1 -c "SET outbox.gap_until = '2027-01-04T02:10:00.123456Z'" -f acknowledge.sql

DO $acknowledge$
DECLARE
  note        CONSTANT text := 'Outbox Connect: gaps acknowledged until ';
  publication CONSTANT text := coalesce(nullif(current_setting('outbox.publication_name', true), ''), 'outbox');
  gap_until   CONSTANT timestamptz := nullif(current_setting('outbox.gap_until', true), '');
  comment     text;
  until       text;
BEGIN
  IF gap_until IS NULL OR gap_until > clock_timestamp() THEN
    RAISE EXCEPTION 'The setting outbox.gap_until is missing, or is in the future.'
      USING ERRCODE = 'invalid_parameter_value',
            HINT = 'Set it to the end of the reported period. The monitor and outboxctl status print the whole command.';
  END IF;

  -- repair.sql changes the same comment under this lock.
  PERFORM pg_advisory_xact_lock(hashtextextended('Outbox Connect: publication ' || publication, 0));
  SELECT obj_description(oid, 'pg_publication') INTO comment FROM pg_publication WHERE pubname = publication;
  IF NOT FOUND THEN
    RAISE EXCEPTION 'Publication % does not exist in database %.', publication, current_database()
      USING ERRCODE = 'undefined_object',
            HINT = 'Check the database and the setting outbox.publication_name, or run schema/one-table/repair.sql first.';
  END IF;

  until := to_char(gap_until AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"');
  EXECUTE format('COMMENT ON PUBLICATION %I IS %L', publication, array_to_string(
    ARRAY(SELECT line FROM string_to_table(comment, E'\n') AS line WHERE NOT starts_with(line, note)) || (note || until),
    E'\n'));
  RAISE NOTICE 'Acknowledged the possible gaps of publication % until %.', publication, until;
END
$acknowledge$;

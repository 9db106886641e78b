-- Acknowledges the possible gaps of a one-table setup up to the present, so that the monitor stops
-- reporting them. It sends no event. See docs/guides/one-table.md#a-possible-gap.
--
-- Run this file as the owner of the publication. The setting outbox.publication_name names another
-- publication than outbox:
--
--   psql -v ON_ERROR_STOP=1 -c "SET outbox.publication_name = 'billing'" -f acknowledge.sql

DO $acknowledge$
DECLARE
  note        CONSTANT text := 'Outbox Connect: gaps acknowledged until ';
  publication CONSTANT text := coalesce(nullif(current_setting('outbox.publication_name', true), ''), 'outbox');
  comment     text;
  until       text;
BEGIN
  -- repair.sql changes the same comment under this lock.
  PERFORM pg_advisory_xact_lock(hashtextextended('Outbox Connect: publication ' || publication, 0));
  SELECT obj_description(oid, 'pg_publication') INTO comment FROM pg_publication WHERE pubname = publication;
  IF NOT FOUND THEN
    RAISE EXCEPTION 'Publication % does not exist in database %.', publication, current_database()
      USING ERRCODE = 'undefined_object',
            HINT = 'Check the database and the setting outbox.publication_name, or run schema/one-table/repair.sql first.';
  END IF;

  until := to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"');
  EXECUTE format('COMMENT ON PUBLICATION %I IS %L', publication, array_to_string(
    ARRAY(SELECT line FROM string_to_table(comment, E'\n') AS line WHERE NOT starts_with(line, note)) || (note || until),
    E'\n'));
  RAISE NOTICE 'Acknowledged the possible gaps of publication % until %.', publication, until;
END
$acknowledge$;

-- Fails the installation unless the database's encoding is UTF8. Kafka records are sent in UTF-8, and the size of an event
-- is counted in bytes of that encoding.
DO $block$
BEGIN
  IF pg_catalog.getdatabaseencoding() <> 'UTF8' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = pg_catalog.format('Database %I has encoding %s, expected UTF8.', pg_catalog.current_database(), pg_catalog.getdatabaseencoding()),
      HINT = 'Kafka''s records are UTF-8, and sizes are counted in bytes of it.';
  END IF;
END
$block$;

-- These statements register the first outbox, generate its write functions for this server's version of PostgreSQL, and
-- create the polling relay's table of parked events. The last statement merges the outbox's standard CHECK constraints into
-- a single constraint, which makes writes cheaper.
INSERT INTO outbox_registry (outbox_table, slot_name, publication_name, shards) VALUES ('outbox', 'outbox', 'outbox', 1);
SELECT outbox_regenerate('outbox'::regclass);
SELECT outbox_create_polling('outbox'::regclass);
SELECT outbox_merge_constraints();

-- Sets vacuum_truncate = off on the tables whose rows are deleted or replaced in normal operation. When vacuum truncates
-- the empty pages at the end of a table, it takes an exclusive lock, and a standby cancels queries to replay that lock.
-- outbox_held is left out on purpose. Queries skip that table while it has no pages, and an emptied table loses its pages
-- only if vacuum may truncate it.
SELECT outbox_keep_pages('outbox'::regclass);
SELECT outbox_keep_pages(kept::pg_catalog.regclass) FROM pg_catalog.unnest(ARRAY[
  'outbox_heartbeat', 'outbox_bookmarks', 'outbox_unmarked', 'outbox_slots', 'outbox_relay_topics',
  'outbox_unsettled', 'outbox_unmoved', 'outbox_runs', 'outbox_run_rows']) AS kept;

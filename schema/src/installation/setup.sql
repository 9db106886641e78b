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

-- Registers the first outbox, and generates its write functions for this server.
INSERT INTO outbox_registry (outbox_table, slot_name, publication_name, shards) VALUES ('outbox', 'outbox', 'outbox', 1);
SELECT outbox_regenerate('outbox'::regclass);
SELECT outbox_create_polling('outbox'::regclass);
SELECT outbox_merge_constraints();

-- Vacuum must not truncate the tables whose rows are deleted or replaced in normal operation. outbox_fallback and
-- outbox_held are left out on purpose. They have to shrink, because queries skip them when they have no pages.
SELECT outbox_keep_pages('outbox'::regclass);
SELECT outbox_keep_pages(kept::pg_catalog.regclass) FROM pg_catalog.unnest(ARRAY[
  'outbox_copies', 'outbox_heartbeat', 'outbox_bookmarks', 'outbox_held_discards', 'outbox_unmarked', 'outbox_copying',
  'outbox_slots', 'outbox_reads', 'outbox_marks', 'outbox_relay_topics', 'outbox_spills']) AS kept;

SELECT outbox_align_owners();

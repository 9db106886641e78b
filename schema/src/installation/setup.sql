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
SELECT outbox_align_owners();

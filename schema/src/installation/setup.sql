-- Registers the first outbox, and generates its write functions for this server.
INSERT INTO outbox_registry (outbox_table, slot_name, publication_name, shards) VALUES ('outbox', 'outbox', 'outbox', 1);
SELECT outbox_regenerate('outbox'::regclass);
SELECT outbox_create_polling('outbox'::regclass);
SELECT outbox_merge_constraints();
SELECT outbox_align_owners();

-- Lists each shard of each registered outbox, with the full names of its slot and publication, and with the row filter that
-- its publication must have. Functions that are given a slot use this view to find the slot's outboxes.
CREATE VIEW outbox_shards AS
SELECT entry.outbox_table, entry.relay, entry.shards, shard,
       outbox_home.outbox_shard_name(entry.slot_name, entry.shards, shard) AS slot_name,
       outbox_home.outbox_shard_name(entry.publication_name, entry.shards, shard) AS publication_name,
       outbox_home.outbox_shard_filter(entry.shards, shard) AS row_filter
FROM outbox_home.outbox_registry AS entry, pg_catalog.generate_series(0, entry.shards - 1) AS shard
WHERE outbox_home.outbox_is_outbox(entry.outbox_table);

COMMENT ON VIEW outbox_shards IS
  'The slot and the publication of each shard of each outbox. An unsharded outbox has one row.';

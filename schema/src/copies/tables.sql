CREATE TABLE outbox_copies (
  lsn pg_lsn NOT NULL,
  written_at timestamptz NOT NULL,
  outbox_table regclass NOT NULL,
  shards integer NOT NULL,
  shard integer NOT NULL,
  tiebreaker integer NOT NULL,
  event_id uuid NOT NULL,
  event json NOT NULL,
  PRIMARY KEY (outbox_table, shards, shard, lsn, tiebreaker)
) WITH (autovacuum_vacuum_scale_factor = 0.05);

COMMENT ON TABLE outbox_copies IS 'Private: safety copies of transient events that a slot may not have delivered.';
COMMENT ON COLUMN outbox_copies.lsn IS 'Not before the event''s own WAL record, and before its commit.';
COMMENT ON COLUMN outbox_copies.shards IS
  'The outbox''s number of shards when shard was computed. 0 for an event that recovery is moving out of a slot.';
COMMENT ON COLUMN outbox_copies.tiebreaker IS
  'The writer''s process ID, because two can see one LSN. Negative for a copy by outboxctl spill.';
COMMENT ON COLUMN outbox_copies.event IS 'The row by column name. A column that is missing gets its default.';

CREATE TABLE outbox_copying (
  slot_name text PRIMARY KEY,
  system_identifier bigint NOT NULL,
  read_from pg_lsn,
  healthy_age interval,
  relay_cluster text,
  enabled_at timestamptz,
  acknowledged_at timestamptz,
  forced_at timestamptz,
  spilled_at timestamptz,
  copied_lsn pg_lsn
);

COMMENT ON TABLE outbox_copying IS
  'Private: for each slot, when writers store safety copies, and which of them the slot cannot deliver.';
COMMENT ON COLUMN outbox_copying.system_identifier IS 'The cluster that the LSNs of the copies belong to.';
COMMENT ON COLUMN outbox_copying.read_from IS
  'The slot has skipped nothing since this LSN, so only earlier copies are restored. NULL until a connector has taken the slot.';
COMMENT ON COLUMN outbox_copying.healthy_age IS
  'How old acknowledged_at gets while the connector is healthy. NULL unless it deletes copies, and then writers store none.';
COMMENT ON COLUMN outbox_copying.relay_cluster IS
  'outbox_cluster() at the last heartbeat. Copies do not help against commits that a promotion has undone.';
COMMENT ON COLUMN outbox_copying.enabled_at IS 'When the rule for copying last changed.';
COMMENT ON COLUMN outbox_copying.forced_at IS
  'outboxctl spill could not release the slot, so writers copy from this time until Kafka acknowledges something newer.';
COMMENT ON COLUMN outbox_copying.spilled_at IS
  'outboxctl spill has moved or copied every event that was written before this time.';
COMMENT ON COLUMN outbox_copying.copied_lsn IS
  'outboxctl spill has copied every transaction that committed before this LSN.';

-- These values have their own table instead of a new column in outbox_registry. outbox_entry returns a row of
-- outbox_registry, and on PostgreSQL 18, a database session that has called that function would fail once the row type
-- changes.
CREATE TABLE outbox_copy_times (
  outbox_table regclass PRIMARY KEY,
  copy_after interval
);

COMMENT ON TABLE outbox_copy_times IS 'Private: what outbox_set_copy_after has set, unless that is the default.';
COMMENT ON COLUMN outbox_copy_times.copy_after IS 'NULL for never.';

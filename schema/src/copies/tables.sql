-- Holds safety copies, one row for each copied event. The write functions and outboxctl spill insert the copies. If the
-- slot is lost, recovery restores the undelivered events from them. Recovery also uses this table for temporary rows while
-- it moves events from a slot into the outbox table.
--
-- - lsn orders the copies. It lies at or after the WAL record of the event, and before the commit of the event's
--   transaction.
-- - shard is the shard that the event belongs to, and shards is the number of shards that the outbox had when shard was
--   computed. Both are 0 in the temporary rows of recovery.
-- - tiebreaker keeps the primary key unique, because two writers can read the same LSN. A writer stores the process ID of
--   its database session. outboxctl spill stores a negative number.
-- - event is the event's outbox row as a JSON object, with the column names as keys. When the event is restored, a column
--   that the object lacks gets its default value.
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

-- Holds one row for each slot. The row decides when writers store safety copies, and which copies have to be restored
-- because the slot cannot deliver their events. "The connector" is the CDC relay that reads the slot.
--
-- Writers store copies when Kafka has acknowledged nothing for a certain delay. An operator can set that delay with
-- outbox_set_copy_after. The default is 30 seconds, or the value of the column healthy_age if that is longer.
--
-- - system_identifier identifies the PostgreSQL cluster to which the LSNs of the copies belong.
-- - read_from is the LSN since which the slot has skipped no WAL. The slot delivers the events after that LSN, so only
--   earlier copies are restored. NULL means that the LSN stays unknown until a connector has started to read the slot.
-- - acknowledged_at is the time up to which Kafka has acknowledged every record. The connector reports it with its
--   heartbeats. The delay counts from this time.
-- - healthy_age is the age that acknowledged_at can reach while the connector is healthy. A connector sets this column only
--   if it also deletes the copies of delivered events. While the column is NULL, nothing would delete the copies, so
--   writers store none.
-- - relay_cluster is the system identifier and the timeline at the last heartbeat, as outbox_cluster() returns them. If the
--   server's current timeline differs, a standby has been promoted since that heartbeat. A promotion can undo commits
--   together with their copies, so the copies then do not prove that no event was lost.
-- - enabled_at is the time since which all writers follow the current rule for copying. The rule consists of healthy_age
--   and the operator's delay. The column is set when the rule changes, and outbox_note_acknowledged can move it forward
--   afterwards. If the slot is lost, no event from before enabled_at is assumed to have a copy.
-- - forced_at is set if outboxctl spill could not advance the slot to release its WAL. Writers store copies from that time
--   on, whatever the delay, until acknowledged_at is later than forced_at.
-- - spilled_at and copied_lsn record the progress of outboxctl spill, which either moves a slot's events into the table
--   outbox_held or stores safety copies of them.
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

-- Holds the delay that an operator has set for an outbox with outbox_set_copy_after. Writers begin to store safety copies
-- when Kafka has acknowledged nothing for that long. If copy_after is NULL, the outbox's writers store no copies at all.
-- An outbox that uses the default delay has no row.
--
-- The delay has its own table, because adding a column to outbox_registry would change that table's row type. The function
-- outbox_entry returns that row type. On PostgreSQL 18, a database session that has already called the function would fail
-- after such a change.
CREATE TABLE outbox_copy_times (
  outbox_table regclass PRIMARY KEY,
  copy_after interval
);

COMMENT ON TABLE outbox_copy_times IS 'Private: what outbox_set_copy_after has set, unless that is the default.';
COMMENT ON COLUMN outbox_copy_times.copy_after IS 'NULL for never.';

-- Holds the state of spilling for each slot whose connector can send spilled events. To "spill" is to move changes out of a
-- stalled slot into a table, so that the slot can release WAL. The connector OutboxCdcSource creates a slot's row through
-- outbox_cdc_spill_reader, and "outboxctl spill" updates it. The spilled changes themselves are in outbox_held. Each has a
-- negative sequence number there, in the column "place".
--
-- A "session" is one connection of the connector to the slot. The columns are:
--
-- - relay_session identifies the only session that may read the spilled changes. A spill clears this column, so that the
--   connector has to begin a new session. The old session must not continue, because it does not know of the newly spilled
--   changes. Its stream from the slot would either lack those changes or deliver them a second time.
-- - is_served says whether the connector that wrote the latest heartbeat sends spilled events.
-- - obstacle is the reason why the connector's configuration rules out spilling, or NULL if spilling is allowed. For
--   example, the connector may have settings that spilled events would bypass.
-- - checked_at is the time at which "outboxctl spill" last checked the slot.
-- - last_place is the place of the last spilled change. It starts far below zero, so that it stays negative as it rises.
-- - last_lsn, last_transaction and last_micros are the end LSN, the ID and the commit time (in microseconds) of the last
--   spilled transaction. A spill advances the slot past that transaction, but a crash can undo that step. The connector
--   then has to advance the slot again. It does so only if it finds that same transaction in the slot. A matching LSN does
--   not prove that the transaction is the same, so the ID and the commit time must match too.
-- - offset_micros identifies a source offset to which the connector must not advance the slot. The value is the commit time
--   in that offset. When a session begins, the connector normally advances the slot to the offset that Kafka Connect has
--   stored. But if spilled changes are still waiting at that moment, the stored offset does not prove that they were sent.
--   outbox_cdc_spill_reader then records the offset in this column.
-- - system_identifier identifies the PostgreSQL cluster on which the latest session began.
-- - inherited_place is the place of the last change that was spilled before the database moved to another cluster. It
--   matters only after such a move. The connector normally compares LSNs to decide whether a change comes before or after a
--   fallback row, which is an event that it reads from the outbox table instead of the slot. The comparison does not work
--   for the changes up to this place, because their LSNs belong to the old cluster's WAL.
CREATE TABLE outbox_spills (
  slot_name text PRIMARY KEY,
  relay_session uuid,
  is_served boolean NOT NULL DEFAULT true,
  obstacle text,
  checked_at timestamptz,
  last_place bigint NOT NULL DEFAULT -4611686018427387904,
  last_lsn bigint NOT NULL DEFAULT 0,
  last_transaction bigint NOT NULL DEFAULT 0,
  last_micros bigint NOT NULL DEFAULT 0,
  offset_micros bigint,
  system_identifier bigint,
  inherited_place bigint NOT NULL DEFAULT -4611686018427387904
);

COMMENT ON TABLE outbox_spills IS 'Private: the slots whose connectors can send spilled events.';
COMMENT ON COLUMN outbox_spills.relay_session IS
  'The only session that may read them. A spill resets it, because that session''s stream lacks or repeats them.';
COMMENT ON COLUMN outbox_spills.is_served IS
  'Whether the connector that wrote the latest heartbeat sends spilled events.';
COMMENT ON COLUMN outbox_spills.obstacle IS 'Why the connector wants none.';
COMMENT ON COLUMN outbox_spills.checked_at IS 'When outboxctl spill last looked at the slot.';
COMMENT ON COLUMN outbox_spills.last_lsn IS
  'Where the last spilled transaction ends. After a crash, the slot can still have it. Only last_transaction and last_micros prove that.';
COMMENT ON COLUMN outbox_spills.offset_micros IS
  'The commit time in the offset that was stored when spilled events were read. That offset must not move the slot.';
COMMENT ON COLUMN outbox_spills.inherited_place IS
  'The LSNs up to this place belong to another cluster, and say nothing about the order of fallback rows.';

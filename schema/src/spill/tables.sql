-- Holds the state of spilling for each slot whose connector can send spilled events. The connector OutboxCdcSource creates
-- the row through outbox_cdc_spill_reader, and "outboxctl spill" updates it. The spilled changes themselves are in
-- outbox_held, where the column "place" numbers them with negative values.
--
-- - relay_session identifies the only session that may read the spilled changes. A session here is one connection of the
--   connector to the slot. A spill resets the column, because an existing session does not know of the newly spilled
--   changes. Its stream from the slot would either lack those changes or repeat them.
-- - is_served is false if the connector that wrote the latest heartbeat does not send spilled events.
-- - obstacle is the reason why the connector wants no spilled events, or NULL. For example, it may have settings that
--   spilled events would bypass.
-- - checked_at is the time at which "outboxctl spill" last checked the slot.
-- - last_place is the place of the last spilled change. It starts far below zero, so that it stays negative as it rises.
-- - last_lsn, last_transaction and last_micros are the end LSN, the ID and the commit time (in microseconds) of the last
--   spilled transaction. After a crash, the slot can still contain that transaction although it has been spilled. The LSN
--   alone does not prove this. The slot must contain a transaction with the same ID and commit time.
-- - offset_micros is the commit time in the connector's stored offset, recorded when a session began while spilled changes
--   were waiting. That offset does not prove that those changes were sent, so the connector must not advance the slot to
--   it.
-- - system_identifier identifies the PostgreSQL cluster on which the latest session began.
-- - inherited_place is the last place that was spilled on another cluster, before the database moved to this cluster. The
--   connector normally compares LSNs to order changes and fallback rows. It cannot do that for the changes up to this
--   place, because their LSNs belong to another WAL.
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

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

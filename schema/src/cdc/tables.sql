-- Holds what is known about each replication slot of an outbox.
-- - undecodable_at is the slot's confirmed_flush_lsn at the time when decoding failed. Up to PostgreSQL 17, decoding fails
--   at any change that was written while the publication did not exist. It also fails if a WAL file is missing.
-- - relay_cluster is the server's system identifier and timeline at the connector's last check. A different value shows
--   that the server has been promoted, restored or upgraded.
-- - is_dropped is true while an operator has dropped the slot for good, so that the connector does not create it.
-- - obstacle is the connector's report of why the slot's stream does not deliver.
-- - rowless_until is set while the slot can have events up to that LSN which an earlier release has kept without a row.
--   had_removals says whether that release has seen such a row being removed. outbox_cdc_convert clears both.
CREATE TABLE outbox_slots (
  slot_name         text NOT NULL,
  undecodable_at    pg_lsn,
  relay_publication text,
  relay_cluster     text,
  is_dropped        boolean NOT NULL DEFAULT false,
  spill_checked_at  timestamptz,
  obstacle          text,
  rowless_until     pg_lsn,
  had_removals      boolean,
  CONSTRAINT outbox_slots_pkey PRIMARY KEY (slot_name)
);

COMMENT ON TABLE outbox_slots IS 'Private: what is known about each replication slot of an outbox.';
COMMENT ON COLUMN outbox_slots.undecodable_at IS
  'The confirmed_flush_lsn from which decoding failed. Void once the slot has moved.';
COMMENT ON COLUMN outbox_slots.relay_publication IS 'The publication with which OutboxCdcSource reads the slot.';
COMMENT ON COLUMN outbox_slots.relay_cluster IS 'outbox_cluster() at the relay''s last check.';
COMMENT ON COLUMN outbox_slots.spill_checked_at IS 'When outboxctl spill last looked at the slot.';

-- Holds the heartbeats, which outbox_beat inserts and prunes. The table is in the publication, so its inserts let a slot
-- advance while no events are written.
--
-- A heartbeat records its time in beat_at, and the end of the WAL at that time in lsn. Once the slot has confirmed that
-- LSN, the relay has read everything up to beat_at. system_identifier identifies the PostgreSQL cluster to whose WAL the
-- LSN belongs.
--
-- "acknowledged" is the time up to which Kafka had acknowledged every record when the heartbeat was written. outbox_status
-- uses it to report the delay.
CREATE TABLE outbox_heartbeat (
  slot_name         text        NOT NULL,
  beat_at           timestamptz NOT NULL,
  lsn               bigint      NOT NULL, -- The type is bigint, because Debezium logs a warning for each pg_lsn column.
  system_identifier bigint      NOT NULL,
  acknowledged      timestamptz,

  CONSTRAINT outbox_heartbeat_pkey PRIMARY KEY (slot_name, beat_at, lsn)
);

COMMENT ON TABLE outbox_heartbeat IS
  'Private: published rows that let a slot advance while its outboxes are idle. A slot that has confirmed lsn has been read up to beat_at.';
COMMENT ON COLUMN outbox_heartbeat.acknowledged IS
  'The beat_at of an earlier heartbeat up to which Kafka had acknowledged every record. Only outbox_status may rely on it.';

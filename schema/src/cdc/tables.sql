-- Holds what is known about each replication slot of an outbox. The connector and the recovery of a slot write this table.
-- The write functions read it to decide whether the slot would deliver an event.
-- - decodable_with is the OID of a publication that is known to be older than every change in the slot. That matters up to
--   PostgreSQL 17, where decoding fails at any change that was written while the publication did not exist.
-- - undecodable_at is the slot's confirmed_flush_lsn at the time when decoding failed. It is ignored once the slot has
--   moved to another position.
-- - in_repair is true while recovery/repair_slot.sql works on the slot. The connector then does not read the slot, and
--   writers leave their events in the outbox table. Such events are called fallback rows.
-- - relay_cluster is the server's system identifier and timeline at the connector's last check. A different value shows
--   that the server has been promoted, restored or upgraded.
-- - relay_lsn is the highest LSN that the connector has confirmed. The connector writes this column before it confirms the
--   LSN to the slot. A slot that is ahead of relay_lsn has therefore been recreated, or advanced by another program.
CREATE TABLE outbox_slots (
  slot_name         text NOT NULL,
  decodable_with    oid,
  undecodable_at    pg_lsn,
  in_repair         boolean NOT NULL DEFAULT false,
  relay_publication text,
  relay_cluster     text,
  relay_lsn         pg_lsn,

  CONSTRAINT outbox_slots_pkey PRIMARY KEY (slot_name)
);

COMMENT ON TABLE outbox_slots IS 'Private: what is known about each replication slot of an outbox.';
COMMENT ON COLUMN outbox_slots.decodable_with IS
  'The publication that is known to be older than every change in the slot.';
COMMENT ON COLUMN outbox_slots.undecodable_at IS
  'The confirmed_flush_lsn from which decoding failed. Void once the slot has moved.';
COMMENT ON COLUMN outbox_slots.in_repair IS
  'Keeps writers and OutboxCdcSource away until recovery/repair_slot.sql has finished.';
COMMENT ON COLUMN outbox_slots.relay_publication IS 'The publication with which OutboxCdcSource reads the slot.';
COMMENT ON COLUMN outbox_slots.relay_cluster IS 'outbox_cluster() at the relay''s last check.';
COMMENT ON COLUMN outbox_slots.relay_lsn IS
  'The highest LSN that OutboxCdcSource has confirmed. It is written first, so a slot beyond it was recreated or advanced by something else.';

-- Records which rows of the outbox tables are fallback rows. A fallback row is an event that stays in the outbox table
-- because the slot cannot deliver it. Each row of this table is called a flag, and marks the outbox row with the same
-- position and id. Writers and the recovery of a slot insert flags. The connector deletes a flag when it has published the
-- flagged row. The flags are kept in a separate table instead of a column of the outbox, so that they affect neither the
-- outbox tables nor the way in which a transient event is written.
-- - lsn orders the fallback row among the changes in the slot. The connector publishes the row before any change at or
--   after this LSN.
-- - shard_hash is the hash of the row's aggregate ID, which selects the shard.
-- - system_identifier identifies the PostgreSQL cluster to whose WAL the LSN belongs.
-- - retained is true for a row that must stay in the outbox after its delivery, and is only marked as published. An example
--   is a RETAINED row that its slot had not delivered when the slot was repaired or retired (dropped on purpose).
CREATE TABLE outbox_fallback (
  outbox_table      regclass NOT NULL,
  lsn               pg_lsn   NOT NULL,
  position          bigint   NOT NULL,
  id                uuid     NOT NULL,
  shard_hash        bigint   NOT NULL,
  system_identifier bigint   NOT NULL,
  retained          boolean  NOT NULL DEFAULT false,

  CONSTRAINT outbox_fallback_pkey PRIMARY KEY (outbox_table, position, id)
);

CREATE INDEX outbox_fallback_order ON outbox_fallback (outbox_table, lsn, position);

COMMENT ON TABLE outbox_fallback IS
  'Private: flags the fallback rows, which are events that stayed in an outbox table because no working slot existed. OutboxCdcSource publishes and deletes them.';
COMMENT ON COLUMN outbox_fallback.lsn IS
  'The WAL position just after the insert. The row is published before any change from there on.';
COMMENT ON COLUMN outbox_fallback.system_identifier IS 'The cluster that the LSN belongs to.';
COMMENT ON COLUMN outbox_fallback.retained IS
  'A RETAINED row that a retired or repaired slot did not deliver. It is marked as published instead of deleted.';

-- Holds the heartbeats, which outbox_beat inserts and prunes. The table is in the publication, so its inserts let a slot
-- advance while no events are written.
--
-- A heartbeat records its time in beat_at, and the end of the WAL at that time in lsn. Once the slot has confirmed that
-- LSN, the relay has read everything up to beat_at. system_identifier identifies the PostgreSQL cluster to whose WAL the
-- LSN belongs.
--
-- "acknowledged" is the time up to which Kafka had acknowledged every record when the heartbeat was written. outbox_status
-- uses it to report the delay, and outbox_secured_until uses it to find the start of a possible gap.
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

-- Records how far the connector of a slot has read each outbox, and whether a probe of that outbox is lost. A probe is a
-- test row that the connector inserts into the outbox. The probe is lost if it has not arrived through the slot. The slot
-- may then have skipped the outbox's events too. outbox_cdc_confirm_reads and outbox_cdc_probe_lost insert the rows of this
-- table.
-- - relay_lsn is a copy of outbox_slots.relay_lsn, the highest LSN that the relay has confirmed. A relay that uses probes
--   updates both columns, but a relay without probes updates only the one in outbox_slots. If the two values differ, a
--   relay without probes has therefore taken over the slot, and the row of this table is ignored.
-- - read_lsn is the LSN of the newest row or probe that has arrived from the outbox. Housekeeping waits for it to advance
--   before it marks rows as published.
-- - lost_lsn is the end of the WAL at the time when a probe was reported as lost. While it is set, writers store fallback
--   rows. It is cleared when a later row or probe has arrived.
CREATE TABLE outbox_reads (
  slot_name    text NOT NULL,
  outbox_table regclass NOT NULL,
  relay_lsn    pg_lsn,
  read_lsn     pg_lsn NOT NULL,
  lost_lsn     pg_lsn,
  PRIMARY KEY (slot_name, outbox_table)
);

-- The write function <table>_emit sets this sequence after it has emitted a logical decoding message, only in order to
-- write a WAL record. Without that record, the message and a row that is inserted next could have the same LSN, and
-- PostgreSQL could decode them in the wrong order.
--
-- The sequence has nothing to do with the column read_lsn. OWNED BY only ensures that the sequence changes its owner, and
-- is dropped, together with the table outbox_reads.
CREATE SEQUENCE outbox_separator OWNED BY outbox_reads.read_lsn;
COMMENT ON SEQUENCE outbox_separator IS
  'Private: <table>_emit sets it to write a WAL record. Its value has no meaning.';

-- This default exists only for Liquibase's option drop-first, which empties the schema by dropping each table and then its
-- sequence. That fails for outbox_separator unless the default of the owning column, read_lsn, names the sequence. Every
-- insert supplies read_lsn, so the default is never evaluated.
ALTER TABLE outbox_reads ALTER read_lsn SET DEFAULT '0/0'::pg_catalog.pg_lsn + pg_catalog.nextval('outbox_separator');

COMMENT ON TABLE outbox_reads IS 'Private: what OutboxCdcSource has read from each outbox.';
COMMENT ON COLUMN outbox_reads.relay_lsn IS
  'A copy of outbox_slots.relay_lsn. The row does not apply if they differ, because a relay without probes has taken over.';
COMMENT ON COLUMN outbox_reads.read_lsn IS 'The LSN of the newest row or probe that has arrived from this outbox.';
COMMENT ON COLUMN outbox_reads.lost_lsn IS 'Set when a probe did not arrive, until a later row does.';

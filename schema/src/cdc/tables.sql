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

-- Each row of this table is a flag, which marks a row of an outbox as a fallback row. The flags are kept in a separate
-- table instead of a column of the outbox, so that they affect neither the outbox tables nor the way in which a transient
-- event is written.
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

CREATE TABLE outbox_heartbeat (
  slot_name         text        NOT NULL,
  beat_at           timestamptz NOT NULL,
  lsn               bigint      NOT NULL, -- not pg_lsn, because Debezium logs a warning for each pg_lsn column
  system_identifier bigint      NOT NULL,
  acknowledged      timestamptz,

  CONSTRAINT outbox_heartbeat_pkey PRIMARY KEY (slot_name, beat_at, lsn)
);

COMMENT ON TABLE outbox_heartbeat IS
  'Private: published rows that let a slot advance while its outboxes are idle. A slot that has confirmed lsn has been read up to beat_at.';
COMMENT ON COLUMN outbox_heartbeat.acknowledged IS
  'The beat_at of an earlier heartbeat up to which Kafka had acknowledged every record. Only outbox_status may rely on it.';

CREATE TABLE outbox_reads (
  slot_name    text NOT NULL,
  outbox_table regclass NOT NULL,
  relay_lsn    pg_lsn,
  read_lsn     pg_lsn NOT NULL,
  lost_lsn     pg_lsn,
  PRIMARY KEY (slot_name, outbox_table)
);

-- The write function <table>_emit sets this sequence only to write a WAL record. The sequence has nothing to do with the
-- column read_lsn. OWNED BY only ensures that the sequence changes its owner, and
-- is dropped, together with the table.
CREATE SEQUENCE outbox_separator OWNED BY outbox_reads.read_lsn;
COMMENT ON SEQUENCE outbox_separator IS
  'Private: <table>_emit sets it to write a WAL record. Its value has no meaning.';

-- Liquibase's option drop-first empties the schema by dropping each table and then its sequence. That fails unless the
-- default of the owning column names the
-- sequence. This default exists only for that reason. Every insert supplies the column, so the default is never evaluated.
ALTER TABLE outbox_reads ALTER read_lsn SET DEFAULT '0/0'::pg_catalog.pg_lsn + pg_catalog.nextval('outbox_separator');

COMMENT ON TABLE outbox_reads IS 'Private: what OutboxCdcSource has read from each outbox.';
COMMENT ON COLUMN outbox_reads.relay_lsn IS
  'A copy of outbox_slots.relay_lsn. The row does not apply if they differ, because a relay without probes has taken over.';
COMMENT ON COLUMN outbox_reads.read_lsn IS 'The LSN of the newest row or probe that has arrived from this outbox.';
COMMENT ON COLUMN outbox_reads.lost_lsn IS 'Set when a probe did not arrive, until a later row does.';

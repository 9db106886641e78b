-- Stores the end LSN of each outbox partition whose day has ended. The end LSN is the end of the WAL at a time when no
-- transaction could add a row to the partition any more. A slot that has confirmed this LSN has therefore confirmed all
-- rows of the partition. The procedure outbox_drop_partitions records the LSN, and checks it before it drops the partition.
--
-- An LSN is a position in the WAL of one server. The column "cluster" identifies that WAL by the server's system identifier
-- and timeline. If a restore or a failover changes that value, outbox_drop_partitions records the end LSN again.
CREATE TABLE outbox_partition_ends (
  partition regclass    NOT NULL,
  ends      timestamptz NOT NULL,
  cluster   text        NOT NULL,
  lsn       pg_lsn      NOT NULL,
  noted_at  timestamptz NOT NULL DEFAULT now(),

  CONSTRAINT outbox_partition_ends_pkey PRIMARY KEY (partition)
);

COMMENT ON TABLE outbox_partition_ends IS
  'Private: for outbox_drop_partitions, the LSN after the last row of each partition whose day has ended.';
COMMENT ON COLUMN outbox_partition_ends.ends IS 'Upper bound of the partition, exclusive.';
COMMENT ON COLUMN outbox_partition_ends.cluster IS
  'System identifier and timeline to which the position belongs; after a restore or a failover it is noted anew.';

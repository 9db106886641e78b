-- Records the LSN at which a partition had all rows that it will ever get. A slot that has confirmed this LSN has confirmed
-- all rows of the partition.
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

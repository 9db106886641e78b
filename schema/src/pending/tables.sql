-- Lists the rows that Kafka has acknowledged, but that could not be settled yet. The relay never sends such a row again,
-- and retries it with each heartbeat. A trigger or a lock on the outbox therefore neither stops delivery nor causes
-- duplicates.
CREATE TABLE outbox_unsettled (
  outbox_table    regclass    NOT NULL,
  position        bigint      NOT NULL,
  id              uuid        NOT NULL,
  reason          text        NOT NULL,
  acknowledged_at timestamptz NOT NULL DEFAULT now(),
  retries         integer     NOT NULL DEFAULT 0,
  PRIMARY KEY (outbox_table, position, id)
);

CREATE INDEX outbox_unsettled_next ON outbox_unsettled (outbox_table, retries, position);

COMMENT ON TABLE outbox_unsettled IS
  'Private: the rows that Kafka has acknowledged, and that OutboxCdcSource could not mark as published yet.';

-- Lists the rows that were deleted, truncated or marked before the CDC relay had settled them, or that were inserted as
-- published. The table cannot supply their events, so the relay must not take such a row for delivered when the slot shows it.
-- position is the row's first one, and lsn is the end of the WAL at its removal.
--
-- An entry with a last_position stands for unknown rows up to that position. Its position is the lowest bigint.
CREATE TABLE outbox_removed (
  outbox_table regclass NOT NULL,
  position     bigint   NOT NULL,
  id           uuid     NOT NULL,
  lsn          pg_lsn   NOT NULL,
  last_position bigint,
  PRIMARY KEY (outbox_table, position, id)
);

COMMENT ON TABLE outbox_removed IS 'Private: the events that exist only in the WAL, because somebody other than the relay has deleted or marked their rows.';

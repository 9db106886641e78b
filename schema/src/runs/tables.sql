-- Holds one row for each run, which lasts at most as long as one task of the CDC connector. A task numbers what it sends, and each of
-- its offsets names the run and a number. last_number is recorded before such an offset exists. An offset that this table does
-- not cover therefore shows that the database was restored.
CREATE TABLE outbox_runs (
  run         uuid        PRIMARY KEY,
  slot_name   text        NOT NULL,
  last_number bigint      NOT NULL,
  noted_at    timestamptz NOT NULL
);

COMMENT ON TABLE outbox_runs IS 'Private: how far each task of OutboxCdcSource has numbered its records.';

-- Holds the rows that a task with a transactional producer is about to send, in the order of their numbers. The stored offset
-- says which of them Kafka has committed, so the next task can settle exactly those.
CREATE TABLE outbox_run_rows (
  run          uuid     NOT NULL,
  first_number bigint   NOT NULL,
  slot_name    text     NOT NULL,
  outbox_table regclass NOT NULL,
  are_held     boolean  NOT NULL,
  positions    bigint[] NOT NULL,
  ids          uuid[]   NOT NULL,
  PRIMARY KEY (run, first_number)
);

COMMENT ON TABLE outbox_run_rows IS 'Private: the rows that OutboxCdcSource has numbered under exactly-once, until they are settled.';

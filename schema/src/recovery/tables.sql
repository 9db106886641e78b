-- Stores the period that each outbox's possible gap covers, if the start of that period is known. A possible gap is a
-- warning that some events may never reach Kafka, for example because the slot was lost. outbox_record_gap writes the row,
-- the view outbox_status shows the period, and outbox_clear_gap deletes the row.
--
-- - "since" is the start of the period. Every event up to that time had been delivered.
-- - "until" is the end of the period. The gap does not affect later events.
-- - "noted_at" shows whether "until" is still up to date. Every function that records a gap stores the current time in
--   outbox_registry.possible_gap_at. Only outbox_record_gap also updates "until". When it does, it sets noted_at to the
--   same time as possible_gap_at. So if those two columns differ, another function has recorded a later gap, and "until" is
--   out of date. The period then ends at possible_gap_at.
--
-- These times have their own table instead of new columns in outbox_registry. Adding a column to outbox_registry would
-- break the cached plans of open database sessions, and would have to wait for a running pg_dump.
CREATE TABLE outbox_gap_starts (
  outbox_table regclass PRIMARY KEY,
  since        timestamptz NOT NULL,
  until        timestamptz,
  noted_at     timestamptz
);

COMMENT ON TABLE outbox_gap_starts IS
  'Private: for a possible gap, the time up to which every event had been delivered.';
COMMENT ON COLUMN outbox_gap_starts.until IS
  'Later events are not missing. It applies while noted_at equals the registry''s possible_gap_at.';

-- Records when each slot was last retired. To retire a slot means to save its undelivered events in tables, and then to
-- drop the slot on purpose. outbox_forget_slots writes the row. The moment of the retirement is stored both as an LSN
-- (wal_end) and as a time (retired_at). Both values come from the server that had the slot.
--
-- The database may later move to another server, for example through a failover or a restore, and such a move can undo
-- transactions. The offset that Kafka Connect has stored for a connector refers to a transaction, and the connector has to
-- know whether that transaction has survived the move. If the moved database contains the slot's row in this table, it also
-- contains everything that the original server had committed before the retirement. So if the offset is from before the
-- retirement, its transaction has survived. outbox_cdc_precedes_retirement makes this comparison.
CREATE TABLE outbox_retirements (
  slot_name  text PRIMARY KEY,
  wal_end    pg_lsn NOT NULL,
  retired_at timestamptz NOT NULL
);

COMMENT ON TABLE outbox_retirements IS
  'Private: when each slot was last retired, by the WAL and the clock of the server that had it. A database with this row has every earlier commit of that server.';

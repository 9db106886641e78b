-- Stores the period that each outbox's possible gap covers. These times have their own table instead of new columns in
-- outbox_registry. Adding a column there would break the cached plans of open database sessions, and would have to wait for
-- a running pg_dump.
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

CREATE TABLE outbox_retirements (
  slot_name  text PRIMARY KEY,
  wal_end    pg_lsn NOT NULL,
  retired_at timestamptz NOT NULL
);

COMMENT ON TABLE outbox_retirements IS
  'Private: when each slot was last retired, by the WAL and the clock of the server that had it. A database with this row has every earlier commit of that server.';

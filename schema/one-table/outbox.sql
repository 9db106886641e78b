-- The one-table setup: an outbox for Debezium's PostgreSQL connector. See docs/guides/one-table.md.
-- Replace my_service with your service's role. Run this file as the owner of the database, with psql
-- or as a migration. It can run in one transaction.

CREATE TABLE outbox (
  id             uuid        PRIMARY KEY,
  aggregate_type text        NOT NULL,
  aggregate_id   text        NOT NULL,
  event_type     text        NOT NULL,
  payload        jsonb       NOT NULL,
  headers        jsonb       NOT NULL DEFAULT '{}',
  created_at     timestamptz NOT NULL DEFAULT now(),
  published_at   timestamptz
-- The service deletes each row at once. Vacuum would then truncate the empty table under an exclusive
-- lock, which cancels queries on a standby.
) WITH (vacuum_truncate = off, toast.vacuum_truncate = off);

-- Only inserts are events. The connector reads them from the WAL, and needs no privilege on the table.
CREATE PUBLICATION outbox FOR TABLE outbox WITH (publish = 'insert');

-- The service deletes a row by its ID, and cannot read the other columns.
GRANT INSERT, DELETE, SELECT (id) ON outbox TO my_service;

-- The replication slot is a separate, last step. Create it after this file has committed, and before
-- the first event is written, as a role that has REPLICATION:
--
--   SELECT pg_create_logical_replication_slot('outbox', 'pgoutput');
--
-- On PostgreSQL 17 and later, add the argument failover => true, so that standbys can synchronize it.

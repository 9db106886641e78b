-- Lists the records of the quarantine topic that "outboxctl quarantine" has retried or discarded. Kafka cannot delete
-- single records from a topic, so the command reads this table to skip the records that it has already resolved.
--
-- The column "record" identifies a record by its event ID and its LSN, in the form ID@LSN. If the record has no LSN, its
-- partition and offset are used instead.
CREATE TABLE outbox_quarantine_resolved (
  record      text        NOT NULL,
  outcome     text        NOT NULL CHECK (outcome IN ('retried', 'discarded')),
  resolved_at timestamptz NOT NULL DEFAULT now(),

  CONSTRAINT outbox_quarantine_resolved_pkey PRIMARY KEY (record)
);

COMMENT ON TABLE outbox_quarantine_resolved IS
  'Private: the records of the quarantine topic that outboxctl has retried or discarded. A topic cannot delete single records.';

-- Stores the quarantined events that do not fit into their records in the quarantine topic. Such a record omits at least
-- one column of the event, so a retry needs the full event from this table. The CDC connector inserts the row through
-- outbox_cdc_keep_quarantined. The row stays until "outboxctl quarantine" retries or discards the event.
--
-- "table_name" is the event's outbox as schema.table, in the form in which the quarantine record names it. "column_texts"
-- is a JSON object with the texts of the event's columns.
CREATE TABLE outbox_quarantined (
  table_name text NOT NULL,
  event_id uuid NOT NULL,
  column_texts jsonb NOT NULL,
  PRIMARY KEY (table_name, event_id)
);

COMMENT ON TABLE outbox_quarantined IS
  'Private: the events whose quarantine records omit a column, until outboxctl retries or discards them.';
COMMENT ON COLUMN outbox_quarantined.table_name IS 'schema.table, as the record names it.';

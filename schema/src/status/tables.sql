CREATE TABLE outbox_quarantine_resolved (
  record      text        NOT NULL,
  outcome     text        NOT NULL CHECK (outcome IN ('retried', 'discarded')),
  resolved_at timestamptz NOT NULL DEFAULT now(),

  CONSTRAINT outbox_quarantine_resolved_pkey PRIMARY KEY (record)
);

COMMENT ON TABLE outbox_quarantine_resolved IS
  'Private: the records of the quarantine topic that outboxctl has retried or discarded. A topic cannot delete single records.';

CREATE TABLE outbox_quarantined (
  table_name text NOT NULL,
  event_id uuid NOT NULL,
  column_texts jsonb NOT NULL,
  PRIMARY KEY (table_name, event_id)
);

COMMENT ON TABLE outbox_quarantined IS
  'Private: the events whose quarantine records omit a column, until outboxctl retries or discards them.';
COMMENT ON COLUMN outbox_quarantined.table_name IS 'schema.table, as the record names it.';

-- Holds the events that are to be published to Kafka. Services write them with the write functions, and a relay reads them
-- from the WAL or from this table. outbox_create copies the definition of this table for each further outbox.
--
-- A row is pending while published_at is NULL, and stays until Kafka has acknowledged its event. The CDC relay then
-- deletes a transient row, and marks any other row as published. The polling relay marks every row.
--
-- At the end of an installation, outbox_merge_constraints merges the CHECK constraints below into one constraint that calls
-- outbox_check_event, which tests the same rules faster. The original constraints keep their names, but become CHECK
-- (true).
CREATE TABLE outbox (
  id             uuid        NOT NULL,
  aggregate_type text        NOT NULL,
  aggregate_id   text        NOT NULL,
  event_type     text        NOT NULL,
  payload        jsonb       NOT NULL,
  headers        jsonb       NOT NULL DEFAULT '{}',
  created_at     timestamptz NOT NULL DEFAULT now(),
  published_at   timestamptz,
  position       bigint      GENERATED ALWAYS AS IDENTITY,
  transient      boolean,
  first_position bigint,

  CONSTRAINT outbox_pkey PRIMARY KEY (id),

  -- The constraints refuse an event that the relay could never deliver. Unless the relay parks or quarantines such an
  -- event, that one event would stop all the others. COLLATE "C" makes the meaning of a-z and of whitespace independent of
  -- the database's locale. PostgreSQL parses the conditions again for each INSERT, so they are kept short. A long condition
  -- slows a write down more than a long value in the checked column does.
  CONSTRAINT outbox_aggregate_type_topic_characters CHECK (
    aggregate_type COLLATE "C" !~ '[^a-zA-Z0-9._-]|^\.{0,2}$'),
  -- Kafka allows 249 characters in a topic name, and the suffix '.events' takes 7 of them.
  CONSTRAINT outbox_aggregate_type_topic_length CHECK (length(aggregate_type) <= 242),
  CONSTRAINT outbox_aggregate_id_not_blank CHECK (aggregate_id COLLATE "C" ~ '[^[:space:]]'),
  CONSTRAINT outbox_event_type_not_blank CHECK (event_type COLLATE "C" ~ '[^[:space:]]'),
  CONSTRAINT outbox_headers_object CHECK (jsonb_typeof(headers) = 'object'),
  -- Refuses the header names that are reserved for the relay. The relay sets these headers itself, and cannot deliver a row
  -- that also has one of them. The header __connect.outbox.payload is allowed, because it marks a binary payload or a
  -- tombstone.
  CONSTRAINT outbox_headers_not_reserved CHECK (NOT jsonb_path_exists(
    headers,
    '$.keyvalue().key ? (@ like_regex "^(id|eventId|eventType|createdAt)$|^__debezium|^__connect" && @ != "__connect.outbox.payload")',
    silent => true)),
  -- The next two limits together stay below the 1 MiB that Kafka's producer and broker accept by default. They measure the
  -- text instead of the stored form, because the JSON number 1e131071, for example, is stored in a few bytes but sent as
  -- 131,072 digits. A binary payload has a higher limit, because it is stored as Base64, which is a third longer than the
  -- bytes that are sent.
  CONSTRAINT outbox_payload_size CHECK (
    octet_length(payload::text) <= CASE WHEN headers ? '__connect.outbox.payload' THEN 1200002 ELSE 900000 END),
  CONSTRAINT outbox_key_and_headers_size CHECK (
    octet_length(aggregate_id) + octet_length(event_type) + octet_length(headers::text) <= 65536)
);

-- This index finds the pending rows in their order.
CREATE INDEX outbox_unpublished ON outbox (position) WHERE published_at IS NULL;

-- Makes autovacuum run early and at full speed, because an outbox of transient events consists of dead rows. The default
-- threshold, 20% of the live rows, does not suit a table that has no live rows, and the default cost delay lets the table
-- grow faster than it is cleaned. The server setting autovacuum_naptime still decides how often autovacuum checks the
-- table.
ALTER TABLE outbox SET (
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 1000,
  autovacuum_vacuum_cost_delay = 0,
  toast.autovacuum_vacuum_scale_factor = 0,
  toast.autovacuum_vacuum_threshold = 1000,
  toast.autovacuum_vacuum_cost_delay = 0
);

-- This index finds the published rows that the housekeeping job outbox_cleanup deletes. Its condition leaves out the
-- pending rows, and rows that an application inserts as already published.
CREATE INDEX outbox_published ON outbox (published_at) WHERE published_at <> created_at;

COMMENT ON TABLE outbox IS
  'Events to publish to Kafka. Write them in the business transaction, with the functions <table>_write or <table>_append.';
COMMENT ON COLUMN outbox.id IS
  'The event ID, by default a UUIDv7. Consumers detect duplicates by it. Sent as the headers `id` and `eventId`.';
COMMENT ON COLUMN outbox.aggregate_type IS 'The kind of entity that changed, such as `order`. It selects the topic.';
COMMENT ON COLUMN outbox.aggregate_id IS 'The entity that changed. Sent as the record key.';
COMMENT ON COLUMN outbox.event_type IS 'What happened, such as OrderPlaced. Sent as the header eventType.';
COMMENT ON COLUMN outbox.payload IS 'The record value, sent as jsonb text output.';
COMMENT ON COLUMN outbox.headers IS
  'A JSON object with one member per record header. Values other than strings are sent as JSON text, and null is omitted.';
COMMENT ON COLUMN outbox.created_at IS 'When the transaction began, by the database clock.';
COMMENT ON COLUMN outbox.published_at IS
  'NULL until the event is known to be published.';
COMMENT ON COLUMN outbox.position IS
  'The order of the pending events, with gaps. A row moves to a new position at its commit if another transaction has overtaken it.';
COMMENT ON COLUMN outbox.transient IS
  'True if the CDC relay deletes the row after its delivery. With NULL, the relay marks the row as published.';
COMMENT ON COLUMN outbox.first_position IS 'The position with which a moved row was inserted. NULL if the row has not moved.';

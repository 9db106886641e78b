-- Drops two functions if an earlier installation has left them behind. The uninstall script of release 0.6.0 and earlier
-- does not know these functions, so it does not remove them.
DO $block$
BEGIN
  IF EXISTS (
    SELECT FROM pg_catalog.pg_proc JOIN pg_catalog.pg_namespace ON pg_namespace.oid = pronamespace
    WHERE nspname = pg_catalog.current_schema() AND proname = 'inbox_installed_version' AND prosrc ~ 'SELECT 8 -- of Outbox Connect')
  THEN
    DROP FUNCTION inbox_installed_version(), inbox_installed_objects();
  END IF;
END
$block$;

CREATE TABLE inbox (
  consumer    text        NOT NULL,
  message_id  uuid        NOT NULL,
  received_at timestamptz NOT NULL DEFAULT now(),

  CONSTRAINT inbox_pkey PRIMARY KEY (consumer, message_id),
  CONSTRAINT inbox_consumer_not_blank CHECK (consumer COLLATE "C" ~ '[^[:space:]]')
-- Vacuum must not truncate the table. Truncation takes an exclusive lock, and a standby cancels queries to replay that
-- lock.
) WITH (vacuum_truncate = off, toast.vacuum_truncate = off);

-- This is a B-tree index, although a BRIN index would be cheaper. Once new rows have reused the pages that pruning has
-- freed, a search with BRIN would have to read the whole table.
CREATE INDEX inbox_received_at ON inbox (received_at);

COMMENT ON TABLE inbox IS
  'The messages that each consumer has applied. A second insert of the same key reveals a duplicate.';
COMMENT ON COLUMN inbox.consumer IS 'The name of the consumer, unique within this database.';
COMMENT ON COLUMN inbox.message_id IS 'The event ID, from the header eventId or id.';
COMMENT ON COLUMN inbox.received_at IS
  'When the transaction began. Keep rows for longer than Kafka can redeliver their records.';

CREATE TABLE inbox_progress (
  consumer    text        NOT NULL,
  topic       text        NOT NULL,
  partition   integer     NOT NULL,
  finished_to bigint      NOT NULL,
  started_to  bigint      NOT NULL,
  run         uuid        NOT NULL,
  started_at  timestamptz NOT NULL DEFAULT now(),

  CONSTRAINT inbox_progress_pkey PRIMARY KEY (consumer, topic, partition),
  CONSTRAINT inbox_progress_consumer_not_blank CHECK (consumer COLLATE "C" ~ '[^[:space:]]'),
  CONSTRAINT inbox_progress_finished_is_started CHECK (finished_to <= started_to)
) WITH (
  fillfactor = 50, -- leaves room for HOT updates, because each row is updated twice per batch
  vacuum_truncate = off, toast.vacuum_truncate = off);

COMMENT ON TABLE inbox_progress IS
  'The last batch that InboxConsumer started in each partition. While finished_to is below started_to, the batch is in flight or the process crashed during it.';
COMMENT ON COLUMN inbox_progress.finished_to IS 'The first offset that is not known to be processed.';
COMMENT ON COLUMN inbox_progress.started_to IS 'The first offset that was not started.';
COMMENT ON COLUMN inbox_progress.run IS 'The consumer run that last wrote the row. No other run may finish the batch.';

CREATE TABLE inbox_attempt (
  consumer      text        NOT NULL,
  topic         text        NOT NULL,
  partition     integer     NOT NULL,
  record_offset bigint      NOT NULL,
  attempts      integer     NOT NULL,
  error         text,
  last_at       timestamptz NOT NULL DEFAULT now(),

  CONSTRAINT inbox_attempt_pkey PRIMARY KEY (consumer, topic, partition, record_offset),
  CONSTRAINT inbox_attempt_consumer_not_blank CHECK (consumer COLLATE "C" ~ '[^[:space:]]'),
  CONSTRAINT inbox_attempt_at_least_one CHECK (attempts >= 1)
) WITH (vacuum_truncate = off, toast.vacuum_truncate = off);

COMMENT ON TABLE inbox_attempt IS
  'Records that are retried individually because their batch failed. A row is deleted when its record is applied or dead-lettered.';
COMMENT ON COLUMN inbox_attempt.attempts IS 'Attempts that were started.';
COMMENT ON COLUMN inbox_attempt.error IS
  'The exception type and SQLSTATE of the last attempt. NULL while it runs, or if the process crashed during it.';

CREATE TABLE inbox_parked (
  consumer      text        NOT NULL,
  topic         text        NOT NULL,
  partition     integer     NOT NULL,
  record_offset bigint      NOT NULL,
  message_key   text,
  message_id    uuid,
  reason        text        NOT NULL,
  error         text,
  attempts      integer     NOT NULL,
  parked_at     timestamptz NOT NULL DEFAULT now(),
  key_hash      bigint      GENERATED ALWAYS AS (hashtextextended(message_key, 0)) STORED,
  retry         text,

  CONSTRAINT inbox_parked_pkey PRIMARY KEY (consumer, topic, partition, record_offset),
  CONSTRAINT inbox_parked_consumer_not_blank CHECK (consumer COLLATE "C" ~ '[^[:space:]]'),
  CONSTRAINT inbox_parked_reason CHECK (reason IN ('failed', 'process_ended', 'unreadable', 'waits')),
  CONSTRAINT inbox_parked_attempts CHECK (attempts >= 0)
);

-- This index finds the first dead letter of a record key at once, however many later records of that key wait behind it.
-- The index is partial, so that a planner without
-- statistics never uses it in place of the primary key.
CREATE INDEX inbox_parked_key ON inbox_parked (key_hash, consumer, topic, partition, record_offset)
  WHERE key_hash IS NOT NULL;

CREATE INDEX inbox_parked_retry ON inbox_parked (consumer, retry) WHERE retry IS NOT NULL;

COMMENT ON TABLE inbox_parked IS
  'Dead letters that have not been applied yet. A redrive applies the record and deletes its row. Deleting a row discards the record.';
COMMENT ON COLUMN inbox_parked.message_key IS
  'The record key, if it is text. Later records of the key wait if the consumer is configured to keep their order.';
COMMENT ON COLUMN inbox_parked.message_id IS 'Its id, if it has a valid one.';
COMMENT ON COLUMN inbox_parked.reason IS
  'failed (every attempt failed), process_ended (the process crashed during the last attempt), unreadable (no valid ID, or not text) or waits (an earlier record of its key is a dead letter).';
COMMENT ON COLUMN inbox_parked.error IS
  'Why the last attempt failed, or what is unreadable. It contains no record data.';
COMMENT ON COLUMN inbox_parked.key_hash IS 'A hash of the key for the index, whose entries have a size limit.';
COMMENT ON COLUMN inbox_parked.retry IS
  'Set it to requested, and the running consumer redrives the record once. It sets running before the attempt, and NULL afterwards.';

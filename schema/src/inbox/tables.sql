-- Drops the functions inbox_installed_version and inbox_installed_objects if an earlier installation has left them behind.
-- The uninstall script of release 0.6.0 and earlier does not know these functions, so it does not remove them. The block
-- drops the functions only if the body of inbox_installed_version contains the text "SELECT 8 -- of Outbox Connect". That
-- text shows that an inbox migration created the function, so a user's function of the same name is never dropped.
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

-- Holds one row for each message (event) that a consumer has applied. The consumer inserts the row in the transaction that
-- applies the message, so a conflict on the primary key shows that the message is a duplicate.
--
-- Records with different keys or event types can share an event ID, for example if Kafka Streams has derived them from one
-- event. The first of them gets the row of that ID, and key_hash and type_hash tell it from the others. Each of the others
-- gets a row under its "own ID", which is derived from the event ID, the key and the type.
CREATE TABLE inbox (
  consumer    text        NOT NULL,
  message_id  uuid        NOT NULL,
  received_at timestamptz NOT NULL DEFAULT now(),
  key_hash    bigint,
  type_hash   bigint,

  CONSTRAINT inbox_pkey PRIMARY KEY (consumer, message_id),
  CONSTRAINT inbox_consumer_not_blank CHECK (consumer COLLATE "C" ~ '[^[:space:]]')
-- Vacuum must not truncate the empty pages at the end of the table. Truncation takes an exclusive lock. A standby has to
-- take the same lock when it replays the WAL, and cancels the queries that block that lock.
) WITH (vacuum_truncate = off, toast.vacuum_truncate = off);

-- Lets pruning, the job that deletes the inbox's expired rows, find those rows by their age. This is a B-tree index,
-- although a BRIN index would be cheaper. New rows reuse the pages that pruning has freed, so the rows are not stored in
-- order of time. A search with BRIN would then have to read the whole table.
CREATE INDEX inbox_received_at ON inbox (received_at);

COMMENT ON TABLE inbox IS
  'The messages that each consumer has applied. A second insert of the same key reveals a duplicate.';
COMMENT ON COLUMN inbox.consumer IS 'The name of the consumer, unique within this database.';
COMMENT ON COLUMN inbox.message_id IS 'The event ID, from the header eventId or id.';
COMMENT ON COLUMN inbox.received_at IS
  'When the transaction began. Keep rows for longer than Kafka can redeliver their records.';
COMMENT ON COLUMN inbox.key_hash IS 'A hash of the record key. NULL matches every key.';
COMMENT ON COLUMN inbox.type_hash IS 'A hash of the event type. NULL matches every type.';

-- Holds, for each consumer and Kafka partition, the offsets of the last batch of records that the Java class InboxConsumer
-- started to process. InboxConsumer updates the row twice per batch: it advances started_to when it starts the batch, and
-- finished_to when it finishes the batch. After a crash, the records between finished_to and started_to are therefore those
-- that were in flight.
--
-- Each start of a consumer begins a new "run". The column "run" identifies the run that started the batch.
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

-- Counts the attempts to apply a Kafka record. When a batch fails, InboxConsumer retries its records one at a time, and
-- keeps a row here for each record that it is retrying. A record's first attempt may be counted only after it has failed.
-- Every further attempt is counted when it starts, so the count includes an attempt that crashes the process. The column
-- error is NULL while the last attempt is running, and stays NULL after such a crash.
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

-- Holds one row for each dead letter, which is a Kafka record that a consumer could not apply. The record itself is in the
-- consumer's dead-letter topic. A redrive makes the consumer process the record again, and deletes the row if that
-- succeeds.
--
-- - message_key is the key of the Kafka record. If the consumer is configured to keep the order of each key, later records
--   with the same key become dead letters too, with the reason "waits".
-- - message_id is the record's event ID, or NULL if that ID is missing or is not a UUID. With the reason "reused_id", it is
--   derived from the event ID, the key and the event type.
-- - key_hash stands in for message_key in the index inbox_parked_key, because a long key would not fit in an index entry.
-- - retry requests a redrive. An operator sets the column to "requested". The consumer sets it to "running" before its
--   attempt, and to NULL afterwards.
-- - own_id, record_key_hash and record_type_hash let pruning tell whether a row of the inbox is of this record, or of another
--   one with its event ID.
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
  own_id        uuid,
  record_key_hash  bigint,
  record_type_hash bigint,

  CONSTRAINT inbox_parked_pkey PRIMARY KEY (consumer, topic, partition, record_offset),
  CONSTRAINT inbox_parked_consumer_not_blank CHECK (consumer COLLATE "C" ~ '[^[:space:]]'),
  CONSTRAINT inbox_parked_reason CHECK (reason IN ('failed', 'process_ended', 'unreadable', 'waits', 'reused_id')),
  CONSTRAINT inbox_parked_attempts CHECK (attempts >= 0)
);

-- This index finds the first dead letter of a record key at once, however many later records of that key wait behind it.
-- The index is partial, so that only queries with a condition on key_hash can use it. If it were not partial, a planner
-- without statistics could choose it for a query that should use the primary key.
CREATE INDEX inbox_parked_key ON inbox_parked (key_hash, consumer, topic, partition, record_offset)
  WHERE key_hash IS NOT NULL;

CREATE INDEX inbox_parked_retry ON inbox_parked (consumer, retry) WHERE retry IS NOT NULL;

COMMENT ON TABLE inbox_parked IS
  'Dead letters that have not been applied yet. A redrive applies the record and deletes its row. Deleting a row discards the record.';
COMMENT ON COLUMN inbox_parked.message_key IS
  'The record key, if it is text. Later records of the key wait if the consumer is configured to keep their order.';
COMMENT ON COLUMN inbox_parked.message_id IS 'Its id, if it has a valid one.';
COMMENT ON COLUMN inbox_parked.reason IS
  'failed (every attempt failed), process_ended (the process crashed during the last attempt), unreadable (no valid ID, or not text), waits (an earlier record of its key is a dead letter) or reused_id (a record with another key or event type has the same event ID).';
COMMENT ON COLUMN inbox_parked.error IS
  'Why the last attempt failed, or what is unreadable. It contains no record data.';
COMMENT ON COLUMN inbox_parked.key_hash IS 'A hash of the key for the index, whose entries have a size limit.';
COMMENT ON COLUMN inbox_parked.retry IS
  'Set it to requested, and the running consumer redrives the record once. It sets running before the attempt, and NULL afterwards.';
COMMENT ON COLUMN inbox_parked.own_id IS 'The ID that the record gets in the inbox if another record has its message_id.';
COMMENT ON COLUMN inbox_parked.record_key_hash IS 'The key_hash that the record gets in the inbox.';
COMMENT ON COLUMN inbox_parked.record_type_hash IS 'The type_hash that the record gets in the inbox.';

-- What InboxConsumer remembers beside the inbox: how far it is, what it has tried, and which records
-- it has set aside. Needs V1. All rows are about a record's place in Kafka, as a record that can't be
-- handled may have no id.

-- The keys of all records are looked up here: one that the encoding lacks would end each consumer.
DO $block$
BEGIN
  IF pg_catalog.getdatabaseencoding() <> 'UTF8' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = pg_catalog.format('Tables of the consumer: expected a database in UTF8, found %s.', pg_catalog.getdatabaseencoding()),
      HINT = 'Inbox alone needs V1 and V2 only; for lists, run V5 by hand.';
  END IF;
END
$block$;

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
) WITH (fillfactor = 50); -- each row is updated twice a batch: on its page, without the index

COMMENT ON TABLE inbox_progress IS
  'The batch that a consumer began last in each partition. While finished_to is below started_to it is in work, or the process ended in it.';
COMMENT ON COLUMN inbox_progress.finished_to IS 'First offset that is not known to be handled.';
COMMENT ON COLUMN inbox_progress.started_to IS 'First offset that was not begun.';
COMMENT ON COLUMN inbox_progress.run IS 'Which start of a consumer wrote it last; another one must not finish it.';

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
);

COMMENT ON TABLE inbox_attempt IS
  'Records that are tried on their own, because their batch failed. The row goes when the record is applied or set aside.';
COMMENT ON COLUMN inbox_attempt.attempts IS 'How often handling it was begun.';
COMMENT ON COLUMN inbox_attempt.error IS
  'How the last attempt failed: type and SQLSTATE. NULL while it runs, or when the process ended in it.';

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

  CONSTRAINT inbox_parked_pkey PRIMARY KEY (consumer, topic, partition, record_offset),
  CONSTRAINT inbox_parked_consumer_not_blank CHECK (consumer COLLATE "C" ~ '[^[:space:]]'),
  CONSTRAINT inbox_parked_reason CHECK (reason IN ('failed', 'process_ended', 'unreadable', 'waits')),
  CONSTRAINT inbox_parked_attempts CHECK (attempts >= 0)
);

-- Finds the first record of a key at once, however many wait behind it. Partial, so that a planner
-- without statistics never takes it in place of the primary key.
CREATE INDEX inbox_parked_key ON inbox_parked (key_hash, consumer, topic, partition, record_offset)
  WHERE key_hash IS NOT NULL;

COMMENT ON TABLE inbox_parked IS
  'Records in the dead-letter topic that have not been applied yet. Redriving one applies it and deletes its row; deleting a row gives the record up.';
COMMENT ON COLUMN inbox_parked.message_key IS 'Its key, if it has one and that is text. Later records of the key wait, if the consumer is set so.';
COMMENT ON COLUMN inbox_parked.key_hash IS 'Stands for the key in the index, whose entries have no room for a long one.';
COMMENT ON COLUMN inbox_parked.message_id IS 'Its id, if it has a valid one.';
COMMENT ON COLUMN inbox_parked.reason IS
  'failed: every attempt failed. process_ended: the last attempt took the process with it. unreadable: no valid id, or no text. waits: an earlier record of its key is here.';
COMMENT ON COLUMN inbox_parked.error IS 'How the last attempt failed, or what can''t be read: never content.';

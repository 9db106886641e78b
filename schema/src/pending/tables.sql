-- Holds the baseline of each slot and outbox. The CDC relay reads the pending rows up to the baseline from the outbox table,
-- and gets the later rows from the slot. A row is pending while its published_at is NULL.
--
-- - baseline is a value of the outbox's column "position". It is NULL while the slot cannot supply events, so that all rows
--   come from the table. It is the highest bigint while they come from the table although the slot has them too.
-- - system_identifier, publication_entry and confirmed_lsn say when the baseline applies: on the same server, with an
--   unchanged publication, and while the slot has not moved beyond what the relay has confirmed.
-- - taken_at and taken_by are the time and the transaction of the baseline. The slot supplies the rows of all later
--   transactions, whatever their positions.
-- - order_basis, doubted_until and trusted_until belong to outbox_check_doubt.
-- - held_basis and held_until belong to outbox_cdc_held_until.
--
-- The polling relay of 0.8.0 finds an installation by a relation with the name outbox_marks, so the key has that name.
CREATE TABLE outbox_baselines (
  slot_name         text     NOT NULL,
  outbox_table      regclass NOT NULL,
  baseline          bigint,
  system_identifier bigint   NOT NULL,
  publication_entry text,
  confirmed_lsn     pg_lsn,
  taken_at          timestamptz NOT NULL DEFAULT clock_timestamp(),
  taken_by          xid8        NOT NULL DEFAULT pg_current_xact_id(),
  order_basis       text,
  doubted_until     bigint,
  held_basis        text,
  held_until        bigint,
  trusted_until     bigint,
  CONSTRAINT outbox_marks PRIMARY KEY (slot_name, outbox_table)
);

COMMENT ON TABLE outbox_baselines IS
  'Private: the position up to which OutboxCdcSource reads the pending rows of an outbox from the table instead of the slot.';

-- Lists the rows that Kafka has acknowledged, but that could not be settled yet. The relay never sends such a row again,
-- and retries it with each heartbeat. A trigger or a lock on the outbox therefore neither stops delivery nor causes
-- duplicates. transaction_id is set if the row's transaction was not visible yet.
CREATE TABLE outbox_unsettled (
  outbox_table    regclass    NOT NULL,
  position        bigint      NOT NULL,
  id              uuid        NOT NULL,
  transaction_id  bigint,
  reason          text        NOT NULL,
  acknowledged_at timestamptz NOT NULL DEFAULT now(),
  retries         integer     NOT NULL DEFAULT 0,
  PRIMARY KEY (outbox_table, position, id)
);

CREATE INDEX outbox_unsettled_next ON outbox_unsettled (outbox_table, retries, position);

COMMENT ON TABLE outbox_unsettled IS
  'Private: the rows that Kafka has acknowledged, and that OutboxCdcSource could not mark as published yet.';

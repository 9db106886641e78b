-- This small, frequently updated table lets outbox_mark_published distinguish the rows that the current slot has seen from
-- the rows that were written before that slot was created.
CREATE TABLE outbox_marks (
  outbox_table      regclass NOT NULL,
  system_identifier bigint   NOT NULL,
  slot_name         name     NOT NULL,
  shards            integer  NOT NULL,
  publication_entry text     NOT NULL,
  baseline          bigint   NOT NULL,
  noted_positions   bigint[],
  noted_lsn         pg_lsn,

  CONSTRAINT outbox_marks_pkey PRIMARY KEY (outbox_table)
);

COMMENT ON TABLE outbox_marks IS 'Private: the state of outbox_mark_published, one row per outbox.';
COMMENT ON COLUMN outbox_marks.system_identifier IS
  'The server: in one that a dump was restored to, the rest means nothing.';
COMMENT ON COLUMN outbox_marks.slot_name IS 'The slot that the rest of the row speaks of.';
COMMENT ON COLUMN outbox_marks.shards IS
  'How many slots share the rows, each with this number and its own in the name.';
COMMENT ON COLUMN outbox_marks.publication_entry IS
  'The rows of the catalog by which the publication had the table, with their versions: when it is taken out and put in again, or the publication altered, they are others, and rows in between may not have been published.';
COMMENT ON COLUMN outbox_marks.baseline IS
  'Last position handed out when the slot was there. Rows up to it may have been committed before the slot and are never marked.';
COMMENT ON COLUMN outbox_marks.noted_positions IS 'Rows that were visible, and not marked, before noted_lsn was read.';
COMMENT ON COLUMN outbox_marks.noted_lsn IS
  'All commits of the noted rows lie before it. They are published once the slot has confirmed it.';

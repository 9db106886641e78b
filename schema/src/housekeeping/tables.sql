-- Holds the state of the function outbox_mark_published. That function "marks" the RETAINED rows that the CDC relay has
-- published, which means that it sets their column published_at. This small, frequently updated table has one row for each
-- outbox. The current slot cannot deliver the outbox rows that were committed before the slot was created. This table lets
-- the function tell those rows from the later ones.
--
-- A row of this table applies only while these four columns match the current setup:
--
-- - system_identifier identifies the PostgreSQL server. If a dump is restored to another server, the row does not apply
--   there.
-- - slot_name is the slot that the row applies to.
-- - shards is the number of slots that share the outbox's events. If there are several, each slot is named
--   <slot_name>_<shards>_<index of the shard>.
-- - publication_entry lists the OIDs and versions (xmin) of the catalog rows that put the outbox table into the
--   publication. These values change if the publication is altered, or if the outbox table is removed from the publication
--   and added again. Events that were written while the publication was different may not have been published.
--
-- The remaining columns record the progress:
--
-- - baseline is the last value that had been assigned to the outbox's column "position" at a time when the slot was known
--   to exist. Rows up to that position may have been committed before the slot was created, so they are never marked.
-- - noted_positions lists the unmarked rows that were visible to the previous call of outbox_mark_published.
-- - noted_lsn is the end of the WAL, which that call read after it had listed the rows. The commits of all those rows lie
--   before this LSN, so the rows have been published once the slot has confirmed the LSN.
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

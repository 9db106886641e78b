-- Holds the settings and the progress of each adoption. An adoption makes a trigger forward the inserts of an application's
-- own table (source_table) to an outbox (outbox_table). The procedure outbox_adopt writes these rows. The previous relay is
-- the program that published the table before the adoption. The marker is the column in which the table records that a row
-- is published.
--
-- These columns need an explanation:
-- - id: The adoption's ID. Its first eight characters are part of the name of the generated trigger function. It is also
--   the namespace of derived UUIDs: if a row of the adopted table has an ID that is not a UUID, the event's UUID is a hash
--   of the row's ID and the adoption's ID.
-- - backlog: Says where the events were that the previous relay had not published: in the "table", or in the "slot" named
--   in slot_name. "none" means that no existing row was to be sent.
-- - state: In the state "queueing", the trigger writes new events to outbox_adoption_queue, and the backlog has yet to be
--   queued. In "draining", the queued events are being moved to the outbox. In "done", the trigger writes directly to the
--   outbox.
-- - source_schema and source_name: The name that the adopted table had at the last call of outbox_adopt. source_table holds
--   only the OID. If the name later belongs to a table with a different OID, that table has replaced the adopted one.
-- - waiting: The user's SQL condition for the rows to send. If it is NULL, the adoption sends the existing rows whose
--   marker is not set, and every later insert. A row that is to be sent is called a waiting row.
-- - order_by, send_updates and send_early: The arguments of outbox_adopt with these names. order_by lists the columns by
--   which the existing rows are sorted. If send_updates is true, an update of a waiting row is sent as an event. If
--   send_early is true, the user accepts that a row which is scheduled for later is sent at once.
-- - tracking: Says how the adoption records that a row has been forwarded. With "marker", it sets the row's marker. With
--   "list", it adds the row's ID to the table outbox_adoption_rows, which is called the list. With "none", it records
--   nothing.
-- - presumed_sent: An SQL condition for existing rows that are treated as already sent. The adoption adds them to the list
--   without sending them, and then clears this column.
-- - has_gap: True while outbox_adopt repairs an adoption whose trigger was missing for a while. During that time, the
--   application may have deleted a listed row and reused its ID for a new event. An ID on the list then does not prove that
--   the current row was forwarded.
-- - is_salted: If it is true, a derived UUID depends on the row's contents as well as its ID. A new event with a reused ID
--   then gets a different UUID.
-- - trigger_version: 1 if the trigger was generated before migration V13 of the outbox schema, and 2 otherwise. A trigger
--   of version 2 must be in the state ENABLE ALWAYS; see outbox_adoption_has_triggers.
CREATE TABLE outbox_adoptions (
  source_table     regclass NOT NULL,
  outbox_table     regclass NOT NULL,
  id               uuid     NOT NULL,
  columns          jsonb    NOT NULL,
  constants        jsonb    NOT NULL,
  header_columns   jsonb    NOT NULL,
  backlog          text     NOT NULL CHECK (backlog IN ('table', 'slot', 'none')),
  slot_name        text,
  publication_name text,
  state            text     NOT NULL CHECK (state IN ('queueing', 'draining', 'done')),
  source_schema    name,
  source_name      name,
  waiting          text,
  waiting_columns  text[],
  order_by         text,
  send_updates     boolean,
  send_early       boolean,
  tracking         text     CHECK (tracking IN ('marker', 'list', 'none')),
  presumed_sent    text,
  has_gap          boolean,
  is_salted        boolean  DEFAULT false,
  trigger_version  integer  DEFAULT 1,

  CONSTRAINT outbox_adoptions_pkey PRIMARY KEY (source_table)
);

COMMENT ON TABLE outbox_adoptions IS
  'One row per table whose inserts are forwarded to an outbox. Change it with outbox_adopt.';
COMMENT ON COLUMN outbox_adoptions.id IS
  'Names the trigger function, and is the namespace of the UUIDs that are derived from other IDs.';
COMMENT ON COLUMN outbox_adoptions.columns IS 'The column of source_table for each field of an event.';
COMMENT ON COLUMN outbox_adoptions.constants IS 'The value of each field that has no column.';
COMMENT ON COLUMN outbox_adoptions.header_columns IS 'The column for each additional header.';
COMMENT ON COLUMN outbox_adoptions.backlog IS 'Where the events were that the previous relay had not published.';
COMMENT ON COLUMN outbox_adoptions.source_name IS
  'With source_schema, the name of source_table at the last call of outbox_adopt. It reveals a replaced table.';
COMMENT ON COLUMN outbox_adoptions.waiting IS
  'The condition for rows that are to be sent. NULL: unmarked rows, and every insert.';
COMMENT ON COLUMN outbox_adoptions.waiting_columns IS 'Private: the columns that waiting reads.';
COMMENT ON COLUMN outbox_adoptions.tracking IS
  'What shows that a row has been forwarded: its marker column, a list in outbox_adoption_rows, or none.';
COMMENT ON COLUMN outbox_adoptions.presumed_sent IS
  'Private: the condition for rows that an unfinished adoption lists without sending them.';
COMMENT ON COLUMN outbox_adoptions.has_gap IS
  'Private: whether an unfinished adoption repairs a lost trigger, so that a listed ID may have been reused.';
COMMENT ON COLUMN outbox_adoptions.is_salted IS
  'Private: whether derived UUIDs also depend on the row, so that a reused ID gets another one.';
COMMENT ON COLUMN outbox_adoptions.trigger_version IS 'Private: 1 for a trigger from before V13.';

-- Holds the events of a table whose adoption has not finished. outbox_adopt queues the table's existing unsent events here,
-- ahead of the new events that the trigger queues. It then moves all of them to the outbox, sorted by queue_order.
--
-- This table copies the constraints of the outbox, so that it accepts only valid events. The statements below drop or
-- rename the columns by which relays recognise an outbox, so that no relay mistakes the queue for an outbox.
CREATE TABLE outbox_adoption_queue (
  LIKE outbox INCLUDING CONSTRAINTS INCLUDING DEFAULTS,
  adoption_id uuid   NOT NULL,
  queue_order bigint GENERATED BY DEFAULT AS IDENTITY,

  CONSTRAINT outbox_adoption_queue_pkey PRIMARY KEY (adoption_id, queue_order),
  CONSTRAINT outbox_adoption_queue_event UNIQUE (adoption_id, id)
);
ALTER TABLE outbox_adoption_queue DROP COLUMN position, DROP COLUMN created_at, DROP COLUMN published_at;
ALTER TABLE outbox_adoption_queue RENAME COLUMN id TO event_id;

COMMENT ON TABLE outbox_adoption_queue IS 'Private: the events of a table whose adoption has not finished.';

-- Lists the forwarded rows of the adopted tables whose tracking is "list". Such an adoption does not mark a row as
-- published in the table itself. source_id is the row's ID in the adopted table. The trigger and outbox_adopt add the
-- entries. When a row is deleted from the adopted table, the trigger deletes its entry.
--
-- The column "fingerprint" helps to detect a reused ID: a row with a listed ID but a different fingerprint can be a new
-- event. A fingerprint consists of three hashes. The first covers the row's key (the aggregate ID) and event type, the
-- second covers its creation time, and the third covers its payload. An entry whose fingerprint is NULL stands for an
-- inserted row that was not forwarded, because it did not meet the condition in outbox_adoptions.waiting.
CREATE TABLE outbox_adoption_rows (
  adoption_id uuid NOT NULL,
  source_id   text COLLATE "C" NOT NULL,
  fingerprint bigint[],
  listed_at   timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp(),
  PRIMARY KEY (adoption_id, source_id)
);

CREATE INDEX outbox_adoption_rows_newest ON outbox_adoption_rows (adoption_id, listed_at);

COMMENT ON TABLE outbox_adoption_rows IS
  'Private: the forwarded rows of adopted tables that are not marked. An entry is deleted with its row.';
COMMENT ON COLUMN outbox_adoption_rows.fingerprint IS
  'Hashes of the row''s key and type, creation time, and payload, which reveal a reused ID. NULL if the row was inserted, but was not waiting.';

-- Holds JSON copies of the rows that the trigger of an adopted table could not forward. The copies stay until an operator
-- calls outbox_adopt again with the missing information. There are two kinds:
-- - An inserted row does not fit the mapping from the table's columns to the fields of an event, for example because a
--   column was renamed. outbox_adopt needs the new mapping.
-- - An update has changed the event of a row (is_update). outbox_adopt needs the argument send_updates, which says whether
--   updates are sent or ignored.
CREATE TABLE outbox_adoption_held (
  adoption_id uuid NOT NULL,
  held_order  bigint GENERATED ALWAYS AS IDENTITY,
  is_update   boolean NOT NULL,
  source_row  json NOT NULL,
  PRIMARY KEY (adoption_id, held_order)
);

COMMENT ON TABLE outbox_adoption_held IS
  'Rows of adopted tables that wait for outbox_adopt: inserts that no longer fit the mapping, and updates that changed an event.';

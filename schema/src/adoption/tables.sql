-- Holds the settings and the progress of each adoption. In an adoption, a trigger forwards the inserts of an application's
-- own table (source_table) to an outbox (outbox_table). The procedure outbox_adopt sets up an adoption, and writes its row
-- in this table.
--
-- The comments in this file use these terms:
-- - The "previous relay" is the program that published the adopted table's rows before the adoption.
-- - The "backlog" consists of the events that the previous relay had not published.
-- - The "marker" is the column of the adopted table that shows whether a row has been published.
-- - The "list" is the table outbox_adoption_rows, which can hold the IDs of the forwarded rows.
-- - A "derived UUID" is the event ID for a row whose own ID is not a UUID. It is a hash of the row's ID and the adoption's
--   ID.
--
-- These columns need an explanation:
-- - id: The adoption's ID. It is the namespace of the derived UUIDs, and its first eight characters are part of the name of
--   the generated trigger function.
-- - backlog: Where the backlog was: in the adopted table ("table"), or in the slot that slot_name names ("slot"). "none"
--   means that no existing row was to be sent.
-- - state: The adoption's phase. In the state "queueing", the trigger writes new events to outbox_adoption_queue, and the
--   backlog has yet to be added to that queue. In "draining", the queued events are being moved to the outbox. In "done",
--   the trigger writes directly to the outbox.
-- - source_schema and source_name: The name that the adopted table had at the last call of outbox_adopt. source_table holds
--   only the OID. If the name later belongs to a table with a different OID, that table has replaced the adopted one.
-- - waiting: The user's SQL condition for the rows to send. If it is NULL, the adoption sends the existing rows whose
--   marker is not set, and every later insert. A row that is to be sent is called a waiting row.
-- - order_by, send_updates and send_early: The arguments of outbox_adopt with these names. order_by lists the columns by
--   which the existing rows are sorted. If send_updates is true, an update of a waiting row is sent as an event. If
--   send_early is true, the user accepts that a row is sent at once even if the application has scheduled it for later.
-- - tracking: How the adoption records that a row has been forwarded. With "marker", it sets the row's marker. With "list",
--   it adds the row's ID to the list. With "none", it records nothing.
-- - presumed_sent: An SQL condition for existing rows that are treated as already sent. The adoption adds them to the list
--   without sending them, and then clears this column.
-- - has_gap: True while outbox_adopt repairs an adoption whose trigger was missing for a while. The trigger normally
--   removes a deleted row's ID from the list. While the trigger was missing, the application may have deleted a listed row
--   and reused its ID for a new event. An ID on the list therefore does not prove that the current row was forwarded.
-- - is_salted: If it is true, a derived UUID depends on the row's contents as well as its ID. A new event with a reused ID
--   then gets a different UUID.
-- - trigger_version: 1 if the trigger was generated before migration V13 of the outbox schema, and 2 otherwise. A trigger
--   of version 2 is created in the state ENABLE ALWAYS. Disabling it and enabling it again with a plain ENABLE TRIGGER does
--   not restore that state. If the trigger is in any other state, outbox_adoption_has_triggers therefore assumes that it
--   has been disabled at some time, and may have missed inserts.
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
ALTER TABLE outbox_adoption_queue
  DROP COLUMN position, DROP COLUMN first_position, DROP COLUMN transient, DROP COLUMN created_at, DROP COLUMN published_at;
ALTER TABLE outbox_adoption_queue RENAME COLUMN id TO event_id;

COMMENT ON TABLE outbox_adoption_queue IS 'Private: the events of a table whose adoption has not finished.';

-- Lists the forwarded rows of the adopted tables whose tracking is "list". Such an adoption does not mark a row as
-- published in the table itself. source_id is the row's ID in the adopted table. The trigger and outbox_adopt add the
-- entries. When a row is deleted from the adopted table, the trigger deletes its entry.
--
-- The column "fingerprint" holds three hashes of the row. The first covers the row's key (the aggregate ID) and event type,
-- the second covers its creation time, and the third covers its payload. The fingerprint helps to detect a reused ID: a row
-- with a listed ID but a different fingerprint can be a new event. The list also has entries for inserted rows that were
-- not forwarded, because they did not meet the condition in outbox_adoptions.waiting. The fingerprint of those entries is
-- NULL.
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
-- calls outbox_adopt again and supplies the missing information. The trigger stores a copy in two cases:
-- - An inserted row does not fit the mapping from the table's columns to the fields of an event, for example because a
--   column was renamed. If send_updates is true, the same applies to an updated row. The operator must supply the new
--   mapping.
-- - An UPDATE has changed a part of the row's event, such as the payload (is_update is true), and send_updates is NULL. The
--   operator must supply the argument send_updates, which decides whether updates are sent or ignored.
CREATE TABLE outbox_adoption_held (
  adoption_id uuid NOT NULL,
  held_order  bigint GENERATED ALWAYS AS IDENTITY,
  is_update   boolean NOT NULL,
  source_row  json NOT NULL,
  PRIMARY KEY (adoption_id, held_order)
);

COMMENT ON TABLE outbox_adoption_held IS
  'Rows of adopted tables that wait for outbox_adopt: inserts that no longer fit the mapping, and updates that changed an event.';

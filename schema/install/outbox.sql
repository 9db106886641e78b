-- Installs the latest outbox in the first schema of the search_path, or changes nothing. To upgrade an existing
-- installation, or with Flyway or Liquibase, use migrations/outbox instead.
--
-- scripts/migration assembles this file from schema/src. Do not edit it.

DO $schema$
DECLARE
  home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
  checks_bodies CONSTANT text := pg_catalog.current_setting('check_function_bodies');
BEGIN
IF home IS NULL THEN
  RAISE invalid_schema_name USING MESSAGE = 'The search_path has no schema that this role can use.',
    HINT = 'Create the schema first, or correct search_path.';
END IF;
SET LOCAL check_function_bodies = off;

EXECUTE pg_catalog.replace($source$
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
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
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
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Stores bookmarks, which record where the relay's repeated scans can start. outbox_set_bookmark writes them, and
-- outbox_bookmark reads them. When the relay has delivered a backlog, the deleted rows leave dead index entries. These stay
-- until VACUUM removes them, which a long-lived snapshot can prevent. Without a bookmark, each scan for the first live row
-- would have to step over all of those entries.
--
-- - subject names the kind of scan, and scope names the outbox, shard or slot that is scanned.
-- - start is the point at which the scan can start, such as an LSN, a position or a time, converted to a number.
-- - basis is a value that changes whenever rows may have been added before start. A reader computes the current value, and
--   ignores the bookmark if the stored value differs.
-- - noted_at is the time at which the bookmark was created or last renewed. Ten minutes later, the relay treats the
--   bookmark as expired, and scans from the beginning again.
-- - server_started is the start time of the server that stored the bookmark. A reader ignores the bookmark if its own
--   server has a different start time, for example because a dump was restored on another server.
--
-- The table is unlogged, so it writes no WAL, and a publication FOR ALL TABLES does not include it. A crash empties the
-- table, but a lost bookmark only makes the next scan slower.
--
-- Some rows are not bookmarks, but hold other state that a crash may safely erase. For example,
-- outbox_advance_waiting_bookmark stores a list of open transactions here, in the column
-- basis. Such a list is needed only until its transactions have ended, and a crash ends them.
CREATE UNLOGGED TABLE outbox_bookmarks (
  subject        text        NOT NULL,
  scope          text        NOT NULL,
  basis          text        NOT NULL,
  start          numeric,
  noted_at       timestamptz NOT NULL,
  server_started timestamptz NOT NULL,
  PRIMARY KEY (subject, scope)
);

COMMENT ON TABLE outbox_bookmarks IS 'Private: where repeated scans start, so that their cost does not depend on a backlog.';
COMMENT ON COLUMN outbox_bookmarks.scope IS 'The outbox, shard or slot.';
COMMENT ON COLUMN outbox_bookmarks.basis IS 'A value that changes when rows may have been added before start, which voids the bookmark.';
COMMENT ON COLUMN outbox_bookmarks.noted_at IS 'Ten minutes later, the relay scans from the beginning again.';
COMMENT ON COLUMN outbox_bookmarks.server_started IS 'Voids the bookmark in a dump that is restored on another server.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Holds what is known about each replication slot of an outbox.
-- - undecodable_at is the slot's confirmed_flush_lsn at the time when decoding failed. Up to PostgreSQL 17, decoding fails
--   at any change that was written while the publication did not exist. It also fails if a WAL file is missing.
-- - relay_cluster is the server's system identifier and timeline at the connector's last check. A different value shows
--   that the server has been promoted, restored or upgraded.
-- - is_dropped is true while an operator has dropped the slot for good, so that the connector does not create it.
-- - obstacle is the connector's report of why the slot's stream does not deliver.
-- - rowless_until is set while the slot can have events up to that LSN which an earlier release has kept without a row.
--   had_removals says whether that release has seen such a row being removed. outbox_cdc_convert clears both.
CREATE TABLE outbox_slots (
  slot_name         text NOT NULL,
  undecodable_at    pg_lsn,
  relay_publication text,
  relay_cluster     text,
  is_dropped        boolean NOT NULL DEFAULT false,
  spill_checked_at  timestamptz,
  obstacle          text,
  rowless_until     pg_lsn,
  had_removals      boolean,
  CONSTRAINT outbox_slots_pkey PRIMARY KEY (slot_name)
);

COMMENT ON TABLE outbox_slots IS 'Private: what is known about each replication slot of an outbox.';
COMMENT ON COLUMN outbox_slots.undecodable_at IS
  'The confirmed_flush_lsn from which decoding failed. Void once the slot has moved.';
COMMENT ON COLUMN outbox_slots.relay_publication IS 'The publication with which OutboxCdcSource reads the slot.';
COMMENT ON COLUMN outbox_slots.relay_cluster IS 'outbox_cluster() at the relay''s last check.';
COMMENT ON COLUMN outbox_slots.spill_checked_at IS 'When outboxctl spill last looked at the slot.';

-- Holds the heartbeats, which outbox_beat inserts and prunes. The table is in the publication, so its inserts let a slot
-- advance while no events are written.
--
-- A heartbeat records its time in beat_at, and the end of the WAL at that time in lsn. Once the slot has confirmed that
-- LSN, the relay has read everything up to beat_at. system_identifier identifies the PostgreSQL cluster to whose WAL the
-- LSN belongs.
--
-- "acknowledged" is the time up to which Kafka had acknowledged every record when the heartbeat was written. outbox_status
-- uses it to report the delay.
CREATE TABLE outbox_heartbeat (
  slot_name         text        NOT NULL,
  beat_at           timestamptz NOT NULL,
  lsn               bigint      NOT NULL, -- The type is bigint, because Debezium logs a warning for each pg_lsn column.
  system_identifier bigint      NOT NULL,
  acknowledged      timestamptz,

  CONSTRAINT outbox_heartbeat_pkey PRIMARY KEY (slot_name, beat_at, lsn)
);

COMMENT ON TABLE outbox_heartbeat IS
  'Private: published rows that let a slot advance while its outboxes are idle. A slot that has confirmed lsn has been read up to beat_at.';
COMMENT ON COLUMN outbox_heartbeat.acknowledged IS
  'The beat_at of an earlier heartbeat up to which Kafka had acknowledged every record. Only outbox_status may rely on it.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the pending rows that the CDC relay has read but cannot send yet. Such an event is "held". It is "parked" if it has
-- itself failed, for example because it is too large. Other held events wait behind a parked one, or for their topic.
--
-- - row_position and event_id identify the row, and committed_at is the time at which the relay has read it.
-- - aggregate_hash is a hash of the aggregate type and ID. It does not change if an operator corrects those values. Events
--   with the same hash are sent in the order of their positions.
-- - is_refused is true if the event has caused the Kafka Connect task to fail, through an error in Kafka, an SMT or a
--   converter. It stays true when an operator releases the event for a retry.
-- - holds_topic is true if all events of the topic have to wait for as long as this event is parked. Suppose that event A
--   makes the task fail and is parked. Within ten minutes, while A is still parked, event B of the same topic also makes
--   the task fail. holds_topic is then set for B.
--
-- This table deliberately has no column named aggregate_type. Programs that read a publication of all tables recognize an
-- outbox by that column, and must not mistake this table for an outbox.
CREATE TABLE outbox_held (
  slot_name text NOT NULL,
  outbox_table regclass NOT NULL,
  event_id uuid NOT NULL,
  committed_at timestamptz NOT NULL,
  aggregate_hash bigint NOT NULL,
  topic text NOT NULL,
  state text NOT NULL CHECK (state IN ('parked', 'queued', 'topic_denied', 'topic_missing')),
  reason text,
  attempts integer NOT NULL,
  first_at timestamptz NOT NULL DEFAULT now(),
  last_at timestamptz NOT NULL DEFAULT now(),
  is_refused boolean NOT NULL DEFAULT false,
  holds_topic boolean NOT NULL DEFAULT false,
  row_position bigint NOT NULL,
  PRIMARY KEY (outbox_table, row_position, event_id)
);

CREATE INDEX outbox_held_aggregate ON outbox_held (aggregate_hash, slot_name, outbox_table, row_position);
CREATE INDEX outbox_held_event ON outbox_held (event_id);
CREATE INDEX outbox_held_state ON outbox_held (outbox_table, state, committed_at);
CREATE INDEX outbox_held_topic_holders ON outbox_held (outbox_table) WHERE holds_topic AND state = 'parked';
CREATE INDEX outbox_held_unparked ON outbox_held (slot_name, outbox_table, row_position) WHERE state <> 'parked';
CREATE INDEX outbox_held_refused ON outbox_held (slot_name) WHERE is_refused AND state = 'parked';

COMMENT ON TABLE outbox_held IS
  'Private: the pending rows that OutboxCdcSource cannot send yet. Operators call outbox_release, outbox_correct or outbox_discard.';
COMMENT ON COLUMN outbox_held.aggregate_hash IS
  'Of the original aggregate type and ID. Events with the same hash leave in the order of their positions.';
COMMENT ON COLUMN outbox_held.state IS
  'parked waits for an operator; topic_denied and topic_missing wait for the topic; queued waits for an earlier event, or for the relay.';
COMMENT ON COLUMN outbox_held.reason IS
  'For a parked event, the violated rule or the class of the error. It contains no event data.';
COMMENT ON COLUMN outbox_held.is_refused IS
  'It has failed a task, in Kafka, an SMT or a converter. The mark stays when an operator releases the event.';
COMMENT ON COLUMN outbox_held.holds_topic IS
  'It was the second such event of its topic within ten minutes, so the topic waits while it is parked.';

-- Holds one row for each slot whose connector has held an event.
--
-- - is_served is true if the slot's current connector sends ("releases") the held events. If it is false, those events stay
--   in outbox_held. The current connector is the one that wrote the latest heartbeat.
-- - added counts the events that were ever held.
-- - operator_changes is incremented when an operator retries or discards events, or corrects them with
--   outbox_correct_pending. The relay then reads its held events again.
CREATE TABLE outbox_held_slots (
  slot_name text PRIMARY KEY,
  is_served boolean NOT NULL DEFAULT true,
  operator_changes bigint NOT NULL DEFAULT 0,
  added bigint NOT NULL DEFAULT 0
);

COMMENT ON TABLE outbox_held_slots IS 'Private: the slots whose connectors have used on.violation=park.';
COMMENT ON COLUMN outbox_held_slots.is_served IS
  'Whether the connector that wrote the latest heartbeat releases held events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the transactions whose rows the trigger outbox_order could not check or move. outbox_status reports the latest one.
-- Writers only insert here, so they never wait for each other, and the relays delete all but the latest entry of an outbox.
-- position is that of the transaction's first row. The error's message is not stored, because it could quote a payload.
CREATE TABLE outbox_unmoved (
  outbox_table regclass    NOT NULL,
  failed_at    timestamptz NOT NULL,
  position     bigint      NOT NULL,
  error_code   text        NOT NULL,
  PRIMARY KEY (outbox_table, failed_at, position)
);

COMMENT ON TABLE outbox_unmoved IS 'Private: the transactions that have committed although the trigger outbox_order failed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the rows that Kafka has acknowledged, but that could not be settled yet. The relay never sends such a row again,
-- and retries it with each heartbeat. A trigger or a lock on the outbox therefore neither stops delivery nor causes
-- duplicates.
CREATE TABLE outbox_unsettled (
  outbox_table    regclass    NOT NULL,
  position        bigint      NOT NULL,
  id              uuid        NOT NULL,
  reason          text        NOT NULL,
  acknowledged_at timestamptz NOT NULL DEFAULT now(),
  retries         integer     NOT NULL DEFAULT 0,
  PRIMARY KEY (outbox_table, position, id)
);

CREATE INDEX outbox_unsettled_next ON outbox_unsettled (outbox_table, retries, position);

COMMENT ON TABLE outbox_unsettled IS
  'Private: the rows that Kafka has acknowledged, and that OutboxCdcSource could not mark as published yet.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Stores the IDs of the events that an operator has discarded, for example with outbox_discard. The row of a discarded
-- event is marked as published, although the event was never sent. A replay, which is an operator's request to send stored
-- events again, uses this table to omit such events unless the operator names them by ID.
CREATE TABLE outbox_discarded (
  outbox_table regclass NOT NULL,
  id uuid NOT NULL,
  PRIMARY KEY (outbox_table, id)
);

COMMENT ON TABLE outbox_discarded IS
  'Private: the events that outbox_discard has marked as published without sending them.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the outboxes, each with its slot, its publication and its kind of relay. The write functions are generated from
-- these rows, and the relays update the rows when they register. These columns need an explanation:
--
-- - slot_name and publication_name lack the suffix of a shard. The view outbox_shards has the full names.
-- - relay is "cdc" or "polling" once a relay of that kind has registered, and "switching" once relays of both kinds have
--   registered. relay_since is the time at which that value, or the slot, was last changed.
-- - possible_gap and possible_gap_at are the reason and the time of the latest warning that events may have been lost.
-- - adopted_publication names the publication of an earlier connector, if outbox_adopt took it over together with that
--   connector's slot. Other programs may need the updates and deletes that this publication includes, so outboxctl neither
--   restricts the publication to inserts nor drops it.
-- - publish_errors, publish_error, publish_error_at and quarantined_events hold what the relays report through
--   outbox_relay_report.
-- - binary_payloads is true once a relay has reported that it can publish binary payloads and tombstones. A call of
--   outbox_allow_binary can also set the column, before a relay has started.
-- - text_only_relays lists the relays that have reported that they cannot publish binary payloads and tombstones. A CDC
--   relay is listed under its slot's name, and the polling relay as "polling relay". The write functions refuse binary
--   payloads and tombstones while a listed relay serves the outbox. The entry of a former relay has no effect.
CREATE TABLE outbox_registry (
  outbox_table        regclass    NOT NULL,
  slot_name           text        NOT NULL,
  publication_name    text        NOT NULL,
  shards              integer     NOT NULL,
  relay               text        NOT NULL DEFAULT 'unknown',
  relay_since         timestamptz NOT NULL DEFAULT now(),
  possible_gap        text,
  possible_gap_at     timestamptz,
  adopted_publication text,
  publish_errors      bigint      NOT NULL DEFAULT 0,
  publish_error       text,
  publish_error_at    timestamptz,
  quarantined_events  bigint      NOT NULL DEFAULT 0,
  binary_payloads     boolean     NOT NULL DEFAULT false,
  text_only_relays    text[]      NOT NULL DEFAULT '{}',

  CONSTRAINT outbox_registry_pkey PRIMARY KEY (outbox_table),
  CONSTRAINT outbox_registry_relay CHECK (relay IN ('unknown', 'cdc', 'polling', 'switching'))
);

COMMENT ON TABLE outbox_registry IS
  'One row per outbox. Change it with outbox_create and outbox_set_relay, which regenerate the write functions.';
COMMENT ON COLUMN outbox_registry.relay IS
  'cdc or polling once such a connector has registered, switching once both have, otherwise unknown.';
COMMENT ON COLUMN outbox_registry.possible_gap IS
  'The latest reason why events may have been skipped. outbox_clear_gap resets it.';
COMMENT ON COLUMN outbox_registry.adopted_publication IS
  'Private: the publication that outbox_adopt took over with a slot. Others may need its updates and deletes.';
COMMENT ON COLUMN outbox_registry.binary_payloads IS
  'A relay, or outbox_allow_binary, has declared that binary payloads and tombstones are carried.';
COMMENT ON COLUMN outbox_registry.text_only_relays IS
  'The relays that have declared that they cannot carry them: slot names, and "polling relay". Only current relays count.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the running and the ended replays. A replay republishes events that are still in the outbox table.
-- outbox_replay_start inserts the row of a replay, and outbox_replay_step and outbox_replay_cancel update it.
--
-- - "id" is sent with each replayed event, in the record header outboxReplayId.
-- - "for_consumer" names the one consumer that is to apply the events again. All other consumers skip them. If the column is
--   NULL, every inbox that has already recorded the event skips it.
-- - "follow_ups" is sent in the record header outboxReplayFollowUps. It says what becomes of the events that this consumer
--   writes while it applies them. It is NULL without a consumer, and in a replay that began before outbox V43.
-- - "events" is the number of events that were selected for the replay, and "sent" is the number that have been handed to
--   the relay. If "sent" is lower in a completed replay, the remaining events were deleted from the outbox before the
--   replay reached them.
-- - "rate" is the limit in events per second that outboxctl uses when it resumes an interrupted replay.
CREATE TABLE outbox_replays (
  id           uuid        NOT NULL,
  outbox_table regclass    NOT NULL,
  label        text,
  for_consumer text,
  events       bigint      NOT NULL DEFAULT 0,
  sent         bigint      NOT NULL DEFAULT 0,
  state        text        NOT NULL DEFAULT 'running' CHECK (state IN ('running', 'completed', 'cancelled')),
  started_by   name        NOT NULL DEFAULT session_user,
  started_at   timestamptz NOT NULL DEFAULT now(),
  ended_at     timestamptz,
  rate         integer     CHECK (rate >= 0),
  follow_ups   text        CHECK (follow_ups IN ('publish', 'drop')),

  CONSTRAINT outbox_replays_pkey PRIMARY KEY (id)
);

-- Allows only one running replay per outbox, because two replays at once would interleave the events of an aggregate.
CREATE UNIQUE INDEX outbox_replays_running ON outbox_replays (outbox_table) WHERE state = 'running';

COMMENT ON TABLE outbox_replays IS
  'One row per call of outbox_replay_start. Its id is the record header outboxReplayId.';
COMMENT ON COLUMN outbox_replays.sent IS
  'Events handed to the relay. In a completed replay, the others were deleted before their turn.';
COMMENT ON COLUMN outbox_replays.rate IS
  'The events per second at which outboxctl resumes it; 0 for no limit, NULL for the default. The SQL functions ignore it.';

-- Lists the outbox rows that the running replay of each outbox has yet to send. outbox_replay_start fills the queue, and
-- outbox_replay_step empties it. Housekeeping does not delete an outbox row while it is listed here.
CREATE TABLE outbox_replay_queue (
  outbox_table regclass    NOT NULL,
  position     bigint      NOT NULL,
  id           uuid        NOT NULL,
  created_at   timestamptz NOT NULL,

  CONSTRAINT outbox_replay_queue_pkey PRIMARY KEY (outbox_table, position, id)
);

COMMENT ON TABLE outbox_replay_queue IS 'Private: the rows that the running replay of each outbox has yet to send.';

-- Lists the outbox rows that an open transaction has "unmarked", by setting their published_at back to NULL so that they
-- are published again. The trigger function outbox_note_unmarked adds the entries. When the transaction commits,
-- outbox_replay_unmarked deletes the entries and replays the rows. No entry outlives its transaction, so the table can be
-- unlogged.
CREATE UNLOGGED TABLE outbox_unmarked (LIKE outbox_replay_queue INCLUDING INDEXES);

COMMENT ON TABLE outbox_unmarked IS
  'Private: the rows whose published_at an open transaction has set to NULL. Emptied before it commits.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Holds one row for each run, which lasts at most as long as one task of the CDC connector. A task numbers what it sends, and each of
-- its offsets names the run and a number. last_number is recorded before such an offset exists. An offset that this table does
-- not cover therefore shows that the database was restored.
CREATE TABLE outbox_runs (
  run         uuid        PRIMARY KEY,
  slot_name   text        NOT NULL,
  last_number bigint      NOT NULL,
  noted_at    timestamptz NOT NULL
);

COMMENT ON TABLE outbox_runs IS 'Private: how far each task of OutboxCdcSource has numbered its records.';

-- Holds the rows that a task with a transactional producer is about to send, in the order of their numbers. The stored offset
-- says which of them Kafka has committed, so the next task can settle exactly those.
CREATE TABLE outbox_run_rows (
  run          uuid     NOT NULL,
  first_number bigint   NOT NULL,
  slot_name    text     NOT NULL,
  outbox_table regclass NOT NULL,
  are_held     boolean  NOT NULL,
  positions    bigint[] NOT NULL,
  ids          uuid[]   NOT NULL,
  PRIMARY KEY (run, first_number)
);

COMMENT ON TABLE outbox_run_rows IS 'Private: the rows that OutboxCdcSource has numbered under exactly-once, until they are settled.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the records of the quarantine topic that "outboxctl quarantine" has retried or discarded. Kafka cannot delete
-- single records from a topic, so the command reads this table to skip the records that it has already resolved.
--
-- The column "record" identifies a record by its event ID and its LSN, in the form ID@LSN. If the record has no LSN, its
-- partition and offset are used instead.
CREATE TABLE outbox_quarantine_resolved (
  record      text        NOT NULL,
  outcome     text        NOT NULL CHECK (outcome IN ('retried', 'discarded')),
  resolved_at timestamptz NOT NULL DEFAULT now(),

  CONSTRAINT outbox_quarantine_resolved_pkey PRIMARY KEY (record)
);

COMMENT ON TABLE outbox_quarantine_resolved IS
  'Private: the records of the quarantine topic that outboxctl has retried or discarded. A topic cannot delete single records.';

-- Stores the quarantined events that do not fit into their records in the quarantine topic. Such a record omits at least
-- one column of the event, so a retry needs the full event from this table. The CDC connector inserts the row through
-- outbox_cdc_keep_quarantined. The row stays until "outboxctl quarantine" retries or discards the event.
--
-- "table_name" is the event's outbox as schema.table, in the form in which the quarantine record names it. "column_texts"
-- is a JSON object with the texts of the event's columns.
CREATE TABLE outbox_quarantined (
  table_name text NOT NULL,
  event_id uuid NOT NULL,
  column_texts jsonb NOT NULL,
  PRIMARY KEY (table_name, event_id)
);

COMMENT ON TABLE outbox_quarantined IS
  'Private: the events whose quarantine records omit a column, until outboxctl retries or discards them.';
COMMENT ON COLUMN outbox_quarantined.table_name IS 'schema.table, as the record names it.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Holds the topics that each relay lists in its setting explicit.topics. An event normally goes to the topic that its
-- aggregate type selects, but a writer may name one of the listed topics instead. outbox_note_topics writes the rows, and
-- outbox_topic_condition derives from them which topics the write functions accept.
--
-- relay_name is the slot name of a CDC relay, 'polling relay' for every polling relay, or 'no relay' for a list from
-- outbox_allow_topics. declared_at is the time at which the list was recorded or last renewed.
CREATE TABLE outbox_relay_topics (
  outbox_table regclass NOT NULL,
  relay_name text NOT NULL,
  topics text[] NOT NULL,
  declared_at timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp()
);

-- The table needs a replica identity, because updates and deletes would otherwise fail under a publication FOR ALL TABLES.
-- The whole row serves as that identity. The table has no primary key, because a long list of topics would not fit into an
-- index entry.
ALTER TABLE outbox_relay_topics REPLICA IDENTITY FULL;

COMMENT ON TABLE outbox_relay_topics IS 'Private: the explicit.topics that each relay has declared.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether the write functions of an outbox accept binary payloads and tombstones, which are records with a null
-- value. "entry" is the outbox's row in outbox_registry. The function is called when the write functions are generated, and
-- by other functions that need to know whether such events can be written.
--
-- Not every relay can publish such events, so a relay reports whether it can when it registers. The result is true if both
-- of these conditions hold:
--
-- - The column binary_payloads is true. It is set when a relay reports that it can publish such events, or by a call of
--   outbox_allow_binary.
-- - None of the outbox's current relays is in the column text_only_relays, which lists the relays that have reported that
--   they cannot publish such events. That array identifies a CDC relay by its slot name, and every polling relay by the
--   name 'polling relay'.
CREATE FUNCTION outbox_accepts_binary(entry outbox_registry) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT entry.binary_payloads
    AND NOT (entry.relay IN ('polling', 'switching') AND 'polling relay' = ANY (entry.text_only_relays))
    AND NOT EXISTS (
      SELECT FROM outbox_home.outbox_shards
      WHERE outbox_table = entry.outbox_table AND relay <> 'polling' AND slot_name = ANY (entry.text_only_relays))
$function$;

COMMENT ON FUNCTION outbox_accepts_binary(outbox_registry) IS
  'Private: whether the write functions accept binary payloads and tombstones.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lets the write functions of an outbox accept binary payloads and tombstones, even if no relay has started yet. A
-- tombstone is a record with a null value. The outbox's owner, "outboxctl install" and outbox_allow_topics call this
-- function.
--
-- A connector can publish such events only if its value converter is OutboxConverter. When a relay registers, it reports
-- whether it can publish them. Without a call of this function, the write functions refuse such events until a relay has
-- reported that it can.
--
-- The result says whether the write functions accept such events after the call. It is false if a registered relay has
-- reported that it cannot publish them.
CREATE FUNCTION outbox_allow_binary(outbox regclass DEFAULT 'outbox') RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_allow_binary'::text, 1, outbox);
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  UPDATE outbox_home.outbox_registry SET binary_payloads = true WHERE outbox_table = outbox;
  PERFORM outbox_home.outbox_regenerate(outbox);
  RETURN outbox_home.outbox_accepts_binary(outbox_home.outbox_entry(outbox));
END
$function$;

COMMENT ON FUNCTION outbox_allow_binary(regclass) IS
  'Accepts binary payloads and tombstones before a connector with OutboxConverter has started. Returns false if a registered relay has declared that it cannot carry them.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Adds an overload with six text arguments to each write function of an outbox. The outbox's owner calls
-- outbox_allow_untyped if an application cannot cast the arguments of its calls.
--
-- A write function has a "row form", which writes one event, and an "array form", which writes several events. A call with
-- six untyped arguments fits both forms equally well, so PostgreSQL rejects the call as ambiguous. The only overload that
-- PostgreSQL prefers to both forms is one with six text arguments. This text overload converts its arguments and calls the
-- row form.
--
-- The text overload is created only on request, because it can break calls that work without it. Suppose that a call gives
-- a type for just one of the first three arguments, and none for the payload, the headers and the event ID. PostgreSQL
-- chooses the text overload for this call too, and so infers the type text for the last three arguments. A driver that
-- encodes each value by its inferred type can then pass only strings for them, and not a JSON object or a UUID.
--
-- The parameters of the text overload have no names, so that a call in named notation (payload => ...) never resolves to
-- it.
CREATE FUNCTION outbox_allow_untyped(outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mode text;
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_allow_untyped'::text, 1, outbox);
  PERFORM outbox_home.outbox_regenerate(outbox);
  FOREACH mode IN ARRAY '{_write, _append}'::text[] LOOP
    -- Without names, so that no call in named notation finds it.
    PERFORM outbox_home.outbox_create_overload(
      outbox, mode, 'text, text, text, jsonb, jsonb, uuid'::text, 'text, text, text, text, text, text'::text,
      'text, text, text, text, text, text'::text, '$1, $2, $3, $4::jsonb, $5::jsonb, $6::uuid'::text,
      'The row form for six untyped arguments.'::text);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_allow_untyped(regclass) IS
  'Lets the write functions of an outbox take six positional arguments without any cast. Afterwards, a call that casts none of the last three passes them as text, which matters to drivers that encode by the inferred type.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks a row of an outbox against the eight standard rules for events, such as the limit on the payload's size. It
-- returns true, or raises the error that the separate check constraint of the violated rule would raise. One function is
-- faster than eight constraints, because PostgreSQL prepares a constraint again for each statement, but keeps the plans of
-- a function.
--
-- An outbox starts with one check constraint for each rule. outbox_merge_constraints then merges these constraints: it adds
-- the constraint merged_event_rules, which calls this function and passes the row's tableoid as "outbox". The merge also
-- turns each of the eight constraints into a placeholder, CHECK (true), with the same name. The table's owner can still
-- switch a rule off, by dropping or replacing its placeholder.
--
-- The function takes these steps:
-- 1. It skips the checks if an update only "marks" the row as published. To mark a row, the relays
--    turn on the setting outbox.marking, and set published_at to a time after the start of their transaction. The function
--    requires both of these signs, and also that the role has the privilege to update published_at. The time alone would
--    prove nothing: a writer could insert a row with such a time, and a second slot would send it unchecked. An update that
--    resets published_at to NULL is checked as usual.
-- 2. It evaluates all eight rules. If the row violates a rule, the function looks for the rule's placeholder. A missing
--    placeholder normally means that the owner has switched the rule off, so the function ignores the violation. In two
--    cases, however, the rule applies even though its placeholder is not found. In the first case, the table has a
--    placeholder that has been renamed, and that may belong to this rule. In the second case, the transaction's snapshot is
--    from before the merge, and so shows no placeholders at all.
-- 3. It raises the error for the violated rule, unless "outbox" is 0. The row's tableoid is 0 when the worker of a logical
--    replication subscription writes the row. Such a row is accepted, because the publishing database has checked it.
CREATE FUNCTION outbox_check_event(
  outbox oid, aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb, published_at timestamptz)
RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  results boolean[];
  broken name;
  relation text[];
BEGIN
  -- A second slot sends every inserted row, so the time alone does not prove a mark. A row is checked again when it is unmarked.
  IF published_at > now() THEN
    IF current_setting('outbox.marking', true) = 'on' AND has_column_privilege(outbox, 'published_at', 'UPDATE') THEN
      RETURN true;
    END IF;
  END IF;

  results := ARRAY[
    aggregate_id COLLATE "C" ~ '[^[:space:]]',
    aggregate_type COLLATE "C" !~ $regex$[^a-zA-Z0-9._-]|^\.{0,2}$$regex$,
    length(aggregate_type) <= 242,
    event_type COLLATE "C" ~ '[^[:space:]]',
    NOT headers @? '$.keyvalue().key ? (@ like_regex "^(id|eventId|eventType|createdAt)$|^__debezium|^__connect" && @ != "__connect.outbox.payload")',
    jsonb_typeof(headers) = 'object',
    octet_length(aggregate_id) + octet_length(event_type) + octet_length(headers::text) <= 65536,
    octet_length(payload::text) <= CASE WHEN headers ? '__connect.outbox.payload' THEN 1200002 ELSE 900000 END];

  IF false = ANY (results) THEN
    -- A rule ends when the owner drops or replaces its constraint. Nothing proves that once one was renamed,
    -- or in a snapshot from before the merge.
    SELECT min(name) INTO broken
    FROM CAST('{outbox_aggregate_id_not_blank, outbox_aggregate_type_topic_characters,
      outbox_aggregate_type_topic_length, outbox_event_type_not_blank, outbox_headers_not_reserved, outbox_headers_object,
      outbox_key_and_headers_size, outbox_payload_size}' AS name[]) AS names, unnest(results, names) AS rule (is_met, name)
    WHERE NOT is_met AND (
      EXISTS (SELECT FROM pg_constraint WHERE conrelid = outbox AND contype = 'c' AND conkey IS NULL AND (conname = name OR conname <> ALL (names)))
      OR NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = outbox AND conname = 'merged_event_rules'));
    -- A subscription's worker gives no table, and its publisher has checked the row.
    IF broken IS NOT NULL AND outbox <> 0 THEN
      relation := (pg_identify_object_as_address('pg_class'::regclass, outbox, 0)).object_names;
      RAISE check_violation USING SCHEMA = relation[1], TABLE = relation[2], CONSTRAINT = broken,
        MESSAGE = format('new row for relation "%s" violates check constraint "%s"', relation[2], broken);
    END IF;
  END IF;
  RETURN true;
END
$function$;

COMMENT ON FUNCTION outbox_check_event(oid, text, text, text, jsonb, jsonb, timestamp with time zone) IS
  'Private: checks each rule whose constraint on the table is CHECK (true).';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates an overload of the write function <table><mode>, where "mode" is a suffix such as _write. The new overload
-- converts its arguments, and forwards the call to an existing overload. It is given the owner and the privileges of that
-- existing overload. outbox_generate_functions and outbox_allow_untyped call this function.
--
-- - wrapped_types lists the argument types of the existing overload.
-- - parameters is the parameter list of the new overload, and types lists only the types of those parameters.
-- - arguments lists the expressions that the new overload passes to the existing one.
-- - purpose becomes the COMMENT of the new overload.
--
-- The function does nothing if the overload with wrapped_types is missing, or is not one of our generated functions. It
-- recognizes a generated function by its source, which begins with the line in the constant made_here. The function also
-- does nothing if the new overload has already been created. That overload only forwards the call, so it never has to be
-- replaced.
CREATE FUNCTION outbox_create_overload(
  outbox regclass, mode text, wrapped_types text, parameters text, types text, arguments text, purpose text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  name CONSTANT text := (SELECT format('%s.%I', relnamespace::regnamespace, relname || mode) FROM pg_class WHERE oid = outbox);
  signature CONSTANT text := format('%s(%s)', name, types);
  wrapped CONSTANT pg_proc := (
    SELECT pg_proc FROM pg_proc WHERE oid = to_regprocedure(format('%s(%s)', name, wrapped_types)) AND starts_with(prosrc, made_here));
  grantee text;
BEGIN
  IF wrapped.oid IS NULL OR to_regprocedure(signature) IS NOT NULL THEN
    RETURN; -- it only forwards, so it never has to be replaced
  END IF;

  EXECUTE format(
    'CREATE FUNCTION %s(%s) RETURNS %s LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS %L',
    name, parameters, wrapped.prorettype::regtype, format(E'%s\nBEGIN\n  RETURN %s(%s);\nEND\n', made_here, name, arguments));
  EXECUTE format('COMMENT ON FUNCTION %s IS %L', signature, purpose);
  EXECUTE format('ALTER FUNCTION %s OWNER TO %s', signature, wrapped.proowner::regrole);
  FOR grantee IN
    SELECT CASE privilege.grantee WHEN 0 THEN 'PUBLIC' ELSE privilege.grantee::regrole::text END
    FROM pg_proc, aclexplode(coalesce(proacl, acldefault('f', proowner))) AS privilege
    WHERE oid = signature::regprocedure AND privilege.grantee <> proowner
  LOOP
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM %s', signature, grantee);
  END LOOP;
  FOR grantee IN
    SELECT CASE privilege.grantee WHEN 0 THEN 'PUBLIC' ELSE privilege.grantee::regrole::text END FROM aclexplode(wrapped.proacl) AS privilege
  LOOP
    EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO %s', signature, grantee);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_create_overload(regclass, text, text, text, text, text, text) IS
  'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates or replaces one overload of the write function <table><suffix>, such as outbox_write. That overload is either the
-- row form, which writes one event, or the array form, which writes several. outbox_generate_writers calls this function.
--
-- - entry is the outbox's row in outbox_registry.
-- - element_type is the result type of the row form. The array form returns an array of that type.
-- - settings holds further SET clauses for the write function.
-- - statements is the PL/pgSQL code that writes the events.
-- - purpose is the part of the write function's COMMENT that describes its write mode.
--
-- The source of each generated function contains the comment line in the constant made_here. A function counts as ours if
-- its source contains that line. The steps are:
--
-- 1. Fail if the schema has a function with this name that is not ours, even if it has other argument types. PostgreSQL
--    would call that function in place of ours whenever it fits a caller's arguments better. Also fail if our function
--    belongs to a role other than the table's owner. A write function runs with its owner's privileges, and CREATE OR
--    REPLACE would not change that owner.
-- 2. Build the signature and the body. The parameters of the row form have the names of the table's columns, so callers can
--    pass them by name.
-- 3. Return if the existing function would not change. This avoids needless DDL, because a relay also runs this code, and a
--    PostgreSQL event trigger may refuse DDL from the relay's role.
-- 4. Create or replace the function. An existing function keeps its privileges. A new function gets the same owner as the
--    table, and PUBLIC may not call it.
CREATE FUNCTION outbox_create_writer(
  entry outbox_registry, suffix text, is_row_form boolean, element_type regtype, settings text, statements text, purpose text
) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  class CONSTANT pg_class := (SELECT pg_class FROM pg_class WHERE oid = entry.outbox_table);
  plain_name CONSTANT text := class.relname || suffix;
  name CONSTANT text := format('%s.%I', class.relnamespace::regnamespace, plain_name);
  parts CONSTANT jsonb := outbox_home.outbox_template_parts(entry.outbox_table, is_row_form)
    || jsonb_build_object('function', name, 'function_literal', quote_literal(plain_name));
  stranger regprocedure;
  signature text;
  parameters text;
  result text;
  body text;
  is_new boolean;
BEGIN
  -- Also one of other types would be called in place of ours, if it fits a caller's arguments better. And
  -- one of ours that belongs to somebody else would stay theirs.
  SELECT oid::regprocedure INTO stranger
  FROM pg_proc
  WHERE pronamespace = class.relnamespace AND proname = plain_name AND (position(made_here IN prosrc) = 0 OR proowner <> class.relowner)
  LIMIT 1;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_function',
      MESSAGE = format('Function %s exists, and was not created by outbox_create or does not belong to %s.', stranger, class.relowner::regrole),
      HINT = format('Outbox %s needs that name: choose another name for the table, or rename that function.', entry.outbox_table);
  END IF;

  IF is_row_form THEN
    signature := name || '(text, text, text, jsonb, jsonb, uuid)';
    -- They are named as the columns, so that they can be given by name.
    parameters := $sql$aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$;
    result := element_type::text;
    body := outbox_home.outbox_template_row_form(entry, parts, statements);
    purpose := 'Writes one event. ' || purpose;
  ELSE
    signature := name || '(uuid[], text[], text[], text[], text[], text[])';
    parameters := 'ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[]';
    result := element_type::text || '[]';
    body := outbox_home.outbox_template_array_form(entry, parts, statements);
    purpose := 'Writes events in array order. ' || purpose;
  END IF;

  IF EXISTS (
    SELECT FROM pg_proc
    WHERE oid = to_regprocedure(signature) AND prosrc = made_here || body AND prosecdef AND provolatile = 'v'
      AND proconfig = ARRAY['search_path=pg_catalog, pg_temp']
        || ARRAY(SELECT setting[1] || '=' || setting[2] FROM regexp_matches(settings, 'SET ([a-z_]+) = ([a-z_]+)', 'g') AS setting))
  THEN
    RETURN;
  END IF;

  is_new := to_regprocedure(signature) IS NULL;
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s(%s) RETURNS %s LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp %s AS %L',
    name, parameters, result, settings, made_here || body);
  EXECUTE format('COMMENT ON FUNCTION %s IS %L', signature, purpose || ' A NULL ID becomes a UUIDv7, and NULL headers become {}.');
  IF is_new THEN
    IF class.relowner NOT IN (SELECT oid FROM pg_roles WHERE rolname = current_user) THEN
      EXECUTE format('ALTER FUNCTION %s OWNER TO %s', signature, class.relowner::regrole);
    END IF;
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', signature);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_create_writer(outbox_registry, text, boolean, regtype, text, text, text) IS
  'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Replaces each placeholder {{name}} in a template with the member of that name in the JSON object "parts". It fails if the
-- member is missing or null. The functions that generate the source of the write functions call it. The inserted values are
-- not searched for further placeholders, so they can safely contain any text that a user has supplied.
CREATE FUNCTION outbox_fill(template text, parts jsonb) RETURNS text
LANGUAGE plpgsql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  pieces text[] := regexp_split_to_array(template, '[{][{]|[}][}]');
BEGIN
  FOR i IN 2 .. cardinality(pieces) BY 2 LOOP
    IF parts ->> pieces[i] IS NULL THEN
      RAISE internal_error USING MESSAGE = format('A template of the write functions has no value for "%s".', pieces[i]);
    END IF;
    pieces[i] := parts ->> pieces[i];
  END LOOP;
  RETURN array_to_string(pieces, '');
END
$function$;

COMMENT ON FUNCTION outbox_fill(text, jsonb) IS 'Private: replaces each {{name}} in a template with that member of parts.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the qualified name of an outbox's write function <table><suffix>, where "suffix" is _write or _append. A
-- partitioned outbox has no function <table>_write, so for such an outbox the name of <table>_append is returned instead.
-- The functions that forward the rows of an adopted table to an outbox use this name.
CREATE FUNCTION outbox_function_name(outbox regclass, suffix text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('%s.%I', relnamespace::regnamespace, relname || CASE WHEN relkind = 'p' AND suffix = '_write' THEN '_append' ELSE suffix END)
  FROM pg_class WHERE oid = outbox
$function$;

COMMENT ON FUNCTION outbox_function_name(regclass, text) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates all write functions of an outbox. "entry" is the outbox's row in outbox_registry. outbox_regenerate calls this
-- function. The steps are:
--
-- 1. Relax the table's constraints, so that they allow binary payloads, and add the columns that an older table lacks.
-- 2. Generate <table>_write and <table>_append. Each has a row form, which writes one event, and an array form, which
--    writes several. Also generate <table>_names.
-- 3. Create the triggers that publish a row again when its published_at is set to NULL, keep the order, and keep pending rows.
-- 4. Create the wrappers, such as <table>_write_bytes. They write a binary payload, a tombstone (a record with a null
--    value), or an event for a topic that the writer names.
-- 5. Create overloads of the row form that take the aggregate ID as a bigint or a uuid.
-- 6. Create an overload of the array form that takes the event IDs as text[] instead of uuid[].
--
-- The overload of step 6 must not make calls of the original array form ambiguous. Suppose that a call passes the IDs
-- without a type, and the other arrays as text[]. The original takes those other arrays as text[]. If the overload did too,
-- both functions would fit the call equally well. The overload therefore takes them as varchar[], so that the original fits
-- better and PostgreSQL chooses it.
CREATE FUNCTION outbox_generate_functions(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mode text;
  id_type text;
  routed CONSTANT text :=
    $sql$coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, ''))$sql$;
BEGIN
  PERFORM outbox_home.outbox_relax_constraints(entry.outbox_table);
  PERFORM outbox_home.outbox_generate_writers(entry);
  PERFORM outbox_home.outbox_generate_names(entry);
  PERFORM outbox_home.outbox_create_replay_trigger(entry.outbox_table);
  PERFORM outbox_home.outbox_generate_order(entry);
  PERFORM outbox_home.outbox_create_keep_triggers(entry.outbox_table);
  FOREACH mode IN ARRAY '{_write, _append}'::text[] LOOP
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_bytes'::text,
      $sql$payload bytea, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL, content_type text DEFAULT NULL$sql$::text,
      $sql$to_jsonb(replace(encode(payload, 'base64'), chr(10), '')),
    '{"content-type": "application/octet-stream"}' || coalesce(headers, '{}')
      || jsonb_strip_nulls(jsonb_build_object('content-type', content_type, '__connect.outbox.payload', 'bytes'))$sql$::text,
      'Writes one event whose record value is exactly these bytes, with the header content-type: the argument, else the member of headers, else application/octet-stream.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_tombstone'::text,
      $sql$headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$'null'::jsonb, coalesce(headers, '{}') || '{"__connect.outbox.payload": "tombstone"}'$sql$::text,
      'Writes one event whose record value is null.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_to'::text,
      $sql$payload jsonb, topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'json', payload) END, $sql$ || routed,
      'Writes one event for a topic in the relay''s explicit.topics.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_bytes_to'::text,
      $sql$payload bytea, topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL, content_type text DEFAULT NULL$sql$::text,
      $sql$CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'value', replace(encode(payload, 'base64'), chr(10), '')) END,
    '{"content-type": "application/octet-stream"}' || $sql$ || routed || $sql$ || jsonb_strip_nulls(jsonb_build_object('content-type', content_type))$sql$,
      'Writes one event with exact bytes for a topic in the relay''s explicit.topics.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_tombstone_to'::text,
      $sql$topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$jsonb_build_object('topic', topic, 'value', NULL), $sql$ || routed,
      'Writes one event with a null value for a topic in the relay''s explicit.topics.'::text);
    FOREACH id_type IN ARRAY '{bigint, uuid}'::text[] LOOP
      PERFORM outbox_home.outbox_create_overload(
        entry.outbox_table, mode, 'text, text, text, jsonb, jsonb, uuid'::text,
        format($sql$aggregate_type text, aggregate_id %s, event_type text, payload jsonb, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$, id_type),
        format('text, %s, text, jsonb, jsonb, uuid', id_type),
        'aggregate_type, aggregate_id::text, event_type, payload, headers, id'::text,
        'The same with an aggregate ID that is converted to text.'::text);
    END LOOP;
    -- With varchar, a call that leaves only the IDs untyped still fits the form with uuid[] better.
    PERFORM outbox_home.outbox_create_overload(
      entry.outbox_table, mode, 'uuid[], text[], text[], text[], text[], text[]'::text,
      'ids text[], aggregate_types varchar[], aggregate_ids varchar[], event_types varchar[], payloads varchar[], headers varchar[]'::text,
      'text[], varchar[], varchar[], varchar[], varchar[], varchar[]'::text,
      'ids::uuid[], aggregate_types::text[], aggregate_ids::text[], event_types::text[], payloads::text[], headers::text[]'::text,
      'The array form with IDs as text.'::text);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_generate_functions(outbox_registry) IS 'Private: part of outbox_regenerate.';

-- Changes an outbox's constraints on the headers and the payload's size, so that they allow binary payloads and tombstones.
-- outbox_generate_functions calls this function. The function edits the existing conditions, so a size limit that the user
-- has changed is kept. Every existing row meets the relaxed conditions. The new constraints are therefore added as NOT
-- VALID, which avoids a needless scan of the table. The exception is an empty table that is not partitioned, which gets
-- valid constraints. A table from an older installation, such as a restored one, also gets the columns that it lacks.
--
-- ALTER TABLE needs an exclusive lock, and writers queue behind a request for that lock. To keep their wait short, the
-- function takes two locks, one after the other:
--
-- 1. It first requests SHARE UPDATE EXCLUSIVE. If an autovacuum of the table is running, this request waits until
--    PostgreSQL has canceled the autovacuum. Neither the request nor the lock blocks writers.
-- 2. ALTER TABLE then requests the exclusive lock, and no autovacuum can delay it. This request does block writers, so it
--    times out after 200 ms.
CREATE FUNCTION outbox_relax_constraints(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  no_scan CONSTANT text := (SELECT ' NOT VALID' FROM pg_class WHERE oid = outbox AND (relkind = 'p' OR pg_relation_size(oid) > 0));
  new_columns CONSTANT text := (
    SELECT string_agg(format('ADD COLUMN %s %s', name, type), ', ') FROM (VALUES ('transient', 'boolean'), ('first_position', 'bigint')) AS later (name, type)
    WHERE NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = outbox AND attname = name));
  changes CONSTANT text := (
    SELECT string_agg(format('DROP CONSTRAINT %1$I, ADD CONSTRAINT %1$I CHECK (%2$s)%3$s', conname, relaxed, no_scan), ', ' ORDER BY conname)
    FROM pg_constraint, pg_get_expr(conbin, conrelid) AS condition,
    LATERAL (SELECT substring(condition FROM '^\(octet_length\(\(payload\)::text\) <= (\d{1,9})\)$')::integer) AS size (bytes),
    LATERAL (SELECT CASE conname
      WHEN 'outbox_headers_not_reserved' THEN replace(condition, '|^__connect")', '|^__connect" && @ != "__connect.outbox.payload")')
      WHEN 'outbox_payload_size' THEN
        'octet_length(payload::text) <= CASE WHEN headers ? ''__connect.outbox.payload'' THEN ' || bytes / 3 * 4 + 2 || ' ELSE ' || bytes || ' END'
    END) AS new (relaxed)
    WHERE conrelid = outbox AND contype = 'c' AND relaxed <> condition);
BEGIN
  IF num_nonnulls(new_columns, changes) > 0 THEN
    -- This lock lets writers pass while it waits for autovacuum to yield. They queue behind the next one.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);
    SET LOCAL lock_timeout = '200ms';
    EXECUTE format('ALTER TABLE %s %s', outbox, concat_ws(', ', new_columns, changes));
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_relax_constraints(regclass) IS 'Private: part of outbox_regenerate.';

-- Creates or replaces the wrapper <table><mode><suffix>, such as <table>_write_bytes, which calls the write function
-- <table><mode> for one event. A new wrapper is given the owner and the privileges of that write function.
-- outbox_generate_functions calls outbox_create_wrapper.
--
-- - "parameters" lists the wrapper's parameters that follow aggregate_type, aggregate_id and event_type.
-- - "arguments" lists the two expressions that the wrapper passes as the payload and the headers.
-- - "purpose" becomes the beginning of the wrapper's COMMENT.
--
-- No wrapper is created if the write function is missing, or if the wrapper's name is too long or is taken by a function
-- that is not a generated wrapper. A generated wrapper is recognized by two signs: its source begins with the comment line
-- in the constant made_here, and it has the same owner as the write function.
--
-- A relay also runs this code, and a PostgreSQL event trigger may refuse DDL from the relay's role. To avoid needless DDL,
-- a wrapper that would not change is not replaced. outbox_create_writer follows the same rule.
CREATE FUNCTION outbox_create_wrapper(outbox regclass, mode text, suffix text, parameters text, arguments text, purpose text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  wrapped CONSTANT pg_proc := (
    SELECT pg_proc FROM pg_proc JOIN pg_class AS class ON pronamespace = relnamespace AND proname = relname || mode
    WHERE class.oid = outbox AND oidvectortypes(proargtypes) = 'text, text, text, jsonb, jsonb, uuid');
  plain_name CONSTANT text := wrapped.proname || suffix;
  name text;
  body text;
  is_ours boolean;
  grantee text;
BEGIN
  IF wrapped.oid IS NULL THEN
    RETURN;
  END IF;
  name := format('%s.%I', wrapped.pronamespace::regnamespace, plain_name);
  SELECT bool_and(starts_with(prosrc, made_here) AND proowner = wrapped.proowner) INTO is_ours
  FROM pg_proc WHERE pronamespace = wrapped.pronamespace AND proname = plain_name;
  IF octet_length(plain_name) > 63 OR NOT is_ours THEN
    RAISE NOTICE 'Function % is not created, because its name is taken or longer than 63 bytes.', name
      USING HINT = 'OutboxWriter does not need it.';
    RETURN;
  END IF;

  body := format(E'%s\nBEGIN\n  RETURN %s.%I(aggregate_type, aggregate_id, event_type,\n    %s, id);\nEND\n',
                 made_here, wrapped.pronamespace::regnamespace, wrapped.proname, arguments);
  IF EXISTS (SELECT FROM pg_proc WHERE pronamespace = wrapped.pronamespace AND proname = plain_name AND prosrc = body) THEN
    RETURN; -- as in outbox_create_writer
  END IF;

  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s(aggregate_type text, aggregate_id text, event_type text, %s) RETURNS %s
     LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS %L',
    name, parameters, wrapped.prorettype::regtype, body);
  IF is_ours IS NULL THEN
    EXECUTE format('COMMENT ON FUNCTION %s IS %L', name, format('%s Otherwise it is the same as %s.', purpose, wrapped.proname));
    EXECUTE format('ALTER FUNCTION %s OWNER TO %s', name, wrapped.proowner::regrole);
    FOR grantee IN
      SELECT CASE privilege.grantee WHEN 0 THEN 'PUBLIC' ELSE privilege.grantee::regrole::text END
      FROM pg_proc, aclexplode(coalesce(proacl, acldefault('f', proowner))) AS privilege
      WHERE pronamespace = wrapped.pronamespace AND proname = plain_name AND privilege.grantee <> proowner
    LOOP
      EXECUTE format('REVOKE ALL ON FUNCTION %s FROM %s', name, grantee);
    END LOOP;
    FOR grantee IN
      SELECT CASE privilege.grantee WHEN 0 THEN 'PUBLIC' ELSE privilege.grantee::regrole::text END FROM aclexplode(wrapped.proacl) AS privilege
    LOOP
      EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO %s', name, grantee);
    END LOOP;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_create_wrapper(regclass, text, text, text, text, text) IS
  'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates the function <table>_names, whose source has the names of an outbox's slot and publication. If a test or an
-- operator truncates outbox_registry, outboxctl restores the outbox's entry from that source. outbox_generate_functions
-- calls this function. It creates nothing if a user's function has that name.
CREATE FUNCTION outbox_generate_names(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  class CONSTANT pg_class := (SELECT pg_class FROM pg_class WHERE oid = entry.outbox_table);
  signature CONSTANT text := format('%s.%I()', class.relnamespace::regnamespace, class.relname || '_names');
  existing CONSTANT pg_proc := (SELECT pg_proc FROM pg_proc WHERE oid = to_regprocedure(signature));
  body CONSTANT text := format(E'%s\nSELECT %L::jsonb\n', made_here, jsonb_build_object(
    'slot', entry.slot_name, 'publication', entry.publication_name, 'shards', entry.shards, 'is_polled', entry.relay = 'polling'));
BEGIN
  IF existing.prosrc = body OR NOT starts_with(existing.prosrc, made_here) OR existing.proowner <> class.relowner THEN
    RETURN;
  END IF;
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s RETURNS jsonb LANGUAGE sql IMMUTABLE SET search_path = pg_catalog, pg_temp AS %L', signature, body);
  IF existing.oid IS NULL THEN
    EXECUTE format('COMMENT ON FUNCTION %s IS %L', signature, 'Private: the names from which outboxctl restores a truncated registry.');
    EXECUTE format('ALTER FUNCTION %s OWNER TO %s', signature, class.relowner::regrole);
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', signature);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_generate_names(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates an outbox's write functions <table>_append and <table>_write. Each gets two overloads: the row form writes one
-- event, and the array form writes several. "entry" is the outbox's row in outbox_registry. outbox_generate_functions calls
-- this function.
--
-- Both functions insert pending rows. <table>_append implements the write mode RETAINED, whose rows the relay marks as
-- published. <table>_write implements TRANSIENT, whose rows the CDC relay deletes.
--
-- With a polling relay, both write retained rows. A partitioned outbox keeps its rows until their partition is dropped, so
-- it has no <table>_write.
--
-- An upgraded outbox has <table>_emit until outboxctl install drops it. Running services may call it, so it has to follow
-- the relay and the constraints too. It is never created.
CREATE FUNCTION outbox_generate_writers(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox CONSTANT regclass := entry.outbox_table;
  is_partitioned CONSTANT boolean := (SELECT relkind = 'p' FROM pg_class WHERE oid = outbox);
  has_emit CONSTANT boolean := EXISTS (
    SELECT FROM pg_proc JOIN pg_class AS class ON pronamespace = relnamespace AND proname = relname || '_emit'
    WHERE class.oid = outbox AND proowner = relowner AND starts_with(prosrc, '-- Made by outbox_create'));
  generic_plans CONSTANT text := 'SET plan_cache_mode = force_generic_plan';
  is_row_form boolean;
  parts jsonb;
  settings text;
  write text;
BEGIN
  FOREACH is_row_form IN ARRAY ARRAY[false, true] LOOP
    parts := outbox_home.outbox_template_parts(outbox, is_row_form);
    -- The array form looks its IDs up, and the planner would scan a table that it considers empty.
    settings := CASE WHEN is_row_form THEN generic_plans ELSE 'SET enable_seqscan = off ' || generic_plans END;
    write := CASE entry.relay
      WHEN 'polling' THEN outbox_home.outbox_fill(E'\n  PERFORM {{append}}{{arguments}};\n  RETURN {{id_result}};'::text, parts)
      ELSE outbox_home.outbox_template_transient(outbox, parts) END;
    PERFORM outbox_home.outbox_create_writer(
      entry, '_append'::text, is_row_form, 'bigint'::regtype, generic_plans, outbox_home.outbox_template_retained(parts),
      'RETAINED: the row stays. Returns the position, or an array of positions.'::text);
    IF NOT is_partitioned THEN
      PERFORM outbox_home.outbox_create_writer(
        entry, '_write'::text, is_row_form, 'uuid'::regtype, settings, write,
        'TRANSIENT: the CDC relay deletes the row when Kafka has the event, and the polling relay marks it. Returns the event ID, or an array of IDs.'::text);
    END IF;
    IF has_emit THEN
      PERFORM outbox_home.outbox_create_writer(
        entry, '_emit'::text, is_row_form, 'uuid'::regtype, settings, write, 'Obsolete: outboxctl install drops this function.'::text);
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_generate_writers(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Makes writes cheaper by merging the eight standard check constraints of each outbox into one constraint,
-- merged_event_rules. That constraint calls outbox_check_event, which tests the same rules faster. outbox_merge_constraints
-- runs when the schema is installed, and an outbox's owner can call it again later.
--
-- Each of the eight constraints stays under its name as a placeholder, CHECK (true). outbox_check_event enforces a rule
-- only while its placeholder exists. A user's script that drops or replaces one of these constraints by name therefore
-- still switches that rule off.
--
-- Unless the table is empty, the placeholders and merged_event_rules are added as NOT VALID, so that PostgreSQL does not
-- scan the table. The function skips an outbox in these cases:
--
-- - The user has changed or dropped one of the eight constraints.
-- - The table is partitioned. On such a table, a NOT VALID constraint can deadlock a parallel pg_restore.
-- - The caller lacks the privileges of the table's owner, or the constraints are already merged.
--
-- The function takes two locks on each outbox that it changes, and fails if a lock request times out:
--
-- 1. It first requests SHARE UPDATE EXCLUSIVE. This request may have to wait until an autovacuum of the table has been
--    cancelled, but it blocks no writer.
-- 2. ALTER TABLE then requests an exclusive lock. Writers queue behind this second request, so its timeout is short. The
--    timeout is 200 ms divided by the number of outboxes to change, but at least 10 ms.
CREATE FUNCTION outbox_merge_constraints() RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  outboxes regclass[];
  changes text;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  -- The names stay, so that a script which drops or replaces one of these constraints keeps its meaning.
  SELECT array_agg(outbox_table), string_agg(format(
    'ALTER TABLE %s %s, ADD CONSTRAINT merged_event_rules CHECK (%s(tableoid, aggregate_type, aggregate_id, event_type, payload, headers, published_at))%s',
    outbox_table, replacements, $name$outbox_home.outbox_check_event$name$, no_scan), '; ')
  INTO outboxes, changes
  FROM outbox_home.outbox_registry JOIN pg_class AS class ON class.oid = outbox_table,
  LATERAL (SELECT CASE WHEN pg_relation_size(class.oid) > 0 THEN ' NOT VALID' END) AS size (no_scan),
  LATERAL (
    SELECT string_agg(format('DROP CONSTRAINT %1$I, ADD CONSTRAINT %1$I CHECK (true)%2$s', name, no_scan), ', '), count(*)
    FROM outbox_home.outbox_rules(outbox_table) WHERE is_standard
  ) AS unchanged (replacements, total)
  -- On a partitioned table, a constraint that is NOT VALID can deadlock a parallel pg_restore.
  WHERE total = 8 AND relkind = 'r' AND pg_has_role(relowner, 'USAGE')
    AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = class.oid AND conname = 'merged_event_rules');

  IF changes IS NOT NULL THEN
    -- This lock lets writers pass while it waits for autovacuum to yield. They queue behind the next one.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', array_to_string(outboxes, ', '));
    PERFORM set_config('lock_timeout', greatest(200 / cardinality(outboxes), 10)::text, true);
    EXECUTE changes;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_merge_constraints() IS
  'Makes writes cheaper: the constraint merged_event_rules takes over the eight standard constraints, which remain as CHECK (true). Dropping or replacing one of those still ends its rule. It skips an outbox that is partitioned or on which you have changed one, adds the constraints as NOT VALID unless the table is empty, and fails if it cannot lock the others within 200 ms.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records which kinds of event a relay can publish, so that the write functions can refuse the other kinds. The accepted
-- kinds are part of the generated code of the write functions. So if the recorded kinds have changed, this function also
-- regenerates the write functions.
--
-- outbox_cdc_register and outbox_polling_register call this function when a relay registers. relay_name is the slot name of
-- a CDC relay, or 'polling relay' for every polling relay. The function records two facts:
--
-- 1. Whether the relay can publish binary payloads and tombstones. A tombstone is a record with a null value. The relay
--    passes the answer in carries_bytes, and the function stores it in outbox_registry. If carries_bytes is NULL, the
--    stored answer stays unchanged.
-- 2. The relay's explicit topics. These are the topics that a writer may name for an event, instead of the topic that the
--    aggregate type selects. The relay passes them as a comma-separated list in the PostgreSQL setting
--    outbox.explicit_topics. If that setting is missing, the recorded list is empty.
CREATE FUNCTION outbox_note_payloads(outbox regclass, relay_name text, carries_bytes boolean) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
BEGIN
  IF carries_bytes = (relay_name = ANY (entry.text_only_relays)) OR carries_bytes AND NOT entry.binary_payloads THEN
    PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
    UPDATE outbox_home.outbox_registry
    SET binary_payloads = binary_payloads OR carries_bytes,
        text_only_relays = array_remove(text_only_relays, relay_name) || CASE WHEN NOT carries_bytes THEN ARRAY[relay_name] END
    WHERE outbox_table = outbox;
    PERFORM outbox_home.outbox_regenerate(outbox);
  END IF;
  PERFORM outbox_home.outbox_note_topics(
    outbox, relay_name, string_to_array(coalesce(current_setting('outbox.explicit_topics', true), ''), ','));
END
$function$;

COMMENT ON FUNCTION outbox_note_payloads(regclass, text, boolean) IS
  'Private: records whether a relay carries binary payloads and tombstones, unless that is NULL, and the topics in its setting outbox.explicit_topics.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Raises the error for a write that has affected fewer rows than it was given events. That happens if a user's trigger or
-- rule on the outbox table skips rows. "given" is the number of events, and "seen" is the number of affected rows. The
-- write functions call this function when the two numbers differ.
CREATE FUNCTION outbox_refuse_trigger(outbox text, given bigint, seen bigint) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'triggered_data_change_violation',
    MESSAGE = format('Outbox %s was given %s events, but only %s were inserted.', outbox, given, seen),
    HINT = 'Look for a trigger or rule on the table that skips or changes rows.';
END
$function$;

COMMENT ON FUNCTION outbox_refuse_trigger(text, bigint, bigint) IS 'Private: part of the write functions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates the write functions of an outbox again, and returns the number of outboxes that it has processed. The source of
-- the write functions depends on the registry and on the table's constraints. Functions that change the
-- relay or other settings of an outbox therefore call this function, and so do migrations. Users call it after changing a
-- constraint.
--
-- If "outbox" is NULL, the function processes all outboxes. It then skips, with a warning, each outbox whose owner's
-- privileges the caller lacks.
--
-- The function first deletes the registry entries of dropped tables, together with their rows in
-- other tables. These rows identify a table by its OID, which PostgreSQL could reuse for a new table.
CREATE FUNCTION outbox_regenerate(outbox regclass DEFAULT NULL) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry outbox_home.outbox_registry;
  regenerated integer := 0;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  IF outbox IS NOT NULL AND outbox_home.outbox_entry(outbox) IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a registered outbox.', outbox),
      HINT = 'outbox_create registers an outbox. outbox_status lists the registered ones.';
  END IF;
  -- The OID of a dropped table could be reused.
  WITH dropped AS (
    DELETE FROM outbox_home.outbox_registry WHERE NOT EXISTS (SELECT FROM pg_class WHERE oid = outbox_table)
    RETURNING outbox_table),
  held AS (DELETE FROM outbox_home.outbox_held WHERE outbox_table IN (SELECT outbox_table FROM dropped)),
  unmoved AS (DELETE FROM outbox_home.outbox_unmoved WHERE outbox_table IN (SELECT outbox_table FROM dropped))
  DELETE FROM outbox_home.outbox_unsettled WHERE outbox_table IN (SELECT outbox_table FROM dropped);
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry
    WHERE outbox_table = outbox OR outbox IS NULL AND outbox_home.outbox_is_outbox(outbox_table)
  LOOP
    IF outbox IS NULL AND NOT (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = entry.outbox_table) THEN
      RAISE WARNING 'The functions of % were not regenerated, because it belongs to another role.', entry.outbox_table
        USING HINT = format('Run SELECT %s() as its owner.', $name$outbox_home.outbox_regenerate$name$);
    ELSE
      PERFORM outbox_home.outbox_generate_functions(entry);
      regenerated := regenerated + 1;
    END IF;
  END LOOP;
  RETURN regenerated;
END
$function$;

COMMENT ON FUNCTION outbox_regenerate(regclass) IS
  'Generates the write functions of an outbox, or of all outboxes, from the registry. Call it after changing the constraints of an outbox. Returns the number of outboxes.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the check constraints of an outbox as they would read if they had not been merged. outbox_merge_constraints calls
-- this function, and so does the code that generates the write functions.
--
-- An outbox starts with eight standard constraints. To make writes cheaper, outbox_merge_constraints merges them into the
-- constraint merged_event_rules, and leaves a placeholder, CHECK (true), under each of the eight names. This function omits
-- merged_event_rules, and returns the original condition for each placeholder. is_standard is true if the constraint is one
-- of the eight, and the user has not changed it.
--
-- The returned conditions become part of the generated write functions. PostgreSQL prints a date, time or interval in a
-- condition according to the session's settings. This function uses fixed values for those settings, so that sessions in
-- different regions generate the same write functions.
CREATE FUNCTION outbox_rules(outbox regclass) RETURNS TABLE (name name, condition text, is_standard boolean)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET TimeZone = 'UTC' SET DateStyle = 'ISO' SET IntervalStyle = 'postgres'
AS $function$
  SELECT conname, CASE WHEN conkey IS NULL THEN coalesce(standard.condition, own) ELSE own END,
         standard.condition IS NOT NULL AND regexp_replace(own, '[[:space:]]+', ' ', 'g') IN (standard.condition, 'true')
  FROM pg_constraint CROSS JOIN pg_get_expr(conbin, conrelid) AS own LEFT JOIN (VALUES
    ('outbox_aggregate_id_not_blank', $sql$((aggregate_id COLLATE "C") ~ '[^[:space:]]'::text)$sql$),
    ('outbox_aggregate_type_topic_characters', $sql$((aggregate_type COLLATE "C") !~ '[^a-zA-Z0-9._-]|^\.{0,2}$'::text)$sql$),
    ('outbox_aggregate_type_topic_length', $sql$(length(aggregate_type) <= 242)$sql$),
    ('outbox_event_type_not_blank', $sql$((event_type COLLATE "C") ~ '[^[:space:]]'::text)$sql$),
    ('outbox_headers_not_reserved', $sql$(NOT jsonb_path_exists(headers, '$.keyvalue()."key"?(@ like_regex "^(id|eventId|eventType|createdAt)$|^__debezium|^__connect" && @ != "__connect.outbox.payload")'::jsonpath, silent => true))$sql$),
    ('outbox_headers_object', $sql$(jsonb_typeof(headers) = 'object'::text)$sql$),
    ('outbox_key_and_headers_size', $sql$(((octet_length(aggregate_id) + octet_length(event_type)) + octet_length((headers)::text)) <= 65536)$sql$),
    ('outbox_payload_size', $sql$(octet_length((payload)::text) <= CASE WHEN (headers ? '__connect.outbox.payload'::text) THEN 1200002 ELSE 900000 END)$sql$)
  ) AS standard (name, condition) ON standard.name = conname
  WHERE conrelid = outbox AND contype = 'c' AND conname <> 'merged_event_rules'
$function$;

COMMENT ON FUNCTION outbox_rules(regclass) IS
  'Private: the check constraints of an outbox, as they would read if they were not merged.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the body of a write function's array form, which is the overload that writes several events. outbox_create_writer
-- calls this function. "entry" is the outbox's row in outbox_registry, "parts" has the values for the {{placeholders}}, and
-- "statements" is the code that writes the events.
--
-- The generated body looks for two reserved headers:
--
-- - __connect.outbox.topic names an explicit topic, which is a topic that the writer has chosen for the event. The relay's
--   setting explicit.topics must list that topic. For an event with an explicit topic, the column "payload" holds an
--   "envelope". An envelope is a JSON object with the topic and the actual payload. The header repeats the topic only so
--   that the write function can check it.
-- - __connect.outbox.payload marks a binary payload or a tombstone. An event with an envelope is always marked as binary,
--   even if its actual payload is JSON.
--
-- The function first prepares three fragments of the body:
--
-- - has_escape is a condition that finds a Unicode escape in the text of the headers. Searching that text is cheaper than
--   parsing it as JSON. So the body first searches the text for the name of a reserved header, and parses the JSON if it
--   finds the name. However, JSON can spell any character of a name as an escape, and the search would miss such a name.
--   The body therefore also parses the headers if has_escape is true.
-- - check_size checks the size of an envelope that contains a JSON payload. The table's default constraint on the size is
--   not enough for such a row. The row is marked as binary, so the constraint would apply the higher limit that is meant
--   for binary payloads in Base64. The fragment is empty if the table does not have the default constraint.
-- - refuse_binary refuses each event that has the header __connect.outbox.payload. The fragment is empty if the outbox
--   accepts binary payloads and tombstones.
--
-- The generated body takes these steps:
--
-- 1. It checks that its six array arguments have the same length, and replaces each NULL among the IDs with a new ID.
-- 2. For each event with an explicit topic, it checks that the relay lists the topic, and runs check_size. It then removes
--    the header __connect.outbox.topic, so that the header is not stored.
-- 3. It runs refuse_binary.
-- 4. It runs the code in "statements". That code can rely on six arrays of the same length, no NULL among the IDs, and no
--    header that names a topic.
--
-- outboxctl and admin/1_roles.sql find the installation of an outbox by searching the source of its write functions for the
-- following text, so the generated body must keep it: "coalesce(given.id, SCHEMA.outbox_uuidv7()".
CREATE FUNCTION outbox_template_array_form(entry outbox_registry, parts jsonb, statements text) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  check_size text := '';
  refuse_binary text := '';
BEGIN
  -- Searching the text is cheaper than parsing it, but JSON can spell any character of a name as an escape.
  parts := parts || jsonb_build_object('has_escape', $sql$strpos(headers::text, chr(92) || 'u00') > 0$sql$);

  -- The default constraint would allow such a row the size of Base64.
  IF EXISTS (SELECT FROM outbox_home.outbox_rules(entry.outbox_table) WHERE condition ~ 'THEN 1200002\s+ELSE 900000\s') THEN
    check_size := outbox_home.outbox_fill($template$
      IF octet_length(payloads[i]) > {{max_json_record_bytes}} AND payloads[i]::jsonb ? 'json' THEN
        RAISE EXCEPTION USING ERRCODE = 'check_violation', CONSTRAINT = 'outbox_payload_size', MESSAGE = 'The payload exceeds 900000 bytes.';
      END IF;$template$::text, parts);
  END IF;

  IF NOT outbox_home.outbox_accepts_binary(entry) THEN
    refuse_binary := outbox_home.outbox_fill($template$
  IF strpos(headers::text, '__connect.outbox.payload') > 0 OR {{has_escape}} THEN
    IF EXISTS (SELECT FROM unnest(headers) AS given (members) WHERE members::jsonb ? '__connect.outbox.payload') THEN
      RAISE EXCEPTION USING
        ERRCODE = 'feature_not_supported',
        MESSAGE = concat({{table_literal}}, ' does not accept binary payloads or tombstones, because its relay has not declared that it carries them.'),
        HINT = 'Start OutboxCdcSource or PollingOutboxSource with value.converter=org.outboxconnect.connect.OutboxConverter, on every shard. Before its first start, you can call outbox_allow_binary.';
    END IF;
  END IF;
$template$::text, parts);
  END IF;

  RETURN outbox_home.outbox_fill($template$
#variable_conflict use_column
BEGIN
  IF (cardinality(ids) = ALL (ARRAY[
    cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)])) IS NOT TRUE
  THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = concat(
        {{function_literal}}, ': expected six arrays of the same length, found ids ', coalesce(cardinality(ids)::text, 'NULL'),
        ', aggregate_types ', coalesce(cardinality(aggregate_types)::text, 'NULL'),
        ', aggregate_ids ', coalesce(cardinality(aggregate_ids)::text, 'NULL'),
        ', event_types ', coalesce(cardinality(event_types)::text, 'NULL'),
        ', payloads ', coalesce(cardinality(payloads)::text, 'NULL'),
        ', headers ', coalesce(cardinality(headers)::text, 'NULL')),
      HINT = 'Give each array one element per event; a NULL element in ids or headers stands for the default.';
  END IF;

  IF array_position(ids, NULL) IS NOT NULL THEN
    ids := ARRAY(SELECT coalesce(given.id, {{new_id}}) FROM unnest(ids) AS given (id));
  END IF;

  -- This header only says which topic to check, and is not stored.
  IF strpos(headers::text, '__connect.outbox.topic') > 0 OR {{has_escape}} THEN DECLARE
    members jsonb;
    topic text;
  BEGIN
    FOR i IN array_lower(headers, 1) .. array_upper(headers, 1) LOOP
      members := headers[i]::jsonb;
      topic := members ->> '__connect.outbox.topic';
      CONTINUE WHEN topic IS NULL;
      IF NOT ({{topic_is_accepted}}) THEN
        RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state',
          MESSAGE = concat({{table_literal}}, ' does not accept topic "', left(topic, 250), '", because its relay does not list it.'),
          HINT = 'Add it to the relay''s explicit.topics, for example with outboxctl install --explicit-topics.';
      END IF;{{check_size}}
      headers[i] := (members - '__connect.outbox.topic')::text;
    END LOOP;
  END; END IF;
{{refuse_binary}}{{statements}}
END
$template$::text, parts || jsonb_build_object('check_size', check_size, 'refuse_binary', refuse_binary, 'statements', statements));
END
$function$;

COMMENT ON FUNCTION outbox_template_array_form(outbox_registry, jsonb, text) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a JSON object with the values for the {{placeholders}} in the templates of a write function.
-- outbox_generate_writers and outbox_create_writer call this function. Each write function has two overloads: the "row
-- form" writes one event, and the "array form" writes several.
--
-- The less obvious values are:
--
-- - events is a query that yields the events of the array form in array order, each with its number. Its calls of
--   unnest are in the SELECT list, where they step through their arrays together. Calling unnest in FROM would cost more.
-- - refuse_trigger is the beginning of a statement that fails because a user's trigger or rule has skipped a row.
-- - arguments lists the function's own parameters, and as_arrays the arguments with which the row form calls the array form.
-- - topic_is_accepted is the condition that an explicit topic must meet. An explicit topic is one that the writer names for
--   an event, instead of the topic that follows from the aggregate type.
-- - max_json_record_bytes is the size limit of the column "payload" for a JSON event that has an explicit topic.
CREATE FUNCTION outbox_template_parts(outbox regclass, is_row_form boolean) RETURNS jsonb
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT jsonb_build_object(
    'is_row_form', is_row_form,
    'table', outbox::text,
    'table_literal', quote_literal(outbox::text),
    'append', format('%s.%I', relnamespace::regnamespace, relname || '_append'),
    'columns', 'id, aggregate_type, aggregate_id, event_type, payload, headers',
    'new_id', $name$outbox_home.outbox_uuidv7()$name$,
    'refuse_trigger', format('PERFORM %s(%L::text', $name$outbox_home.outbox_refuse_trigger$name$, outbox),
    'topic_is_accepted', format(
      $sql$%s AND topic COLLATE "C" ~ '^[a-zA-Z0-9._-]+$' AND length(topic) <= 249$sql$, outbox_home.outbox_topic_condition(outbox)),
    'max_json_record_bytes', 900300)
  || CASE WHEN is_row_form THEN jsonb_build_object(
    'arguments', '(aggregate_type, aggregate_id, event_type, payload, headers, id)',
    'as_arrays', 'ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]',
    'id_result', 'id')
  ELSE jsonb_build_object(
    'arguments', '(ids, aggregate_types, aggregate_ids, event_types, payloads, headers)',
    'events', $sql$
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers, given.number
        FROM (
          SELECT unnest($1) AS id, unnest($2) AS aggregate_type, unnest($3) AS aggregate_id,
                 unnest($4) AS event_type, unnest($5) AS payload, unnest($6) AS headers,
                 generate_series(1, cardinality($1)) AS number
        ) AS given$sql$,
    'id_result', 'ids') END
  FROM pg_class WHERE oid = outbox
$function$;

COMMENT ON FUNCTION outbox_template_parts(regclass, boolean) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the statements of <table>_append for the mode RETAINED, whose rows stay until housekeeping removes them.
-- outbox_generate_writers calls this function, and "parts" has the values for the {{placeholders}}.
--
-- The statements insert the rows and return their values of the column "position". They fail if a user's trigger or rule on
-- the table has skipped a row.
CREATE FUNCTION outbox_template_retained(parts jsonb) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill(CASE WHEN (parts -> 'is_row_form')::boolean THEN $template$
  DECLARE
    row_position bigint;
  BEGIN
    INSERT INTO {{table}} AS outbox ({{columns}}) VALUES ($6, $1, $2, $3, $4, $5) RETURNING outbox.position INTO row_position;
    -- A trigger or a rule can skip a row.
    IF NOT FOUND THEN
      {{refuse_trigger}}, 1::bigint, 0::bigint);
    END IF;
    RETURN row_position;
  END;$template$ ELSE $template$
  DECLARE
    positions bigint[];
  BEGIN
    WITH inserted AS (
      INSERT INTO {{table}} AS outbox ({{columns}}) SELECT {{columns}} FROM ({{events}}) AS listed
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;
    -- A trigger or a rule can skip a row.
    IF cardinality(positions) <> cardinality(ids) THEN
      {{refuse_trigger}}, cardinality(ids)::bigint, cardinality(positions)::bigint);
    END IF;
    RETURN positions;
  END;$template$ END::text, parts)
$function$;

COMMENT ON FUNCTION outbox_template_retained(jsonb) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the body of a write function's row form, which is the overload that writes one event. The other overload, the
-- array form, writes several events. outbox_create_writer calls this function. "entry" is the outbox's row in
-- outbox_registry, "parts" has the values for the {{placeholders}}, and "statements" is the code that writes the event.
--
-- Nearly every call writes one event, so for speed the row form builds no arrays. Each PL/pgSQL statement costs
-- microseconds, so a single IF tests for all special cases, and an ordinary call goes straight on to the code in
-- "statements". The body handles the special cases in this order:
--
-- 1. If the ID or the headers are NULL, the body replaces them with their defaults.
-- 2. A writer can name an event's topic itself, provided that the relay's setting explicit.topics lists that topic. The
--    topic is stored with the payload. The writer also passes the topic in the header __connect.outbox.topic, which only
--    tells the body which topic to check. If the topic is accepted and the payload is not too large, the body removes that
--    header, so that the header is not stored. If either check fails, the header stays, and step 3 applies.
-- 3. Some calls may have to be refused. The body passes such a call to the array form, which decides whether to refuse it,
--    and reports the reason. The condition is_for_array_form selects these calls. It is true if the topic's header is
--    still there after step 2. It is also true for a binary payload or a tombstone, if the outbox does not accept them.
CREATE FUNCTION outbox_template_row_form(entry outbox_registry, parts jsonb, statements text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill($template$
#variable_conflict use_column
BEGIN
  -- Each statement costs microseconds, so an ordinary call makes only this test.
  IF id IS NULL OR headers IS NULL OR {{is_for_array_form}} THEN
    id := coalesce(id, {{new_id}});
    headers := coalesce(headers, '{}');

    -- This header only says which topic to check, and is not stored.
    IF headers ? '__connect.outbox.topic' THEN DECLARE
      topic CONSTANT text := headers ->> '__connect.outbox.topic';
    BEGIN
      IF {{topic_is_accepted}}
         AND NOT (payload ? 'json' AND octet_length(payload::text) > {{max_json_record_bytes}}) THEN
        headers := headers - '__connect.outbox.topic';
      END IF;
    END; END IF;

    -- The array form decides these cases, and says why it refuses one.
    IF {{is_for_array_form}} THEN
      RETURN ({{function}}({{as_arrays}}))[1];
    END IF;
  END IF;
{{statements}}
END
$template$::text,
    parts || jsonb_build_object(
      'statements', statements,
      'is_for_array_form', format(
        $sql$headers ?| %L::text[]$sql$,
        CASE WHEN outbox_home.outbox_accepts_binary(entry)
        THEN '{__connect.outbox.topic}' ELSE '{__connect.outbox.topic, __connect.outbox.payload}' END)))
$function$;

COMMENT ON FUNCTION outbox_template_row_form(outbox_registry, jsonb, text) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the statements that write transient events, whose rows the CDC relay deletes once Kafka has acknowledged them.
-- outbox_generate_writers calls this function, and "parts" has the values for the {{placeholders}}. A partitioned outbox
-- needs the statements only for a remaining <table>_emit.
--
-- A transient event may reuse the ID of an earlier event, whose row may or may not be gone. A write must not depend on how
-- far the relay has got. If the ID is taken, the row therefore gets a new ID, and two headers keep the event's own.
--
-- Under READ COMMITTED, ON CONFLICT finds a taken ID without a subtransaction. At the other isolation levels, ON CONFLICT
-- would fail if the other row is newer than the snapshot, so the statements catch the unique violation instead.
--
-- The array form has to keep the order of its events, so it stops at the first taken ID and writes the rest one by one.
-- ON CONFLICT alone would go on with the next event. The statement therefore counts its inserted rows in a setting, and
-- takes an event only if all earlier ones were inserted. A trigger that writes events counts in a setting of its own.
--
-- That counting makes each event about a third more expensive, so a call with eight or more events catches the unique
-- violation under READ COMMITTED too. Only 16 calls of a transaction do so, because a transaction with more than 64
-- subtransactions slows other sessions down.
CREATE FUNCTION outbox_template_transient(outbox regclass, parts jsonb) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill(CASE WHEN (parts -> 'is_row_form')::boolean THEN $template$
  IF current_setting('transaction_isolation') = 'read committed' THEN
    {{insert}} VALUES ($6, $1, $2, $3, $4, $5, {{transient}}) {{unless_taken}};
    IF FOUND THEN
      RETURN id;
    END IF;
  ELSE
    BEGIN
      {{insert}} VALUES ($6, $1, $2, $3, $4, $5, {{transient}});
      IF FOUND THEN
        RETURN id;
      END IF;
    EXCEPTION WHEN unique_violation THEN
      NULL;
    END;
  END IF;
  -- The ID is taken, so the row gets another one.
  {{insert}} VALUES (
    {{new_id}}, $1, $2, $3, $4, jsonb_build_object('__outbox.id', $6, '__outbox.eventId', $6) || $5, {{transient}});
  -- A trigger or a rule can skip a row.
  IF NOT FOUND THEN
    {{refuse_trigger}}, 1::bigint, 0::bigint);
  END IF;
  RETURN id;$template$ ELSE $template$
  <<outbox_batch>>
  DECLARE
    counter CONSTANT text := 'outbox.written_' || pg_trigger_depth()::text;
    written bigint := 0;
    is_counted boolean := current_setting('transaction_isolation') = 'read committed';
    event record;
  BEGIN
    IF is_counted AND cardinality(ids) >= 8 THEN
      is_counted := 16 < set_config(
        'outbox.large_calls', (coalesce(nullif(current_setting('outbox.large_calls', true), ''), '0')::integer + 1)::text, true)::integer;
    END IF;
    IF is_counted THEN
      written := set_config(counter, '0', true)::bigint;
      WITH inserted AS (
        {{insert}} SELECT {{columns}}, {{transient}} FROM ({{events}}) AS listed
        WHERE listed.number = current_setting(counter)::integer + 1
        {{unless_taken}}
        RETURNING set_config(outbox_batch.counter, (current_setting(outbox_batch.counter)::integer + 1)::text, true))
      SELECT count(*) INTO written FROM inserted;
    ELSE
      BEGIN
        {{insert}} SELECT {{columns}}, {{transient}} FROM ({{events}}) AS listed;
        GET DIAGNOSTICS written = ROW_COUNT;
        IF written <> cardinality(ids) THEN
          RAISE unique_violation; -- A trigger has skipped a row, perhaps because its ID is taken.
        END IF;
      EXCEPTION WHEN unique_violation THEN
        written := 0;
      END;
    END IF;
    -- The row form handles a taken ID, and reports a row that a trigger skips.
    IF written < cardinality(ids) THEN
      FOR event IN SELECT * FROM ({{events}}) AS listed WHERE listed.number > written LOOP
        PERFORM {{row_form}}(event.aggregate_type, event.aggregate_id, event.event_type, event.payload, event.headers, event.id);
      END LOOP;
    END IF;
    RETURN ids;
  END;$template$ END::text,
    parts || jsonb_build_object(
      'insert', format('INSERT INTO %s AS outbox (%s, transient)', outbox, parts ->> 'columns'),
      'transient', CASE relkind WHEN 'p' THEN 'NULL::boolean' ELSE 'true' END,
      -- The owner can have changed the primary key, and a partitioned table need not have one.
      'unless_taken', coalesce((
        SELECT format('ON CONFLICT (%s) DO NOTHING', string_agg(quote_ident(attname), ', ' ORDER BY attnum))
        FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey[0:indnkeyatts - 1])
        WHERE indrelid = outbox AND indisunique AND indimmediate AND indisvalid AND indpred IS NULL AND indexprs IS NULL
        GROUP BY indexrelid, indisprimary HAVING bool_or(attname = 'id') ORDER BY indisprimary DESC, indexrelid LIMIT 1), ''),
      'row_form', format('%s.%I', relnamespace::regnamespace, relname || CASE relkind WHEN 'p' THEN '_emit' ELSE '_write' END)))
  FROM pg_class WHERE oid = outbox
$function$;

COMMENT ON FUNCTION outbox_template_transient(regclass, jsonb) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates a UUIDv7. The write functions call it for an event that has no ID. The UUID consists of the Unix time in
-- milliseconds, 12 bits for the fraction of a millisecond, and random bits (RFC 9562, method 3). This function does not use
-- the built-in uuidv7() of PostgreSQL 18, so that a dump can be restored on any server version.
CREATE FUNCTION outbox_uuidv7() RETURNS uuid
LANGUAGE sql VOLATILE PARALLEL SAFE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT encode(
           overlay(uuid_send(gen_random_uuid())
                   PLACING int8send(micros / 1000 << 16 | 28672 | micros % 1000 * 4096 / 1000)
                   FROM 1 FOR 8),
           'hex')::uuid
  FROM (SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint AS micros) AS now
$function$;

COMMENT ON FUNCTION outbox_uuidv7() IS 'Returns a new event ID: a UUIDv7 with microsecond resolution.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Adopts an application's existing outbox table: from then on, a trigger forwards the table's inserts to one of our
-- outboxes. An operator calls this procedure, directly or with "outboxctl install --adopt".
--
-- Terms in this file:
-- - The "previous relay" is the program that published the table's rows before the adoption.
-- - A row is "waiting" if the previous relay would still send it.
-- - To "mark" a row is to set the column in which the table records that a row is published, such as published_at.
-- - The "mapping" says which column supplies each field of an event.
--
-- The procedure first prepares the adoption. It maps the columns, plans the adoption, and rehearses it with changes that it
-- rolls back. Each of these tasks can refuse the adoption with an error. The procedure catches that error and raises it
-- again, so that the caller sees the message without the call stack of the nested functions.
--
-- Some of these errors are "questions": doubts about the table that the caller has to resolve, usually by calling again
-- with another argument. For example, a table may have a column that schedules a row for a later time. A forwarded row is
-- sent at once, so the caller has to accept early sending with send_early => true.
--
-- The procedure then runs four steps (see outbox_adoption_step), and commits before each of them:
-- 1. "start" creates the trigger, which at first writes new events to a queue.
-- 2. "queue" adds the events that the previous relay has not published to the front of that queue.
-- 3. "drain" moves events from the queue to the outbox.
-- 4. "finish" empties the queue, and makes the trigger write directly to the outbox.
--
-- A first adoption locks the table against writers three times: in the rehearsal, in "start" and in "finish". The procedure
-- can be called again for a table that is already adopted, to change the mapping. It then runs only the step "finish". Such
-- a call does not commit, so it can be part of a migration's transaction.
--
-- PostgreSQL does not allow a procedure that commits to have a SET clause. This procedure therefore cannot set its own
-- search_path, and leaves the work to functions that can.
CREATE PROCEDURE outbox_adopt(
  source_table regclass, aggregate_type text DEFAULT NULL, event_type text DEFAULT NULL, columns jsonb DEFAULT NULL,
  header_columns text[] DEFAULT NULL, slot_name text DEFAULT NULL, publication_name text DEFAULT NULL, send_unpublished boolean DEFAULT NULL,
  outbox regclass DEFAULT NULL, sample_rows integer DEFAULT 1000, max_pause interval DEFAULT '500 ms', timeout interval DEFAULT '1 min',
  waiting text DEFAULT NULL, order_by text DEFAULT NULL, send_updates boolean DEFAULT NULL, send_early boolean DEFAULT NULL,
  dry_run boolean DEFAULT false)
LANGUAGE plpgsql
AS $function$
DECLARE
  adoption outbox_home.outbox_adoptions;
  commits boolean;
  deadline timestamptz;
  step text;
  result record;
  hint text;
BEGIN
  PERFORM pg_catalog.set_config('outbox.callers_path', pg_catalog.current_setting('search_path'), true);
  BEGIN
    adoption := outbox_home.outbox_map_adoption(
      source_table, outbox, pg_catalog.jsonb_strip_nulls(pg_catalog.jsonb_build_object('aggregate_type', aggregate_type, 'event_type', event_type)),
      columns, header_columns, waiting, order_by);
    adoption.send_updates := coalesce(send_updates, adoption.send_updates);
    adoption.send_early := coalesce(send_early, adoption.send_early);
    adoption := outbox_home.outbox_plan_adoption(adoption, slot_name, publication_name, send_unpublished);
    adoption := outbox_home.outbox_try_adoption(adoption, sample_rows, max_pause, timeout);
  EXCEPTION WHEN object_not_in_prerequisite_state THEN -- raised again, so that no call stack hides the message
    GET STACKED DIAGNOSTICS hint = PG_EXCEPTION_HINT;
    RAISE EXCEPTION USING ERRCODE = SQLSTATE, MESSAGE = SQLERRM, HINT = hint;
  END;
  IF dry_run THEN
    RAISE NOTICE '% can be adopted.', source_table USING DETAIL = outbox_home.outbox_describe_adoption(adoption);
    RETURN;
  END IF;
  -- Changing the mapping of an adopted table takes one step, which can be part of a migration's transaction.
  step := CASE adoption.state WHEN 'done' THEN 'finish' WHEN 'draining' THEN 'drain' ELSE 'start' END;
  commits := step <> 'finish';
  IF commits THEN
    CALL outbox_home.outbox_adopt_must_be_called_outside_a_transaction_block();
  END IF;
  WHILE step <> 'done' LOOP
    IF commits THEN
      COMMIT;
      SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    END IF;
    deadline := coalesce(deadline, pg_catalog.clock_timestamp() + timeout);
    result := outbox_home.outbox_adoption_step(adoption, step, max_pause, deadline);
    deadline := CASE WHEN result.step = step AND step <> 'drain' THEN deadline END;
    adoption := result.adoption;
    step := result.step;
  END LOOP;
END
$function$;

COMMENT ON PROCEDURE outbox_adopt(regclass, text, text, jsonb, text[], text, text, boolean, regclass, integer, interval, interval, text, text, boolean, boolean, boolean) IS
  'Forwards the inserts of an existing table to an outbox, starting with its waiting rows. It inspects the table and rehearses first, and refuses with a question where the table leaves doubt; dry_run stops after that. waiting is an SQL condition for the rows to send, and order_by lists the columns that order existing rows. send_updates says whether an update of a waiting row is an event. send_early accepts that scheduled rows are sent at once. aggregate_type and event_type are constants for a table without such columns. publication_name defaults to the table''s only publication. The waiting rows and sample_rows others must be valid events. Writers wait at most max_pause behind each attempt to lock the table, and each of the three locks is retried for `timeout`. The caller must also be a member of the table''s owner. It commits, so CALL it outside a transaction block. Call it again to resume, or to change the mapping; omitted arguments keep their values. Several tables can share an outbox.';

-- Rehearses an adoption for outbox_adopt, to find what would fail later. The function rolls its changes back: at the end of
-- a block of statements, it raises and catches the private SQLSTATE OB001. It returns the adoption's settings, because item
-- 3 below can change them.
--
-- 1. The function checks that up to sample_rows existing rows are valid events. It takes these rows from the last pages of
--    the table, because those pages usually hold the newest rows.
-- 2. It checks that the events which the previous relay has not published are valid, and warns if their order is uncertain.
-- 3. Unless the forwarding triggers are already active, it tests them by inserting a trial row. If marking the trial row
--    fails, the function turns marking off in the settings.
-- 4. If it has turned marking off, it checks the table's unique indexes again. Without marking, a forwarded row still looks
--    unpublished. If the table has a unique index on its unpublished rows, the row stays in that index, and could conflict
--    with a later insert.
-- 5. It reports in a notice how many rows will be sent and skipped.
--
-- If the adoption has already finished, only item 1 runs. If an unfinished adoption has reached the step "drain" of
-- outbox_adopt (the state "draining"), this function does nothing, because the unpublished events have already been checked
-- and queued.
CREATE FUNCTION outbox_try_adoption(INOUT adoption outbox_adoptions, sample_rows integer, max_pause interval, timeout interval)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  tracking CONSTANT text := adoption.tracking;
  sent bigint;
  rows record;
BEGIN
  IF adoption.state = 'draining' THEN
    RETURN;
  END IF;
  BEGIN
    PERFORM outbox_home.outbox_queue_rows(
      adoption,
      format('%s AS new WHERE new.ctid >= ''(%s,0)'' %s LIMIT %s', source,
             greatest(pg_relation_size(source) / current_setting('block_size')::integer - sample_rows, 0),
             CASE WHEN pg_relation_size(source) > 0 THEN 'ORDER BY new.ctid DESC' END, sample_rows),
      'After adoption, inserting such a row fails. Correct the mapping or the writer. If no writer produces such rows any more, give sample_rows => 0.');
    RAISE SQLSTATE 'OB001';
  EXCEPTION WHEN SQLSTATE 'OB001' THEN
    NULL;
  END;
  IF adoption.state = 'done' THEN
    RETURN;
  END IF;
  BEGIN
    sent := outbox_home.outbox_queue_backlog(adoption);
    RAISE SQLSTATE 'OB001';
  EXCEPTION WHEN SQLSTATE 'OB001' THEN
    rows := outbox_home.outbox_count_unsent(adoption);
  END;
  IF sent > 1 THEN
    PERFORM outbox_home.outbox_adoption_warn_order(adoption);
  END IF;
  IF NOT outbox_home.outbox_is_forwarded(source) THEN
    adoption := outbox_home.outbox_adoption_trial(adoption, sample_rows > 0, max_pause, clock_timestamp() + timeout);
    -- Without marking, other rules apply.
    PERFORM outbox_home.outbox_refuse_adoption(source, problem, hint) FROM outbox_home.outbox_adoption_findings(adoption, false)
    WHERE adoption.tracking <> tracking AND rule IN ('waiting-index', 'updates');
  END IF;
  RAISE NOTICE '%', CASE adoption.backlog
    WHEN 'slot' THEN format('Events of %s in slot "%s": %s to send. Rows in the table: %s to skip.', source, adoption.slot_name, sent, rows.total)
    ELSE format('Rows of %s: %s to send, %s to skip.%s', source, sent, rows.total - rows.unsent,
                CASE WHEN sent > 1 THEN format(' They are sent in the order of %s.', coalesce(outbox_home.outbox_template_order(adoption), 'their transactions')) END) END
    USING DETAIL = concat(
      coalesce('From then on, rows are sent when they meet the condition ' || adoption.waiting || '.', 'From then on, every insert is sent.'),
      CASE WHEN adoption.send_updates THEN ' So is every update of a waiting row.' END,
      CASE adoption.tracking WHEN 'marker' THEN format(' Column "%s" is set when a row is forwarded.', adoption.columns ->> 'published_at')
                             ELSE ' Nothing is written to the table.' END,
      CASE adoption.tracking WHEN 'list' THEN ' Forwarded rows still look unpublished; outboxctl cleanup --adopted deletes them.' END);
END
$function$;

COMMENT ON FUNCTION outbox_try_adoption(outbox_adoptions, integer, interval, interval) IS
  'Private: rehearses an adoption, reports what it will do, and changes nothing.';

-- Warns if the order of the waiting rows is uncertain. outbox_try_adoption calls this function. If rows of one aggregate
-- have equal values in the columns by which the adoption orders them, only PostgreSQL's system columns can show which row
-- was inserted first:
--
-- - xmin is the ID of the transaction that wrote the row.
-- - cmin is the number of the statement within that transaction.
-- - ctid is the row's address in the table.
--
-- The function warns in the three cases in which these columns are not reliable:
--
-- - The rows differ in xmin. A committed update changes xmin, so xmin alone does not prove the order of the inserts.
-- - The order by cmin differs from the order by address, and one of the rows has its system column xmax set. An update that
--   was rolled back sets xmax and overwrites cmin, so that row's cmin may be wrong.
-- - The rows come from one statement, and either lie on different pages or belong to a clustered table. The rows of one
--   statement have the same xmin and cmin, so only their addresses can order them. However, PostgreSQL can put a small row
--   on an earlier page, and CLUSTER moves all rows.
CREATE FUNCTION outbox_adoption_warn_order(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
DECLARE
  columns CONSTANT text := outbox_home.outbox_template_order(adoption);
  aggregates bigint;
BEGIN
  -- A committed update changes xmin, so that alone proves nothing. One that was rolled back overwrites cmin, and sets xmax.
  -- Only their addresses order the rows of one statement, but a small row can go to an earlier page, and CLUSTER moves all.
  EXECUTE format(
    $sql$SELECT count(DISTINCT aggregate) FROM (
      SELECT aggregate FROM (
        SELECT concat_ws(' ', %s, %s) AS aggregate, dense_rank() OVER (ORDER BY %s) AS tie, new.xmin::text AS inserter,
               new.xmax::text <> '0' AS is_touched, new.cmin::text::bigint AS command, new.ctid AS address,
               concat_ws(' ', new.tableoid, CASE WHEN %L THEN new.ctid::text ELSE split_part(new.ctid::text, ',', 1) END) AS page
        FROM %s AS new WHERE %s) AS waiting
      GROUP BY aggregate, tie
      HAVING min(inserter) <> max(inserter) OR count(DISTINCT (command, page)) > count(DISTINCT command)
          OR bool_or(is_touched) AND array_agg(address ORDER BY command, address) <> array_agg(address ORDER BY address)) AS unordered$sql$,
    coalesce(quote_ident(adoption.columns ->> 'aggregate_type'), 'NULL'), coalesce(quote_ident(adoption.columns ->> 'aggregate_id'), 'NULL'),
    coalesce(columns, 'new.xmin::text'),
    EXISTS (SELECT FROM pg_index WHERE indrelid = ANY (outbox_home.outbox_adoption_tables(adoption.source_table)) AND indisclustered),
    adoption.source_table, outbox_home.outbox_template_unsent(adoption))
  INTO aggregates;
  IF aggregates > 0 THEN
    RAISE WARNING 'The order of the waiting rows of % is unknown for % of its aggregates: rows have the same %, and the table does not prove which was inserted first.',
      adoption.source_table, aggregates, coalesce(columns, 'transaction')
      USING HINT = 'If a column shows the order, name it with order_by. Otherwise let the previous relay deliver these rows first.';
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_warn_order(outbox_adoptions) IS
  'Private: warns if neither the columns nor the storage of a table order the waiting rows of an aggregate.';

-- Commits, and therefore fails if outbox_adopt was called in a transaction block. PL/pgSQL cannot catch that error to
-- replace it with a clearer one. The error shows this procedure's name, however, so the name tells the caller what to do.
CREATE PROCEDURE outbox_adopt_must_be_called_outside_a_transaction_block()
LANGUAGE plpgsql
AS $procedure$
BEGIN
  COMMIT;
END
$procedure$;

COMMENT ON PROCEDURE outbox_adopt_must_be_called_outside_a_transaction_block() IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a reason why inserts could miss the trigger with which outbox_adopt forwards the rows of the table "source" to an
-- outbox. The reason is either a rule that redirects the inserts, or a child table that inherits from "source" and is not a
-- partition. Returns NULL if there is neither. outbox_adoption_findings and outbox_adoption_fault show the reason to the
-- operator.
CREATE FUNCTION outbox_adoption_bypass(source regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('rule "%s" redirects its inserts', rulename) FROM pg_rewrite WHERE ev_class = source AND ev_type = '3' AND is_instead AND ev_enabled <> 'D'
  UNION ALL
  SELECT format('%s inherits from it, and inserts into that table are not forwarded', oid::regclass)
  FROM pg_inherits JOIN pg_class ON oid = inhrelid WHERE inhparent = source AND NOT relispartition
  LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_adoption_bypass(regclass) IS
  'Private: how events can miss the trigger of a table. NULL if they cannot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the names of the columns that the trigger on an adopted table reads. An adopted table is an application's own
-- table whose inserts a trigger forwards to an outbox.
--
-- The trigger reads the columns that supply the event's fields and headers, and the columns in the condition that selects
-- the rows to send (the argument "waiting" of outbox_adopt). The result is used to generate the trigger, to notice a
-- renamed or dropped column, and to recognize a table that may have replaced the adopted table.
CREATE FUNCTION outbox_adoption_columns(adoption outbox_adoptions) RETURNS text[]
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT array_agg(DISTINCT name) FROM (
    SELECT value FROM jsonb_each_text(adoption.columns) UNION ALL SELECT value FROM jsonb_each_text(adoption.header_columns)
    UNION ALL SELECT unnest(adoption.waiting_columns)) AS used (name)
  WHERE name IS NOT NULL
$function$;

COMMENT ON FUNCTION outbox_adoption_columns(outbox_adoptions) IS
  'Private: the columns that the trigger of an adoption reads.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Describes why the inserts of an adopted table may not be reaching the outbox. An adopted table is an application's own
-- table whose inserts a trigger forwards to an outbox (see outbox_adopt). Returns the problem code and the message that the
-- view outbox_status shows, or NULLs if there is no problem. outbox_plan_adoption, outbox_check_adoptions and
-- outbox_cleanup_adopted also call this function.
--
-- The result is the first of these codes that applies:
-- - adoption_table_replaced: another table has taken the name of the adopted table.
-- - adoption_unfinished: outbox_adopt has not finished, or the table was dropped while some of its events were not yet
--   forwarded.
-- - adoption_trigger_missing: the trigger is missing or disabled, or was disabled for a while.
-- - adoption_table_changed: a change of the table, such as a renamed column, conflicts with the adoption.
-- - adoption_updates_held: updates have changed rows that were already forwarded. The new versions wait in
--   outbox_adoption_held.
-- - adoption_nothing_waiting: none of the latest 50 inserts has met the condition that selects the rows to send.
--
-- If the trigger was missing or the table was replaced, rows may have been inserted without being forwarded. These rows can
-- be identified only if the adoption tracks the forwarded rows, either in a column of the table or in outbox_adoption_rows.
-- Without such tracking, the message asks the operator to call outbox_adopt again, and to choose between sending all of the
-- table's rows and sending none. During that call, outbox_plan_adoption requires the same choice.
CREATE FUNCTION outbox_adoption_fault(adoption outbox_adoptions, OUT code text, OUT message text)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  named CONSTANT regclass := outbox_home.outbox_adoption_named(adoption);
  source regclass := adoption.source_table;
  has_only_updates CONSTANT boolean := (
    SELECT bool_and(is_update) FROM (SELECT is_update FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id LIMIT 1000) AS held);
  reason text;
  arguments text := '';
  choice text := '';
BEGIN
  IF named <> source AND NOT EXISTS (SELECT FROM outbox_home.outbox_adoptions WHERE source_table = named) THEN
    SELECT 'adoption_table_replaced', 'the adopted table was replaced by another one', named INTO code, reason, source;
  ELSIF NOT EXISTS (SELECT FROM pg_class WHERE oid = source) THEN
    IF adoption.state <> 'done' OR has_only_updates IS NOT NULL THEN
      code := 'adoption_unfinished';
      message := format('Events of a dropped table, %I, are still queued. Run `SELECT %s(%L)` (docs/guides/existing-tables.md).',
                        coalesce(adoption.source_name, source::text), $name$outbox_home.outbox_end_adoption$name$, source);
    END IF;
    RETURN;
  ELSIF adoption.state <> 'done' THEN
    SELECT 'adoption_unfinished', 'its adoption has not finished' INTO code, reason;
  ELSIF NOT outbox_home.outbox_adoption_has_triggers(adoption) THEN
    code := 'adoption_trigger_missing';
    reason := CASE WHEN outbox_home.outbox_is_forwarded(source) THEN 'its trigger was disabled for a while' ELSE 'its trigger is missing or disabled' END;
  ELSE
    code := 'adoption_table_changed';
    reason := coalesce(
      (SELECT format('its column "%s" was renamed or dropped', name) FROM unnest(outbox_home.outbox_adoption_columns(adoption)) AS name
       WHERE outbox_home.outbox_column_type(source, name) IS NULL LIMIT 1),
      CASE WHEN NOT has_only_updates THEN 'inserted rows no longer fit its column mapping, and are held' END,
      outbox_home.outbox_adoption_bypass(source),
      CASE WHEN adoption.tracking = 'marker' AND adoption.trigger_version > 1
           THEN 'marking a row can now fail: ' || outbox_home.outbox_marker_obstacle(adoption) END,
      CASE WHEN adoption.send_updates IS NOT TRUE
           THEN 'forwarded rows stay in unique index ' || outbox_home.outbox_adoption_waiting_index(adoption) END);
    IF reason IS NOT NULL THEN
      arguments := CASE WHEN starts_with(reason, 'its column') OR NOT has_only_updates THEN ' with the new columns or waiting' ELSE '' END;
    ELSIF has_only_updates THEN
      code := 'adoption_updates_held';
      reason := 'updates have changed events that were already forwarded';
      arguments := ' with send_updates => true to send updates, or send_updates => false to ignore them';
    ELSIF (
      SELECT bool_and(fingerprint IS NULL) FROM (
        SELECT fingerprint FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption.id ORDER BY listed_at DESC LIMIT 50) AS newest)
    THEN
      code := 'adoption_nothing_waiting';
      reason := format('none of the latest inserts has met the condition %s', adoption.waiting);
      arguments := ' with a corrected argument waiting, or without arguments if the condition is right';
    END IF;
  END IF;
  -- As in outbox_plan_adoption: unless forwarded rows are tracked, nothing shows which ones were inserted without the trigger.
  IF code IN ('adoption_table_replaced', 'adoption_trigger_missing') AND adoption.state = 'done'
     AND (adoption.tracking = 'list' OR adoption.tracking = 'marker' AND adoption.backlog = 'table' AND adoption.columns ? 'published_at') IS NOT TRUE THEN
    choice := ', send_unpublished => true';
    arguments := ' to send all rows that the table has, or the same with false to send none of them';
  END IF;
  message := 'Events of ' || source || CASE code WHEN 'adoption_unfinished' THEN ' are not being published' ELSE ' may not be published' END
    || ', because ' || reason || format('. Run `CALL %s(%L%s)`%s (docs/guides/existing-tables.md).', $name$outbox_home.outbox_adopt$name$, source, choice, arguments);
  code := CASE WHEN message IS NOT NULL THEN code END;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_fault(outbox_adoptions) IS
  'Private: the problem of one adoption, as outbox_status shows it.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Examines an application's table that outbox_adopt has adopted, or is about to adopt. A trigger forwards the inserts of an
-- adopted table to an outbox. The function returns one row for each problem that makes the adoption unsafe. It also returns
-- a row for each question that the operator has to answer with a further argument of outbox_adopt.
--
-- outbox_adopt uses these findings to refuse an adoption, and outbox_check_adoptions reports them. If reads_rows is false,
-- the function examines only the table's definition, and not its rows.
--
-- The result column "rule" names the kind of problem:
-- - bypass: rows can be inserted without firing the trigger, and so would not be forwarded.
-- - id: the table's IDs may not be unique.
-- - waiting: a column, such as a status, may decide which of the existing rows still have to be sent. The operator has to
--   give the condition that selects those rows.
-- - order: it is unclear in which order the existing rows have to be sent. The operator has to name the columns to sort by.
-- - schedule: a column may hold a later time at which the event is to be sent, but a forwarded event is sent at once.
-- - waiting-index: the table has a unique index that is meant to cover only unsent rows. Forwarded rows would stay in that
--   index, and later inserts would conflict with them.
-- - updates: a unique index lets a writer update an existing row (an upsert) instead of inserting a new event. The operator
--   has to say whether updates are to be sent too.
CREATE FUNCTION outbox_adoption_findings(adoption outbox_adoptions, reads_rows boolean) RETURNS TABLE (rule text, problem text, hint text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  ordering CONSTANT text[] := ARRAY(SELECT outbox_home.outbox_adoption_order_columns(adoption));
  waiting_index CONSTANT regclass := outbox_home.outbox_adoption_waiting_index(adoption);
BEGIN
  RETURN QUERY
  SELECT 'bypass', reason, 'Remove that, or adopt the table that receives the rows.' FROM outbox_home.outbox_adoption_bypass(source) AS reason WHERE reason IS NOT NULL
  UNION ALL
  SELECT 'bypass', 'a subscription writes its rows', 'Adopt the table in the publisher''s database.'
  WHERE EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid = ANY (outbox_home.outbox_adoption_tables(source)))
  UNION ALL
  SELECT 'id', reason || ', and consumers would discard events as duplicates', 'Name a unique column with columns => ''{"id": "<column>"}'', or add one.'
  FROM outbox_home.outbox_adoption_id_problem(adoption, reads_rows) AS reason WHERE reason IS NOT NULL;

  IF adoption.backlog = 'table' AND adoption.waiting IS NULL THEN
    RETURN QUERY
    SELECT 'waiting', format('%s may decide which rows are waiting', string_agg('column ' || description, ' and ')),
           format('Give the condition by which the previous relay selects rows. Compare this sample with its query: waiting => $$%s$$.', concat_ws(' AND ',
             nullif((outbox_home.outbox_template_marker(adoption)).unpublished, 'true'),
             coalesce(string_agg(example, ' AND ') FILTER (WHERE is_likely), '<further condition, if any>')))
    FROM outbox_home.outbox_adoption_state_columns(adoption, reads_rows) HAVING count(*) > 0;
  END IF;

  IF adoption.backlog = 'table' AND adoption.order_by IS NULL THEN
    RETURN QUERY
    SELECT 'order', format('column "%s" may decide the order of its rows', array_to_string(ordering, '" or "')),
           format('Give the columns by which the previous relay sorts, such as order_by => ''%s''%s.', ordering[1],
                  ' or order_by => ''' || outbox_home.outbox_template_order(adoption) || '''')
    WHERE ordering <> '{}'
    UNION ALL
    SELECT 'order', 'each session caches values of its ID sequence, so the IDs do not show the order of its rows',
           format('Give the columns by which the previous relay sorts, such as order_by => ''%s''.', coalesce(adoption.columns ->> 'created_at', adoption.columns ->> 'id'))
    FROM pg_sequence WHERE seqrelid = to_regclass(pg_get_serial_sequence(source::text, adoption.columns ->> 'id')) AND seqcache > 1;
  END IF;

  IF adoption.slot_name IS NULL AND adoption.send_early IS NOT TRUE THEN
    RETURN QUERY
    SELECT 'schedule', format('column "%s" may delay events, but a forwarded event is sent at once', name), 'If that is acceptable, give send_early => true.'
    FROM outbox_home.outbox_adoption_other_columns(adoption) WHERE kind = 'time' AND outbox_home.outbox_adoption_is_schedule(words) LIMIT 1;
  END IF;

  IF waiting_index IS NOT NULL AND adoption.send_updates IS NOT TRUE THEN
    RETURN QUERY SELECT 'waiting-index', format('forwarded rows would stay in unique index %s, so later events would conflict with them', waiting_index),
      'If the writer updates the row on a conflict, give send_updates => true. If it fails or does nothing, drop the index first.';
  ELSIF adoption.send_updates IS NULL THEN
    RETURN QUERY
    SELECT 'updates', format('unique index %s lets a writer update a row instead of inserting an event', index),
           'If a writer does that, give send_updates => true. If two different events never conflict, give send_updates => false.'
    FROM outbox_home.outbox_adoption_unique_keys(adoption)
    WHERE NOT (needs_unmarked AND adoption.tracking = 'marker')
      AND NOT keys && (ordering || (adoption.columns ->> 'created_at')
                       || nullif(adoption.columns ->> 'id', adoption.columns ->> 'aggregate_id'))
    LIMIT 1;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_findings(outbox_adoptions, boolean) IS
  'Private: what makes an adoption unsafe, or needs an answer.';

-- Guesses, for outbox_adoption_findings, which columns may decide the order in which a table's rows have to be sent. It
-- considers only the "other" columns, which are those that do not supply a field of the event. A column is a candidate in
-- these cases:
-- - The database fills the column from a sequence or with a transaction ID. These columns are returned first.
-- - The column is a number with a name such as "seq" or "version".
-- - The column is a date or time that is NOT NULL or has a default. This case applies only if the adoption has nothing else
--   to sort by: the operator has not passed order_by to outbox_adopt, and the table has neither a column with the creation
--   time nor a numeric ID.
CREATE FUNCTION outbox_adoption_order_columns(adoption outbox_adoptions) RETURNS SETOF text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT name FROM outbox_home.outbox_adoption_other_columns(adoption)
  WHERE is_counter
     OR kind = 'number' AND words !~ 'schema|payload|format|contract|api|attempt|retr|tries|partition|(^|_)id$'
        AND words ~ 'seq|ordinal|serial|position|offset|version|revision|counter|(^|_)(pos|order|ordering|sort|index|idx|rank|number|num|no|nr|lsn)$'
     OR kind = 'time' AND NOT is_optional AND outbox_home.outbox_template_order(adoption) IS NULL
  ORDER BY is_counter DESC, number
$function$;

COMMENT ON FUNCTION outbox_adoption_order_columns(outbox_adoptions) IS
  'Private: the other columns that may decide the order of rows.';

-- Returns a reason why the values in a table's ID column may not be unique, or NULL if nothing suggests that.
-- outbox_adoption_findings calls it, because the adoption derives event IDs from that column, and consumers discard an
-- event with a repeated ID as a duplicate.
--
-- A unique index on the ID column alone proves that the IDs are unique. Without such an index, the function looks for two
-- signs:
-- 1. Several rows have the same ID. This is checked only if reads_rows is true.
-- 2. The ID is a number without a default, and is unique only together with other columns. The application then probably
--    assigns the numbers itself, and counts separately for each aggregate or tenant.
CREATE FUNCTION outbox_adoption_id_problem(adoption outbox_adoptions, reads_rows boolean) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  id CONSTANT text := adoption.columns ->> 'id';
  duplicate text;
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_adoption_unique_keys(adoption) WHERE keys = ARRAY[id] AND NOT is_partial) THEN
    RETURN NULL;
  ELSIF reads_rows THEN
    EXECUTE format('SELECT %2$I::text FROM %1$s WHERE %2$I IS NOT NULL GROUP BY %2$I HAVING count(*) > 1 LIMIT 1', source, id) INTO duplicate;
  END IF;
  RETURN coalesce(
    'several rows have the ID ' || quote_literal(duplicate),
    -- A number that the application assigns per aggregate or tenant.
    (SELECT format('index %s makes column "%s" unique only together with other columns', index, id)
     FROM outbox_home.outbox_adoption_unique_keys(adoption), pg_attribute
     WHERE attrelid = source AND attname = id AND NOT atthasdef AND attidentity = '' AND id = ANY (keys)
       AND outbox_home.outbox_column_type(source, id) = ANY ('{int4, int8, numeric}'::regtype[])
       AND EXISTS (
         SELECT FROM pg_attribute AS key JOIN pg_type ON pg_type.oid = key.atttypid
         WHERE key.attrelid = source AND key.attname = ANY (keys) AND key.attname <> id AND typcategory <> 'D'
           AND key.attname <> ALL (coalesce(adoption.waiting_columns, '{}')))
     LIMIT 1));
END
$function$;

COMMENT ON FUNCTION outbox_adoption_id_problem(outbox_adoptions, boolean) IS
  'Private: why the IDs of a table may not be unique. NULL if nothing suggests that.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Moves the oldest events of an adopted table from outbox_adoption_queue to the outbox, and returns their number in
-- "forwarded". While outbox_adopt is setting up the adoption, the table's events wait in that queue. outbox_adopt empties
-- the queue by calling this function repeatedly, through outbox_adoption_step. It also calls this function when it tests
-- the adoption with a trial row.
--
-- Each event comes from a row of the adopted table. After moving the events, the function records that their rows have been
-- forwarded. The setting adoption.tracking selects the method:
-- - "marker": the function marks the rows, which means that it sets the adopted table's own column for published rows.
-- - "list": the function lists the IDs of the rows in outbox_adoption_rows.
-- - "none": the function records nothing.
--
-- If marking fails with a lock timeout or a deadlock, the function raises that error, so that the caller can retry. If
-- marking fails for any other reason, the function gives up on marking. It changes "tracking" to "list" or "none" (see
-- outbox_adoption_unmarked), and returns the changed settings in "adoption".
CREATE FUNCTION outbox_adoption_forward(INOUT adoption outbox_adoptions, OUT forwarded integer)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
DECLARE
  ids CONSTANT text[] := outbox_home.outbox_drain_queue(adoption);
  marker CONSTANT record := outbox_home.outbox_template_marker(adoption);
  selected CONSTANT text := format('new.%I IN (SELECT unnest($1)::%s)', adoption.columns ->> 'id',
    format_type(outbox_home.outbox_column_type(adoption.source_table, adoption.columns ->> 'id'), -1));
  unmarked bigint;
BEGIN
  forwarded := cardinality(ids);
  IF forwarded > 0 AND adoption.tracking = 'marker' THEN
    BEGIN
      SET CONSTRAINTS ALL IMMEDIATE;
      EXECUTE format('UPDATE %s AS new SET %s WHERE %s AND %s', adoption.source_table, marker.mark, marker.unpublished, selected) USING ids;
      EXECUTE format('SELECT count(*) FROM %s AS new WHERE %s AND %s', adoption.source_table, marker.unpublished, selected) INTO unmarked USING ids;
      IF unmarked > 0 THEN
        RAISE EXCEPTION 'a trigger or rule prevents it';
      END IF;
    EXCEPTION
      WHEN lock_not_available OR deadlock_detected THEN
        RAISE;
      WHEN OTHERS THEN
        adoption := outbox_home.outbox_adoption_unmarked(adoption, 'updating it failed: ' || SQLERRM);
    END;
  END IF;
  IF forwarded > 0 AND adoption.tracking = 'list' THEN
    PERFORM outbox_home.outbox_list_adopted(adoption, selected, ids);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_forward(outbox_adoptions) IS
  'Private: forwards queued events, and marks or lists their rows. If marking fails, the adoption stops marking.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether an adopted table (see outbox_adopt) has a usable marker. The marker is the table's own column that shows
-- whether a row has been published, and adoption.columns names it under the key published_at. The column is usable only if
-- it is unset in a newly inserted row. A boolean column must therefore not default to true. A timestamp column must be
-- nullable, and must not have a default other than NULL. The expression of a generated column does not count as a default.
--
-- outbox_map_adoption, outbox_check_adoptions and outbox_cleanup_adopted call this function before they rely on the marker.
CREATE FUNCTION outbox_adoption_has_marker(adoption outbox_adoptions) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (
    SELECT FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE attrelid = adoption.source_table AND attname = adoption.columns ->> 'published_at'
      AND CASE outbox_home.outbox_column_type(attrelid::regclass, attname::text)
        WHEN 'bool'::regtype THEN attgenerated <> '' OR pg_get_expr(adbin, 0) IS DISTINCT FROM 'true'
        ELSE NOT attnotnull AND (adbin IS NULL OR attgenerated <> '' OR starts_with(pg_get_expr(adbin, 0), 'NULL')) END)
$function$;

COMMENT ON FUNCTION outbox_adoption_has_marker(outbox_adoptions) IS
  'Private: whether the column for published_at exists, and is unset in a new row.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether the triggers that forward an adopted table's inserts to the outbox still exist and have stayed enabled,
-- on the table and on all its partitions. outbox_adopt and outbox_adoption_fault use the result to notice that inserts may
-- have been missed.
--
-- The function also notices a trigger that was disabled for a while and then enabled again. outbox_adopt leaves the
-- triggers in the state ENABLE ALWAYS (tgenabled = 'A'), whereas a plain ENABLE TRIGGER sets the ordinary enabled state
-- ('O'). The function therefore returns false for a trigger in the ordinary state. The exception is a trigger that was
-- created before schema version V13 (trigger_version = 1), for which both states are accepted.
CREATE FUNCTION outbox_adoption_has_triggers(adoption outbox_adoptions) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  -- ENABLE TRIGGER replaces ENABLE ALWAYS, so a trigger that was disabled for a while is noticed too.
  SELECT bool_and(coalesce(tgenabled = 'A' OR tgenabled = 'O' AND adoption.trigger_version = 1, false))
  FROM unnest(outbox_home.outbox_adoption_tables(adoption.source_table)) AS member
  CROSS JOIN (VALUES ('outbox_forward', true), ('outbox_forward_mark', adoption.tracking = 'marker')) AS expected (name, is_needed)
  LEFT JOIN pg_trigger ON tgrelid = member AND tgname = name
  WHERE is_needed
$function$;

COMMENT ON FUNCTION outbox_adoption_has_triggers(outbox_adoptions) IS
  'Private: whether the triggers of an adoption are as outbox_adopt left them.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether a column's name suggests that the column holds the time at which a row is due to be sent, as available_at
-- does. "words" is the column's name in lower case, with underscores between its words. outbox_adoption_findings and
-- outbox_adoption_state_columns call this function when they examine an application's table for outbox_adopt.
CREATE FUNCTION outbox_adoption_is_schedule(words text) RETURNS boolean
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT words ~ 'schedul|availab|visib|not_?before|delay|(^|_)due(_|$)|(^|_)(deliver|delivery|send|publish|process|dispatch|execute|run|release)_?(at|after|on|time)$'
$function$;

COMMENT ON FUNCTION outbox_adoption_is_schedule(text) IS
  'Private: whether a column is named like the time at which a row is due.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether SQL code contains a name as a whole word, ignoring case. The checks of outbox_adopt use it to find out
-- whether a constraint, an index or a trigger function refers to a column.
CREATE FUNCTION outbox_adoption_mentions(code text, name text) RETURNS boolean
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT coalesce(code ~* ('(^|\W)' || regexp_replace(name, '(\W)', '\\\1', 'g') || '(\W|$)'), false)
$function$;

COMMENT ON FUNCTION outbox_adoption_mentions(text, text) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the table that currently has the schema and name that outbox_adopt recorded for an adopted table, or NULL if no
-- table has that name. adoption.source_table identifies the adopted table by its OID. Callers compare the result with that
-- OID, to notice that the adopted table was renamed, or that another table has replaced it.
CREATE FUNCTION outbox_adoption_named(adoption outbox_adoptions) RETURNS regclass
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT pg_class.oid::regclass FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
  WHERE nspname = adoption.source_schema AND relname = adoption.source_name AND relkind IN ('r', 'p')
$function$;

COMMENT ON FUNCTION outbox_adoption_named(outbox_adoptions) IS
  'Private: the table that now has the name of an adopted table.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the row of outbox_adoptions for the table "source", or NULL if there is none. The row holds the settings that
-- outbox_adopt has stored. outbox_adopt, outbox_end_adoption and outbox_check_adoptions look up adoptions with this
-- function.
--
-- An application can replace an adopted table with a new table of the same name. The new table has another OID, so it has
-- no row of its own. If "source" is such a table, the function returns the row of the table that it has replaced.
CREATE FUNCTION outbox_adoption_of(source regclass) RETURNS outbox_adoptions
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT * FROM outbox_home.outbox_adoptions AS adoption WHERE source IN (source_table, outbox_home.outbox_adoption_named(adoption))
  ORDER BY source_table = source DESC LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_adoption_of(regclass) IS
  'Private: the adoption of a table, or of the table that it has replaced.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the columns of an adopted table, except those that supply a field of the event, such as the ID or the payload. An
-- adopted table is an application's own table whose inserts a trigger forwards to an outbox.
--
-- outbox_adopt searches the result for columns that may decide whether, when or in which order the table's rows have to be
-- sent. Examples are a status and a sequence number.
--
-- Each result row describes one column:
-- - number: the column's number in the table (attnum).
-- - words: the column's name in lower case, with camelCase converted to snake_case.
-- - kind: the category of the column's type, which is boolean, enum, time, number, text or other.
-- - is_optional: the column is nullable and has no default.
-- - is_header: the adoption sends the column as a header of the event.
-- - is_counter: the database fills the column from a sequence or with a transaction ID.
-- - default_value: the column's default expression, as SQL text.
CREATE FUNCTION outbox_adoption_other_columns(adoption outbox_adoptions)
RETURNS TABLE (name text, number smallint, words text, kind text, is_optional boolean, is_header boolean, is_counter boolean, default_value text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT attname::text, attnum, lower(regexp_replace(attname, '([a-z0-9])([A-Z])', '\1_\2', 'g')),
         CASE typcategory WHEN 'B' THEN 'boolean' WHEN 'E' THEN 'enum' WHEN 'D' THEN 'time' WHEN 'N' THEN 'number' WHEN 'S' THEN 'text' ELSE 'other' END,
         NOT attnotnull AND adbin IS NULL, EXISTS (SELECT FROM jsonb_each_text(adoption.header_columns) WHERE value = attname),
         attidentity <> '' OR coalesce(pg_get_expr(adbin, adrelid) ~ 'nextval\(|txid_current|pg_current_xact_id', false), pg_get_expr(adbin, adrelid)
  FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
  WHERE attrelid = adoption.source_table AND attnum > 0 AND NOT attisdropped
    AND NOT EXISTS (SELECT FROM jsonb_each_text(adoption.columns) WHERE value = attname)
  ORDER BY attnum
$function$;

COMMENT ON FUNCTION outbox_adoption_other_columns(outbox_adoptions) IS
  'Private: the columns of a table that are not a field of its events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks the adopted tables of an outbox, which are the application's own tables whose inserts a trigger forwards to that
-- outbox. Returns the code and the message of the first problem that it finds, or NULLs if there is no problem.
-- outbox_find_problem calls this function for the view outbox_status.
CREATE FUNCTION outbox_adoption_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT fault.code, fault.message FROM outbox_home.outbox_adoptions AS adoption, outbox_home.outbox_adoption_fault(adoption) AS fault
  WHERE outbox_table = outbox AND fault.code IS NOT NULL
$function$;

COMMENT ON FUNCTION outbox_adoption_problem(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Guesses which columns of an application's table may decide whether a row is "waiting", which means that the row still has
-- to be sent. If there are such columns, outbox_adopt asks the operator for the condition that selects the waiting rows.
-- outbox_adopt sets up an "adoption", in which a trigger forwards the table's rows to an outbox.
--
-- The "marker" is the column that is set when a row has been published. A row is "marked" if that column is set, and
-- "unmarked" if it is not.
--
-- The function considers only the columns that do not supply a field of the event. Among those, it skips the columns that
-- are filled from a sequence or with a transaction ID, and the timestamps whose name suggests a due time. It returns a
-- remaining column in these cases:
-- 1. The column's name suggests a state, as "status" or "cancelled" does.
-- 2. The table's definition suggests a state. Either a check constraint mentions both the column and the marker, or a check
--    constraint lists the column's allowed values, or the WHERE clause of a partial index mentions the column.
-- 3. The argument reads_rows lets the function read a sample of the rows, and the sample shows one of two patterns. In the
--    first pattern, the column is a timestamp that is set in some unmarked rows, but is NULL in other rows. In the second,
--    all marked rows have the same short value in the column, and no unmarked row has that value.
-- 4. The column is a boolean or an enum, and is not sent as a header.
--
-- Before the adoption, another program, the "previous relay", has published the table's rows. That relay may keep track of
-- its attempts in further columns, such as the last error or a lock. The function ignores those columns, because they do
-- not say whether a row is waiting. A column that counts the attempts is an exception, because the previous relay may give
-- up on a row after some number of attempts. The function returns that column if an unmarked row in the sample has three or
-- more attempts.
--
-- The result has a row for each column found:
-- - "description" is the column's name, followed by its sampled values if there are only a few.
-- - "example" is a possible condition on the column, which the operator is shown as a hint.
-- - is_likely is false if only case 4 applies.
CREATE FUNCTION outbox_adoption_state_columns(adoption outbox_adoptions, reads_rows boolean) RETURNS TABLE (description text, example text, is_likely boolean)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  marker CONSTANT text := adoption.columns ->> 'published_at';
  other record;
  is_state boolean;
  is_attempts boolean;
  unmarked text[];
  marked text[];
BEGIN
  FOR other IN SELECT * FROM outbox_home.outbox_adoption_other_columns(adoption) WHERE kind <> 'other' AND NOT is_counter LOOP
    CONTINUE WHEN other.kind = 'time' AND outbox_home.outbox_adoption_is_schedule(other.words);
    is_state := other.words ~ 'status|(^|_)state(_|$)' AND other.words !~ 'trace' OR EXISTS (
      -- The table's own rules relate it to the marker, select rows by it, or list its values.
      SELECT FROM pg_constraint WHERE conrelid = source AND contype = 'c' AND other.number = ANY (conkey)
        AND (outbox_home.outbox_adoption_mentions(pg_get_constraintdef(oid), marker) OR NOT other.is_header AND pg_get_constraintdef(oid) ~ '= ANY')
      UNION ALL
      SELECT FROM pg_index WHERE indrelid = source AND NOT other.is_header AND outbox_home.outbox_adoption_mentions(pg_get_expr(indpred, indrelid), other.name)
        AND pg_get_expr(indpred, indrelid) <> format('(%I IS NOT NULL)', other.name));
    is_state := is_state OR other.words ~ 'cancel|(^|_)void|abort|discard|revok';
    is_attempts := other.kind = 'number' AND other.words ~ 'attempt|retr|tries' AND other.words !~ 'max|limit';
    -- Apart from a count at which it gives up, what a relay notes about its attempts does not say whether a row is waiting.
    CONTINUE WHEN NOT is_state AND NOT is_attempts AND other.words ~ 'attempt|retr|tries|error|exception|reason|count|trace|lock|lease|claim|updated|modified|version|(^|_)(id|by|key)$';
    is_state := is_state OR NOT is_attempts AND (other.kind <> 'time' OR other.is_optional OR marker IS NULL) AND other.words ~ concat_ws('|',
        '(^|_)(phase|stage|result|outcome|sent|done|dead|void|held|hold|ready|ack|acked)(_|$)',
        'skip|delet|suppress|ignor|poison|failed|published|processed|dispatched|delivered|relayed|handled|complet|pending|expir');
    SELECT NULL, NULL INTO unmarked, marked;
    IF reads_rows THEN
      EXECUTE format(
        'SELECT ARRAY(SELECT DISTINCT value FROM (SELECT %2$s FROM %1$s WHERE %3$s LIMIT 10000) AS sample (value) ORDER BY 1 LIMIT 9),
                ARRAY(SELECT DISTINCT value FROM (SELECT %2$s FROM %1$s WHERE NOT (%3$s) LIMIT 10000) AS sample (value) ORDER BY 1 LIMIT 9)',
        source, format(CASE other.kind WHEN 'time' THEN 'CASE WHEN %I IS NULL THEN ''NULL'' ELSE ''set'' END' ELSE 'coalesce(left(%I::text, 25), ''NULL'')' END, other.name),
        (outbox_home.outbox_template_marker(adoption)).unpublished)
      INTO unmarked, marked;
      -- A time that only some unmarked rows have, or a short value that changes with the marker.
      is_state := is_state OR NOT other.is_header AND CASE other.kind
        WHEN 'time' THEN 'set' = ANY (unmarked) AND 'NULL' = ANY (unmarked || marked)
        WHEN CASE WHEN is_attempts THEN 'number' END THEN EXISTS (SELECT FROM unnest(unmarked) AS value WHERE value ~ '^([3-9]|\d\d)')
        ELSE cardinality(marked) = 1 AND cardinality(unmarked) BETWEEN 1 AND 5 AND NOT marked <@ unmarked AND length(marked[1]) < 25 END;
    END IF;
    is_likely := is_state;
    IF is_state OR NOT other.is_header AND other.kind IN ('boolean', 'enum') THEN
      description := format('"%s"', other.name) || CASE WHEN other.kind <> 'time' AND cardinality(unmarked || marked) BETWEEN 1 AND 8 THEN
        format(' (%s)', (SELECT string_agg(DISTINCT value, ', ') FROM unnest(unmarked || marked) AS value)) ELSE '' END;
      example := CASE
        WHEN other.kind = 'boolean' AND other.words ~ 'pending|ready|active|waiting|enabled' THEN quote_ident(other.name)
        WHEN other.kind = 'boolean' THEN format('%I IS NOT TRUE', other.name)
        WHEN other.kind = 'time' AND other.is_optional THEN format('%I IS NULL', other.name)
        WHEN other.kind = 'time' THEN format('%I > ''<time>''', other.name)
        WHEN is_attempts THEN format('%I < <limit>', other.name)
        ELSE (
          SELECT format(CASE WHEN count(*) > 1 THEN '%I IN (%s)' ELSE '%I = %s' END, other.name, coalesce(string_agg(quote_literal(value), ', ' ORDER BY value), '''<value>'''))
          FROM (SELECT DISTINCT unnest(unmarked || substring(other.default_value FROM '^''(\w+)'''))) AS seen (value)
          WHERE value ~* '^(pending|new|created|ready|waiting|unsent|queued|started|processing|publishing|sending|in_?progress|claimed|retry|retrying)$') END;
      RETURN NEXT;
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_state_columns(outbox_adoptions, boolean) IS
  'Private: the other columns that may decide whether a row is waiting, with a sample condition.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Runs one step of outbox_adopt, and returns the next step. Each step is one transaction. outbox_adopt adopts an
-- application's existing table, which means that a trigger forwards the table's inserts to an outbox. The "previous relay"
-- is the program that published the table before the adoption.
--
-- 1. "start" locks the table against writers, and creates the trigger. At first, the trigger writes new events to a queue,
--    the table outbox_adoption_queue.
-- 2. "queue" finds the events that the previous relay has not published, and adds them to the front of the queue.
-- 3. "drain" moves events from the queue to the outbox. This step is repeated until the queue is nearly empty.
-- 4. "finish" locks the table against writers again, moves the remaining events to the outbox, and changes the trigger to
--    write directly to the outbox.
--
-- If a step does not get a lock, the function returns the same step, and outbox_adopt retries it. After the deadline, every
-- step except "drain" raises an error instead. max_pause limits how long writers wait behind one attempt to lock the table.
--
-- The step "queue" may read the previous relay's replication slot, and a slot shows only the commits that have been flushed
-- to disk. The step "start" therefore commits synchronously, which also flushes all earlier commits.
--
-- The adopted table may have a column that records whether a row is published. The steps "drain" and "finish" can "mark"
-- each forwarded row by setting that column. Marking waits for row locks, and so can deadlock with a writer. PostgreSQL
-- might choose the writer as the victim of the deadlock, and abort the writer's transaction. These two steps therefore use
-- a short lock_timeout, so that they give up before PostgreSQL chooses a victim.
CREATE FUNCTION outbox_adoption_step(INOUT adoption outbox_adoptions, INOUT step text, max_pause interval, deadline timestamptz)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = 0
AS $function$
DECLARE
  given CONSTANT outbox_home.outbox_adoptions := adoption;
  stored outbox_home.outbox_adoptions;
  result record;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_adopt', 0));
  stored := outbox_home.outbox_adoption_of(adoption.source_table);
  IF stored.id <> adoption.id OR step <> 'start' AND (stored.state IS DISTINCT FROM adoption.state OR NOT outbox_home.outbox_adoption_has_triggers(stored)) THEN
    PERFORM outbox_home.outbox_refuse_adoption(adoption.source_table, 'another session has changed its adoption or its triggers', 'Wait for that session, and try again.');
  ELSIF step IN ('start', 'finish') AND NOT outbox_home.outbox_pause_writers(adoption.source_table, max_pause, deadline) THEN
    RETURN;
  ELSIF step IN ('drain', 'finish') THEN
    -- Marking waits for row locks. It yields before a writer could be chosen as the victim of a deadlock.
    PERFORM set_config('lock_timeout', CASE step WHEN 'drain' THEN '500' ELSE greatest(1, ceil(1000 * extract(epoch FROM max_pause)))::text END, true);
  END IF;

  CASE step
    WHEN 'start' THEN
      PERFORM outbox_home.outbox_check_one_table(adoption);
      -- The slot shows only flushed commits, so this commit has to flush the earlier ones.
      PERFORM set_config('synchronous_commit', 'local', true);
      adoption.state := 'queueing';
      PERFORM outbox_home.outbox_save_adoption(adoption);
      step := 'queue';
    WHEN 'queue' THEN
      RAISE NOTICE 'Found % unpublished events of %.', outbox_home.outbox_queue_backlog(adoption), adoption.source_table;
      IF adoption.presumed_sent IS NOT NULL THEN
        PERFORM outbox_home.outbox_list_adopted(adoption, format('%s AND %s', outbox_home.outbox_template_waiting(adoption), adoption.presumed_sent));
      END IF;
      DELETE FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption.id AND fingerprint IS NULL;
      UPDATE outbox_home.outbox_adoptions SET state = 'draining', presumed_sent = NULL, has_gap = NULL WHERE id = adoption.id RETURNING * INTO adoption;
      step := 'drain';
    WHEN 'drain' THEN
      result := outbox_home.outbox_adoption_forward(adoption);
      adoption := result.adoption;
      UPDATE outbox_home.outbox_adoptions SET tracking = adoption.tracking WHERE id = adoption.id;
      step := CASE WHEN result.forwarded < 250 THEN 'finish' ELSE 'drain' END;
    WHEN 'finish' THEN
      PERFORM outbox_home.outbox_queue_held(adoption);
      LOOP
        result := outbox_home.outbox_adoption_forward(adoption);
        adoption := result.adoption;
        EXIT WHEN result.forwarded = 0;
      END LOOP;
      adoption.state := 'done';
      PERFORM outbox_home.outbox_create_aliases(adoption);
      PERFORM outbox_home.outbox_report_adoption(adoption);
      PERFORM outbox_home.outbox_save_adoption(adoption);
      step := 'done';
  END CASE;
EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
  IF step <> 'drain' AND clock_timestamp() > deadline THEN
    PERFORM outbox_home.outbox_refuse_adoption(adoption.source_table, 'other transactions have kept its rows locked', 'Try again when they have ended.');
  END IF;
  adoption := given;
  PERFORM pg_sleep_for(max_pause);
END
$function$;

COMMENT ON FUNCTION outbox_adoption_step(outbox_adoptions, text, interval, timestamp with time zone) IS
  'Private: one transaction of outbox_adopt. It returns the same step if it did not get its lock.';

-- Creates the functions <table>_write and <table>_append in the schema of the adopted table. These functions
-- are aliases, which call the corresponding write functions of the outbox. outbox_create_aliases also grants the privileges
-- that the aliases and housekeeping need. OutboxWriter and housekeeping can then be given the adopted table's name instead
-- of the outbox's name. outbox_adoption_step calls this function in its step "finish".
--
-- The adopted table's ID column may have a sequence. As long as that sequence exists, an event that is written through an
-- alias takes its ID from the sequence.
CREATE FUNCTION outbox_create_aliases(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  generated CONSTANT text := E'-- Generated by outbox_adopt.\n';
  source CONSTANT regclass := adoption.source_table;
  sequence CONSTANT text := pg_get_serial_sequence(source::text, adoption.columns ->> 'id');
  writer CONSTANT name := outbox_home.outbox_role('writer'::text);
  poller CONSTANT name := outbox_home.outbox_role('poller'::text);
  housekeeper CONSTANT name := outbox_home.outbox_role('housekeeper'::text);
  class pg_class;
  suffix text;
  alias text;
  result text;
BEGIN
  SELECT * INTO STRICT class FROM pg_class WHERE oid = source;
  IF NOT has_schema_privilege(writer, class.relnamespace, 'USAGE') OR NOT has_schema_privilege(poller, class.relnamespace, 'USAGE') THEN
    EXECUTE format('GRANT USAGE ON SCHEMA %s TO %I, %I, %I', class.relnamespace::regnamespace, writer, poller, housekeeper);
  END IF;
  EXECUTE format('GRANT SELECT (%s), DELETE ON %s TO %I', concat_ws(', ',
    quote_ident(adoption.columns ->> 'id'), quote_ident(adoption.columns ->> 'created_at'), quote_ident(adoption.columns ->> 'published_at')), source, housekeeper);

  IF octet_length(class.relname::text) > 56 OR NOT has_schema_privilege(class.relnamespace, 'CREATE') OR EXISTS (
    SELECT FROM pg_proc WHERE pronamespace = class.relnamespace AND NOT starts_with(prosrc, generated)
      AND proname IN (class.relname || '_write', class.relname || '_append'))
  THEN
    RAISE WARNING 'The write functions of % cannot be created beside it.', source
      USING HINT = format('Their names are taken or too long, or you may not create functions there. Give OutboxWriter the table %s.', adoption.outbox_table);
    RETURN;
  END IF;
  IF sequence IS NOT NULL THEN
    EXECUTE format('GRANT USAGE ON SEQUENCE %s TO %I', sequence, writer);
  END IF;
  FOREACH suffix IN ARRAY '{_write, _append}'::text[] LOOP
    CONTINUE WHEN suffix = '_write' AND (SELECT relkind = 'p' FROM pg_class WHERE oid = adoption.outbox_table);
    alias := format('%s.%I', class.relnamespace::regnamespace, class.relname || suffix);
    result := CASE suffix WHEN '_append' THEN 'bigint' ELSE 'uuid' END;
    EXECUTE format($sql$
      CREATE OR REPLACE FUNCTION %1$s(ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[])
      RETURNS %2$s[] LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS %3$L;
      CREATE OR REPLACE FUNCTION %1$s(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL)
      RETURNS %2$s LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS %4$L;
      REVOKE ALL ON FUNCTION %1$s(uuid[], text[], text[], text[], text[], text[]), %1$s(text, text, text, jsonb, jsonb, uuid) FROM PUBLIC;
      GRANT EXECUTE ON FUNCTION %1$s(uuid[], text[], text[], text[], text[], text[]), %1$s(text, text, text, jsonb, jsonb, uuid) TO $sql$ || quote_ident(writer),
      alias, result,
      generated || format(
        'BEGIN RETURN %s(ids, aggregate_types, aggregate_ids, event_types, payloads, %s); END',
        outbox_home.outbox_function_name(adoption.outbox_table, suffix),
        CASE WHEN sequence IS NULL THEN 'headers' ELSE format(
          $sql$ARRAY(SELECT (coalesce(given, '{}')::jsonb || jsonb_build_object('__outbox.id', nextval(to_regclass(%L))::text))::text FROM unnest(headers) AS given)$sql$,
          sequence) END),
      generated || format(
        'BEGIN RETURN (%s(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1]; END',
        alias));
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_create_aliases(outbox_adoptions) IS 'Private: part of outbox_adopt.';

-- Reports a finished adoption in a notice. outbox_adoption_step calls this function in its step "finish". The function also
-- raises a warning in each of these cases:
-- - The outbox has not taken over the previous relay's slot, so that slot retains WAL until it is dropped.
-- - The previous relay's publication has other tables that look like outboxes and are not adopted.
CREATE FUNCTION outbox_report_adoption(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  other regclass;
BEGIN
  RAISE NOTICE 'The inserts of % are forwarded to %.', adoption.source_table, adoption.outbox_table USING DETAIL = outbox_home.outbox_describe_adoption(adoption);
  IF EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = adoption.slot_name)
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_shards WHERE slot_name = adoption.slot_name AND relay <> 'polling') THEN
    RAISE WARNING 'Slot "%" was not taken over, because % has its own slot or relay. It retains WAL until it is dropped.', adoption.slot_name, adoption.outbox_table
      USING HINT = format('Its events of %s were copied. If it has no others: SELECT pg_drop_replication_slot(%L).', adoption.source_table, adoption.slot_name);
  END IF;
  FOR other IN SELECT * FROM outbox_home.outbox_unadopted_tables(adoption.publication_name) LOOP
    RAISE WARNING '% also looks like an outbox, and is in publication "%".', other, adoption.publication_name
      USING HINT = 'If the previous connector relayed it, adopt it before a connector reads the slot again.';
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_report_adoption(outbox_adoptions) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the OIDs of a table and of its partitions at all levels. Child tables that use plain inheritance are included
-- too. The checks of outbox_adopt use this function to include the triggers, indexes and constraints of the partitions.
CREATE FUNCTION outbox_adoption_tables(source regclass) RETURNS oid[]
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH RECURSIVE tree (member) AS (SELECT source::oid UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = member)
  SELECT array_agg(member) FROM tree
$function$;

COMMENT ON FUNCTION outbox_adoption_tables(regclass) IS 'Private: a table and its partitions at all levels.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Tests the triggers that outbox_adopt is about to create on an application's table. Those triggers forward the table's
-- inserts to an outbox. The function locks the table against writers, inserts a trial row, and rolls back.
-- outbox_try_adoption calls it. The candidates for the trial row come from outbox_adoption_trial_rows. If with_history is
-- true, they include a row that is not waiting to be sent.
--
-- A candidate is inserted three times, each time with a different value of adoption.state:
-- 1. Without the triggers (state NULL). If this already fails, the row proves nothing about the triggers, and the next
--    candidate is tried.
-- 2. With the triggers of an unfinished adoption (state "queueing"), which write the event to a queue.
-- 3. With the triggers of a finished adoption (state "done"), which write the event to the outbox.
--
-- An adoption can also "mark" each forwarded row, which means that it sets the column in which the application's table
-- records that a row is published. If step 2 or 3 fails, the function does one of the following:
-- - If the outbox has rejected the row's event as invalid, the function tries the next candidate.
-- - Otherwise, if the adoption marks rows, the marking may have caused the failure. The function turns marking off and
--   repeats the step. Marking stays off in the adoption that the function returns.
-- - Otherwise, the insert has failed without marking, and the function refuses the adoption with an error.
--
-- At the end, the function raises and catches the private SQLSTATE OB001. That rolls back the function's subtransaction,
-- and so releases its locks.
CREATE FUNCTION outbox_adoption_trial(INOUT adoption outbox_adoptions, with_history boolean, max_pause interval, deadline timestamptz)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = 0
AS $function$
DECLARE
  candidates CONSTANT jsonb := (SELECT jsonb_agg(statements) FROM outbox_home.outbox_adoption_trial_rows(adoption, with_history) AS statements);
  trial outbox_home.outbox_adoptions;
  statements text[];
  failure text;
  state text;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_adopt', 0));
  WHILE NOT outbox_home.outbox_pause_writers(adoption.source_table, max_pause, deadline) LOOP END LOOP;
  SET LOCAL lock_timeout = '100ms';
  <<candidate>>
  FOR statements IN SELECT ARRAY(SELECT jsonb_array_elements_text(value)) FROM jsonb_array_elements(candidates) LOOP
    -- Only a row that can be inserted without the triggers proves something about them.
    FOREACH state IN ARRAY '{NULL, queueing, done}'::text[] LOOP
      LOOP
        trial := adoption;
        trial.state := state;
        failure := outbox_home.outbox_adoption_attempt(trial, statements);
        EXIT WHEN failure IS NULL;
        CONTINUE candidate WHEN state IS NULL OR failure = '';
        IF adoption.tracking <> 'marker' THEN
          PERFORM outbox_home.outbox_refuse_adoption(
            adoption.source_table, 'a trial insert works without forwarding, but fails with it: ' || failure, 'Check the column mapping, and the triggers of the table.');
        END IF;
        adoption := outbox_home.outbox_adoption_unmarked(adoption, 'the rehearsal failed with it: ' || failure);
      END LOOP;
    END LOOP;
    EXIT;
  END LOOP;
  RAISE NOTICE '%', CASE WHEN failure IS NULL THEN format('A trial row was inserted into %s, forwarded and rolled back.', adoption.source_table) ELSE format(
    'No trial row could be inserted into %s (%s), so only its definition was checked.', adoption.source_table, coalesce(nullif(failure, ''), 'its event is invalid')) END;
  RAISE SQLSTATE 'OB001'; -- releases the locks
EXCEPTION WHEN SQLSTATE 'OB001' THEN
  RETURN;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_trial(outbox_adoptions, boolean, interval, timestamp with time zone) IS
  'Private: inserts, forwards and marks one row, and rolls back. If marking fails, the adoption does not mark.';

-- Returns the candidates for the trial row of outbox_adoption_trial. Each candidate is an array of SQL statements that
-- insert one row. A row of the table is "waiting" if it has not been sent yet. The candidates come in this order:
--
-- 1. The last of the waiting rows. The statements delete the row and insert it again. An existing row is the first choice,
--    because it is known to satisfy the table's constraints.
-- 2. An invented row. Its INSERT gives explicit values to serial and identity columns, so that the trial takes no value
--    from a sequence.
-- 3. A row that is not waiting, taken from the end of the table. It is also deleted and inserted again. This candidate is
--    returned only if with_history is true.
--
-- The trial must not change the order in which the waiting rows will be sent. Rows that one transaction has written are
-- ordered by the system column cmin, which is the number of the command that wrote the row. But a DELETE overwrites the
-- row's cmin with its own command number, even if the DELETE is rolled back. Two precautions preserve the order:
--
-- - The function chooses the last waiting row. That row stays last as long as its cmin does not decrease.
-- - The function runs DELETE statements that match no rows, until the current transaction's command number is above that
--   row's cmin. The trial's DELETE runs afterwards, and so leaves a higher cmin in the row.
CREATE FUNCTION outbox_adoption_trial_rows(adoption outbox_adoptions, with_history boolean) RETURNS SETOF text[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  unsent CONSTANT text := outbox_home.outbox_template_unsent(adoption);
  existing record;
  is_waiting boolean;
BEGIN
  -- A row of the table satisfies its constraints, so it is deleted and inserted again. Even a delete that is rolled back
  -- overwrites cmin, which orders the waiting rows. It therefore takes the last of them, and runs as a later command.
  FOREACH is_waiting IN ARRAY '{true, false}'::boolean[] LOOP
    EXECUTE format('SELECT new.tableoid, new.ctid, new.cmin::text::bigint AS command, ROW(new.*)::text AS content FROM %s AS new WHERE %s LIMIT 1', source,
      CASE WHEN is_waiting THEN format(
             '(new.tableoid, new.ctid) = (SELECT new.tableoid, new.ctid FROM %s AS new WHERE %s ORDER BY row_number() OVER (ORDER BY %s) DESC LIMIT 1)',
             source, unsent, outbox_home.outbox_template_backlog_order(adoption))
           ELSE format('%L AND (%s) IS NOT TRUE AND new.ctid >= ''(%s,0)'' ORDER BY new.ctid DESC', with_history, unsent,
                       greatest(pg_relation_size(source) / current_setting('block_size')::integer - 10, 0)) END)
    INTO existing;
    FOR command IN 0 .. CASE WHEN is_waiting THEN coalesce(existing.command, 0) ELSE 0 END LOOP
      DELETE FROM outbox_home.outbox_adoption_queue WHERE false;
    END LOOP;
    RETURN QUERY
    SELECT ARRAY[
      format('DELETE FROM %1$s WHERE (tableoid, ctid) IN (SELECT tableoid, ctid FROM %1$s WHERE tableoid = %2$s AND ctid = %3$L FOR UPDATE SKIP LOCKED)',
             source, existing.tableoid, existing.ctid),
      format('INSERT INTO %1$s (%2$s) OVERRIDING SYSTEM VALUE SELECT %2$s FROM (SELECT (%3$L::%1$s).*) AS trial',
             source, string_agg(quote_ident(attname), ', '), existing.content)]
    FROM pg_attribute WHERE attrelid = source AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
      AND (is_waiting OR attname IS DISTINCT FROM adoption.columns ->> 'published_at' OR attnotnull AND NOT atthasdef)
    HAVING existing.content IS NOT NULL;

    -- An invented row. It takes no value from a sequence.
    RETURN QUERY
    SELECT ARRAY[format('INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE VALUES (%s)', source, string_agg(quote_ident(attname), ', '), string_agg(format('%L::%s', CASE
      WHEN attname IN (adoption.columns ->> 'payload', adoption.columns ->> 'headers') THEN '{}'
      WHEN outbox_home.outbox_column_type(source, attname::text) = 'uuid'::regtype THEN gen_random_uuid()::text
      WHEN typcategory = 'E' THEN (SELECT enumlabel::text FROM pg_enum WHERE enumtypid = atttypid ORDER BY enumsortorder LIMIT 1)
      ELSE CASE typcategory WHEN 'S' THEN 'trial' WHEN 'N' THEN CASE WHEN attlen = 2 THEN '1' ELSE '2147483647' END
                            WHEN 'B' THEN 'false' WHEN 'D' THEN 'now' ELSE '{}' END END, format_type(atttypid, atttypmod)), ', '))]
    FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE attrelid = source AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
      AND (attidentity <> '' OR pg_get_expr(adbin, adrelid) ~ 'nextval\(' OR attname = adoption.columns ->> 'payload' OR adbin IS NULL AND (
        attnotnull OR attname IN (SELECT value FROM jsonb_each_text(adoption.columns - '{published_at, trace_context}'::text[]))))
    HAVING is_waiting;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_trial_rows(outbox_adoptions, boolean) IS
  'Private: ways to insert one row into a table, the most realistic first.';

-- Runs the statements for one trial row of outbox_adoption_trial, and rolls them back. It first creates the triggers that
-- belong to adoption.state, or no triggers if that state is NULL. Returns NULL if the statements worked, an empty string if
-- a constraint of the outbox rejected the row's event, and the error message after any other failure.
--
-- The statements run with the search_path of the session that called outbox_adopt, because the table's own triggers may
-- rely on that path.
--
-- After each statement, the function clears the setting outbox.deleted_*. The adoption's trigger uses that setting to
-- recognize an update that moves a row to another partition. Such an update fires the trigger for DELETE and then for
-- INSERT. The first call notes the row in the setting, and the second call finds the note and treats the insert as an
-- update. A trial can also delete a row and insert it again, but the trial row has to be forwarded as a new insert.
-- Clearing the setting keeps the trigger from mistaking the trial for a move.
CREATE FUNCTION outbox_adoption_attempt(adoption outbox_adoptions, statements text[]) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET client_min_messages = error
AS $function$
DECLARE
  statement text;
  changed bigint;
  result record;
  rejected_by text;
BEGIN
  IF adoption.state IS NOT NULL THEN
    DELETE FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id;
    PERFORM outbox_home.outbox_save_adoption(adoption);
  END IF;
  -- The table's own triggers may rely on the application's search path.
  PERFORM set_config('search_path', current_setting('outbox.callers_path'), true);
  FOREACH statement IN ARRAY statements LOOP
    EXECUTE statement;
    GET DIAGNOSTICS changed = ROW_COUNT;
    IF changed OPERATOR(pg_catalog.<>) 1 THEN
      RAISE EXCEPTION 'the row is locked, or a trigger discards it';
    END IF;
    PERFORM pg_catalog.set_config(pg_catalog.concat('outbox.deleted_', pg_catalog.left(adoption.id::text, 8)), '', true); -- the row does not move
  END LOOP;
  SET CONSTRAINTS ALL IMMEDIATE;
  SET LOCAL search_path = pg_catalog, pg_temp;
  IF EXISTS (SELECT FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id AND NOT is_update) AND adoption.state IS NOT NULL THEN
    RAISE EXCEPTION 'the role outbox_owner cannot evaluate the mapping or the condition';
  ELSIF adoption.state = 'queueing' THEN
    result := outbox_home.outbox_adoption_forward(adoption);
    IF result.forwarded = 0 AND adoption.waiting IS NULL THEN
      RAISE EXCEPTION 'the row did not reach the trigger';
    END IF;
    RAISE SQLSTATE 'OB001' USING MESSAGE = (result.adoption).tracking;
  END IF;
  RAISE SQLSTATE 'OB001' USING MESSAGE = adoption.tracking;
EXCEPTION
  WHEN SQLSTATE 'OB001' THEN
    RETURN CASE WHEN SQLERRM <> adoption.tracking THEN 'a trial update failed' END;
  WHEN OTHERS THEN
    GET STACKED DIAGNOSTICS rejected_by = CONSTRAINT_NAME;
    RETURN CASE WHEN rejected_by IN (SELECT conname FROM pg_constraint WHERE conrelid = ANY (outbox_home.outbox_adoption_tables(adoption.outbox_table)))
      THEN '' ELSE SQLERRM END;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_attempt(outbox_adoptions, text[]) IS
  'Private: runs statements with the triggers for the state of an adoption, or without triggers if it is NULL. Rolls back, and returns NULL, the error, or an empty string if the outbox rejects the event.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the unique indexes and exclusion constraints of an adopted table and of its partitions.
--
-- The "marker" is the column in which the adopted table records that a row is published. To "mark" a row is to set that
-- column. The checks of outbox_adopt use this function's result to judge whether the table's IDs are unique, whether a
-- writer could upsert, and whether rows can safely be marked.
--
-- Each result row describes one index:
-- - keys: the names of the index's key columns.
-- - is_partial: true if the index does not prove that these columns are unique in the whole table. That is the case if the
--   index has a predicate or an expression, is invalid, or covers only one partition.
-- - uses_marker: true if the index's predicate or one of its expressions mentions the marker.
-- - needs_unmarked: true if only unmarked rows satisfy the predicate, so that marking a row removes the row from the index.
CREATE FUNCTION outbox_adoption_unique_keys(adoption outbox_adoptions)
RETURNS TABLE (index regclass, keys text[], is_partial boolean, uses_marker boolean, needs_unmarked boolean)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT indexrelid::regclass, ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = indrelid AND attnum = ANY (indkey[0:indnkeyatts - 1])),
         indpred IS NOT NULL OR indexprs IS NOT NULL OR NOT indisvalid OR indrelid <> adoption.source_table,
         outbox_home.outbox_adoption_mentions(concat(predicate, ' ', pg_get_expr(indexprs, indrelid)), marker),
         coalesce(predicate !~ ' OR |NOT \(|CASE' AND EXISTS (
           SELECT FROM unnest('{"(%I IS NULL)", "(NOT %I)", "(%I = false)", "(%I IS FALSE)", "(%I IS NOT TRUE)"}'::text[]) AS form
           WHERE strpos(predicate, format(form, coalesce(marker, ''))) > 0), false)
  FROM pg_index, pg_get_expr(indpred, indrelid) AS predicate, (SELECT adoption.columns ->> 'published_at') AS mapped (marker)
  WHERE indrelid = ANY (outbox_home.outbox_adoption_tables(adoption.source_table)) AND (indisunique OR indisexclusion)
    AND NOT EXISTS (SELECT FROM pg_inherits WHERE inhrelid = indexrelid)
$function$;

COMMENT ON FUNCTION outbox_adoption_unique_keys(outbox_adoptions) IS
  'Private: the unique indexes of a table. needs_unmarked: marking a row removes it from the index.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Changes the settings of an adoption so that it does not mark forwarded rows, and reports the reason in a notice. An
-- adopted table can have its own column that shows which rows are published. To "mark" a row is to set that column.
-- outbox_adopt uses this function when it finds that marking is unsafe or fails. The function only returns the changed
-- settings, and does not store them.
--
-- The function changes the setting "tracking", which specifies how the adoption records the rows that it has forwarded. The
-- new value depends on the setting "backlog", which specifies where the unsent events were when the table was adopted:
-- - If the unsent events were in the table (backlog = 'table'), tracking becomes 'list'. The adoption then lists the
--   forwarded rows in outbox_adoption_rows.
-- - If they were in a slot ('slot'), or no existing row was to be sent ('none'), tracking becomes 'none'. The adoption then
--   keeps no record of the forwarded rows.
CREATE FUNCTION outbox_adoption_unmarked(INOUT adoption outbox_adoptions, reason text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RAISE NOTICE 'Column "%" of % will not be set, because %.', adoption.columns ->> 'published_at', adoption.source_table, reason;
  adoption.tracking := CASE adoption.backlog WHEN 'table' THEN 'list' ELSE 'none' END;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_unmarked(outbox_adoptions, text) IS
  'Private: changes an adoption so that it does not write to its table.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a unique index of an adopted table that would make later inserts conflict with rows that have already been
-- forwarded to the outbox, or NULL if there is no such index. outbox_adoption_findings and outbox_adoption_fault report the
-- index to the operator.
--
-- A row is "waiting" if its columns say that it still has to be sent. A table can limit the number of waiting rows with an
-- index such as UNIQUE (aggregate_id) WHERE state = 'pending'. That index relies on a relay that changes the state of each
-- row it has sent. An adoption with tracking = 'list' never changes the rows, and only lists their IDs in
-- outbox_adoption_rows. Forwarded rows then stay waiting, and so stay in the index. In the example, the application's next
-- insert for the same aggregate would violate the index.
--
-- An index is ignored if its key includes the row's ID or creation time, because a new row is expected to differ from the
-- forwarded rows in that column.
CREATE FUNCTION outbox_adoption_waiting_index(adoption outbox_adoptions) RETURNS regclass
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT indexrelid::regclass
  FROM pg_index JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = indexrelid AND refobjid = indrelid
  JOIN pg_attribute AS used ON attrelid = indrelid AND attnum = refobjsubid
  WHERE adoption.tracking = 'list' AND indrelid = ANY (outbox_home.outbox_adoption_tables(adoption.source_table))
    AND (indisunique OR indisexclusion) AND attname = ANY (adoption.waiting_columns || (adoption.columns ->> 'published_at'))
    AND NOT EXISTS (
      SELECT FROM pg_attribute AS key
      WHERE key.attrelid = indrelid AND key.attnum = ANY (indkey[0:indnkeyatts - 1])
        AND key.attname IN (adoption.columns ->> 'id', adoption.columns ->> 'created_at'))
  LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_adoption_waiting_index(outbox_adoptions) IS
  'Private: a unique index that limits the number of waiting rows, although forwarded rows stay waiting.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Reports the problems of each adopted table. An adopted table is an application's own table whose inserts a trigger
-- forwards to an outbox. "outboxctl doctor" calls this function. The function skips a table if the view outbox_status
-- already reports a problem with that table's adoption.
--
-- The result column "rule" names the kind of problem:
-- - replaced: an adopted table was dropped, and another table has the same columns but is not adopted.
-- - unchecked: the caller may not read all rows of the table, so the rows were not examined.
-- - renamed: the table was renamed after outbox_adopt last ran. outbox_status notices that an adopted table was replaced
--   when another table takes the name that outbox_adopt recorded. It would not notice a replacement under the new name.
-- - old-trigger: the table's trigger was created before schema version V13.
-- - marker: the adoption marks each inserted row as published, by setting a column of the table. That can fail, for example
--   because a constraint uses the column.
-- - unsent: some rows should have been forwarded, but were not.
--
-- The result also includes the findings of outbox_adoption_findings, which repeats the checks of outbox_adopt. Findings
-- about the order of rows are left out. The order matters only for the "backlog", which consists of the rows that were
-- still unsent when outbox_adopt ran. The backlog has already been sent.
CREATE FUNCTION outbox_check_adoptions() RETURNS TABLE(source_table regclass, rule text, problem text, hint text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  adoption outbox_home.outbox_adoptions;
  again text;
  reads_rows boolean;
  unsent bigint;
BEGIN
  FOR adoption IN SELECT * FROM outbox_home.outbox_adoptions AS a WHERE (outbox_home.outbox_adoption_fault(a)).code IS NULL ORDER BY source_schema, source_name LOOP
    source_table := adoption.source_table;
    again := format('Run CALL %s(%L)', $name$outbox_home.outbox_adopt$name$, source_table);
    IF NOT EXISTS (SELECT FROM pg_class WHERE oid = source_table) THEN
      RETURN QUERY
      SELECT oid::regclass, 'replaced', 'it has the columns of an adopted table that was dropped, and is not adopted',
             format('Adopt it if services write events to it. Then run SELECT %s(%L).', $name$outbox_home.outbox_end_adoption$name$, source_table)
      FROM pg_class WHERE relkind IN ('r', 'p') AND NOT relispartition
        AND oid NOT IN (SELECT relation FROM outbox_home.outbox_installed_objects() WHERE relation IS NOT NULL)
        AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = pg_class.oid) @> outbox_home.outbox_adoption_columns(adoption)
        AND NOT outbox_home.outbox_is_outbox(oid::regclass) AND (outbox_home.outbox_adoption_of(oid::regclass)).id IS NULL;
      CONTINUE;
    END IF;
    reads_rows := has_table_privilege(source_table, 'SELECT') AND NOT row_security_active(source_table)
      AND has_schema_privilege((SELECT relnamespace FROM pg_class WHERE oid = source_table), 'USAGE');
    IF NOT reads_rows THEN
      RETURN QUERY SELECT source_table, 'unchecked', 'this role cannot read all of its rows', 'Connect as a member of its owner.';
      CONTINUE WHEN NOT has_schema_privilege((SELECT relnamespace FROM pg_class WHERE oid = source_table), 'USAGE');
    END IF;
    RETURN QUERY
    SELECT source_table, 'renamed', 'it was renamed, so a replacement would not be noticed', again || '.'
    WHERE outbox_home.outbox_adoption_named(adoption) IS DISTINCT FROM source_table
    UNION ALL
    SELECT source_table, 'old-trigger', 'its trigger misses inserts under session_replication_role = replica, and fails when a mapped column changes', again || '.'
    WHERE adoption.trigger_version = 1
    UNION ALL
    SELECT source_table, 'marker', 'marking a row can fail, because ' || reason, again || ', which stops marking.'
    FROM outbox_home.outbox_marker_obstacle(adoption) AS reason WHERE adoption.tracking = 'marker' AND reason IS NOT NULL;
    IF adoption.tracking = 'marker' AND NOT outbox_home.outbox_adoption_has_marker(adoption) THEN
      adoption.columns := adoption.columns || '{"published_at": null}';
      adoption.tracking := 'none';
    END IF;
    RETURN QUERY
    SELECT source_table, found.rule, found.problem, format('%s again. %s', again, found.hint)
    FROM outbox_home.outbox_adoption_findings(adoption, reads_rows) AS found WHERE found.rule <> 'order'; -- the backlog has been sent
    unsent := CASE WHEN reads_rows AND adoption.tracking <> 'none' THEN (outbox_home.outbox_count_unsent(adoption)).unsent END;
    RETURN QUERY
    SELECT source_table, 'unsent', format('%s of its rows are waiting, but were not forwarded', unsent),
           again || ' with send_unpublished => true to send them, or send_unpublished => false to skip them, as after a migration of their IDs.'
    WHERE unsent > 0;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_check_adoptions() IS
  'Examines each adopted table by the rules of outbox_adopt, and looks for rows that were not forwarded. It changes nothing, and omits what outbox_status reports. It scans the tables that the caller may read.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Refuses to adopt the table of a one-table setup (docs/guides/one-table.md) while the adoption would hide a loss:
--
-- - A row has "stayed" if no slot would have carried it. The writer marks such a row with a published_at in the far future,
--   so the adoption would take it for a published row.
-- - The setup's repair notes a possible gap in the publication's comment, which the full installation does not read.
--
-- outbox_plan_adoption calls this function. The step "start" of outbox_adoption_step calls it again while the table is
-- locked, because rows can stay until the trigger exists.
CREATE FUNCTION outbox_check_one_table(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  is_new CONSTANT boolean := (outbox_home.outbox_adoption_of(source)).id IS NULL;
  stayed bigint;
  noted record;
BEGIN
  IF outbox_home.outbox_is_forwarded(source) OR (
    SELECT count(*) < 6 FROM pg_attribute
    WHERE attrelid = source AND (attname IN ('aggregate_type', 'aggregate_id', 'event_type', 'headers')
      OR attname = 'id' AND atttypid = 'uuid'::regtype OR attname = 'published_at' AND atttypid = 'timestamptz'::regtype))
  THEN
    RETURN;
  END IF;
  EXECUTE format('SELECT count(*) FROM %s WHERE published_at >= ''3000-01-01 00:00:00+00''', source) INTO stayed;
  IF stayed > 0 THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('%s of its rows have stayed because no slot would have carried them, and the adoption would skip them', stayed),
      CASE WHEN is_new THEN 'Send them with schema/one-table/repair.sql, and try again (docs/guides/one-table.md#rows-that-stay).'
           ELSE 'Their published_at is in the year 3000 or later. Set it to NULL, and give send_unpublished => true.' END);
  END IF;

  -- The times have one format, so they can be compared as text.
  SELECT pubname, max(note[2] COLLATE "C") FILTER (WHERE note[1] = 'possible gap') AS gap_until INTO noted
  FROM pg_publication AS publication JOIN pg_publication_rel ON prpubid = publication.oid,
    regexp_matches(obj_description(publication.oid, 'pg_publication'), '^Outbox Connect: (possible gap|gaps acknowledged) until (\S+)', 'gn') AS note
  WHERE prrelid = source AND NOT puballtables AND is_new
  GROUP BY pubname
  HAVING max(note[2] COLLATE "C") FILTER (WHERE note[1] = 'possible gap')
       > coalesce(max(note[2] COLLATE "C") FILTER (WHERE note[1] = 'gaps acknowledged'), '');
  IF FOUND THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('publication "%s" notes a possible gap until %s, which the full installation would not report', noted.pubname, noted.gap_until),
      'Deal with that gap, acknowledge it with schema/one-table/acknowledge.sql, and try again (docs/guides/one-table.md#a-possible-gap).');
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_check_one_table(outbox_adoptions) IS
  'Private: refuses to adopt a table of the one-table setup that has rows that stayed, or a possible gap.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Deletes old rows from an adopted table, and returns their number. An adopted table is an application's own table whose
-- inserts a trigger forwards to an outbox (see outbox_adopt). outbox_cleanup calls this function for such a table. The
-- function deletes up to "batch" rows that have been forwarded and are older than "cutoff". It raises an error if a fault
-- keeps inserts from being forwarded, because the table's rows may then be unpublished.
--
-- If the adoption has tracking = 'list', the function also cleans up the table outbox_adoption_rows. That table has an
-- entry for each forwarded row. It also has an entry, with NULL in the column "fingerprint", for each skipped row. A row is
-- skipped if it does not meet the adoption's condition for the rows to send (the argument "waiting" of outbox_adopt). When
-- a row is deleted from the adopted table, a row trigger deletes the row's entry. This function deletes two further kinds
-- of entries:
--
-- 1. The entries of skipped rows. When the function deletes forwarded rows, their entries disappear too, so only entries of
--    skipped rows might remain. outbox_adoption_fault looks at the newest entries. If they all belong to skipped rows, it
--    reports that the adoption's condition may be wrong. Deleting the entries of skipped rows prevents that false report.
-- 2. The entries whose rows were removed by TRUNCATE or by dropping a partition. Those commands do not fire the row
--    trigger.
CREATE FUNCTION outbox_cleanup_adopted(source regclass, cutoff timestamptz, batch integer) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = on
AS $function$
DECLARE
  adoption outbox_home.outbox_adoptions;
  fault record;
  marker text;
  is_flag boolean;
  marked text;
  entry text;
  age_columns text;
  deleted integer;
BEGIN
  SELECT * INTO adoption FROM outbox_home.outbox_adoptions WHERE source_table = source;
  fault := outbox_home.outbox_adoption_fault(adoption);
  marker := quote_ident(adoption.columns ->> 'published_at');
  is_flag := outbox_home.outbox_column_type(source, adoption.columns ->> 'published_at') = 'bool'::regtype;
  marked := marker || CASE WHEN is_flag THEN '' ELSE ' IS NOT NULL' END;
  entry := format('FROM %s AS listed WHERE listed.adoption_id = $3 AND listed.source_id = new.%I::text COLLATE "C" AND listed.fingerprint IS NOT NULL',
                  $name$outbox_home.outbox_adoption_rows$name$, adoption.columns ->> 'id');
  age_columns := coalesce(nullif(concat_ws(', ', CASE WHEN NOT is_flag THEN marker END, quote_ident(adoption.columns ->> 'created_at')), ''),
                          CASE adoption.tracking WHEN 'list' THEN format('(SELECT listed.listed_at %s)', entry) END);
  IF adoption.id IS NULL OR fault.code IS NOT NULL OR adoption.tracking = 'marker' AND adoption.backlog = 'table' AND NOT outbox_home.outbox_adoption_has_marker(adoption) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('outbox_cleanup: some inserts of %s are not being forwarded, so its rows may be unpublished.', source),
      HINT = coalesce(fault.message, 'Call outbox_adopt for it.');
  ELSIF age_columns IS NULL AND cutoff < now() THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_cleanup: %s has no column that shows the age of a row.', source),
      HINT = 'Adopt it again with a column for created_at. To delete all forwarded rows, use a retention of 0s.';
  END IF;
  EXECUTE format(
    'DELETE FROM %1$s AS new WHERE %2$I = ANY (ARRAY(SELECT %2$I FROM %1$s AS new WHERE %3$s LIMIT $2)) AND %3$s', source, adoption.columns ->> 'id',
    concat_ws(' AND ', coalesce('coalesce(' || age_columns || ') < $1', 'true'), CASE adoption.tracking
      WHEN 'marker' THEN marked
      WHEN 'list' THEN format('(EXISTS (SELECT %s)%s)', entry, CASE WHEN adoption.waiting IS NULL THEN ' OR ' || marked END) END))
  USING cutoff, batch, adoption.id;
  GET DIAGNOSTICS deleted = ROW_COUNT;
  -- Without the forwarded rows between them, the skipped ones would look like a wrong condition.
  IF deleted > 0 AND adoption.tracking = 'list' THEN
    DELETE FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption.id AND fingerprint IS NULL;
  END IF;
  -- TRUNCATE and dropped partitions fire no row trigger.
  IF deleted < batch AND adoption.tracking = 'list' AND NOT row_security_active(source) THEN
    EXECUTE format('DELETE FROM %s AS listed WHERE adoption_id = $1 AND NOT EXISTS (SELECT FROM %s AS new WHERE new.%I::text COLLATE "C" = listed.source_id)',
                   $name$outbox_home.outbox_adoption_rows$name$, source, adoption.columns ->> 'id')
    USING adoption.id;
  END IF;
  RETURN deleted;
END
$function$;

COMMENT ON FUNCTION outbox_cleanup_adopted(regclass, timestamp with time zone, integer) IS
  'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the type of a column, or NULL if the column does not exist. For a column of a domain type, it returns the
-- domain's base type. The functions behind outbox_adopt use it to examine an application's table.
CREATE FUNCTION outbox_column_type(source_table regclass, column_name text) RETURNS regtype
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT coalesce(nullif(typbasetype, 0), atttypid)::regtype FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid
  WHERE attrelid = source_table AND attname = column_name AND attnum > 0
$function$;

COMMENT ON FUNCTION outbox_column_type(regclass, text) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Counts the rows of an adopted table that have yet to be forwarded to the outbox ("unsent"), and all rows of that table
-- ("total"). An adopted table is an application's own table whose inserts a trigger forwards to an outbox. outbox_adopt
-- uses the counts to plan and report an adoption, and outbox_check_adoptions uses them to find rows that were missed.
CREATE FUNCTION outbox_count_unsent(adoption outbox_adoptions, OUT unsent bigint, OUT total bigint)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
BEGIN
  EXECUTE format('SELECT (SELECT count(*) FROM %1$s AS new WHERE %2$s), (SELECT count(*) FROM %1$s)',
                 adoption.source_table, outbox_home.outbox_template_unsent(adoption))
  INTO unsent, total;
END
$function$;

COMMENT ON FUNCTION outbox_count_unsent(outbox_adoptions) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a text for the operator that describes how the rows of an adopted table become events. The text lists the column
-- for each field of an event, the columns that are not sent, and the requirements that an inserted row must meet.
-- outbox_adopt shows the text after a dry run, and when an adoption has finished.
CREATE FUNCTION outbox_describe_adoption(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat(
    'Columns: ', jsonb_strip_nulls(adoption.columns), '.',
    (SELECT ' Not sent (see header_columns): ' || string_agg(name, ', ') || '.' FROM outbox_home.outbox_adoption_other_columns(adoption) WHERE NOT is_header),
    (SELECT ' An insert fails if one of these is NULL: ' || string_agg(attname, ', ' ORDER BY attnum) || '.'
     FROM pg_attribute JOIN jsonb_each_text(adoption.columns) ON value = attname
     WHERE attrelid = adoption.source_table AND NOT attnotnull AND key IN ('aggregate_type', 'aggregate_id', 'event_type', 'payload')),
    CASE WHEN outbox_home.outbox_column_type(adoption.source_table, adoption.columns ->> 'payload') <> ALL ('{jsonb, bytea}'::regtype[])
         THEN ' The payload must be JSON, and is sent with the whitespace and member order of jsonb.' END)
$function$;

COMMENT ON FUNCTION outbox_describe_adoption(outbox_adoptions) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Moves the oldest events of an adopted table from outbox_adoption_queue to the outbox. Events wait in that queue until
-- outbox_adopt has finished. Returns the IDs that the rows of these events have in the adopted table.
-- outbox_adoption_forward and outbox_end_adoption call this function.
--
-- One call writes at most 20 batches. A batch has only 250 events, because its payloads are passed to the write function as
-- one array. Each payload can be as large as 900 kB, and PostgreSQL limits the size of an array.
--
-- The queue can hold a resent event, which is an event that has been written to the outbox before. If that event is still
-- in the outbox table, the function does not write it again, because its ID would violate the table's primary key.
CREATE FUNCTION outbox_drain_queue(adoption outbox_adoptions) RETURNS text[]
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  batch CONSTANT integer := 250; -- 900 kB each must fit into one array
  taken text[];
  ids text[] := '{}';
BEGIN
  LOOP
    -- A resent event can still be in the outbox, where its ID is the primary key.
    EXECUTE format($sql$
      WITH taken AS (
        DELETE FROM %1$s WHERE adoption_id = $1
          AND queue_order = ANY (ARRAY(SELECT queue_order FROM %1$s WHERE adoption_id = $1 ORDER BY queue_order LIMIT $2))
        RETURNING *)
      SELECT ARRAY(SELECT coalesce(headers ->> '__outbox.id', event_id::text) FROM taken), (
        SELECT %2$s(array_agg(event_id), array_agg(aggregate_type), array_agg(aggregate_id), array_agg(event_type),
                    array_agg(payload::text), array_agg(headers::text))
        FROM (SELECT * FROM taken WHERE NOT EXISTS (
          SELECT FROM %3$s AS kept WHERE kept.id = taken.event_id AND kept.aggregate_id = taken.aggregate_id) ORDER BY queue_order) AS ordered
        HAVING count(*) > 0)$sql$,
      $name$outbox_home.outbox_adoption_queue$name$, outbox_home.outbox_function_name(adoption.outbox_table, '_write'::text), adoption.outbox_table)
    INTO taken USING adoption.id, batch;
    ids := ids || taken;
    EXIT WHEN cardinality(taken) < batch OR cardinality(ids) >= 20 * batch;
  END LOOP;
  RETURN ids;
END
$function$;

COMMENT ON FUNCTION outbox_drain_queue(outbox_adoptions) IS
  'Private: writes the oldest queued events to the outbox, and returns the IDs of their rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Ends the adoption of an application's table, so that the table's inserts stop being forwarded to an outbox. An operator
-- calls this function, directly or with "outboxctl uninstall". The "previous relay" is the program that published the table
-- before outbox_adopt ran.
--
-- 1. The function locks the table, and drops the triggers and functions that outbox_adopt has generated. The application
--    may have replaced the adopted table, by renaming it and giving its name to a new table. The triggers are then still on
--    the replaced table. The function therefore finds the triggers by their trigger function, and not by their table.
-- 2. It empties the adoption's queue. Until an adoption has finished, its trigger stores new events in
--    outbox_adoption_queue instead of the outbox. outbox_adoption_hand_back removes the queued events that the previous
--    relay can still send. The remaining events are written to the outbox.
-- 3. If "mark" is given, the function marks the forwarded rows as published, so that the previous relay does not send them
--    again. "mark" is the SET list for that UPDATE, such as "state = 'sent'". The argument is allowed only if the adoption
--    has not marked the rows itself, and has instead listed their IDs in outbox_adoption_rows.
-- 4. It deletes the adoption's entries in outbox_adoption_rows, and the adoption's settings. It warns if forwarded rows
--    were listed but "mark" was not given. It also warns about rows that the trigger could never forward.
CREATE FUNCTION outbox_end_adoption(source_table regclass, mark text DEFAULT NULL::text) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '2s'
AS $function$
DECLARE
  deadline CONSTANT timestamptz := clock_timestamp() + interval '10 seconds';
  adoption outbox_home.outbox_adoptions;
  forwarder regprocedure;
  class pg_class;
  command text;
  listed text;
  count bigint;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_adopt', 0));
  adoption := outbox_home.outbox_adoption_of(source_table);
  IF adoption.id IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('outbox_end_adoption: %s is not adopted.', source_table),
      HINT = 'The table outbox_adoptions lists the adopted tables.';
  ELSIF mark IS NOT NULL AND adoption.tracking <> 'list' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_end_adoption: the adoption of %s keeps no list of forwarded rows.', source_table),
      HINT = 'Omit mark.';
  END IF;
  adoption.source_table := source_table;
  forwarder := to_regprocedure($name$outbox_home.outbox_forward_$name$ || left(adoption.id::text, 8) || '()');
  SELECT * INTO class FROM pg_class WHERE oid = source_table;
  IF FOUND THEN
    WHILE NOT outbox_home.outbox_pause_writers(source_table, '200 ms'::interval, deadline, 'ACCESS EXCLUSIVE'::text) LOOP END LOOP;
    EXECUTE format('REVOKE ALL ON %s FROM %I', source_table, outbox_home.outbox_role('housekeeper'::text));
  END IF;
  -- A replaced table can still have the triggers.
  FOR command IN
    SELECT format('DROP TRIGGER %I ON %s', tgname, tgrelid::regclass) FROM pg_trigger WHERE tgfoid = forwarder AND tgparentid = 0
    UNION ALL SELECT 'DROP FUNCTION ' || forwarder WHERE forwarder IS NOT NULL
    UNION ALL
    SELECT 'DROP FUNCTION ' || pg_proc.oid::regprocedure FROM pg_proc JOIN pg_namespace ON pg_namespace.oid = pronamespace
    WHERE class.oid IS NOT NULL AND starts_with(prosrc, '-- Generated by outbox_adopt.') AND (
      pronamespace = class.relnamespace AND substring(proname FROM '^(.*)_(?:write|append|emit)$') = class.relname
      OR nspname = adoption.source_schema AND substring(proname FROM '^(.*)_(?:write|append|emit)$') = adoption.source_name)
  LOOP
    EXECUTE command;
  END LOOP;

  IF class.oid IS NOT NULL THEN
    PERFORM outbox_home.outbox_adoption_hand_back(adoption);
  END IF;
  WHILE cardinality(outbox_home.outbox_drain_queue(adoption)) > 0 LOOP END LOOP;
  listed := format('EXISTS (SELECT FROM %s AS listed WHERE listed.adoption_id = %L AND listed.source_id = new.%I::text COLLATE "C" AND listed.fingerprint IS NOT NULL)',
                   $name$outbox_home.outbox_adoption_rows$name$, adoption.id, adoption.columns ->> 'id');
  IF mark IS NOT NULL THEN
    EXECUTE format(E'UPDATE %s AS new SET %s\n WHERE %s AND %s', source_table, mark, listed, outbox_home.outbox_template_waiting(adoption));
  END IF;
  WITH deleted AS (DELETE FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption.id RETURNING fingerprint)
  SELECT count(fingerprint) INTO count FROM deleted;
  IF count > 0 AND mark IS NULL AND class.oid IS NOT NULL THEN
    RAISE WARNING '% forwarded rows of % are not marked as published, so the previous relay may send them again.', count, source_table;
  END IF;
  SELECT count(*) INTO count FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id;
  IF count > 0 THEN
    RAISE WARNING '% inserts or updates of % were never forwarded.', count, source_table
      USING HINT = format('Their rows stay in %s, with adoption_id %s.', $name$outbox_home.outbox_adoption_held$name$, adoption.id);
  END IF;
  DELETE FROM outbox_home.outbox_adoptions WHERE id = adoption.id;
END
$function$;

COMMENT ON FUNCTION outbox_end_adoption(regclass, text) IS
  'Undoes outbox_adopt in any state, and removes its triggers and functions. Queued events return to the previous relay if their rows still exist, and otherwise go to the outbox. For a table that the adoption did not write to, mark is a SET list for its forwarded rows, such as `state = ''sent''`.';

-- Hands the events that an adoption has not yet forwarded back to the previous relay. outbox_end_adoption calls it. There
-- are two kinds of such events. A "queued" event waits in outbox_adoption_queue. A "held" event is an inserted row that the
-- trigger could not convert to an outbox event, and has copied to outbox_adoption_held instead.
--
-- The work depends on adoption.backlog, which says where the previous relay finds its unsent events:
--
-- - In a replication slot. If the adoption has not yet read that slot (state "queueing"), the slot still has all the queued
--   events. The function then only deletes them from the queue, unless the slot is lost or the table has left the
--   publication.
-- - In the application's table. The previous relay can send an event only if the event's row still exists in that table,
--   and is not marked as published. The adoption's trigger may have marked a row without forwarding it: it marks the rows
--   of held events, and a trigger from before schema version V13 also marks the rows of queued events. The function first
--   removes these marks. For each row that still exists, it then deletes the event from outbox_adoption_queue or
--   outbox_adoption_held.
--
-- If any of this work fails, the function only warns, and the events stay queued or held.
CREATE FUNCTION outbox_adoption_hand_back(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  id CONSTANT text := adoption.columns ->> 'id';
  marker CONSTANT text := adoption.columns ->> 'published_at';
  pending CONSTANT text := format(
    'SELECT coalesce(headers ->> ''__outbox.id'', event_id::text) FROM %s WHERE adoption_id = $1
     UNION SELECT source_row ->> %L FROM %s WHERE adoption_id = $1 AND NOT is_update',
    $name$outbox_home.outbox_adoption_queue$name$, id, $name$outbox_home.outbox_adoption_held$name$);
BEGIN
  IF adoption.backlog = 'slot' AND adoption.state = 'queueing' AND outbox_home.outbox_is_published(source, adoption.publication_name)
     AND EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = adoption.slot_name AND wal_status <> 'lost') THEN
    DELETE FROM outbox_home.outbox_adoption_queue WHERE adoption_id = adoption.id; -- the slot has them all
  END IF;
  IF adoption.backlog <> 'table' OR NOT EXISTS (SELECT FROM outbox_home.outbox_adoption_queue WHERE adoption_id = adoption.id)
                                AND NOT EXISTS (SELECT FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id) THEN
    RETURN;
  END IF;
  -- Held rows are marked, and so are the rows that a trigger from before V13 has queued.
  IF adoption.tracking = 'marker' AND outbox_home.outbox_column_type(source, marker) IS NOT NULL THEN
    EXECUTE format('UPDATE %s AS new SET %I = %s WHERE NOT %s AND new.%I::text IN (%s)', source, marker,
                   CASE outbox_home.outbox_column_type(source, marker) WHEN 'bool'::regtype THEN 'false' ELSE 'NULL' END,
                   outbox_home.outbox_template_waiting(adoption), id, pending)
    USING adoption.id;
  END IF;
  EXECUTE format(
    'WITH present AS (SELECT new.%2$I::text AS id FROM %1$s AS new WHERE new.%2$I::text IN (%3$s)),
     queued AS (DELETE FROM %4$s WHERE adoption_id = $1 AND coalesce(headers ->> ''__outbox.id'', event_id::text) IN (SELECT id FROM present))
     DELETE FROM %5$s WHERE adoption_id = $1 AND NOT is_update AND source_row ->> %2$L IN (SELECT id FROM present)',
    source, id, pending, $name$outbox_home.outbox_adoption_queue$name$, $name$outbox_home.outbox_adoption_held$name$)
  USING adoption.id;
EXCEPTION WHEN OTHERS THEN
  RAISE WARNING 'The queued events of % could not be returned to it: %.', source, SQLERRM;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_hand_back(outbox_adoptions) IS
  'Private: removes the queued and held events that the previous relay can still send.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether a table has the triggers with which outbox_adopt forwards its inserts to an outbox, and whether all of
-- them are enabled on the table and on its direct partitions. outbox_try_adoption, outbox_adoption_fault and
-- outbox_unadopted_tables call this function.
--
-- It checks only whether the triggers are enabled at present. Unlike outbox_adoption_has_triggers, it does not notice a
-- trigger that was disabled for a while and then enabled again.
CREATE FUNCTION outbox_is_forwarded(source_table regclass) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT bool_and(tgenabled IN ('O', 'A')) IS TRUE AND bool_or(tgname = 'outbox_forward')
  FROM pg_trigger
  WHERE (tgrelid = source_table OR tgrelid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = source_table))
    AND tgname IN ('outbox_forward', 'outbox_forward_mark') AND tgfoid::regproc::text ~ 'outbox_forward_[0-9a-f]{8}$'
$function$;

COMMENT ON FUNCTION outbox_is_forwarded(regclass) IS
  'Private: whether the triggers of outbox_adopt are active on a table.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that rows of an adopted table have been forwarded to the outbox, by listing their IDs in outbox_adoption_rows. An
-- adopted table is an application's own table whose inserts a trigger forwards to an outbox. outbox_adopt uses this
-- function if it does not mark the forwarded rows as published in the adopted table itself. It also uses the function to
-- list the rows that it treats as already sent.
--
-- Each entry of the list also gets a fingerprint, which consists of hashes of the row's content. If the application later
-- reuses the ID for another event, the fingerprint tells the two events apart.
--
-- "condition" is an SQL condition that selects the rows. It refers to the table by the alias "new", and can read the
-- argument "ids" as the parameter $1.
CREATE FUNCTION outbox_list_adopted(adoption outbox_adoptions, condition text, ids text[] DEFAULT NULL) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
BEGIN
  EXECUTE format(
    'INSERT INTO %s SELECT DISTINCT ON (2) $2, new.%I::text, %s FROM %s AS new WHERE %s
     ON CONFLICT (adoption_id, source_id) DO UPDATE SET fingerprint = excluded.fingerprint, listed_at = excluded.listed_at',
    $name$outbox_home.outbox_adoption_rows$name$, adoption.columns ->> 'id', outbox_home.outbox_template_fingerprint(adoption), adoption.source_table, condition)
  USING ids, adoption.id;
END
$function$;

COMMENT ON FUNCTION outbox_list_adopted(outbox_adoptions, text, text[]) IS
  'Private: lists rows as forwarded. The condition can read ids as $1.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Builds the settings with which outbox_adopt forwards the inserts of the table "source" to an outbox. The function starts
-- from the stored settings if the table is already adopted, and from new settings if it is not. It then applies the
-- arguments, and returns the result without storing it. It raises an error if the table cannot be adopted or an argument is
-- invalid.
--
-- The caller of outbox_adopt can give aggregate_type and event_type a fixed value, instead of reading them from a column.
-- "constants" is a JSON object with those fixed values. The remaining arguments are those of outbox_adopt. If an argument
-- is NULL, the stored setting stays in effect.
--
-- The setting order_by names the columns by which the table's existing rows are sorted before they are sent. Suppose that
-- the stored order_by names a column that the table no longer has, and that the caller gives no new order_by. The function
-- then clears the setting instead of failing. That lets outbox_adopt ask the operator again how to order the rows, as it
-- does for a table that is adopted for the first time.
CREATE FUNCTION outbox_map_adoption(
  source regclass, outbox regclass, constants jsonb, columns jsonb, header_columns text[], waiting text, order_by text)
RETURNS outbox_adoptions
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  adoption outbox_home.outbox_adoptions := outbox_home.outbox_adoption_of(source);
  class pg_class;
BEGIN
  SELECT * INTO class FROM pg_class WHERE oid = source;
  outbox := coalesce(outbox, adoption.outbox_table, $name$outbox_home.outbox$name$::regclass);
  IF (class.relkind = 'p' OR class.relkind = 'r' AND NOT EXISTS (SELECT FROM pg_inherits WHERE inhparent = source)) IS NOT TRUE
     OR class.relispartition OR class.relpersistence = 't' THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, 'it is not a plain or partitioned table', 'Name the table that the application inserts into. Views, single partitions and inheritance are not supported.');
  ELSIF outbox_home.outbox_is_outbox(source) THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, 'it is already a standard outbox', 'Write the name of your own table with its schema, such as ''public.outbox''.');
  ELSIF outbox_home.outbox_entry(outbox) IS NULL OR outbox <> adoption.outbox_table THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('%s is not a registered outbox, or not the one that receives its events', outbox), 'Leave the argument outbox out, or name one from outbox_status.');
  ELSIF NOT EXISTS (SELECT FROM pg_class WHERE oid = outbox AND pg_get_userbyid(relowner) = outbox_home.outbox_role('owner'::text)) THEN
    PERFORM outbox_home.outbox_refuse_adoption(source, format('%s does not belong to outbox_owner', outbox), 'Run admin/1_roles.sql first.');
  ELSIF NOT outbox_home.outbox_is_owned(source) THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('it belongs to %s', class.relowner::regrole), format('Use a superuser, or a member of both that role and %I.', outbox_home.outbox_role('owner'::text)));
  ELSIF row_security_active(source) THEN
    PERFORM outbox_home.outbox_refuse_adoption(source, 'row security can hide waiting rows from this role', 'Use a superuser, or a role with BYPASSRLS.');
  ELSIF adoption.id IS NULL AND EXISTS (SELECT FROM pg_trigger WHERE tgrelid = source AND tgname IN ('outbox_forward', 'outbox_forward_mark')) THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, 'it has a trigger named outbox_forward or outbox_forward_mark', 'If another installation has adopted it, call outbox_end_adoption there. Otherwise rename the trigger.');
  ELSIF (constants ->> 'aggregate_type') COLLATE "C" !~ '^(?!\.\.?$)[a-zA-Z0-9._-]{1,242}$' OR constants ->> 'event_type' !~ '\S' THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('one of the constants %s is invalid', constants),
      'aggregate_type becomes part of a topic name, so it has 1 to 242 characters from a-z A-Z 0-9 . _ -. event_type must not be blank.');
  ELSIF jsonb_typeof(columns) <> 'object' THEN
    PERFORM outbox_home.outbox_refuse_adoption(source, 'columns must be a JSON object', 'For example: columns => ''{"aggregate_id": "order_id"}''.');
  END IF;

  adoption.source_table := source;
  adoption.source_schema := (SELECT nspname FROM pg_namespace WHERE oid = class.relnamespace);
  adoption.source_name := class.relname;
  adoption.outbox_table := outbox;
  adoption.is_salted := coalesce(adoption.is_salted, adoption.id IS NULL);
  adoption.id := coalesce(adoption.id, gen_random_uuid());
  adoption.trigger_version := 2;
  adoption.constants := coalesce(adoption.constants - ARRAY(SELECT jsonb_object_keys(columns)), '{}') || constants;
  adoption.columns := outbox_home.outbox_map_columns(source, coalesce(adoption.columns, '{}') || coalesce(columns, '{}'), adoption.constants);
  IF NOT outbox_home.outbox_adoption_has_marker(adoption) THEN
    adoption.columns := adoption.columns || '{"published_at": null}';
  END IF;
  adoption.header_columns := outbox_home.outbox_map_headers(source, coalesce(
    header_columns, ARRAY(SELECT value || ':' || key FROM jsonb_each_text(adoption.header_columns))));
  IF outbox_home.outbox_column_type(source, adoption.columns ->> 'payload') = 'bytea'::regtype
     AND NOT outbox_home.outbox_accepts_binary(outbox_home.outbox_entry(outbox)) THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('its payload is binary, and the relay of %s has not declared that it carries such payloads', outbox),
      'Give the connector value.converter=org.outboxconnect.connect.OutboxConverter. If it has not started yet, call outbox_allow_binary.');
  END IF;
  BEGIN
    adoption.order_by := outbox_home.outbox_adoption_order(source, coalesce(order_by, adoption.order_by));
  EXCEPTION WHEN object_not_in_prerequisite_state THEN
    IF order_by IS NOT NULL THEN
      RAISE;
    END IF;
    adoption.order_by := NULL; -- the column is gone, so the question is open again
  END;
  IF coalesce(waiting, adoption.waiting) IS NOT NULL THEN
    adoption := outbox_home.outbox_adoption_condition(adoption, coalesce(waiting, adoption.waiting));
  END IF;
  RETURN adoption;
END
$function$;

COMMENT ON FUNCTION outbox_map_adoption(regclass, regclass, jsonb, jsonb, text[], text, text) IS
  'Private: the stored or new adoption of a table, with the arguments that describe its columns.';

-- Returns, for outbox_map_adoption, a JSON object that maps each field of an event to a column of the table. It raises an
-- error if a required column is missing, or if a column has an unsuitable type.
--
-- "given" is a JSON object that maps some fields to their columns. Its entries come from the caller of outbox_adopt, or
-- from the stored settings. A JSON null in "given" means that the field has no column. A field in "constants" has a fixed
-- value, and needs no column. For any other field, the function looks for a column with one of the field's usual names,
-- ignoring case and underscores.
CREATE FUNCTION outbox_map_columns(source_table regclass, given jsonb, constants jsonb) RETURNS jsonb
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  texts CONSTANT regtype[] := '{text, varchar, bpchar}';
  times CONSTANT regtype[] := '{timestamptz, timestamp}';
  known CONSTANT text := (
    SELECT string_agg(attname, ', ' ORDER BY attnum) FROM pg_attribute WHERE attrelid = source_table AND attnum > 0 AND NOT attisdropped);
  mapped jsonb := '{}';
  field record;
  name text;
  type regtype;
BEGIN
  FOR field IN SELECT * FROM (VALUES
    ('id', true, '{id, eventid}'::text[], texts || '{uuid, int4, int8, numeric}'),
    ('aggregate_type', true, '{aggregatetype}', NULL),
    ('aggregate_id', true, '{aggregateid}', NULL),
    ('event_type', true, '{eventtype, type}', NULL),
    ('payload', true, '{payload}', texts || '{jsonb, json, bytea}'),
    ('headers', false, '{headers}', texts || '{jsonb, json}'),
    ('trace_context', false, '{tracingspancontext}', texts),
    ('created_at', false, '{createdat, timestamp}', times),
    ('published_at', false, '{publishedat, processedat, sentat, published, processed, sent}', times || '{bool}'))
    AS fields (name, is_required, usual_names, types)
  LOOP
    name := CASE WHEN constants ? field.name THEN NULL WHEN given ? field.name THEN given ->> field.name ELSE (
      SELECT attname FROM pg_attribute, array_position(field.usual_names, replace(lower(attname), '_', '')) AS rank
      WHERE attrelid = source_table AND rank > 0
        AND (field.name <> 'created_at' OR outbox_home.outbox_column_type(source_table, attname::text) = ANY (field.types))
      ORDER BY rank LIMIT 1) END;
    type := outbox_home.outbox_column_type(source_table, name);
    IF type IS NULL AND (name IS NOT NULL OR field.is_required AND NOT constants ? field.name) THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source_table, format('it has no column %sfor %s; its columns are %s', '"' || name || '" ', field.name, known),
        format('Name the column with columns => ''{"%s": "<column>"}''%s.', field.name,
               CASE WHEN field.name LIKE '%type' THEN format(', or give a constant with %s => ''<value>''', field.name) END));
    ELSIF type <> ALL (field.types) OR type = 'bytea'::regtype AND field.types IS NULL THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source_table, format('column "%s" has type %s, but %s needs %s', name, type, field.name,
                             coalesce('one of ' || array_to_string(field.types, ', '), 'a type with a text form')),
        format('Name another column with columns => ''{"%s": "<column>"}''%s.', field.name,
               CASE WHEN NOT field.is_required THEN ', or null to ignore it' END));
    END IF;
    mapped := mapped || jsonb_build_object(field.name, name);
  END LOOP;
  IF EXISTS (SELECT FROM jsonb_object_keys(given) AS key WHERE NOT mapped ? key) THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source_table, format('the keys of columns must be among %s', (SELECT string_agg(key, ', ') FROM jsonb_object_keys(mapped) AS key)),
      'For example: columns => ''{"aggregate_id": "order_id"}''. Send other columns with header_columns.');
  END IF;
  RETURN mapped;
END
$function$;

COMMENT ON FUNCTION outbox_map_columns(regclass, jsonb, jsonb) IS 'Private: part of outbox_adopt.';

-- Checks the argument header_columns of outbox_adopt, and converts it to a JSON object that maps each header name to its
-- column. Each element of the argument is either "column:header", or just "column" if the header has the column's name.
-- outbox_map_adoption calls this function.
CREATE FUNCTION outbox_map_headers(source_table regclass, header_columns text[]) RETURNS jsonb
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mapped jsonb := '{}';
  element text;
  name text;
  header text;
BEGIN
  FOREACH element IN ARRAY header_columns LOOP
    name := CASE WHEN outbox_home.outbox_column_type(source_table, element) IS NULL THEN split_part(element, ':', 1) ELSE element END;
    header := coalesce(nullif(substr(element, length(name) + 2), ''), name);
    IF outbox_home.outbox_column_type(source_table, name) IS NULL THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source_table, format('it has no column "%s"', name), 'Give header_columns as ''{column, column:header}'', with names as in the catalog.');
    ELSIF header ~ '^(id|eventId|eventType|createdAt)$|^__(debezium|connect|outbox)' THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source_table, format('the header name "%s" is reserved', header), 'The relay sets id, eventId and eventType itself. Leave it out, or write column:header.');
    END IF;
    mapped := mapped || jsonb_build_object(header, name);
  END LOOP;
  RETURN mapped;
END
$function$;

COMMENT ON FUNCTION outbox_map_headers(regclass, text[]) IS 'Private: part of outbox_adopt.';

-- Checks the argument order_by of outbox_adopt, which is a comma-separated list of column names, each with an optional ASC
-- or DESC. Returns it as an ORDER BY list in which the names are quoted where necessary. Raises an error if a column does
-- not exist. outbox_map_adoption calls this function.
CREATE FUNCTION outbox_adoption_order(source regclass, order_by text) RETURNS text
LANGUAGE plpgsql STABLE STRICT
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  term text;
  name text;
  terms text[];
BEGIN
  FOREACH term IN ARRAY regexp_split_to_array(btrim(order_by), '\s*,\s*') LOOP
    SELECT attname INTO name FROM pg_attribute, regexp_replace(term, '\s+(asc|desc)$', '', 'i') AS given
    WHERE attrelid = source AND attnum > 0 AND (given IN (attname, '"' || replace(attname, '"', '""') || '"') OR lower(given) = attname)
    ORDER BY given = attname DESC LIMIT 1;
    IF NOT FOUND THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source, format('it has no column "%s" to order by', term), 'Give column names with commas between them, such as order_by => ''created_at, id''.');
    END IF;
    terms := terms || (quote_ident(name) || CASE WHEN term ~* '\sdesc$' THEN ' DESC' ELSE '' END);
  END LOOP;
  RETURN array_to_string(terms, ', ');
END
$function$;

COMMENT ON FUNCTION outbox_adoption_order(regclass, text) IS 'Private: checks and normalizes the argument order_by.';

-- Checks the argument "waiting" of outbox_adopt, which is the SQL condition that selects the rows to send. Returns the
-- adoption with the normalized condition in adoption.waiting, and with the columns that the condition reads in
-- adoption.waiting_columns. outbox_map_adoption calls this function.
--
-- The trigger that forwards the table's inserts to the outbox evaluates the condition, so the condition must be immutable
-- and read only one row. PostgreSQL requires the same of the predicate of a partial index. The function therefore lets
-- PostgreSQL check the condition:
--
-- 1. It creates an empty copy of the table, and a partial index on the copy with the condition as its predicate.
-- 2. It reads the predicate back as the normalized condition. PostgreSQL prints the predicate in a form that does not
--    depend on the settings of the caller's session.
-- 3. It raises and catches the private SQLSTATE OB001, which rolls back the copy and its index.
CREATE FUNCTION outbox_adoption_condition(INOUT adoption outbox_adoptions, waiting text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET DateStyle = ISO
AS $function$
DECLARE
  scratch CONSTANT text := $name$outbox_home.outbox_adoption_scratch$name$;
BEGIN
  -- An index predicate is immutable and reads only its row, and PostgreSQL prints it independently of the session.
  EXECUTE format('CREATE TABLE %s (LIKE %s)', scratch, adoption.source_table);
  EXECUTE format(E'CREATE INDEX ON %s ((1)) WHERE (%s\n)', scratch, waiting);
  SELECT coalesce(pg_get_expr(indpred, indrelid), 'true'), ARRAY(
    SELECT DISTINCT attname::text FROM pg_depend JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid
    WHERE classid = 'pg_class'::regclass AND objid = indexrelid AND refobjid = indrelid)
  INTO STRICT adoption.waiting, adoption.waiting_columns FROM pg_index WHERE indrelid = scratch::regclass;
  RAISE SQLSTATE 'OB001';
EXCEPTION
  WHEN SQLSTATE 'OB001' THEN
    RETURN;
  WHEN syntax_error_or_access_rule_violation OR data_exception OR feature_not_supported OR too_many_rows THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      adoption.source_table, format('the condition %s is invalid: %s', waiting, replace(SQLERRM, 'index predicate', 'it')),
      CASE WHEN waiting = adoption.waiting THEN 'The table has changed, so give the condition again, in the form waiting => $$state = ''pending''$$.'
      ELSE 'Give a condition on the columns of one row, such as waiting => $$state = ''pending''$$. It is evaluated when the row is written, so it cannot use now() or subqueries.' END);
END
$function$;

COMMENT ON FUNCTION outbox_adoption_condition(outbox_adoptions, text) IS
  'Private: checks and normalizes the argument waiting.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the reason why the marker of an adopted table (see outbox_adopt) cannot safely be set, or NULL if there is no
-- such reason. The marker is the column in which the table records that a row is published. To "mark" a row is to set this
-- column. An adopted table has a trigger that forwards each new row to the outbox. If the adoption uses the marker, a
-- second trigger marks every inserted row.
--
-- outbox_plan_adoption calls this function to decide whether to use the marker. outbox_adoption_fault and
-- outbox_check_adoptions call it to report an obstacle that has appeared after the table was adopted.
--
-- The function looks for two kinds of obstacle:
-- - Setting the marker could fail or have side effects. That is the case if the column is generated or has a domain type,
--   or if a constraint, unique index, policy, trigger or generated column uses the column.
-- - A row could be marked although it was not forwarded. That is the case if the table is partitioned by the marker, or by
--   a column that is not mapped to a field of the event. Suppose that an UPDATE changes such a column, so that the row
--   belongs in another partition. PostgreSQL moves the row by inserting it into that partition, so the second trigger marks
--   the row. The first trigger, however, treats the move as an update and not as a new row, and does not forward the row.
CREATE FUNCTION outbox_marker_obstacle(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH marker AS (
    SELECT * FROM pg_attribute
    WHERE attrelid = ANY (outbox_home.outbox_adoption_tables(adoption.source_table)) AND attname = adoption.columns ->> 'published_at')
  SELECT reason FROM marker, LATERAL (
    SELECT format('column "%s" is generated, or has a domain type', attname)
    FROM pg_type WHERE oid = atttypid AND (attgenerated <> '' OR typtype = 'd')
    UNION ALL
    SELECT format('constraint "%s" depends on column "%s"', conname, attname)
    FROM pg_constraint WHERE contype <> 'n' AND (conrelid = attrelid AND attnum = ANY (conkey) OR confrelid = attrelid AND attnum = ANY (confkey))
    UNION ALL
    SELECT format('unique index %s contains column "%s"', indexrelid::regclass, attname)
    FROM pg_index WHERE indrelid = attrelid AND indisunique AND attnum = ANY (indkey[0:indnkeyatts - 1])
    UNION ALL
    SELECT format('a policy, a trigger or a generated column depends on column "%s"', attname)
    FROM pg_depend WHERE refclassid = 'pg_class'::regclass AND refobjid = attrelid AND refobjsubid = attnum
      AND (classid IN ('pg_policy'::regclass, 'pg_trigger'::regclass) OR classid = 'pg_class'::regclass AND objsubid > 0
           OR classid = 'pg_attrdef'::regclass AND deptype = 'n')
    UNION ALL
    SELECT format('trigger "%s" uses column "%s"', tgname, attname)
    FROM pg_trigger JOIN pg_proc ON pg_proc.oid = tgfoid
    WHERE tgrelid = attrelid AND NOT tgisinternal AND tgname NOT IN ('outbox_forward', 'outbox_forward_mark')
      AND outbox_home.outbox_adoption_mentions(prosrc, attname::text)
    UNION ALL
    -- A row that moves to another partition is inserted there, and would be marked without being forwarded.
    SELECT format('it is partitioned by column "%s"', key.attname)
    FROM pg_depend JOIN pg_attribute AS key ON key.attrelid = objid AND key.attnum = objsubid
    WHERE classid = 'pg_class'::regclass AND objid = marker.attrelid AND refobjid = objid AND deptype = 'i'
      AND NOT EXISTS (SELECT FROM jsonb_each_text(adoption.columns - 'published_at') WHERE value = key.attname)
  ) AS obstacle (reason) LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_marker_obstacle(outbox_adoptions) IS
  'Private: why setting the marker of an adopted table could fail or mislead. NULL if nothing does.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the headers of the event for a row of an adopted table (see outbox_adopt). outbox_queue_rows calls it for the
-- existing rows, and the trigger on the adopted table calls it for new rows. The function merges two sets of headers:
--
-- - "stored" is the JSON text in the row's own headers column, and may be NULL or empty. The stored headers id, eventId,
--   eventType and createdAt are dropped, because the relay sets these itself.
-- - "added" contains the headers that the adoption adds, for example from other columns of the row. An added header
--   replaces a stored header with the same name.
CREATE FUNCTION outbox_merge_headers(stored text, added jsonb) RETURNS jsonb
LANGUAGE plpgsql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(nullif(nullif(stored, ''), 'null'), '{}')::jsonb - '{id, eventId, eventType, createdAt}'::text[] || added;
END
$function$;

COMMENT ON FUNCTION outbox_merge_headers(text, jsonb) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Makes one attempt to lock a table against writers, and returns whether it got the lock. outbox_adopt calls this function
-- in a loop while it adopts an application's table, that is, while it sets up a trigger that forwards the table's inserts
-- to an outbox. outbox_end_adoption and outbox_await_writers call this function too.
--
-- 1. The function takes a SHARE UPDATE EXCLUSIVE lock. That lock blocks no writer, and makes PostgreSQL cancel an
--    autovacuum of the table.
-- 2. The function requests a second lock, whose lock mode is the argument "mode". Writers have to wait behind this pending
--    request, so the function gives up after max_pause.
-- 3. If either lock request fails, the function sleeps for twice max_pause, so that the writers that had to wait can catch
--    up. It then returns false.
--
-- If a lock request fails after the deadline has passed, the function raises an error instead of taking step 3. The error
-- names the processes that hold conflicting locks. Only outbox_end_adoption passes the mode ACCESS EXCLUSIVE, so the error
-- for that mode says that the adoption cannot be ended.
CREATE FUNCTION outbox_pause_writers(source_table regclass, max_pause interval, deadline timestamptz, mode text DEFAULT 'SHARE ROW EXCLUSIVE')
RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  reason text;
BEGIN
  EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', source_table);
  PERFORM set_config('lock_timeout', greatest(1, ceil(1000 * extract(epoch FROM max_pause)))::text, true);
  EXECUTE format('LOCK TABLE %s IN %s MODE', source_table, mode);
  RETURN true;
EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
  IF clock_timestamp() > deadline THEN
    reason := format('other transactions have kept it locked (process %s)', (
      SELECT string_agg(DISTINCT coalesce(pid::text, 'of a prepared transaction'), ', ') FROM pg_locks
      WHERE relation = source_table AND granted AND pid IS DISTINCT FROM pg_backend_pid()
        AND (outbox_pause_writers.mode = 'ACCESS EXCLUSIVE' OR pg_locks.mode NOT IN ('AccessShareLock', 'RowShareLock'))));
    IF mode = 'ACCESS EXCLUSIVE' THEN
      RAISE EXCEPTION USING ERRCODE = 'lock_not_available', HINT = 'Try again when they have ended.',
        MESSAGE = format('Cannot end the adoption of %s: %s. Nothing was changed.', source_table, reason);
    END IF;
    PERFORM outbox_home.outbox_refuse_adoption(source_table, reason, 'Try again when they have ended, or let writers wait longer with max_pause => ''2s''.');
  END IF;
  PERFORM pg_sleep_for(max_pause + max_pause);
  RETURN false;
END
$function$;

COMMENT ON FUNCTION outbox_pause_writers(regclass, interval, timestamp with time zone, text) IS
  'Private: one attempt to lock an adopted table. After a failure, it lets the writers catch up.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks the arguments of outbox_adopt, and returns the adoption with its plan filled in. This function changes nothing in
-- the database.
--
-- outbox_adopt makes a trigger forward the inserts of an existing table to an outbox. An operator can call outbox_adopt
-- again for the same table, to resume or repair the adoption, or to change the mapping from the table's columns to the
-- fields of an event. The variable "stored" holds the settings that an earlier call has saved.
--
-- These terms are used below:
-- - The previous relay is the program that published the table before the adoption. A row is "waiting" if that relay would
--   send it. The operator can give an SQL condition for the waiting rows, which is stored in adoption.waiting.
-- - The marker is the column in which the table records that a row is published. A row is "unmarked" if its marker is not
--   set.
-- - The list is the table outbox_adoption_rows. It holds the IDs of rows that count as forwarded.
-- - adoption.backlog says where the existing unsent events are: in the "table" or in a "slot". It is "none" if no existing
--   row is to be sent.
-- - adoption.tracking says how forwarded rows are recognized: by their "marker", or by the "list". It is "none" if they
--   cannot be recognized.
-- - A gap (has_gap) means that the trigger was missing or disabled for a while, or that the table was replaced.
-- - An open question is a doubt about the table that the operator has to resolve, usually by giving outbox_adopt a further
--   argument.
--
-- The function takes these steps:
-- 1. It sets adoption.state. A state of NULL tells outbox_adopt to start from the beginning, and to examine the existing
--    rows for unsent events. A new adoption has the state NULL. An earlier adoption is reset to NULL if its rows have to be
--    examined again, for example after a gap.
-- 2. It chooses the tracking.
-- 3. It decides which waiting rows are to be treated as already sent, and stores an SQL condition for those rows in
--    adoption.presumed_sent. outbox_adopt later adds them to the list without sending them. For example, if the tracking is
--    "list" and no existing row is to be sent, the condition matches every row.
-- 4. It collects all open questions, and refuses the adoption with one error if there are any. Most questions come from the
--    function outbox_adoption_findings. A call that only changes the mapping must not fail because of a question that was
--    already open before that call. Such a call therefore ignores the results of outbox_adoption_findings. If the
--    adoption has finished, there are two exceptions: "bypass" (rows can be inserted without firing the trigger) and
--    "waiting-index" (forwarded rows would stay in a unique index that is meant for unsent rows).
-- 5. It changes the backlog of a new adoption from "none" to "table" if the table has no unsent row. The change sends
--    nothing, but helps a later repair. Suppose that the repair finds an unmarked row. With the backlog "none", that could
--    be an old row that the adoption skipped on purpose. With the backlog "table", no row was skipped, so the trigger must
--    have missed the row. The function makes this change only if the tracking is "marker", and no other column seems to
--    decide which rows are waiting.
CREATE FUNCTION outbox_plan_adoption(INOUT adoption outbox_adoptions, slot text, publication text, send_unpublished boolean)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  stored CONSTANT outbox_home.outbox_adoptions := outbox_home.outbox_adoption_of(source);
  marker CONSTANT text := adoption.columns ->> 'published_at';
  is_tracked CONSTANT boolean := stored.tracking = 'list' OR stored.tracking = 'marker' AND stored.backlog = 'table' AND marker IS NOT NULL;
  has_gap CONSTANT boolean := stored.id IS NOT NULL AND (stored.source_table <> source OR NOT outbox_home.outbox_adoption_has_triggers(stored));
  is_new_condition CONSTANT boolean := adoption.waiting IS NOT NULL AND stored.waiting IS NULL;
  obstacle text;
  rows record;
  questions record;
BEGIN
  PERFORM outbox_home.outbox_check_one_table(adoption);
  adoption.has_gap := has_gap OR stored.has_gap;
  -- From here on, a state of NULL means that existing rows are examined.
  IF stored.state = 'draining' AND adoption.waiting IS DISTINCT FROM stored.waiting AND NOT has_gap THEN
    PERFORM outbox_home.outbox_refuse_adoption(source, 'its waiting rows have already been selected', 'Finish the adoption without waiting, or end it first.');
  ELSIF stored.state <> 'done' THEN
    adoption.state := CASE WHEN stored.state = 'draining' AND NOT has_gap THEN 'draining' END;
    adoption.backlog := CASE WHEN NOT send_unpublished AND stored.backlog = 'table' THEN 'none' ELSE stored.backlog END;
  ELSIF stored.id IS NULL OR has_gap OR is_new_condition AND NOT is_tracked THEN
    IF NOT is_tracked AND send_unpublished IS NULL AND slot IS NULL AND NOT (has_gap AND is_new_condition) THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source, CASE WHEN has_gap THEN 'its trigger was removed or disabled, and nothing shows which rows were inserted since'
                     ELSE 'nothing shows which of its waiting rows have been forwarded' END,
        'Give send_unpublished => true to send all waiting rows, including old ones, or send_unpublished => false to send none.'
        || CASE WHEN has_gap THEN ' To send only new rows, give a condition such as waiting => $$created_at >= ''<time>''$$.' ELSE '' END);
    END IF;
    SELECT NULL, slot, publication INTO adoption.state, adoption.slot_name, adoption.publication_name;
    adoption := outbox_home.outbox_plan_backlog(adoption, coalesce(send_unpublished, CASE WHEN is_tracked THEN true END));
  ELSE
    adoption.backlog := CASE WHEN is_tracked OR stored.backlog = 'slot' THEN stored.backlog ELSE 'none' END;
    IF is_new_condition OR adoption.send_updates AND stored.tracking <> 'list'
       OR (outbox_home.outbox_adoption_fault(stored)).code = 'adoption_nothing_waiting'
       OR is_tracked AND send_unpublished IS NOT NULL AND (outbox_home.outbox_count_unsent(adoption)).unsent > 0
       OR is_tracked AND EXISTS (SELECT FROM outbox_home.outbox_adoption_held WHERE adoption_id = stored.id OFFSET 250)
    THEN
      SELECT NULL, NULL, CASE WHEN is_tracked AND send_unpublished IS NOT FALSE THEN 'table' ELSE 'none' END
      INTO adoption.state, adoption.slot_name, adoption.backlog;
    END IF;
  END IF;

  IF stored.tracking = 'list' OR adoption.waiting IS NOT NULL OR adoption.send_updates AND adoption.state IS NULL THEN
    adoption.tracking := 'list';
  ELSIF marker IS NULL THEN
    adoption.tracking := CASE adoption.backlog WHEN 'table' THEN 'list' ELSE 'none' END;
  ELSE
    adoption.tracking := 'marker';
    obstacle := coalesce(
      outbox_home.outbox_marker_obstacle(adoption),
      (SELECT format('unique index %s depends on it', index) FROM outbox_home.outbox_adoption_unique_keys(adoption) WHERE uses_marker AND NOT needs_unmarked LIMIT 1));
    IF obstacle IS NOT NULL THEN
      adoption := outbox_home.outbox_adoption_unmarked(adoption, obstacle);
    END IF;
  END IF;
  IF adoption.tracking = 'list' AND adoption.backlog = 'none' THEN
    SELECT 'table', 'true' INTO adoption.backlog, adoption.presumed_sent;
  ELSIF is_new_condition AND stored.state = 'done' AND marker IS NOT NULL THEN
    adoption.presumed_sent := format('NOT (%s)', (outbox_home.outbox_template_marker(adoption)).unpublished);
  END IF;

  -- A change of the mapping must not fail for a question that was open before.
  SELECT string_agg(problem, '; ') AS problem, string_agg(hint, ' ') AS hint, bool_or(rule = 'waiting') AS has_state INTO questions
  FROM outbox_home.outbox_adoption_findings(adoption, adoption.state IS NULL)
  WHERE CASE WHEN adoption.state IS NOT NULL THEN rule IN ('bypass', 'waiting-index') AND adoption.state = 'done'
             ELSE rule NOT IN ('waiting', 'order') OR adoption.presumed_sent IS DISTINCT FROM 'true' END;
  IF stored.id IS NULL AND adoption.backlog = 'table' AND send_unpublished IS NULL AND adoption.waiting IS NULL AND questions.has_state IS NOT TRUE THEN
    rows := outbox_home.outbox_count_unsent(adoption);
    IF rows.unsent > 0 AND rows.unsent = rows.total THEN
      questions.problem := concat_ws('; ', questions.problem, 'none of its rows is marked as published, so they could be history or a backlog');
      questions.hint := concat_ws(' ', questions.hint,
        'Give send_unpublished => true to send them all, or send_unpublished => false to send none.',
        CASE WHEN marker IS NULL THEN 'If a column marks published rows, give columns => ''{"published_at": "<column>"}''.' END);
    END IF;
  END IF;
  IF adoption.send_updates IS NULL AND EXISTS (SELECT FROM outbox_home.outbox_adoption_held WHERE adoption_id = stored.id AND is_update) THEN
    questions.problem := concat_ws('; ', questions.problem, 'updates have changed events that were already forwarded');
    questions.hint := concat_ws(' ', questions.hint, 'Give send_updates => true to send updates, or send_updates => false to ignore them.');
  END IF;
  IF questions.problem IS NOT NULL THEN
    PERFORM outbox_home.outbox_refuse_adoption(source, questions.problem, questions.hint);
  END IF;

  -- If nothing is skipped, the marker will show every row that the trigger misses.
  IF stored.id IS NULL AND adoption.backlog = 'none' AND adoption.tracking = 'marker'
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_adoption_state_columns(adoption, true)) THEN
    adoption.backlog := 'table';
    adoption.backlog := CASE WHEN (outbox_home.outbox_count_unsent(adoption)).unsent = 0 THEN 'table' ELSE 'none' END;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_plan_adoption(outbox_adoptions, text, text, boolean) IS
  'Private: decides which rows are sent and how forwarded rows are tracked, or refuses with every open question.';

-- Decides where the events are that the previous relay has not published. The previous relay is the program that published
-- the table before the adoption. outbox_plan_adoption calls this function, which returns its decision in the adoption's
-- fields backlog, slot_name and publication_name. If the answer is unclear, and a wrong guess could skip an event or send a
-- published event again, the function raises an error.
--
-- If the caller of outbox_adopt has named no slot, the backlog is "table", or "none" if send_unpublished is false. If the
-- caller has named a slot, the backlog is "slot", and the function checks that this slot can be read. An adoption that
-- takes over a slot does not send updates of rows. That matches the behavior of Debezium's outbox transform, EventRouter,
-- which ignores updates.
CREATE FUNCTION outbox_plan_backlog(INOUT adoption outbox_adoptions, send_unpublished boolean)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  publications CONSTANT text[] := ARRAY(
    SELECT DISTINCT pubname FROM pg_publication_tables JOIN pg_publication USING (pubname)
    JOIN pg_namespace AS home ON nspname = schemaname JOIN pg_class AS class ON relnamespace = home.oid AND relname = tablename
    WHERE pubinsert AND coalesce(pg_partition_root(class.oid), class.oid::regclass) = source);
  slots CONSTANT text[] := ARRAY(
    SELECT slot_name FROM pg_replication_slots WHERE database = current_database()
      AND slot_name NOT IN (SELECT known.slot_name FROM outbox_home.outbox_slots AS known WHERE relay_cluster IS NOT NULL));
  slot record;
BEGIN
  IF adoption.slot_name IS NULL THEN
    IF send_unpublished IS NULL AND adoption.waiting IS NULL AND slots <> '{}' AND (publications <> '{}' OR EXISTS (
      SELECT FROM pg_replication_slots WHERE database = current_database() AND plugin <> 'pgoutput'))
    THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source, format('a replication slot (%s) may hold events of it that are not delivered yet', array_to_string(slots, ', ')),
        format('If a CDC connector relays the table, stop it and give its slot, such as slot_name => %L. Otherwise give send_unpublished => true.', slots[1]));
    END IF;
    adoption.backlog := CASE WHEN NOT send_unpublished THEN 'none' ELSE 'table' END;
    RETURN;
  END IF;

  SELECT * INTO slot FROM pg_replication_slots WHERE slot_name = adoption.slot_name AND database = current_database();
  adoption.backlog := 'slot';
  adoption.publication_name := coalesce(adoption.publication_name, CASE cardinality(publications) WHEN 1 THEN publications[1] END);
  adoption.send_updates := coalesce(adoption.send_updates, false); -- EventRouter ignores updates too
  IF send_unpublished IS NOT NULL OR adoption.waiting IS NOT NULL OR adoption.send_updates THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, 'slot_name was given together with send_unpublished, waiting or send_updates', 'The slot determines which events are unpublished. Omit the other argument.');
  ELSIF NOT FOUND THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('slot "%s" does not exist in database %I', adoption.slot_name, current_database()),
      format('Give the previous connector''s slot.name. Candidates: %s.', coalesce(nullif(array_to_string(slots, ', '), ''), 'none')));
  ELSIF slot.plugin <> 'pgoutput' OR slot.temporary OR slot.wal_status = 'lost' THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('slot "%s" is invalidated or temporary, or does not use the plugin pgoutput', slot.slot_name),
      'Follow "Without taking over the slot" in docs/guides/migrating-from-debezium.md.');
  ELSIF slot.active THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('slot "%s" is being read by process %s', slot.slot_name, slot.active_pid),
      'Stop its connector first, and keep the slot. Pausing a connector does not release it.');
  ELSIF (adoption.publication_name = ANY (publications)) IS NOT TRUE THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('expected one publication with its inserts, found %s', publications),
      format('Give the previous connector''s publication.name, such as publication_name => %L.', coalesce(publications[1], '<name>')));
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_plan_backlog(outbox_adoptions, boolean) IS
  'Private: decides where the events are that the previous relay has not published.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Queues the backlog of a table that outbox_adopt is adopting, and returns the number of queued events. Before the
-- adoption, another program published the table's rows. That program is called the previous relay, and the "backlog"
-- consists of the events that it has not published. The queue is the table outbox_adoption_queue, from which outbox_adopt
-- later moves the events to the outbox.
--
-- 1. The function queues the rows in outbox_adoption_held. These are rows of the adopted table that the trigger of an
--    earlier adoption could not forward to the outbox.
-- 2. It queues the unpublished events, which it reads either from the adopted table or from the previous relay's slot.
-- 3. If the events come from a slot, it also makes the outbox use that slot (see outbox_take_slot below).
--
-- outbox_adoption_step calls this function. outbox_try_adoption also calls it, in a trial run that is rolled back.
CREATE FUNCTION outbox_queue_backlog(adoption outbox_adoptions) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  queued bigint := outbox_home.outbox_queue_held(adoption);
BEGIN
  queued := queued + outbox_home.outbox_queue_rows(
    adoption, outbox_home.outbox_template_backlog(adoption),
    CASE adoption.backlog WHEN 'slot' THEN 'Let the previous connector deliver that event, then stop it again.'
                          ELSE 'Correct the row or the mapping, or mark the row as published.' END);
  IF adoption.backlog = 'slot' THEN
    PERFORM outbox_home.outbox_take_slot(adoption);
  END IF;
  RETURN queued;
END
$function$;

COMMENT ON FUNCTION outbox_queue_backlog(outbox_adoptions) IS 'Private: part of outbox_adopt.';

-- Returns the SQL text with which outbox_queue_backlog selects the unpublished events in their order. The text is the part
-- of a query after FROM, and gives each row the alias "new". It reads either the previous relay's slot or the adopted
-- table. When it reads the table, it leaves out the rows whose events are already in outbox_adoption_queue.
CREATE FUNCTION outbox_template_backlog(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE adoption.backlog
    WHEN 'slot' THEN format(
      '%s(%L::text, %L::text, NULL::pg_lsn, current_user, %L::oid[]) WITH ORDINALITY AS change, LATERAL (SELECT %s) AS new
       WHERE change.table_oid IS NOT NULL ORDER BY change.ordinality',
      $name$outbox_home.outbox_read_slot$name$, adoption.slot_name, adoption.publication_name,
      outbox_home.outbox_adoption_tables(adoption.source_table),
      (SELECT string_agg(format('(change.column_texts ->> %1$L)::%2$s AS %1$I', attname, format_type(atttypid, atttypmod)), ', ')
       FROM pg_attribute WHERE attrelid = adoption.source_table AND attnum > 0 AND NOT attisdropped))
    ELSE format(
      '(SELECT * FROM %s AS new WHERE %s AND NOT EXISTS (
          SELECT FROM %s AS queued WHERE queued.adoption_id = %L
            AND coalesce(queued.headers ->> ''__outbox.id'', queued.event_id::text) = new.%I::text)
        ORDER BY %s) AS new',
      adoption.source_table, outbox_home.outbox_template_unsent(adoption),
      $name$outbox_home.outbox_adoption_queue$name$, adoption.id, adoption.columns ->> 'id',
      outbox_home.outbox_template_backlog_order(adoption)) END
$function$;

COMMENT ON FUNCTION outbox_template_backlog(outbox_adoptions) IS 'Private: part of outbox_adopt.';

-- Makes the outbox use the previous relay's slot and publication, and adds the outbox and outbox_heartbeat to that
-- publication. The function does nothing if the outbox is sharded, is read by a polling relay, or already uses another
-- slot.
CREATE FUNCTION outbox_take_slot(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(adoption.outbox_table);
  published regclass;
  added regclass[];
BEGIN
  IF entry.shards > 1 OR entry.relay IN ('polling', 'switching') OR entry.slot_name <> adoption.slot_name AND (
    entry.relay = 'cdc' OR EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = entry.slot_name AND database = current_database()))
  THEN
    RETURN;
  END IF;
  FOREACH published IN ARRAY ARRAY[adoption.outbox_table, $name$outbox_home.outbox_heartbeat$name$::regclass] LOOP
    IF NOT outbox_home.outbox_is_published(published, adoption.publication_name) THEN
      EXECUTE format('ALTER PUBLICATION %I ADD TABLE %s', adoption.publication_name, published);
      added := added || published;
    END IF;
  END LOOP;
  PERFORM outbox_home.outbox_await_writers(added);
  PERFORM outbox_home.outbox_create(nspname::text, relname::text, adoption.slot_name, adoption.publication_name, 1)
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = adoption.outbox_table;
  UPDATE outbox_home.outbox_registry SET adopted_publication = adoption.publication_name WHERE outbox_table = adoption.outbox_table;
  PERFORM outbox_home.outbox_use_slots(adoption.outbox_table);
END
$function$;

COMMENT ON FUNCTION outbox_take_slot(outbox_adoptions) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Queues the events for the rows that an adopted table's trigger could not forward, and returns the number of queued
-- events. An adopted table is an application's own table whose inserts a trigger forwards to an outbox. The procedure
-- outbox_adopt sets up the adoption, and calls this function through outbox_queue_backlog and outbox_adoption_step. Until
-- the adoption has finished, its events are queued in the table outbox_adoption_queue.
--
-- If the trigger cannot forward a row, it stores a JSON copy of the row in outbox_adoption_held. That happens in two cases:
-- - An inserted row does not fit the mapping from the table's columns to the fields of an event, for example because a
--   column was renamed. The table's columns may change again before this function runs. Such a change affects the row in
--   the adopted table, but not the JSON copy. This function therefore reads the row from the adopted table, and uses the
--   copy only if the row has been deleted.
-- - An updated row describes a different event than before, or does not fit the mapping. The operator decides whether
--   updates are sent, with the argument send_updates of outbox_adopt. If send_updates is true, this function queues the
--   updated row as a new event. If send_updates is false, the function only deletes the copy. If send_updates is NULL, the
--   operator has not decided yet, and the update stays held in outbox_adoption_held.
CREATE FUNCTION outbox_queue_held(adoption outbox_adoptions) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  queued bigint := 0;
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id) THEN
    -- An inserted row that still exists is read from the table, which follows every change of its columns.
    queued := outbox_home.outbox_queue_rows(
      adoption,
      format(
        '(SELECT new.*, held.is_update AS outbox_is_update
          FROM %1$s AS held CROSS JOIN json_populate_record(NULL::%2$s, held.source_row) AS saved
          LEFT JOIN %2$s AS stored ON stored.%3$I = saved.%3$I AND NOT held.is_update
          CROSS JOIN LATERAL (SELECT (CASE WHEN stored.%3$I IS NULL THEN saved ELSE stored END).* OFFSET 0) AS new
          WHERE held.adoption_id = %4$L AND (NOT held.is_update OR %5$L::boolean) AND (SELECT %6$s FROM (SELECT new.*) AS new)
          ORDER BY held.held_order) AS new',
        $name$outbox_home.outbox_adoption_held$name$, adoption.source_table, adoption.columns ->> 'id', adoption.id, adoption.send_updates,
        CASE WHEN adoption.waiting IS NULL THEN 'true' ELSE outbox_home.outbox_template_waiting(adoption) END),
      'Correct the mapping or the row. A deleted row is in the table outbox_adoption_held.', 'new.outbox_is_update');
    -- An update stays held until send_updates says what it means.
    DELETE FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id AND (NOT is_update OR adoption.send_updates IS NOT NULL);
  END IF;
  RETURN queued;
END
$function$;

COMMENT ON FUNCTION outbox_queue_held(outbox_adoptions) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Converts existing rows of an adopted table (see outbox_adopt) to events, and adds the events to outbox_adoption_queue.
-- Returns the number of rows that it has read. outbox_queue_backlog, outbox_queue_held and outbox_try_adoption call it.
--
-- outbox_adoption_queue holds the table's events until outbox_adopt moves them to the outbox, sorted by queue_order. While
-- outbox_adopt runs, the trigger on the adopted table adds the events of new inserts to the same queue. The existing rows
-- have to be sent before those new events, so this function gives its events a negative queue_order. An event that is
-- already in the queue is not queued a second time.
--
-- - "source" is the part of a query after FROM. It selects the rows in the order in which they are to be sent, and gives
--   them the alias "new".
-- - "hint" is advice for the operator. If a row cannot be converted to a valid event, for example because its payload is
--   not JSON, the function refuses the adoption with an error that has this hint.
-- - "is_update" is an SQL condition. It is true for a row that stems from an UPDATE of the adopted table instead of an
--   INSERT. The event of such a row gets a new UUID as its ID, instead of one that is based on the row's ID.
CREATE FUNCTION outbox_queue_rows(adoption outbox_adoptions, source text, hint text, is_update text DEFAULT 'false') RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
DECLARE
  last CONSTANT bigint := (
    SELECT coalesce(max(queue_order), -4611686018427387904) FROM outbox_home.outbox_adoption_queue WHERE adoption_id = adoption.id AND queue_order < 0);
  queued bigint := 0;
  event record;
  source_id text;
  rule text;
  field text;
BEGIN
  FOR event IN EXECUTE format('SELECT %s FROM %s', outbox_home.outbox_template_mapping(adoption, is_update), source) LOOP
    source_id := event.source_id;
    INSERT INTO outbox_home.outbox_adoption_queue (adoption_id, queue_order, event_id, aggregate_type, aggregate_id, event_type, payload, headers)
    VALUES (adoption.id, last + queued + 1, event.id, event.aggregate_type, event.aggregate_id, event.event_type, event.payload::jsonb,
            outbox_home.outbox_merge_headers(event.stored_headers, event.added_headers))
    ON CONFLICT (adoption_id, event_id) DO NOTHING;
    queued := queued + 1;
  END LOOP;
  RETURN queued;
EXCEPTION WHEN data_exception OR not_null_violation OR check_violation THEN
  IF queued = 0 AND source_id IS NULL AND SQLSTATE LIKE '22%' THEN
    RAISE;
  END IF;
  GET STACKED DIAGNOSTICS rule = CONSTRAINT_NAME, field = COLUMN_NAME;
  PERFORM outbox_home.outbox_refuse_adoption(adoption.source_table, format('the row with ID %L %s', source_id, CASE
    WHEN rule <> '' THEN 'violates the rule ' || rule || ' (docs/reference/record-format.md#limits)'
    WHEN field <> '' THEN 'has no ' || field ELSE 'has a payload or headers that are not valid JSON' END), hint);
END
$function$;

COMMENT ON FUNCTION outbox_queue_rows(outbox_adoptions, text, text, text) IS
  'Private: queues the events of existing rows, ahead of those that the trigger queues.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the changes that a slot holds up to the LSN "upto": the inserts into "tables", and all transactional logical
-- decoding messages. The function only peeks at the changes, so the slot does not advance. outbox_adopt and outboxctl use
-- it to read undelivered events.
--
-- For an insert, the result has table_oid and column_texts, which maps each column's name to its value as text. For a
-- logical decoding message, the result has prefix and content.
--
-- "reader" is a role with the REPLICATION privilege. PostgreSQL decodes all the changes during the first FETCH from the
-- cursor, so the function switches to that role only until that FETCH has finished.
--
-- The function parses the output of pgoutput, in version 1 of the logical replication protocol. The first byte of a
-- protocol message gives its type: B is the beginning of a transaction, R describes a table, I is an insert, and M is a
-- logical decoding message. The comment on each WHEN branch lists the fields of that type in their order. The ELSE branch
-- ignores the other types.
CREATE FUNCTION outbox_read_slot(slot text, publication text, upto pg_lsn, reader name, tables oid[])
RETURNS TABLE(change_lsn pg_lsn, committed_at timestamptz, table_oid oid, column_texts jsonb, prefix text, content bytea)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET client_encoding = 'UTF8'
AS $function$
DECLARE
  callers_role CONSTANT name := current_user;
  changes NO SCROLL CURSOR FOR
    SELECT lsn, data FROM pg_logical_slot_peek_binary_changes(
      slot::name, upto, NULL, 'proto_version', '1', 'publication_names', quote_ident(publication), 'messages', 'true');
  columns_of jsonb := '{}'; -- column names by table OID
  columns text[];
  message bytea;
  rest bytea;
  size integer;
BEGIN
  -- The first FETCH decodes everything.
  EXECUTE format('SET LOCAL ROLE %I', reader);
  OPEN changes;
  FETCH changes INTO change_lsn, message;
  EXECUTE format('SET LOCAL ROLE %I', callers_role);

  WHILE message IS NOT NULL LOOP
    table_oid := NULL;
    prefix := NULL;
    content := NULL;
    CASE chr(get_byte(message, 0))
      WHEN 'B' THEN -- final LSN, commit time in microseconds since 2000
        committed_at := to_timestamp(946684800 + outbox_home.outbox_read_integer(message, 10, 8) / 1e6);
      WHEN 'R' THEN -- OID, schema, table, replica identity, column count; per column: flags, name, type, modifier
        rest := substr((outbox_home.outbox_read_string((outbox_home.outbox_read_string(substr(message, 6))).rest)).rest, 4);
        columns := '{}';
        WHILE rest <> '' LOOP
          SELECT substr(field.rest, 9), columns || field.value INTO rest, columns
          FROM outbox_home.outbox_read_string(substr(rest, 2)) AS field;
        END LOOP;
        columns_of := columns_of || jsonb_build_object(outbox_home.outbox_read_integer(message, 2, 4), columns);
      WHEN 'I' THEN -- OID, 'N', column count; per column: 'n' for NULL, or 't', length, text
        table_oid := outbox_home.outbox_read_integer(message, 2, 4);
        IF table_oid = ANY (tables) THEN
          columns := ARRAY(SELECT jsonb_array_elements_text(columns_of -> table_oid::text));
          rest := substr(message, 9);
          column_texts := '{}';
          FOR i IN 1 .. cardinality(columns) LOOP
            size := CASE chr(get_byte(rest, 0)) WHEN 't' THEN outbox_home.outbox_read_integer(rest, 2, 4) END;
            column_texts := column_texts || jsonb_build_object(columns[i], convert_from(substr(rest, 6, size), 'UTF8'));
            rest := substr(rest, coalesce(6 + size, 2));
          END LOOP;
          RETURN NEXT;
        END IF;
      WHEN 'M' THEN -- flags, LSN, prefix, length, content
        IF get_byte(message, 1) = 1 THEN
          SELECT field.value, substr(field.rest, 5) INTO prefix, content FROM outbox_home.outbox_read_string(substr(message, 11)) AS field;
          column_texts := NULL;
          RETURN NEXT;
        END IF;
      ELSE -- commit, type, origin, and changes other than inserts
    END CASE;
    FETCH changes INTO change_lsn, message;
  END LOOP;
  CLOSE changes;
END
$function$;

COMMENT ON FUNCTION outbox_read_slot(text, text, pg_lsn, name, oid[]) IS 'Private: part of outbox_adopt.';

-- Reads a big-endian integer from a pgoutput message, for outbox_read_slot. The integer has the length "bytes", and starts
-- at the byte "first", counted from 1. It is unsigned unless it has 8 bytes.
CREATE FUNCTION outbox_read_integer(data bytea, first integer, bytes integer) RETURNS bigint
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT ('x' || lpad(encode(substr(data, first, bytes), 'hex'), 16, '0'))::bit(64)::bigint
$function$;

COMMENT ON FUNCTION outbox_read_integer(bytea, integer, integer) IS 'Private: part of outbox_adopt.';

-- Reads a string that ends with a zero byte from the start of "rest", which is the unread part of a pgoutput message.
-- Returns the string as "value", and the bytes after the zero byte as "rest". outbox_read_slot calls it.
CREATE FUNCTION outbox_read_string(INOUT rest bytea, OUT value text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT substr(rest, terminator + 1), convert_from(substr(rest, 1, terminator - 1), 'UTF8')
  FROM position('\x00'::bytea IN rest) AS terminator
$function$;

COMMENT ON FUNCTION outbox_read_string(bytea) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Raises the error with which outbox_adopt and its helper functions refuse to adopt a table. The hint usually suggests
-- arguments for outbox_adopt. If the session belongs to outboxctl, which identifies itself in the setting outbox.caller,
-- these arguments are rewritten as command-line options.
CREATE FUNCTION outbox_refuse_adoption(source_table regclass, reason text, hint text) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  is_for_outboxctl CONSTANT boolean := current_setting('outbox.caller', true) = 'outboxctl';
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'object_not_in_prerequisite_state',
    HINT = CASE WHEN is_for_outboxctl THEN outbox_home.outbox_adoption_flags(hint) ELSE hint END,
    MESSAGE = format('Cannot adopt %s: %s. %s', source_table, reason, CASE
      WHEN EXISTS (SELECT FROM outbox_home.outbox_adoptions AS a WHERE a.source_table = $1 AND state <> 'done')
      THEN 'New events are queued until you adopt it again or end the adoption.'
      WHEN is_for_outboxctl THEN 'The table is unchanged.' ELSE 'Nothing was changed.' END);
END
$function$;

COMMENT ON FUNCTION outbox_refuse_adoption(regclass, text, text) IS 'Private: part of outbox_adopt.';

-- Rewrites each argument of outbox_adopt in the text of a hint as an option of outboxctl, for outbox_refuse_adoption. For
-- example, "send_updates => true" becomes "--adopt-arg send_updates=true". A value with special characters is quoted for a
-- shell.
CREATE FUNCTION outbox_adoption_flags(hint text) RETURNS text
LANGUAGE plpgsql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  argument text[];
BEGIN
  FOR argument IN SELECT regexp_matches(hint, $pattern$((\w+) => (?:'([^']*)'|\$\$([^$]*)\$\$|(\w+)))$pattern$, 'g') LOOP
    hint := replace(hint, argument[1], '--adopt-arg ' || CASE
      WHEN coalesce(argument[3], argument[4], argument[5]) ~ '^[\w.,-]+$' THEN argument[2] || '=' || coalesce(argument[3], argument[4], argument[5])
      WHEN argument[4] ~ '^[^"`\\!]*$' THEN format('"%s=%s"', argument[2], argument[4])
      ELSE format('''%s=%s''', argument[2], replace(coalesce(argument[3], argument[4]), '''', $text$'\''$text$)) END);
  END LOOP;
  RETURN hint;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_flags(text) IS
  'Private: writes the arguments in a hint as options of outboxctl, quoted for a shell.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Stores the settings of an adoption (see outbox_adopt), and creates the triggers on the adopted table.
-- outbox_adoption_step calls this function. outbox_adoption_trial also calls it, for a rehearsal that is rolled back.
--
-- 1. The function grants outbox_owner the privilege USAGE on the schemas of some column types. The reason is
--    adoption.waiting, the user's condition for the rows to send. That condition can name the type of a column, such as an
--    enum, and the trigger function evaluates the condition as outbox_owner.
-- 2. It stores the settings in outbox_adoptions, and generates the trigger function. A new trigger function gets the
--    owner of the table "outbox", and PUBLIC cannot execute it.
-- 3. If the table is partitioned, it grants the table's owner EXECUTE on the trigger function. The owner needs that
--    privilege to create a partition, because creating a partition also creates the partition's triggers.
-- 4. It creates the trigger outbox_forward, which forwards the table's inserts to the outbox. The trigger's argument names
--    the outbox. A polling relay that is configured with the adopted table's name looks up that argument to find the outbox
--    to read. The trigger has no column list and no WHEN clause, because either would prevent ALTER COLUMN TYPE on the
--    table.
-- 5. An adoption can "mark" each forwarded row, which means that it sets the column in which the table records that a row
--    is published. For such an adoption, the function also creates the trigger outbox_forward_mark.
--
-- If the table is later adopted again without marking, outbox_forward_mark stays and does nothing. The function does not
-- drop that trigger, because DROP TRIGGER would have to wait for the table's readers as well as its writers.
CREATE FUNCTION outbox_save_adoption(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  name CONSTANT text := 'outbox_forward_' || left(adoption.id::text, 8);
  qualified CONSTANT text := $name$outbox_home.$name$ || name;
  source CONSTANT regclass := adoption.source_table;
  class pg_class;
  schema regnamespace;
BEGIN
  SELECT * INTO STRICT class FROM pg_class WHERE oid = source;
  -- The trigger runs as outbox_owner, and its condition can name the type of a column, such as an enum.
  FOR schema IN
    SELECT DISTINCT typnamespace FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid
    WHERE attrelid = source AND attname = ANY (adoption.waiting_columns) AND NOT has_schema_privilege(outbox_home.outbox_role('owner'::text), typnamespace, 'USAGE')
  LOOP
    EXECUTE format('GRANT USAGE ON SCHEMA %s TO %I', schema, outbox_home.outbox_role('owner'::text));
  END LOOP;
  DELETE FROM outbox_home.outbox_adoptions WHERE id = adoption.id;
  INSERT INTO outbox_home.outbox_adoptions SELECT adoption.*;
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS %L',
    qualified, outbox_home.outbox_template_forwarder(adoption));
  EXECUTE format('COMMENT ON FUNCTION %s() IS %L', qualified, 'Private: generated by outbox_adopt.');
  IF (SELECT pg_get_userbyid(proowner) = current_user FROM pg_proc WHERE oid = (qualified || '()')::regprocedure) THEN
    EXECUTE format('REVOKE ALL ON FUNCTION %s() FROM PUBLIC', qualified);
    EXECUTE format('ALTER FUNCTION %s() OWNER TO %s', qualified,
                   (SELECT relowner::regrole FROM pg_class WHERE oid = $name$outbox_home.outbox$name$::regclass));
  END IF;
  IF class.relkind = 'p' THEN -- whoever creates a partition also creates its triggers
    EXECUTE format('GRANT EXECUTE ON FUNCTION %s() TO %s', qualified, class.relowner::regrole);
  END IF;

  -- The argument tells the polling relay which outbox to read. A column list or WHEN would prevent ALTER COLUMN TYPE.
  EXECUTE format(
    'CREATE OR REPLACE TRIGGER outbox_forward AFTER %2$s ON %1$s FOR EACH ROW EXECUTE FUNCTION %3$s(%4$L);
     ALTER TABLE %1$s ENABLE ALWAYS TRIGGER outbox_forward',
    source,
    concat_ws(' OR ', 'INSERT', CASE WHEN adoption.tracking = 'list' OR adoption.send_updates IS NULL THEN 'UPDATE' END,
              CASE WHEN adoption.tracking = 'list' OR class.relkind = 'p' THEN 'DELETE' END),
    qualified, adoption.outbox_table);
  -- Dropping a trigger would also wait for readers, so one that is no longer needed stays and does nothing.
  IF adoption.tracking = 'marker' THEN
    EXECUTE format(
      'CREATE OR REPLACE TRIGGER outbox_forward_mark BEFORE INSERT ON %1$s FOR EACH ROW EXECUTE FUNCTION %2$s();
       ALTER TABLE %1$s ENABLE ALWAYS TRIGGER outbox_forward_mark', source, qualified);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_save_adoption(outbox_adoptions) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the reason why our CDC connector must not read a slot yet, or NULL if it may. outbox_cdc_check calls this
-- function when the connector checks the database.
--
-- Our connector skips the rows of tables other than its outboxes, and then confirms their LSNs to the slot. Suppose that
-- the slot previously belonged to another relay, which published the rows of its own table. The slot can still hold
-- undelivered events from that table. Our connector would skip those events, and they would be lost. The table must
-- therefore be adopted first, with outbox_adopt. That procedure copies the undelivered events from the slot into a queue,
-- and then moves them from the queue to an outbox.
--
-- The function reports two cases:
-- - An adoption that uses the slot has started, but has not yet copied the slot's events into the queue.
-- - The publication contains a table that looks like another relay's outbox, and the slot is new to us. The slot is new if
--   our connector has never registered for it, and no adoption has taken it over with this publication.
CREATE FUNCTION outbox_takeover_problem(slot text, publication text) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source regclass := (SELECT source_table FROM outbox_home.outbox_adoptions WHERE slot_name = slot AND state = 'queueing' LIMIT 1);
BEGIN
  IF source IS NULL AND NOT EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_cluster IS NOT NULL)
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_registry WHERE slot_name = slot AND adopted_publication = publication) THEN
    source := (SELECT * FROM outbox_home.outbox_unadopted_tables(publication) LIMIT 1);
  END IF;
  RETURN CASE WHEN source IS NOT NULL THEN format(
    'slot "%s" may hold undelivered events of %s, which would be skipped. First run CALL %s(%2$L, slot_name => %1$L) (docs/guides/migrating-from-debezium.md)',
    slot, source, $name$outbox_home.outbox_adopt$name$) END;
END
$function$;

COMMENT ON FUNCTION outbox_takeover_problem(text, text) IS 'Private: part of outbox_cdc_check.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the complete ORDER BY list for the waiting rows of an adopted table (see outbox_adopt). The waiting rows are the
-- existing rows that still have to be sent. outbox_template_backlog and outbox_adoption_trial use the list, which has these
-- parts:
-- 1. The table's own ordering columns, such as the creation time, from outbox_template_order.
-- 2. The system column xmin, which orders the transactions that wrote the rows.
-- 3. The system column cmin, which orders the statements within one transaction.
-- 4. The row's address, ctid.
--
-- Part 2 is skipped for a row whose creation time includes a fraction of a second. Suppose that two rows have the same
-- creation time, down to that fraction. Both rows then come from one transaction. If that transaction used savepoints, the
-- rows can have different values of xmin, and those values do not show which row was written first. The two rows are
-- therefore ordered by cmin.
CREATE FUNCTION outbox_template_backlog_order(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  -- xmin orders transactions, and cmin the statements of one. Rows with the same fraction of a second are from one
  -- transaction, whose savepoints have other values of xmin.
  SELECT concat_ws(', ', outbox_home.outbox_template_order(adoption),
    CASE WHEN adoption.columns ->> 'created_at' IS NULL THEN 'age(new.xmin) DESC'
         ELSE format($sql$CASE WHEN new.%I::text !~ '[.][0-9]' THEN age(new.xmin) END DESC$sql$, adoption.columns ->> 'created_at') END,
    'new.cmin::text::bigint, new.ctid')
$function$;

COMMENT ON FUNCTION outbox_template_backlog_order(outbox_adoptions) IS
  'Private: the complete sort order of the waiting rows of a table.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the SQL expression that computes the fingerprint of a row of an adopted table (see outbox_adopt). The expression
-- refers to the row by the alias "new". A fingerprint is an array of three hashes. The first covers the aggregate ID and
-- the event type, the second covers the creation time, and the third covers the payload.
--
-- An application may delete a row and reuse its ID for a new event. The fingerprint tells the two events apart, and is used
-- in two ways:
-- - The table outbox_adoption_rows lists the rows that have been forwarded to the outbox. The adopted table's trigger and
--   outbox_list_adopted store each row's fingerprint in that list. outbox_template_unsent compares a row with the stored
--   fingerprint, so that a new event with a reused ID does not count as already forwarded.
-- - outbox_template_mapping can include the fingerprint when it derives an event's UUID from the row's ID, so that the two
--   events get different UUIDs.
CREATE FUNCTION outbox_template_fingerprint(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('ARRAY[hashtextextended(concat(%s, '' '', %s) COLLATE "C", 0), %s, hashtextextended(%s COLLATE "C", 0)]',
    coalesce('new.' || quote_ident(adoption.columns ->> 'aggregate_id'), 'NULL'), coalesce('new.' || quote_ident(adoption.columns ->> 'event_type'), 'NULL'),
    coalesce('hashtextextended(extract(epoch FROM new.' || quote_ident(adoption.columns ->> 'created_at') || ')::text, 0)', 'NULL'), payload)
  FROM (SELECT CASE outbox_home.outbox_column_type(adoption.source_table, adoption.columns ->> 'payload')
    WHEN 'bytea'::regtype THEN format('encode(new.%I, ''hex'')', adoption.columns ->> 'payload')
    ELSE format('new.%I::text', adoption.columns ->> 'payload') END) AS source (payload)
$function$;

COMMENT ON FUNCTION outbox_template_fingerprint(outbox_adoptions) IS
  'Private: the value of outbox_adoption_rows.fingerprint.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the body of the trigger function that forwards the rows of an adopted table (see outbox_adopt) to the outbox.
-- outbox_save_adoption creates the function from this text.
--
-- Terms in this file:
-- - The "previous relay" is the program that published the table before the adoption.
-- - A row is "waiting" if the previous relay would send it.
-- - An adoption is "unfinished" until outbox_adopt has moved the events of the table's existing rows to the outbox. In the
--   meantime, events are collected in the table outbox_adoption_queue.
-- - An adoption can record in two ways that it has forwarded a row. It "marks" the row by setting the column in which the
--   adopted table records that a row is published. Or it "lists" the row by adding the row's ID to outbox_adoption_rows.
-- - The "mapping" assigns the table's columns to the fields of an event.
-- - send_updates is the argument of outbox_adopt that decides whether updates of rows are sent as events. It is NULL if the
--   user has not decided.
-- - The table outbox_adoption_held keeps the rows that cannot be sent until the user calls outbox_adopt again, either with
--   a corrected mapping or with a value for send_updates.
--
-- The generated function takes these steps:
-- 1. It skips a row that a logical replication subscription applies, because the publishing database has already forwarded
--    that row.
-- 2. When it runs as a BEFORE trigger, it only marks the new row. Marking fails if the column for the mark has changed, for
--    example by being renamed. The function ignores that error, so that the insert succeeds. The remaining steps run in the
--    AFTER trigger.
-- 3. It converts the new and the old row to events. The block that does this catches errors, and is therefore a
--    subtransaction. However, it uses up no subtransaction ID, because it writes nothing.
-- 4. If the conversion fails, the cause may be an outdated query plan. A database session keeps the plans from its first
--    call of the function, and these plans fail after ALTER COLUMN TYPE. The function therefore tries again with EXECUTE,
--    which makes a new plan. If the second attempt fails too, the function sends nothing. It stores the row in
--    outbox_adoption_held if the row was inserted, or if the row was updated and send_updates is true.
-- 5. For an update or a delete, it describes the old row in the array "earlier", so that step 6 can compare the new row
--    with the old one. The elements are the row's ID, its event as one string, whether it was waiting, and whether it was
--    listed. An update that moves a row to another partition fires the trigger twice, first for DELETE and then for INSERT.
--    The first call passes the array to the second in a transaction-local setting, so that the second call can treat the
--    insert as an update.
-- 6. It decides whether to send the row, by the rules below. If send_updates is NULL, an update that changes the row's
--    event but is not sent can be stored in outbox_adoption_held.
-- 7. It writes the event to the outbox. While the adoption is unfinished, it writes the event to outbox_adoption_queue
--    instead, and neither marks nor lists the row. outbox_adopt marks or lists the row later, when it moves the event from
--    the queue to the outbox.
--
-- An inserted row is sent, unless the user has given a condition for waiting rows (adoption.waiting) and the row does not
-- meet it. An updated row is sent only in these three cases:
-- - send_updates is true, and the row is waiting after the update. The update is sent as a new event.
-- - send_updates is NULL, and an unfinished adoption is about to mark the table's waiting rows. The update changes the
--   event of such a row, and the row is still waiting afterwards. The previous relay would have sent the row with its new
--   values, so the function sends those values as a new event.
-- - The adoption lists the rows that it forwards, and this row has not been sent before. The row was not waiting before the
--   update, but is waiting after it.
--
-- The type of the payload column may be changed to bytea after the function has been generated. The conversion in step 3
-- would not notice that change, because every type can be cast to text. For a payload column that is not binary, the
-- generated select list therefore has an extra expression, which divides by zero once the column's type is bytea. The
-- conversion then fails, and step 4 applies.
CREATE FUNCTION outbox_template_forwarder(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format($body$
#variable_conflict use_column
DECLARE
  adoption_key CONSTANT uuid := %1$L;
  is_listing CONSTANT boolean := %2$L;
  is_partitioned CONSTANT boolean := %3$L;
  sends_updates CONSTANT boolean := %4$L;
  is_marking_backlog CONSTANT boolean := %13$L;
  is_version boolean := false;
  event record;
  old_event record;
  earlier text[]; -- of an updated or moved row: ID, event, whether it was waiting, and whether it was listed
BEGIN
  -- A subscription applies rows that its publisher has forwarded.
  IF current_setting('session_replication_role') = 'replica' THEN
    IF EXISTS (SELECT FROM pg_stat_subscription WHERE pid = pg_backend_pid()) THEN
      RETURN NEW;
    END IF;
  END IF;
  IF TG_WHEN = 'BEFORE' THEN
    BEGIN
      %5$s
    EXCEPTION WHEN OTHERS THEN -- the column has changed
      NULL;
    END;
    RETURN NEW;
  END IF;

  -- This block writes nothing, so it uses no subtransaction ID.
  BEGIN
    IF TG_OP <> 'DELETE' THEN
      SELECT %6$s INTO event FROM (SELECT %7$s) AS new;
    END IF;
    IF TG_OP <> 'INSERT' THEN
      SELECT %6$s INTO old_event FROM (SELECT %8$s) AS new;
    END IF;
  EXCEPTION WHEN OTHERS THEN
    -- A session keeps the column types of its first call. After ALTER COLUMN TYPE, only a new plan works.
    BEGIN
      EXECUTE %9$L INTO event USING coalesce(NEW, OLD);
      EXECUTE %9$L INTO old_event USING coalesce(OLD, NEW);
    EXCEPTION WHEN OTHERS THEN
      IF TG_OP = 'INSERT' OR TG_OP = 'UPDATE' AND sends_updates THEN
        INSERT INTO outbox_home.outbox_adoption_held (adoption_id, is_update, source_row) VALUES (adoption_key, TG_OP = 'UPDATE', row_to_json(NEW));
      END IF;
      RETURN NULL;
    END;
  END;

  IF TG_OP <> 'INSERT' THEN
    earlier := ARRAY[old_event.source_id, concat_ws(' ', old_event.aggregate_type, old_event.aggregate_id, old_event.event_type, old_event.payload),
                     old_event.is_waiting::text];
    IF TG_OP = 'DELETE' THEN
      IF is_listing THEN
        DELETE FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption_key AND source_id = old_event.source_id
        RETURNING earlier || (fingerprint IS NOT NULL)::text INTO earlier;
        earlier := coalesce(earlier, ARRAY[old_event.source_id, NULL, old_event.is_waiting::text]);
      END IF;
      -- An update that moves a row to another partition fires DELETE and then INSERT.
      IF is_partitioned THEN
        PERFORM set_config(%10$L, earlier::text, true);
      END IF;
      RETURN NULL;
    END IF;
  ELSIF is_partitioned AND current_setting(%10$L, true) <> '' THEN
    earlier := current_setting(%10$L);
    PERFORM set_config(%10$L, '', true);
    IF earlier[1] <> event.source_id THEN
      earlier := NULL;
    ELSIF earlier[4] = 'true' THEN
      INSERT INTO outbox_home.outbox_adoption_rows VALUES (adoption_key, event.source_id, event.fingerprint) ON CONFLICT DO NOTHING;
    END IF;
  END IF;

  IF earlier IS NULL THEN
    IF %11$L::boolean AND NOT event.is_waiting THEN
      INSERT INTO outbox_home.outbox_adoption_rows VALUES (adoption_key, event.source_id, NULL)
      ON CONFLICT (adoption_id, source_id) DO UPDATE SET fingerprint = NULL, listed_at = excluded.listed_at;
      RETURN NULL;
    END IF;
  ELSIF sends_updates AND event.is_waiting THEN
    is_version := true;
  -- The row is about to be marked, and the previous relay would have sent it as it is now.
  ELSIF sends_updates IS NULL AND is_marking_backlog AND event.is_waiting AND earlier[3] = 'true' AND event.payload IS NOT NULL
        AND earlier[2] <> concat_ws(' ', event.aggregate_type, event.aggregate_id, event.event_type, event.payload) THEN
    is_version := true;
  ELSE
    IF is_listing THEN
      UPDATE outbox_home.outbox_adoption_rows SET fingerprint = event.fingerprint
      WHERE adoption_id = adoption_key AND source_id = event.source_id AND fingerprint <> event.fingerprint;
    END IF;
    -- An update sends a row only if the row starts to wait and has not been sent.
    IF NOT (is_listing AND event.is_waiting AND earlier[3] = 'false') OR EXISTS (
      SELECT FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption_key AND source_id = event.source_id AND fingerprint IS NOT NULL)
    THEN
      IF sends_updates IS NULL AND (event.is_waiting OR NOT is_listing) AND event.payload IS NOT NULL
         AND earlier[2] <> concat_ws(' ', event.aggregate_type, event.aggregate_id, event.event_type, event.payload) THEN
        INSERT INTO outbox_home.outbox_adoption_held (adoption_id, is_update, source_row) VALUES (adoption_key, true, row_to_json(NEW));
      END IF;
      RETURN NULL;
    END IF;
  END IF;

  IF is_version THEN
    event.id := outbox_home.outbox_uuidv7();
    event.added_headers := event.added_headers || jsonb_build_object('__outbox.id', event.source_id);
  END IF;
  %12$s
  RETURN NULL;
END
$body$,
    adoption.id, adoption.tracking = 'list', (SELECT relkind = 'p' FROM pg_class WHERE oid = adoption.source_table), adoption.send_updates,
    -- Until the adoption has finished, a row is marked or listed when its event leaves the queue.
    CASE WHEN adoption.tracking = 'marker' AND adoption.state = 'done' THEN 'NEW.' || (outbox_home.outbox_template_marker(adoption)).mark ELSE 'NULL' END || ';',
    fields,
    (SELECT string_agg(format('NEW.%I', name), ', ') FROM unnest(outbox_home.outbox_adoption_columns(adoption)) AS name),
    (SELECT string_agg(format('OLD.%I', name), ', ') FROM unnest(outbox_home.outbox_adoption_columns(adoption)) AS name),
    format('SELECT %s FROM (SELECT ($1).*) AS new', fields),
    'outbox.deleted_' || left(adoption.id::text, 8), adoption.waiting IS NOT NULL,
    CASE adoption.state WHEN 'done' THEN format($sql$IF is_listing THEN
    INSERT INTO outbox_home.outbox_adoption_rows VALUES (adoption_key, event.source_id, event.fingerprint)
    ON CONFLICT (adoption_id, source_id) DO UPDATE SET fingerprint = excluded.fingerprint, listed_at = excluded.listed_at;
  END IF;
  PERFORM %s(ARRAY[event.id], ARRAY[event.aggregate_type], ARRAY[event.aggregate_id], ARRAY[event.event_type], ARRAY[event.payload],
    ARRAY[outbox_home.outbox_merge_headers(event.stored_headers, event.added_headers)::text]);$sql$,
      outbox_home.outbox_function_name(adoption.outbox_table, '_write'::text))
    ELSE $sql$INSERT INTO outbox_home.outbox_adoption_queue (adoption_id, event_id, aggregate_type, aggregate_id, event_type, payload, headers)
  VALUES (adoption_key, event.id, event.aggregate_type, event.aggregate_id, event.event_type, event.payload::jsonb,
          outbox_home.outbox_merge_headers(event.stored_headers, event.added_headers))
  ON CONFLICT (adoption_id, event_id) DO NOTHING;$sql$ END,
    adoption.tracking = 'marker' AND adoption.backlog = 'table' AND adoption.state <> 'done')
  FROM (SELECT format('%s, %s AS is_waiting, %s AS fingerprint%s', outbox_home.outbox_template_mapping(adoption), outbox_home.outbox_template_waiting(adoption),
    CASE adoption.tracking WHEN 'list' THEN outbox_home.outbox_template_fingerprint(adoption) ELSE 'NULL::bigint[]' END,
    -- Every type has a text form, so a payload that has become binary needs this to fail.
    CASE WHEN outbox_home.outbox_column_type(adoption.source_table, adoption.columns ->> 'payload') <> 'bytea'::regtype
         THEN format(', 1 / (pg_typeof(new.%I) <> ''bytea''::regtype)::integer', adoption.columns ->> 'payload') END)) AS selected (fields)
$function$;

COMMENT ON FUNCTION outbox_template_forwarder(outbox_adoptions) IS
  'Private: the body of the trigger function of an adoption.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a select list that turns a row of an adopted table (see outbox_adopt) into an event. outbox_queue_rows and
-- outbox_template_forwarder use it. The row must have the alias "new". The list parses no JSON, so a row with invalid JSON
-- cannot make it fail.
--
-- The argument is_update is an SQL condition. It is true for a row that stems from an UPDATE of the adopted table instead
-- of an INSERT. The event's ID is always a UUID. The first of these rules that applies determines that UUID:
-- - If is_update is true, the event gets a newly generated UUID.
-- - If the row's own ID is a UUID, the event gets that ID.
-- - Otherwise outbox_event_id derives a UUID from the row's ID. If adoption.is_salted is true, that UUID also depends on
--   the row's contents, so that a new row which reuses an ID gets a different UUID.
--
-- If is_update is true, or if the ID column does not have the type uuid, the event's ID can differ from the row's. In both
-- cases, the select list keeps the row's own ID in the event's headers as __outbox.id. The relays send that value as the
-- Kafka header "id".
CREATE FUNCTION outbox_template_mapping(adoption outbox_adoptions, is_update text DEFAULT 'false') RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    '%s AS source_id, CASE WHEN %s THEN %s() ELSE %s END AS id, %s AS aggregate_type, %s AS aggregate_id, %s AS event_type, %s AS payload, '
    '%s AS stored_headers, %s AS added_headers',
    value ->> 'id', is_update, $name$outbox_home.outbox_uuidv7$name$,
    CASE WHEN has_uuid THEN format('new.%I::uuid', adoption.columns ->> 'id')
         WHEN adoption.is_salted THEN format('%1$s(%1$s(%2$L::uuid, (%3$s)::text), %4$s)',
           $name$outbox_home.outbox_event_id$name$, adoption.id, outbox_home.outbox_template_fingerprint(adoption), value ->> 'id')
         ELSE format('%s(%L::uuid, %s)', $name$outbox_home.outbox_event_id$name$, adoption.id, value ->> 'id') END,
    value ->> 'aggregate_type', value ->> 'aggregate_id', value ->> 'event_type',
    CASE WHEN has_bytes THEN format($sql$'"' || replace(encode(new.%I, 'base64'), chr(10), '') || '"'$sql$, adoption.columns ->> 'payload')
         ELSE value ->> 'payload' END,
    value ->> 'headers',
    concat_ws(' || ', $sql$'{}'::jsonb$sql$,
      CASE WHEN adoption.columns ->> 'trace_context' IS NOT NULL
           THEN format('%s(%s)', $name$outbox_home.outbox_properties$name$, value ->> 'trace_context') END,
      (SELECT string_agg(format('jsonb_build_object(%L, new.%I)', header, name), ' || ')
       FROM jsonb_each_text(adoption.header_columns) AS added (header, name)),
      CASE WHEN has_bytes THEN $sql$'{"__connect.outbox.payload": "bytes"}'::jsonb$sql$ END,
      format($sql$CASE WHEN %s THEN jsonb_build_object('__outbox.id', %s) ELSE '{}' END$sql$,
             CASE WHEN has_uuid THEN is_update ELSE 'true' END, value ->> 'id')))
  FROM (
    SELECT jsonb_object_agg(field, coalesce('new.' || quote_ident(name), quote_nullable(adoption.constants ->> field)) || '::text') AS value,
           outbox_home.outbox_column_type(adoption.source_table, adoption.columns ->> 'id') = 'uuid'::regtype AS has_uuid,
           outbox_home.outbox_column_type(adoption.source_table, adoption.columns ->> 'payload') = 'bytea'::regtype AS has_bytes
    FROM jsonb_each_text(adoption.columns) AS mapped (field, name)) AS fields
$function$;

COMMENT ON FUNCTION outbox_template_mapping(outbox_adoptions, text) IS
  'Private: the event of a row. Where the condition is_update holds, it gets a new UUID.';

-- Converts the ID of a row of an adopted table to a UUID, for the select list of outbox_template_mapping. An ID that is a
-- UUID stays as it is. Any other ID is hashed together with the argument "namespace", and the hash is formatted as a
-- version 8 UUID. The same arguments thus always give the same UUID. The namespace is based on the adoption's ID, so equal
-- IDs in two tables give different UUIDs.
CREATE FUNCTION outbox_event_id(namespace uuid, id text) RETURNS uuid
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN CASE WHEN id ~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' THEN id ELSE
    overlay(overlay(left(encode(sha256(uuid_send(namespace) || convert_to(id, 'UTF8')), 'hex'), 32) PLACING '8' FROM 13) PLACING '8' FROM 17)
  END::uuid;
END
$function$;

COMMENT ON FUNCTION outbox_event_id(uuid, text) IS 'Private: part of outbox_adopt.';

-- Converts the text format of java.util.Properties to a JSON object. Debezium's outbox table stores a trace context in that
-- format. The select list of outbox_template_mapping calls this function to turn such a trace context into headers.
CREATE FUNCTION outbox_properties(properties text) RETURNS jsonb
LANGUAGE plpgsql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN (
    SELECT coalesce(jsonb_object_agg(line[1], regexp_replace(line[2], '\\(.)', '\1', 'g')), '{}')
    FROM regexp_matches(properties, '^([\w.-]+) *[=:] *([^\r\n]*)', 'gn') AS line);
END
$function$;

COMMENT ON FUNCTION outbox_properties(text) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns two SQL fragments for the marker of an adopted table (see outbox_adopt). The marker is the boolean or timestamp
-- column in which the table records that a row is published. The functions that generate an adoption's queries and its
-- trigger use these fragments:
-- - "unpublished" is the condition for the rows whose marker is not set. If the table has no marker, the condition is
--   "true".
-- - "mark" is the assignment that sets the marker. If the table has no marker, it is NULL.
CREATE FUNCTION outbox_template_marker(adoption outbox_adoptions, OUT unpublished text, OUT mark text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN name IS NULL THEN 'true' WHEN is_flag THEN format('%I IS NOT TRUE', name) ELSE format('%I IS NULL', name) END,
         quote_ident(name) || CASE WHEN is_flag THEN ' = true' ELSE ' = now()' END
  FROM (SELECT adoption.columns ->> 'published_at') AS marker (name),
  LATERAL (SELECT outbox_home.outbox_column_type(adoption.source_table, name) = 'bool'::regtype) AS type (is_flag)
$function$;

COMMENT ON FUNCTION outbox_template_marker(outbox_adoptions) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a comma-separated list of the columns by which the waiting rows of an adopted table are sorted, or NULL if no
-- column is suitable. The waiting rows are the existing rows that still have to be sent (see outbox_adopt).
-- outbox_template_backlog_order builds its ORDER BY list from the result, and outbox_adopt shows the result in its
-- messages.
--
-- The list has up to three parts:
-- 1. The columns that the user has given in the argument order_by of outbox_adopt.
-- 2. The column with the creation time. This part is omitted if the ID is a serial or identity column, because the ID alone
--    then orders the rows.
-- 3. The ID column, provided that the ID is a number. An ID that comes from a sequence is always included. An ID that the
--    application assigns may be random, so it is included only if the table has no column with the creation time.
CREATE FUNCTION outbox_template_order(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  -- A number that the application assigns may be random, so it counts only in a table without a time.
  SELECT nullif(concat_ws(', ', adoption.order_by,
    CASE WHEN NOT is_number OR pg_get_serial_sequence(adoption.source_table::text, id) IS NULL THEN quote_ident(created_at) END,
    CASE WHEN is_number AND (is_counter OR created_at IS NULL) THEN quote_ident(id) END), '')
  FROM (SELECT adoption.columns ->> 'id', adoption.columns ->> 'created_at') AS key (id, created_at),
  LATERAL (SELECT outbox_home.outbox_column_type(adoption.source_table, id) = ANY ('{int4, int8, numeric}'::regtype[]), EXISTS (
    SELECT FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE attrelid = adoption.source_table AND attname = id AND (attidentity <> '' OR pg_get_expr(adbin, adrelid) ~ 'nextval\(')
  ) OR pg_get_serial_sequence(adoption.source_table::text, id) IS NOT NULL) AS type (is_number, is_counter)
$function$;

COMMENT ON FUNCTION outbox_template_order(outbox_adoptions) IS
  'Private: the columns that order the waiting rows of a table. NULL if there are none.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the SQL condition for the rows of an adopted table (see outbox_adopt) that still have to be forwarded to the
-- outbox. outbox_template_backlog selects these rows, and outbox_count_unsent counts them.
--
-- Before the adoption, another program published the table's rows. adoption.backlog says where that program's unsent events
-- were at the time of the adoption. If they were in a slot, or if no existing row was to be sent, the condition is "false".
-- If they were in the adopted table, a row has to meet all of these requirements:
-- - The row is waiting, which means that the other program would send it.
-- - The row does not meet adoption.presumed_sent, the condition for rows that the adoption treats as already sent.
-- - The row is not listed as forwarded in outbox_adoption_rows. This requirement applies only to an adoption that keeps
--   such a list.
--
-- For the last requirement, it is normally enough to look up the row's ID in the list, because the adopted table's trigger
-- deletes a row's entry when the row is deleted. But suppose that the trigger was missing for a while (has_gap). The
-- application may then have deleted a listed row, and reused its ID for a new event. To detect that, the condition also
-- compares the row with the fingerprint in the list's entry. A fingerprint consists of three hashes: one of the aggregate
-- ID and the event type, one of the creation time, and one of the payload. A row with a listed ID counts as a new event in
-- these cases:
-- - Its aggregate ID or its event type differs.
-- - Both its creation time and its payload differ. A difference in only one of the two is tolerated, because a migration of
--   the application's table can change the text of the time or of the payload.
-- - Its payload differs, and the adoption also sends updates of rows (send_updates).
CREATE FUNCTION outbox_template_unsent(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN adoption.backlog <> 'table' THEN 'false' ELSE concat_ws(' AND ',
    outbox_home.outbox_template_waiting(adoption),
    '(' || adoption.presumed_sent || ') IS NOT TRUE',
    CASE adoption.tracking WHEN 'list' THEN format(
      'NOT EXISTS (SELECT FROM %s AS listed WHERE listed.adoption_id = %L AND listed.source_id = new.%I::text COLLATE "C" AND %s)',
      $name$outbox_home.outbox_adoption_rows$name$, adoption.id, adoption.columns ->> 'id',
      -- A migration can change the text of the time or of the payload. If both differ, it is another event.
      format(CASE WHEN adoption.has_gap IS NOT TRUE THEN 'listed.fingerprint IS NOT NULL'
                  WHEN adoption.send_updates THEN 'listed.fingerprint[1] = (%1$s)[1] AND listed.fingerprint[3] = (%1$s)[3]'
                  ELSE 'listed.fingerprint[1] = (%1$s)[1] AND (listed.fingerprint[2] = (%1$s)[2] OR listed.fingerprint[3] = (%1$s)[3])' END,
             outbox_home.outbox_template_fingerprint(adoption))) END) END
$function$;

COMMENT ON FUNCTION outbox_template_unsent(outbox_adoptions) IS
  'Private: the condition for waiting rows that have not been forwarded.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the SQL condition for the waiting rows of an adopted table (see outbox_adopt). Before the adoption, another
-- program published the table's rows. That program is called the previous relay, and a row is "waiting" if the previous
-- relay would send it. The functions that generate an adoption's queries and its trigger use this condition.
--
-- If the user has given the argument "waiting" to outbox_adopt, that argument is the condition. Otherwise the condition
-- uses the column in which the table records that a row is published: a row is waiting if that column is not set. If the
-- table has no such column, every row is waiting.
CREATE FUNCTION outbox_template_waiting(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('(%s) IS TRUE', coalesce(adoption.waiting, (outbox_home.outbox_template_marker(adoption)).unpublished))
$function$;

COMMENT ON FUNCTION outbox_template_waiting(outbox_adoptions) IS
  'Private: the condition for rows that the previous relay would send.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the tables of a publication that look like the outbox of another relay, such as Debezium, and that outbox_adopt
-- has not adopted. To adopt a table is to make a trigger forward its inserts to an outbox of Outbox Connect. The connector
-- OutboxCdcSource would skip the events of a table that is not adopted, so outbox_takeover_problem and
-- outbox_report_adoption report these tables.
--
-- A table looks like an outbox if it has the columns aggregateid and payload, ignoring case and underscores. The function
-- leaves out the outboxes of Outbox Connect, which it recognizes by their identity column "position". It also leaves out
-- the table outbox_adoption_queue.
CREATE FUNCTION outbox_unadopted_tables(publication text) RETURNS SETOF regclass
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT class.oid::regclass
  FROM pg_class AS class JOIN pg_attribute ON attrelid = class.oid
  WHERE relkind IN ('r', 'p') AND NOT relispartition AND relname <> 'outbox_adoption_queue'
    AND replace(lower(attname), '_', '') IN ('aggregateid', 'payload')
  GROUP BY class.oid
  HAVING count(*) = 2 AND outbox_home.outbox_is_published(class.oid::regclass, publication)
    AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = class.oid AND attname = 'position' AND attidentity <> '')
    AND NOT outbox_home.outbox_is_forwarded(class.oid::regclass)
$function$;

COMMENT ON FUNCTION outbox_unadopted_tables(text) IS
  'Private: the tables of a publication that look like another relay''s outbox.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Moves the bookmarks of a slot's outboxes forward. A "bookmark" is a stored point at which a repeated index search can
-- start (see the table outbox_bookmarks). Without it, each query of outbox_status would have to step over the dead index
-- entries of delivered events. The connector OutboxCdcSource calls this function with each heartbeat, through
-- outbox_cdc_register.
--
-- Each outbox has one bookmark for its pending rows, and one for its held events. A bookmark is moved only if its table is
-- large, because a small table is cheap to search from the beginning. The connectors of all shards share the bookmarks, so
-- a connector skips an outbox while another one holds its advisory lock.
CREATE FUNCTION outbox_advance_bookmarks(slot text) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  small_bytes CONSTANT bigint := 128 * 1024;
  outbox regclass;
  settled bigint;
BEGIN
  FOR outbox IN SELECT served.outbox FROM outbox_home.outbox_served_by(slot) AS served LOOP
    CONTINUE WHEN NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', outbox::oid::bigint));
    settled := NULL;
    IF outbox_home.outbox_table_bytes(outbox) > small_bytes THEN
      settled := outbox_home.outbox_advance_waiting_bookmark(outbox);
    END IF;
    IF pg_relation_size($name$outbox_home.outbox_held$name$) > small_bytes THEN
      PERFORM outbox_home.outbox_advance_held_bookmark(outbox);
      PERFORM outbox_home.outbox_advance_held_until(slot, outbox, settled);
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_advance_bookmarks(text) IS
  'Private: moves the bookmarks of a slot. OutboxCdcSource does that with each heartbeat.';

-- Moves an outbox's bookmark for the table outbox_held. The function searches for the outbox's oldest held event, and
-- stores that event's commit time. If there is no such event, it stores infinity. outbox_advance_bookmarks calls it.
--
-- The time is stored as a number of seconds, and to_timestamp rounds that number when it is converted back. The function
-- subtracts a margin of 1 ms, so that the rounded bookmark cannot be later than the event.
--
-- An event that is added to outbox_held can be older than the bookmark, so readers ignore the bookmark once any event has
-- been added (see outbox_held_basis). While events keep being added, a search would therefore be wasted. The function
-- avoids such searches as follows:
--
-- 1. If the bookmark is missing, or an event has been added since it was stored, the function does not search. It only
--    stores the bookmark -infinity, which stands for the beginning.
-- 2. If no event is added before the next call, that call can use the bookmark, and searches from there.
CREATE FUNCTION outbox_advance_held_bookmark(outbox regclass) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  basis CONSTANT text := outbox_home.outbox_held_basis();
  start numeric := outbox_home.outbox_bookmark('held'::text, outbox::oid::text, basis, false);
BEGIN
  IF start IS NULL THEN
    start := '-infinity'; -- while events are still being added, a scan would be wasted
  ELSE
    -- The margin covers the rounding of to_timestamp.
    SELECT coalesce(extract(epoch FROM min(committed_at)) - 0.001, 'infinity') INTO start
    FROM unnest('{parked, queued, topic_denied, topic_missing}'::text[]) AS kind, LATERAL (
      SELECT committed_at FROM outbox_home.outbox_held
      WHERE outbox_table = outbox AND state = kind AND committed_at >= to_timestamp(start) ORDER BY committed_at LIMIT 1) AS oldest;
  END IF;
  PERFORM outbox_home.outbox_set_bookmark('held'::text, outbox::oid::text, basis, start, false);
END
$function$;

COMMENT ON FUNCTION outbox_advance_held_bookmark(regclass) IS
  'Private: part of outbox_advance_bookmarks.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Moves the bookmark of an outbox past its published rows. The bookmark is the value of the column "position" at
-- which the search for unpublished rows starts. Both relays call this function when they renew their registration.
--
-- Rows can commit out of the order of their positions. Suppose that row 11 has been published while row 10 is still
-- uncommitted. If the bookmark moved past row 11, the search would miss row 10. The bookmark therefore moves only past
-- "settled" positions. A position is settled when no further row can appear at or below it.
--
-- A writer locks the outbox before it gets a position, and keeps the lock until its commit is visible. The function uses
-- these locks to find a settled position:
-- 1. It reads the last position that was handed out, and then lists the transactions that have a writer's lock.
-- 2. It returns if the database has a transaction that is prepared for two-phase commit. When a transaction is prepared,
--    its locks change their holder. A listed writer could thus seem to have ended, although it has not committed.
-- 3. If the list is empty, the last position is settled. Otherwise, the function stores the last position together with the
--    list. Later calls keep that stored position and list until all listed transactions have ended. The stored position is
--    then settled.
-- 4. If a position is settled, the function scans for the first unpublished row. It moves the bookmark to that row, or to
--    just after the settled position, whichever is lower.
--
-- The scan of step 4 normally starts at the bookmark, so it misses an earlier row that someone has marked as unpublished
-- again. To find such a row, the relay treats the bookmark as expired every 10 minutes (see outbox_bookmark). The scan then
-- starts at the beginning of the outbox.
--
-- The function does nothing unless the isolation level is READ COMMITTED. It returns the settled position, if it has one.
CREATE FUNCTION outbox_advance_waiting_bookmark(outbox regclass) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  of_outbox CONSTANT text := outbox::oid;
  current_basis CONSTANT text := outbox_home.outbox_waiting_basis(outbox);
  last_position CONSTANT bigint := outbox_home.outbox_last_position(outbox);
  writers CONSTANT text[] := ARRAY(
    SELECT virtualtransaction FROM pg_locks
    WHERE relation = outbox AND mode = 'RowExclusiveLock' AND granted AND pid IS DISTINCT FROM pg_backend_pid()
      AND database = (SELECT oid FROM pg_database WHERE datname = current_database()));
  noted outbox_home.outbox_bookmarks;
  settled bigint;
  resumed bigint;
  first_waiting bigint;
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed'
    OR EXISTS (SELECT FROM pg_prepared_xacts WHERE database = current_database()) -- its locks change their holder
  THEN
    RETURN NULL;
  END IF;

  SELECT * INTO noted FROM outbox_home.outbox_bookmarks
  WHERE subject = 'waiting writers' AND scope = of_outbox AND server_started = pg_postmaster_start_time()
    AND starts_with(basis, current_basis || ':') AND start <= last_position;
  IF writers = '{}' THEN
    settled := last_position;
  ELSIF writers && string_to_array(split_part(noted.basis, ':', 2), ' ') THEN
    RETURN NULL;
  ELSE
    settled := noted.start;
    PERFORM outbox_home.outbox_set_bookmark(
      'waiting writers'::text, of_outbox, current_basis || ':' || array_to_string(writers, ' '), last_position::numeric, true);
  END IF;
  IF settled IS NULL THEN
    RETURN NULL;
  END IF;

  -- Once the bookmark has expired for the relay, this scan also finds a row that someone has marked as unpublished.
  IF outbox_home.outbox_bookmark('waiting'::text, of_outbox, current_basis, true) IS NOT NULL THEN
    resumed := outbox_home.outbox_first_waiting(outbox);
  END IF;
  EXECUTE format('SELECT position FROM %s WHERE published_at IS NULL AND position >= $1 ORDER BY position LIMIT 1', outbox)
  INTO first_waiting USING coalesce(resumed, -9223372036854775807);
  PERFORM outbox_home.outbox_set_bookmark('waiting'::text, of_outbox, current_basis, least(first_waiting, settled + 1)::numeric, false);
  RETURN settled;
END
$function$;

COMMENT ON FUNCTION outbox_advance_waiting_bookmark(regclass) IS
  'Private: moves the bookmark of an outbox past its published rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Reads a bookmark. Some functions repeatedly scan a table for its first live row. A bookmark is a stored point, such as an
-- LSN, at which such a scan can start. The scan then need not step over the dead index entries before that point (see the
-- table outbox_bookmarks). of_subject names the kind of scan, and of_scope names the outbox, shard or slot.
--
-- If rows are later added before the bookmark, a scan that starts at the bookmark misses them. Each bookmark is therefore
-- stored with a "basis", which is a value that changes whenever such rows may have been added. The caller computes the
-- current value, and passes it as current_basis.
--
-- The result is NULL if the scan has to start at the beginning. That is the case if the bookmark does not exist, has
-- expired, was stored with a different basis, or was stored before the server's last start. The result is also NULL on a
-- standby, because outbox_bookmarks is an unlogged table, which a standby cannot read.
--
-- to_maintain is true if the caller is the relay that maintains the bookmark. For that relay, a bookmark expires after 10
-- minutes. The relay then scans from the beginning, and renews the bookmark. For other callers, a bookmark expires after 15
-- minutes. The extra 5 minutes let the relay renew the bookmark before those callers have to scan from the beginning too.
CREATE FUNCTION outbox_bookmark(of_subject text, of_scope text, current_basis text, to_maintain boolean) RETURNS numeric
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  lifetime CONSTANT interval := CASE WHEN to_maintain THEN interval '10 minutes' ELSE interval '15 minutes' END;
BEGIN
  IF pg_is_in_recovery() THEN
    RETURN NULL; -- a standby cannot read an unlogged table
  END IF;
  RETURN (
    SELECT start FROM outbox_home.outbox_bookmarks
    WHERE subject = of_subject AND scope = of_scope AND basis = current_basis AND server_started = pg_postmaster_start_time()
      AND noted_at BETWEEN now() - lifetime AND clock_timestamp());
END
$function$;

COMMENT ON FUNCTION outbox_bookmark(text, text, text, boolean) IS
  'Private: where a scan can start, or NULL if it has to start at the beginning.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the commit time at which a search for an outbox's held events can start. None of those events was committed
-- before the returned time. By starting there, the search skips the dead index entries of delivered events.
--
-- The time comes from the bookmark that outbox_advance_held_bookmark has stored. The result is -infinity if there is no
-- valid bookmark, for example because events have been added since, which may have earlier commit times.
CREATE FUNCTION outbox_first_held(outbox regclass) RETURNS timestamptz
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(to_timestamp(outbox_home.outbox_bookmark('held'::text, outbox::oid::text, outbox_home.outbox_held_basis(), false)), '-infinity');
END
$function$;

COMMENT ON FUNCTION outbox_first_held(regclass) IS 'Private: a time before which no held event was committed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the value of the column "position" at which a search for the unpublished rows of an outbox can start.
-- outbox_advance_waiting_bookmark, outbox_polled_until, and the status queries of outboxctl and the monitor call it.
--
-- The result is normally the outbox's bookmark. The bookmark is a stored position below which all rows have been published,
-- and outbox_advance_waiting_bookmark maintains it. In the following cases, the result is a position before all rows, so
-- that the search starts at the beginning:
-- - The owner of this function does not have the privileges of the outbox's owner.
-- - outbox_bookmark returns no bookmark, for example because the bookmark has expired, or because unpublished rows may have
--   appeared before it (see outbox_waiting_basis below).
-- - The bookmark is higher than the position that the next row will get. Someone has then set the sequence for "position"
--   back, so new rows would appear before the bookmark.
CREATE FUNCTION outbox_first_waiting(outbox regclass) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  beginning CONSTANT bigint := -9223372036854775807;
  start bigint;
BEGIN
  IF outbox_home.outbox_entry(outbox) IS NULL OR NOT outbox_home.outbox_is_owned(outbox) THEN
    RETURN beginning;
  END IF;
  start := outbox_home.outbox_bookmark('waiting'::text, outbox::oid::text, outbox_home.outbox_waiting_basis(outbox), false);
  IF start IS NULL OR start > outbox_home.outbox_last_position(outbox) + 1 THEN -- the sequence can be set back
    RETURN beginning;
  END IF;
  RETURN start;
END
$function$;

COMMENT ON FUNCTION outbox_first_waiting(regclass) IS
  'Private: a position below which an outbox has no unpublished row.';

-- Returns the basis of an outbox's bookmark, for outbox_first_waiting and outbox_advance_waiting_bookmark. The basis
-- is a value that changes whenever unpublished rows may appear before the bookmark. It is stored with the bookmark, and the
-- bookmark is ignored if the current basis differs from the stored one. The basis has two parts:
-- - The file node of the outbox, which changes when the table is truncated or rewritten.
-- - The file node of the sequence for "position", which changes when the sequence is restarted.
CREATE FUNCTION outbox_waiting_basis(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat_ws(' ', pg_relation_filenode(outbox), pg_relation_filenode(pg_get_serial_sequence(outbox::text, 'position')::regclass))
$function$;

COMMENT ON FUNCTION outbox_waiting_basis(regclass) IS 'Private: the basis of the bookmark in an outbox.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a text that changes whenever events may have been added to the table outbox_held. This text is called the
-- "basis". An added event can lie before a bookmark, so a bookmark is ignored once its basis has changed.
--
-- The basis consists of the table's file node, which changes when the table is truncated or rewritten, and the number of
-- events that were ever held. An event that only gets another state keeps its commit time, and so cannot
-- move before a bookmark.
CREATE FUNCTION outbox_held_basis() RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat(pg_relation_filenode($name$outbox_home.outbox_held$name$), ' ', (SELECT sum(added) FROM outbox_home.outbox_held_slots))
$function$;

COMMENT ON FUNCTION outbox_held_basis() IS 'Private: the basis of the bookmarks in outbox_held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Stores a bookmark, which is the point at which a repeated scan of a table can start. Starting there saves the scan from
-- stepping over the dead index entries that delivered events have left. The functions that maintain bookmarks call this
-- function. new_start is the point to store, of_subject names the kind of scan, and of_scope names the outbox, shard or
-- slot.
--
-- A row can later be added in the part of the table that the bookmark skips, and a scan from the bookmark would miss that
-- row. Each bookmark is therefore stored with a "basis" (current_basis). The basis is a value that changes whenever a row
-- may have been added in the skipped part. Readers ignore the bookmark once the basis has changed.
--
-- The caller must read the basis first, and then run the scan that finds new_start. Suppose that a row is added in the
-- skipped part while that scan runs. The basis changes, but the bookmark is stored with the earlier basis. Readers
-- therefore ignore the bookmark, and do not miss the row.
--
-- A bookmark also expires after some minutes (see outbox_bookmark). The argument "renews" decides what happens to an
-- existing bookmark that has the same basis and has not expired:
-- - If "renews" is true, the bookmark's lifetime starts again.
-- - If "renews" is false, the bookmark keeps its time of expiry, and the function updates the bookmark only if new_start
--   differs from the stored point. The function avoids needless updates because each one leaves an old version of the row,
--   which VACUUM cannot remove while a long-lived snapshot exists.
CREATE FUNCTION outbox_set_bookmark(of_subject text, of_scope text, current_basis text, new_start numeric, renews boolean) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  previous CONSTANT numeric := outbox_home.outbox_bookmark(of_subject, of_scope, current_basis, true);
BEGIN
  IF previous = new_start AND NOT renews THEN
    RETURN;
  END IF;
  INSERT INTO outbox_home.outbox_bookmarks AS known (subject, scope, basis, start, noted_at, server_started)
  VALUES (of_subject, of_scope, current_basis, new_start, now(), pg_postmaster_start_time())
  ON CONFLICT (subject, scope) DO UPDATE
  SET basis = excluded.basis, start = excluded.start, server_started = excluded.server_started,
      noted_at = CASE WHEN renews OR previous IS NULL THEN excluded.noted_at ELSE known.noted_at END;
END
$function$;

COMMENT ON FUNCTION outbox_set_bookmark(text, text, text, numeric, boolean) IS
  'Private: moves a bookmark. Read its basis before the scan that finds its start. Unless it is renewed, it keeps its expiry.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Waits until the open transactions that have written to the tables in "added" have ended. To do so, it locks those tables
-- against writers. admin/2_publication.sql and outbox_queue_backlog call it in the transaction in which they have added the
-- tables to a publication. The locks last until the caller commits.
--
-- The wait avoids a fault of PostgreSQL before 14.18, 15.13, 16.9 and 17.5. Suppose that a transaction has written to a
-- table, and is still open when the table joins a slot's publication. On those older versions, the slot then never decodes
-- that table. On newer versions, the function does nothing.
--
-- If one table cannot be locked, the function releases its locks on the other tables, so that their writers can continue.
-- It releases the locks by raising and catching an error. It then starts again with the first table. It fails when the time
-- in the setting outbox.recovery_timeout has passed.
CREATE FUNCTION outbox_await_writers(added regclass[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  version CONSTANT integer := current_setting('server_version_num');
  deadline CONSTANT timestamptz := clock_timestamp() + coalesce(nullif(current_setting('outbox.recovery_timeout', true), ''), '60s')::interval;
  busy regclass;
BEGIN
  IF added IS NULL OR mod(version, 10000) >= (CASE version / 10000 WHEN 14 THEN 18 WHEN 15 THEN 13 WHEN 16 THEN 9 WHEN 17 THEN 5 ELSE 0 END) THEN
    RETURN;
  END IF;
  LOOP
    BEGIN
      FOREACH busy IN ARRAY added LOOP
        IF NOT outbox_home.outbox_pause_writers(busy, '0.5s'::interval, 'infinity'::timestamptz) THEN
          RAISE lock_not_available; -- releases the other tables
        END IF;
      END LOOP;
      RETURN;
    EXCEPTION WHEN lock_not_available THEN
      IF clock_timestamp() > deadline THEN
        RAISE EXCEPTION USING
          ERRCODE = 'lock_not_available',
          MESSAGE = format('Cannot add %s to the publication, because a transaction that has written to it is still open. PostgreSQL %s would then skip its events.',
                           busy, current_setting('server_version')),
          HINT = 'Repeat this step when that transaction has ended (see pg_locks), or update PostgreSQL to the latest minor version.';
      END IF;
      PERFORM pg_sleep(0.5);
    END;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_await_writers(regclass[]) IS
  'Private: call it after adding tables to a publication, in the same transaction.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Writes a heartbeat for a slot. OutboxCdcSource calls this function at each heartbeat interval, also while it has no slot
-- and reads the outboxes from their tables. "acknowledged" is the time up to which Kafka has acknowledged every record.
--
-- The setting outbox.parks of the caller's transaction says whether the connector sends held events. The function records
-- that in outbox_held_slots.
--
-- It also deletes the heartbeats that the connector has passed, and those that lie in the future because the server's
-- clock was set back. After such a change, "acknowledged" can still be a time from the old clock, and is then ignored.
CREATE FUNCTION outbox_beat(slot text DEFAULT 'outbox', acknowledged timestamptz DEFAULT NULL) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  beats_at CONSTANT timestamptz := clock_timestamp();
  reached CONSTANT timestamptz := CASE WHEN acknowledged <= beats_at THEN acknowledged END;
  read_until CONSTANT timestamptz := outbox_home.outbox_read_until(slot);
BEGIN
  IF NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot AND database = current_database())
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_served_by(slot)) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_object',
      MESSAGE = format('outbox_beat: slot "%s" does not exist in database %I.', slot, current_database()),
      HINT = 'Pass the value of the connector''s slot.name.';
  END IF;
  UPDATE outbox_home.outbox_held_slots SET is_served = NOT is_served
  WHERE slot_name = slot AND is_served <> (current_setting('outbox.parks', true) IS NOT DISTINCT FROM 'true');
  DELETE FROM outbox_home.outbox_heartbeat
  WHERE slot_name = slot AND (beat_at < greatest(read_until, reached) OR beat_at > beats_at);
  INSERT INTO outbox_home.outbox_heartbeat (slot_name, beat_at, lsn, system_identifier, acknowledged)
  SELECT slot, beats_at, outbox_home.outbox_wal_end() - '0/0', system_identifier, reached FROM pg_control_system()
  ON CONFLICT DO NOTHING;
END
$function$;

COMMENT ON FUNCTION outbox_beat(text, timestamp with time zone) IS
  'Writes a heartbeat for a slot and prunes the older delivered ones. OutboxCdcSource calls it, and passes as `acknowledged` the time up to which Kafka has acknowledged every record. outbox_status uses that time.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks a slot and a publication for the connector OutboxCdcSource, and returns one row for each result. The column "kind"
-- says what the column "detail" contains:
-- - slot.name or publication.name: a problem that prevents streaming. The kind is the connector setting that is at fault.
-- - heartbeat: the name of the table outbox_heartbeat, if that table is in the publication.
-- - outbox: the name of an outbox that is in the publication.
-- - warning: a message for the connector's log about a problem of an outbox.
-- - gap: a message for the connector's log about a possible gap, which means that some events may never reach Kafka.
CREATE FUNCTION outbox_cdc_check(slot text, publication text, OUT kind text, OUT detail text) RETURNS SETOF record
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  heartbeat CONSTANT regclass := $name$outbox_home.outbox_heartbeat$name$;
  code CONSTANT text := outbox_home.outbox_slot_check(heartbeat, slot, publication, NULL::text);
  obstacle text;
BEGIN
  -- Slots are not transactional, so one can become ready between the two calls. The second one is the newer.
  IF code NOT IN ('publication_incomplete', 'publication_unread') THEN
    obstacle := outbox_home.outbox_shard_obstacle(heartbeat, slot, publication, NULL::text);
  END IF;
  IF obstacle IS NOT NULL THEN
    RETURN QUERY SELECT split_part(code, '_', 1) || '.name', obstacle;
  ELSE
    RETURN QUERY
    SELECT 'slot.name', problem FROM outbox_home.outbox_takeover_problem(slot, publication) AS problem WHERE problem IS NOT NULL
    UNION ALL
    SELECT 'heartbeat', heartbeat::text WHERE outbox_home.outbox_is_published(heartbeat, publication)
    UNION ALL
    SELECT 'outbox', home.nspname || '.' || class.relname
    FROM outbox_home.outbox_registry
    JOIN pg_class AS class ON class.oid = outbox_table
    JOIN pg_namespace AS home ON home.oid = class.relnamespace
    WHERE outbox_home.outbox_is_published(outbox_table, publication);
  END IF;

  RETURN QUERY
  SELECT finding.*
  FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_registry AS entry USING (outbox_table),
  LATERAL (VALUES
    ('publication.name', CASE WHEN shard.publication_name <> publication
      THEN format('%s is registered for slot "%s" with publication "%s", not "%s"', outbox_table, slot, shard.publication_name, publication) END),
    ('warning', CASE WHEN NOT outbox_home.outbox_is_owned(outbox_table)
      THEN format('The events of %s are not sent, because it does not belong to %I. Run admin/1_roles.sql for it.', outbox_table, current_user)
      ELSE outbox_home.outbox_relay_problem(outbox_table) END),
    ('gap', format('%s at %s: ', outbox_table, entry.possible_gap_at) || entry.possible_gap)) AS finding (kind, detail)
  WHERE shard.slot_name = slot AND finding.detail IS NOT NULL
    AND (shard.relay = 'cdc' OR outbox_home.outbox_is_published(outbox_table, shard.publication_name));
END
$function$;

COMMENT ON FUNCTION outbox_cdc_check(text, text) IS
  'Private: what OutboxCdcSource needs to know about its slot and publication. Changes nothing.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records why the CDC relay gets no changes from its slot, for outbox_status. NULL says that the slot delivers again.
CREATE FUNCTION outbox_cdc_obstacle(slot text, reason text) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots SET obstacle = left(reason, 500) WHERE slot_name = slot AND obstacle IS DISTINCT FROM left(reason, 500)
$function$;

COMMENT ON FUNCTION outbox_cdc_obstacle(text, text) IS 'Private: records why the stream of a slot does not deliver.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Registers OutboxCdcSource as the relay of a slot's outboxes. The connector calls this function at startup, and again at
-- its periodic checks. "carries_bytes" says whether the connector can publish binary payloads and tombstones. If it is
-- NULL, the value that an earlier call has recorded stays unchanged.
--
-- The function takes these steps:
--
-- 1. It assigns the given slot and publication to each outbox that was never given a slot, provided that the given slot can
--    deliver the outbox's rows.
-- 2. It records a possible gap if the server has been promoted, restored or upgraded since the previous call, because each
--    of those can undo commits. It then stores the connector's publication and the server's identity in outbox_slots.
-- 3. It records each outbox's kind of relay, and the payloads that the connector supports.
-- 4. It moves the bookmarks of repeated scans forward.
CREATE FUNCTION outbox_cdc_register(slot text, publication text, carries_bytes boolean DEFAULT NULL) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  cluster CONSTANT text := outbox_home.outbox_cluster();
  outbox regclass;
BEGIN
  -- An outbox that was never given a slot takes the one that reads it.
  FOR outbox IN
    UPDATE outbox_home.outbox_registry AS entry SET slot_name = slot, publication_name = publication
    WHERE relay = 'unknown' AND slot <> 'outbox' AND outbox_home.outbox_lacks_slot(entry)
      AND outbox_home.outbox_slot_check(outbox_table, slot, publication, NULL::text) IS NULL
    RETURNING outbox_table
  LOOP
    PERFORM outbox_home.outbox_regenerate(outbox);
  END LOOP;
  IF EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_cluster <> cluster) THEN
    PERFORM outbox_home.outbox_note_gap(slot, 'the server was promoted, restored or upgraded, which can undo commits'::text);
  END IF;
  INSERT INTO outbox_home.outbox_slots AS known (slot_name, relay_publication, relay_cluster)
  SELECT slot, publication, cluster
  WHERE NOT EXISTS (SELECT FROM outbox_home.outbox_slots WHERE (slot_name, relay_publication, relay_cluster) = (slot, publication, cluster))
  ON CONFLICT (slot_name) DO UPDATE SET relay_publication = publication, relay_cluster = cluster WHERE NOT known.is_dropped;
  FOR outbox IN
    SELECT outbox_table FROM outbox_home.outbox_shards
    WHERE slot_name = slot AND outbox_home.outbox_is_owned(outbox_table) AND outbox_home.outbox_is_published(outbox_table, publication)
    ORDER BY outbox_table
  LOOP
    IF (outbox_home.outbox_entry(outbox)).relay IN ('unknown', 'polling') THEN
      -- The other kind of relay may be registering at the same time.
      PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
      PERFORM outbox_home.outbox_set_relay(
        CASE WHEN (outbox_home.outbox_entry(outbox)).relay IN ('unknown', 'cdc') THEN 'cdc' ELSE 'switching' END::text, outbox);
    END IF;
    PERFORM outbox_home.outbox_note_payloads(outbox, slot, carries_bytes);
    PERFORM outbox_home.outbox_prune_unmoved(outbox);
  END LOOP;
  PERFORM outbox_home.outbox_advance_bookmarks(slot);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_register(text, text, boolean) IS
  'Private: registers OutboxCdcSource for the outboxes of its slot, and notices a promotion or restore of the server.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that PostgreSQL has failed to decode a slot from its current position, confirmed_flush_lsn. OutboxCdcSource calls
-- it after such a failure. While the slot stays at that position, outbox_slot_check reports slot_undecodable, so the
-- connector reads the outboxes from their tables and replaces the slot.
CREATE FUNCTION outbox_cdc_undecodable(slot text) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots AS known SET undecodable_at = s.confirmed_flush_lsn
  FROM pg_replication_slots AS s WHERE s.slot_name = slot AND known.slot_name = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_undecodable(text) IS
  'Private: records that decoding from the slot''s position has failed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the server's system identifier and timeline as one string. outbox_cdc_register stores the string, and later
-- compares it to notice that the server has been promoted, restored or upgraded.
--
-- The timeline could be taken from the result of pg_walfile_name, but Aurora does not support that function, so the
-- timeline is read from the control file. After a promotion, the new timeline appears in two places in turn:
-- 1. Until the next checkpoint, only pg_control_recovery() shows it.
-- 2. After that checkpoint, only pg_control_checkpoint() shows it, because the checkpoint clears the value in
--    pg_control_recovery().
--
-- This function reads the two values in the same order. In the opposite order, a checkpoint between the two reads would
-- hide the new timeline from both.
CREATE FUNCTION outbox_cluster() RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  promoted_to CONSTANT integer := (pg_control_recovery()).min_recovery_end_timeline;
  timeline CONSTANT integer := greatest(promoted_to, (pg_control_checkpoint()).timeline_id);
BEGIN
  RETURN concat((pg_control_system()).system_identifier, '/', upper(lpad(to_hex(timeline), 8, '0')));
END
$function$;

COMMENT ON FUNCTION outbox_cluster() IS 'Private: the server''s system identifier and timeline.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that the slots of an outbox are dropped for good, and returns the names of those that still exist. The caller
-- then drops them. Operators call this function, directly or through "outboxctl drop-slot".
--
-- A running connector releases such a slot, reads the outboxes from their tables, and creates no new slot until
-- admin/3_slot.sql has run. The function also forgets the server's identity. A planned move to another server, such as
-- pg_upgrade, undoes no commit, and is then not reported as a possible gap.
CREATE FUNCTION outbox_give_up_slots(outbox regclass DEFAULT 'outbox') RETURNS SETOF text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  slot text;
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);
  FOR slot IN SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox ORDER BY shard LOOP
    IF EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_cluster <> outbox_home.outbox_cluster()) THEN
      PERFORM outbox_home.outbox_note_gap(slot, 'the server was promoted, restored or upgraded, which can undo commits'::text);
    END IF;
    IF EXISTS (SELECT FROM outbox_home.outbox_slots JOIN pg_replication_slots AS s ON s.slot_name = slot AND wal_status <> 'lost'
               WHERE outbox_slots.slot_name = slot AND rowless_until IS NOT NULL) THEN
      RAISE object_not_in_prerequisite_state USING
        MESSAGE = format('Slot "%s" can have events from before the upgrade that have no row yet. Nothing was changed.', slot),
        HINT = 'Start the upgraded connector, which gives them rows.';
    END IF;
    INSERT INTO outbox_home.outbox_slots (slot_name, is_dropped) VALUES (slot, true)
    ON CONFLICT (slot_name) DO UPDATE SET is_dropped = true, relay_cluster = NULL, undecodable_at = NULL;
    RETURN QUERY SELECT slot FROM pg_replication_slots WHERE slot_name = slot AND database = current_database();
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_give_up_slots(regclass) IS
  'Makes the connector release the slots of an outbox, continue from the table, and create no slot until admin/3_slot.sql has run. Returns the slots that still exist; drop them with pg_drop_replication_slot, and call it once more. It needs the owner role.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether a publication's name is free of capitals, whitespace, commas, quotes and backslashes. Debezium sends the
-- name to the decoding plugin pgoutput without quoting it, so pgoutput does not find a publication whose name has such
-- characters. outbox_create and outbox_slot_check use this function to detect such a name.
CREATE FUNCTION outbox_is_plain_name(publication text) RETURNS boolean
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT publication COLLATE "C" !~ $pattern$[A-Z[:space:],'"\\]$pattern$
$function$;

COMMENT ON FUNCTION outbox_is_plain_name(text) IS
  'Private: whether pgoutput finds a publication by this name when it is sent unquoted.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether a publication publishes the inserts into a table, either because it lists the table or because it is FOR
-- ALL TABLES and does not exclude it. The connector's functions use it to find the tables that a slot carries. Despite
-- the argument's name, the table does not have to be an outbox.
--
-- The entries that pg_publication_rel has for a publication FOR ALL TABLES are the tables of its EXCEPT clause.
CREATE FUNCTION outbox_is_published(outbox regclass, publication text) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (
    SELECT FROM pg_publication AS p
    WHERE p.pubname = publication::name AND p.pubinsert
      AND CASE WHEN p.puballtables
        THEN NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid IN (outbox, pg_partition_root(outbox)))
        ELSE EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = outbox)
      END)
$function$;

COMMENT ON FUNCTION outbox_is_published(regclass, text) IS 'Private: whether a publication contains a table.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks the slot and the publication of each shard of an outbox. It returns a message about the first problem that would
-- keep a new event from arriving through its slot, or NULL if there is none. Operators and outboxctl call it.
CREATE FUNCTION outbox_relay_obstacle(
  outbox regclass DEFAULT 'outbox', slot name DEFAULT NULL, publication name DEFAULT NULL, shards integer DEFAULT NULL
) RETURNS text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  obstacle text;
BEGIN
  shards := coalesce(shards, entry.shards, 1);
  IF shards < 1 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Outbox %s: expected 1 or more shards, found %s.', outbox, shards);
  END IF;
  FOR shard IN 0 .. shards - 1 LOOP
    obstacle := outbox_home.outbox_shard_obstacle(
      outbox,
      outbox_home.outbox_shard_name(coalesce(slot::text, entry.slot_name, 'outbox'), shards, shard),
      outbox_home.outbox_shard_name(coalesce(publication::text, entry.publication_name, 'outbox'), shards, shard),
      outbox_home.outbox_shard_filter(shards, shard));
    EXIT WHEN obstacle IS NOT NULL;
  END LOOP;
  RETURN obstacle;
END
$function$;

COMMENT ON FUNCTION outbox_relay_obstacle(regclass, name, name, integer) IS
  'Returns why the slot would not deliver an event that is written now, or NULL. The CDC relay then reads the event from the table. Slot, publication and shards default to the registered ones.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns why the slot of one shard would not deliver a row that is inserted now, or NULL if it would deliver the row. The
-- function turns the code from outbox_slot_check into a message, for callers such as outbox_relay_obstacle and
-- outbox_cdc_check. "filter" is the row filter that the shard's publication must have, or NULL for an outbox without
-- shards.
CREATE FUNCTION outbox_shard_obstacle(outbox regclass, slot text, publication text, filter text) RETURNS text
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(CASE outbox_home.outbox_slot_check(outbox, slot, publication, filter)
    WHEN 'slot_dropped' THEN 'slot "%1$s" has been dropped for good'
    WHEN 'slot_missing' THEN 'slot "%1$s" does not exist in database %4$I'
    WHEN 'slot_temporary' THEN 'slot "%1$s" is temporary'
    WHEN 'slot_plugin' THEN 'slot "%1$s" does not use the plugin pgoutput'
    WHEN 'slot_invalidated' THEN 'slot "%1$s" is lost: PostgreSQL has invalidated it'
    WHEN 'slot_incomplete' THEN 'slot "%1$s" is still being created'
    WHEN 'slot_undecodable' THEN 'slot "%1$s" is undecodable: a file of its WAL is missing, or it holds changes that were written while publication "%2$s" did not exist'
    WHEN 'publication_missing' THEN 'publication "%2$s" does not exist in database %4$I'
    WHEN 'publication_filter' THEN 'publication "%2$s" does not publish exactly the inserts of %3$s with %5$s'
    WHEN 'publication_incomplete' THEN 'publication "%2$s" does not publish all inserts of %3$s with all event columns, position and transient'
    WHEN 'publication_unread' THEN 'the connector reads slot "%1$s" with a publication other than "%2$s"'
    WHEN 'publication_name' THEN 'Debezium cannot read publication "%2$s", whose name has capitals, whitespace, commas, quotes or backslashes'
  END, slot, publication, outbox, current_database(), filter)
$function$;

COMMENT ON FUNCTION outbox_shard_obstacle(regclass, text, text, text) IS 'Part of outbox_relay_obstacle.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks whether a slot would deliver a row that is inserted into the given table now. It returns NULL if so, and otherwise
-- a code such as slot_missing, which outbox_shard_obstacle turns into a message. "filter" is the row filter that the
-- publication of a shard must have, or NULL for an outbox without shards.
--
-- The query reads the columns prqual and prattrs of pg_publication_rel, which PostgreSQL 14 lacks. There, these names
-- resolve to the subquery postgres_14.
CREATE FUNCTION outbox_slot_check(outbox regclass, slot text, publication text, filter text) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN (
    SELECT CASE
      WHEN known.is_dropped THEN 'slot_dropped'
      WHEN s.slot_name IS NULL THEN 'slot_missing'
      WHEN s.temporary THEN 'slot_temporary'
      WHEN s.plugin <> 'pgoutput' THEN 'slot_plugin'
      WHEN s.wal_status = 'lost' THEN 'slot_invalidated'
      WHEN s.confirmed_flush_lsn IS NULL THEN 'slot_incomplete'
      WHEN p.oid IS NULL THEN 'publication_missing'
      WHEN known.undecodable_at = s.confirmed_flush_lsn THEN 'slot_undecodable'
      WHEN NOT outbox_home.outbox_is_plain_name(publication) THEN 'publication_name'
      WHEN filter IS NOT NULL AND outbox_home.outbox_filter_obstacle(outbox, publication, filter) IS NOT NULL
        THEN 'publication_filter'
      WHEN NOT outbox_home.outbox_is_published(outbox, publication) OR NOT p.puballtables AND NOT EXISTS (
        SELECT FROM pg_publication_rel
        WHERE prpubid = p.oid AND prrelid = outbox AND (filter IS NOT NULL OR prqual IS NULL)
          AND (prattrs IS NULL OR prattrs::smallint[] @> ARRAY(
            SELECT attnum FROM pg_attribute
            WHERE attrelid = outbox
              AND attname IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'position', 'transient'))))
        THEN 'publication_incomplete'
      WHEN known.relay_publication <> publication THEN 'publication_unread'
    END
    FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14
    LEFT JOIN pg_replication_slots AS s ON s.slot_name = slot::name AND s.database = current_database()
    LEFT JOIN pg_publication AS p ON p.pubname = publication::name
    LEFT JOIN outbox_home.outbox_slots AS known ON known.slot_name = slot);
END
$function$;

COMMENT ON FUNCTION outbox_slot_check(regclass, text, text, text) IS
  'Private: NULL if the slot would deliver a row that is inserted now, otherwise a code that outbox_shard_obstacle explains.';

-- Checks the row filter of a shard's publication, for outbox_slot_check. It returns NULL if the publication publishes the
-- outbox's inserts with exactly this filter, and a message if it does not. PostgreSQL ignores the filter if the publication
-- also includes the table's whole schema, or if it publishes partitions under their own names. The function reports those
-- two cases too.
--
-- PostgreSQL 14 lacks the catalog entries for row filters and schemas that the query reads, so an SQL function with this
-- query could not be created there. The function is therefore written in PL/pgSQL, which resolves names only when it runs a
-- statement.
CREATE FUNCTION outbox_filter_obstacle(outbox regclass, publication text, filter text) RETURNS text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
BEGIN
  RETURN CASE WHEN NOT EXISTS (
    SELECT FROM pg_catalog.pg_publication AS p
    JOIN pg_catalog.pg_publication_rel AS entry
      ON entry.prpubid = p.oid AND entry.prrelid OPERATOR(pg_catalog.=) outbox
    JOIN pg_catalog.pg_class AS c ON c.oid = entry.prrelid
    WHERE p.pubname = publication AND p.pubinsert AND (p.pubviaroot OR c.relkind = 'r')
      AND pg_catalog.pg_get_expr(entry.prqual, entry.prrelid) = filter
      AND NOT EXISTS (
        SELECT FROM pg_catalog.pg_publication_namespace AS unfiltered
        WHERE unfiltered.pnpubid = p.oid AND unfiltered.pnnspid = c.relnamespace))
    THEN pg_catalog.format('publication "%s" does not publish exactly the inserts of %s with %s', publication, outbox, filter)
  END;
END
$function$;

COMMENT ON FUNCTION outbox_filter_obstacle(regclass, text, text) IS 'Part of outbox_relay_obstacle.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the reason why "outboxctl spill" must not drop a slot, or NULL if every event in the slot also has a row that
-- OutboxCdcSource will read. That command and "outboxctl doctor" call it.
CREATE FUNCTION outbox_spill_obstacle(slot text) RETURNS text
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE
    WHEN count(*) FILTER (WHERE relay IN ('cdc', 'switching')) = 0
      THEN 'it is not the registered slot of an outbox that OutboxCdcSource reads, so nothing would create it again'
    ELSE coalesce(
      outbox_home.outbox_takeover_problem(slot, min(publication)),
      (SELECT 'it can have events from before the upgrade that have no row yet. Start the upgraded connector, which gives them rows'
       FROM outbox_home.outbox_slots WHERE slot_name = slot AND rowless_until IS NOT NULL)) END
  FROM outbox_home.outbox_served_by(slot)
$function$;

COMMENT ON FUNCTION outbox_spill_obstacle(text) IS 'Returns why outboxctl spill would refuse a slot, or NULL.';

-- Records that "outboxctl spill" has checked a slot, so that "outboxctl doctor" can tell whether the command is scheduled.
-- It does not wait for a lock on the slot's row.
CREATE FUNCTION outbox_note_spill_check(slot text) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots SET spill_checked_at = now()
  WHERE slot_name = (SELECT slot_name FROM outbox_home.outbox_slots WHERE slot_name = slot FOR UPDATE SKIP LOCKED)
$function$;

COMMENT ON FUNCTION outbox_note_spill_check(text) IS 'Private: records when outboxctl spill last looked at a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Puts the slots of an outbox into use again, after they were dropped for good. admin/3_slot.sql calls it when the slots exist.
CREATE FUNCTION outbox_use_slots(outbox regclass) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots SET is_dropped = false
  WHERE is_dropped AND slot_name IN (SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox)
    AND slot_name IN (SELECT slot_name::text FROM pg_replication_slots)
$function$;

COMMENT ON FUNCTION outbox_use_slots(regclass) IS 'Private: part of admin/3_slot.sql.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the current end of the WAL. Callers use this LSN as a boundary. Everything that
-- has already been written lies before the boundary, and later changes that a slot reads lie after it.
--
-- On Aurora, pg_current_wal_insert_lsn() raises an error while logical decoding is off. The function then returns the LSN
-- of the last checkpoint instead.
--
-- Before PostgreSQL 19, that LSN is good enough as a boundary. Turning decoding on or off takes a restart, which writes a
-- checkpoint. The last checkpoint therefore lies after all WAL that an earlier logical slot has read, and before all WAL
-- that a future one will read. From 19 on, dropping the last logical slot turns decoding off without a checkpoint. So
-- even then, the function uses the checkpoint only if the server refuses the call.
CREATE FUNCTION outbox_wal_end() RETURNS pg_lsn
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF coalesce(current_setting('effective_wal_level', true), current_setting('wal_level')) = 'logical' THEN
    RETURN pg_current_wal_insert_lsn();
  ELSIF current_setting('server_version_num')::integer >= 190000 THEN
    BEGIN
      RETURN pg_current_wal_insert_lsn();
    EXCEPTION WHEN object_not_in_prerequisite_state THEN
      NULL;
    END;
  END IF;
  RETURN (pg_control_checkpoint()).checkpoint_lsn;
END
$function$;

COMMENT ON FUNCTION outbox_wal_end() IS
  'Private: an LSN that separates what has been written from what a logical slot reads later.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the aggregates that have events in outbox_held for a slot. That table lists "held" events, which the CDC relay
-- cannot send yet. An aggregate is identified by the hash of its type and ID. One call returns one page, which has up to
-- max_rows hashes in ascending order, starting at least_hash. The CDC relay reads all pages to learn which aggregates' new
-- events have to wait behind held events.
CREATE FUNCTION outbox_cdc_held_aggregates(slot text, least_hash bigint, max_rows integer) RETURNS SETOF bigint
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT DISTINCT aggregate_hash FROM outbox_home.outbox_held WHERE slot_name = slot AND aggregate_hash >= least_hash ORDER BY 1 LIMIT max_rows
$function$;

COMMENT ON FUNCTION outbox_cdc_held_aggregates(text, bigint, integer) IS
  'Private: a page of the aggregates that have held events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns those of the given aggregates that have held events for a slot. A held event waits in the table outbox_held,
-- because the CDC relay cannot send it yet. An aggregate is identified by the hash of its type and ID. The CDC relay calls
-- this function to find out which new events have to wait behind held events.
--
-- The query is written so that the planner has to use the index outbox_held_aggregate, on (aggregate_hash, slot_name,
-- outbox_table, row_position). Sorting is disabled, and only that index provides the order of the ORDER BY.
--
-- For the same purpose, the conditions on aggregate_hash and slot_name use BETWEEN and || '' instead of plain equalities.
-- With plain equalities, the planner would know that both columns are constant, so the rows would only have to be ordered
-- by position. The primary key provides that order too. The planner would then scan the primary key if the
-- table's statistics show one large aggregate, which means an aggregate with many held events.
CREATE FUNCTION outbox_cdc_held_among(slot text, hashes bigint[]) RETURNS SETOF bigint
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_sort = off
SET jit = off
AS $function$
  -- Only outbox_held_aggregate has this order. With equalities, statistics of one large aggregate make it scan the primary key.
  SELECT hash FROM unnest(hashes) AS hash,
  LATERAL (
    SELECT FROM outbox_home.outbox_held WHERE aggregate_hash BETWEEN hash AND hash AND slot_name || '' = slot
    ORDER BY aggregate_hash DESC, slot_name DESC, outbox_table DESC, row_position DESC LIMIT 1) AS found
$function$;

COMMENT ON FUNCTION outbox_cdc_held_among(text, bigint[]) IS
  'Private: those of the given aggregates that have held events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Reports whether an operator has acted on a held event of the slot since the CDC relay last called this function. A held
-- event is one that the relay cannot send yet, and has listed in outbox_held. The actions that count are a retry, a
-- discard, and a correction with outbox_correct_pending.
--
-- Each such action of an operator increments the counter outbox_held_slots.operator_changes, and "known" is the value that
-- the relay saw last. If the counter still has that value, the function returns no row.
--
-- If the counter has changed, the function returns its new value as "changes", and two lists of topics whose events have to
-- wait. missing_topics are the topics that do not exist. parked_topics are the topics that are blocked by a parked event.
--
-- An event is parked if the relay has failed to send it, for example because it is too large. A parked event normally
-- blocks only its own aggregate, but it blocks its whole topic if its column holds_topic is true. That column is set after
-- a repeated failure. Suppose that event A makes the Connect task fail, and is parked. Within ten minutes, while A is still
-- parked, event B of the same topic also makes the task fail. holds_topic is then set for B.
CREATE FUNCTION outbox_cdc_held_changes(slot text, known bigint, OUT changes bigint, OUT missing_topics text[], OUT parked_topics text[])
RETURNS SETOF record
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT operator_changes,
         ARRAY(SELECT DISTINCT topic FROM outbox_home.outbox_held WHERE slot_name = slot AND state = 'topic_missing'),
         ARRAY(SELECT DISTINCT topic FROM outbox_home.outbox_held WHERE slot_name = slot AND state = 'parked' AND holds_topic)
  FROM outbox_home.outbox_held_slots WHERE slot_name = slot AND operator_changes <> known
$function$;

COMMENT ON FUNCTION outbox_cdc_held_changes(text, bigint) IS
  'Private: the topics that wait, unless no operator has retried or discarded an event since `known`.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records what has happened to held events. The arrays have one element for each event, and its outcome is one of these:
--
-- - 'delivered': Kafka has acknowledged the event. It leaves the list, and its row is settled.
-- - 'refused': the event has caused the Kafka Connect task to fail. It is parked, and gets is_refused.
-- - Any other outcome, such as 'parked', is the event's new state.
--
-- A refused event blocks its whole topic if another parked event of that topic was refused within the last ten minutes. If it
-- was parked already, an automatic retry has failed, and holds_topic keeps its value.
CREATE FUNCTION outbox_cdc_held_results(slot text, outbox regclass, positions bigint[], ids uuid[], outcomes text[], topics text[], reasons text[])
RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS served WHERE served.outbox = outbox_cdc_held_results.outbox) THEN
    RETURN;
  END IF;
  UPDATE outbox_home.outbox_held AS held
  SET state = CASE outcome WHEN 'refused' THEN 'parked' ELSE outcome END, topic = given.topic, reason = given.reason,
      attempts = attempts + (outcome IN ('parked', 'refused'))::integer, last_at = now(),
      is_refused = CASE outcome WHEN 'refused' THEN true WHEN 'parked' THEN false ELSE is_refused END,
      first_at = CASE WHEN attempts = 0 THEN now() ELSE first_at END,
      holds_topic = CASE WHEN outcome <> 'refused' THEN false
        WHEN held.state = 'parked' THEN held.holds_topic
        ELSE EXISTS (
          SELECT FROM outbox_home.outbox_held AS other
          WHERE other.slot_name = slot AND other.state = 'parked' AND other.is_refused AND other.topic = given.topic
            AND other.last_at > now() - interval '10 minutes') END
  FROM unnest(positions, ids, outcomes, topics, reasons) AS given (position, id, outcome, topic, reason)
  WHERE outcome <> 'delivered' AND held.event_id = given.id AND (held.outbox_table = outbox AND held.row_position = given.position) IS TRUE;
  PERFORM outbox_home.outbox_settle_listed(outbox, array_agg(position), array_agg(id))
  FROM unnest(positions, ids, outcomes) AS given (position, id, outcome) WHERE outcome = 'delivered';
END
$function$;

COMMENT ON FUNCTION outbox_cdc_held_results(text, regclass, bigint[], uuid[], text[], text[], text[]) IS
  'Private: settles the held events that Kafka has acknowledged, and records why others stay.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a position up to which no row of an outbox waits for the relay of a slot, so that a new session need not examine
-- the rows of all held events again. outbox_advance_held_until stores that position.
--
-- A row that is loaded with a lower position is found only by the relay's next search of the whole table. The result
-- therefore lies before all rows unless it saves much work, and none of the oldest rows contradicts it.
CREATE FUNCTION outbox_cdc_held_until(slot text, outbox regclass) RETURNS bigint
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  min_rows CONSTANT integer := 5000;
  stored CONSTANT bigint := (outbox_home.outbox_stored_held_until(slot, outbox)).stored;
  saves_work boolean;
BEGIN
  IF stored IS NOT NULL THEN
    EXECUTE format(
      $query$SELECT count(*) FILTER (WHERE NOT (%s AND %s)) = $3 FROM (
         SELECT position, id, aggregate_id, published_at FROM %s
         WHERE published_at IS NULL AND position BETWEEN $1 AND $2 ORDER BY position LIMIT $3) AS event$query$,
      outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_condition(outbox), outbox)
    INTO saves_work USING outbox_home.outbox_first_waiting(outbox), stored, min_rows;
  END IF;
  RETURN CASE WHEN saves_work THEN stored ELSE -9223372036854775808 END;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_held_until(text, regclass) IS 'Private: a position up to which no row waits for the relay of a slot.';

-- Moves the stored position to just before the first row that waits for a slot, and examines a limited number of rows for
-- that. "settled" is a position up to which no further row can appear, which a sequence that caches values does not ensure.
CREATE FUNCTION outbox_advance_held_until(slot text, outbox regclass, settled bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off
AS $function$
DECLARE
  max_rows CONSTANT integer := 250000;
  basis text;
  stored bigint;
  reached bigint;
BEGIN
  SELECT * INTO basis, stored FROM outbox_home.outbox_stored_held_until(slot, outbox);
  IF settled IS NULL OR outbox_home.outbox_sequence_fault(outbox) IS NOT NULL THEN
    RETURN;
  END IF;
  EXECUTE format(
    $query$SELECT coalesce((
       SELECT position - 1 FROM (
         SELECT position, id, aggregate_id, published_at, row_number() OVER (ORDER BY position ROWS UNBOUNDED PRECEDING) AS number
         FROM %s WHERE published_at IS NULL AND position > $1 AND position <= $2 ORDER BY position OFFSET 0) AS event
       WHERE number = $3 OR %s AND %s ORDER BY position LIMIT 1), $2)$query$,
    outbox, outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_condition(outbox))
  INTO reached USING coalesce(stored, -9223372036854775807), greatest(settled, stored), max_rows;
  PERFORM outbox_home.outbox_set_bookmark('held until'::text, slot || ' ' || outbox::oid, basis, reached::numeric, true);
END
$function$;

COMMENT ON FUNCTION outbox_advance_held_until(text, regclass, bigint) IS 'Private: part of outbox_advance_bookmarks.';

-- Returns the stored position, or NULL if rows may have begun to wait before it. The basis changes when the outbox or
-- outbox_held is truncated, the sequence is altered, or the shards change.
CREATE FUNCTION outbox_stored_held_until(slot text, outbox regclass, OUT basis text, OUT stored bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  basis := concat_ws(' ', outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_basis(outbox),
                     pg_relation_filenode($name$outbox_home.outbox_held$name$));
  stored := outbox_home.outbox_bookmark('held until'::text, slot || ' ' || outbox::oid, basis, false);
  IF stored > outbox_home.outbox_last_position(outbox) THEN
    stored := NULL;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_stored_held_until(text, regclass) IS 'Private: part of outbox_cdc_held_until.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists rows of an outbox in outbox_held, unless they are listed. The arrays have one element for each row.
CREATE FUNCTION outbox_cdc_list_held(slot text, outbox regclass, positions bigint[], ids uuid[], hashes bigint[], topics text[], states text[], reasons text[])
RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET jit = off
AS $function$
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  INSERT INTO outbox_home.outbox_held_slots AS known (slot_name, added) VALUES (slot, cardinality(ids))
  ON CONFLICT (slot_name) DO UPDATE SET added = known.added + excluded.added, is_served = true;
  INSERT INTO outbox_home.outbox_held (slot_name, outbox_table, committed_at, attempts, row_position, event_id, aggregate_hash, topic, state, reason)
  SELECT slot, outbox, now(), (state = 'parked')::integer, given.*
  FROM unnest(positions, ids, hashes, topics, states, reasons) AS given (position, id, hash, topic, state, reason)
  ON CONFLICT DO NOTHING;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_list_held(text, regclass, bigint[], uuid[], bigint[], text[], text[], text[]) IS 'Private: lists rows as held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the next page of a slot's held events, in the order of their outboxes and positions. The page begins with the first
-- event after the given one that is not parked, and has only events of that event's outbox.
--
-- is_free is false if the event is parked, or if its aggregate has a held event before the page. is_refused shows that the event
-- has once failed a task.
CREATE FUNCTION outbox_cdc_next_held(slot text, after_outbox regclass, after_position bigint, max_rows integer)
RETURNS TABLE (outbox oid, row_position bigint, event_id uuid, aggregate_hash bigint, topic text, state text, is_free boolean, is_refused boolean)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_sort = off SET jit = off
AS $function$
  WITH start AS MATERIALIZED (
    SELECT outbox_table, row_position FROM outbox_home.outbox_held
    WHERE slot_name = slot AND (outbox_table, row_position) > (after_outbox, after_position) AND state <> 'parked'
    ORDER BY slot_name, outbox_table, row_position LIMIT 1),
  page AS MATERIALIZED (
    SELECT * FROM outbox_home.outbox_held
    WHERE outbox_table = (SELECT outbox_table FROM start) AND row_position >= (SELECT row_position FROM start) AND slot_name || '' = slot
    ORDER BY row_position FETCH FIRST (max_rows) ROWS WITH TIES),
  behind AS MATERIALIZED (
    SELECT hash FROM (SELECT DISTINCT aggregate_hash FROM page) AS aggregates (hash), start,
    LATERAL (
      SELECT outbox_table, row_position FROM outbox_home.outbox_held WHERE aggregate_hash BETWEEN hash AND hash AND slot_name || '' = slot
      ORDER BY aggregate_hash, slot_name, outbox_table, row_position LIMIT 1) AS oldest -- as in outbox_cdc_held_among
    WHERE (oldest.outbox_table, oldest.row_position) < (start.outbox_table, start.row_position))
  SELECT outbox_table::oid, row_position, event_id, aggregate_hash, topic, state, state <> 'parked' AND aggregate_hash NOT IN (TABLE behind), is_refused
  FROM page ORDER BY row_position
$function$;

COMMENT ON FUNCTION outbox_cdc_next_held(text, regclass, bigint, integer) IS 'Private: the next held events of a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the events of a slot that are parked because Kafka, an SMT or a converter has failed the task at them. The CDC relay
-- retries some of them by itself. "attempts" counts the failures since an operator last retried the event, and is_first says
-- whether its aggregate has no earlier held event.
CREATE FUNCTION outbox_cdc_refused_events(slot text)
RETURNS TABLE (outbox oid, row_position bigint, event_id uuid, aggregate_hash bigint, reason text, attempts integer, is_first boolean)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_sort = off SET jit = off
AS $function$
  SELECT held.outbox_table::oid, held.row_position, held.event_id, held.aggregate_hash, coalesce(held.reason, ''), held.attempts, held.event_id = (
    SELECT oldest.event_id FROM outbox_home.outbox_held AS oldest
    WHERE oldest.aggregate_hash BETWEEN held.aggregate_hash AND held.aggregate_hash AND oldest.slot_name || '' = slot
    ORDER BY oldest.aggregate_hash, oldest.slot_name, oldest.outbox_table, oldest.row_position LIMIT 1) -- as in outbox_cdc_held_among
  FROM outbox_home.outbox_held AS held WHERE slot_name = slot AND is_refused AND state = 'parked'
$function$;

COMMENT ON FUNCTION outbox_cdc_refused_events(text) IS 'Private: the events of a slot that were parked after they had failed a task.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Finds a standby that has not received the WAL up to "lsn", and returns the name of its physical slot. Returns NULL if
-- there is no such standby.
--
-- The CDC relay calls this function before it sends rows that only the table has shown, or whose numbers it has recorded.
-- It continues only when the standbys have received them. Otherwise, Kafka could get an event that a failover undoes.
--
-- The function therefore considers only the standbys that may keep a synchronized copy of the logical slot. It recognizes
-- such a standby by either of these signs:
--
-- - The standby's physical slot is active and has a catalog_xmin. A standby reports a catalog_xmin only if it has logical
--   slots.
-- - The standby's physical slot is listed in pg_failover_slots.standby_slot_names or, unless "slot" exists without the
--   failover flag, in synchronized_standby_slots. The connector creates a missing slot with that flag. A listed slot counts
--   even if it is inactive or missing, because PostgreSQL itself also waits for such a slot.
CREATE FUNCTION outbox_cdc_standby_behind(slot text, lsn pg_lsn) RETURNS name
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  -- A standby reports a catalog_xmin only if it has logical slots. The server itself waits for a listed one that is inactive or missing.
  SELECT min(coalesce(standby.slot_name::text, listed.name))::name
  FROM (SELECT * FROM pg_replication_slots WHERE slot_type = 'physical') AS standby
  FULL JOIN regexp_split_to_table(lower(concat_ws(',',
    current_setting('pg_failover_slots.standby_slot_names', true),
    (SELECT current_setting('synchronized_standby_slots', true) WHERE NOT EXISTS (
       SELECT FROM pg_replication_slots AS own WHERE own.slot_name = slot::name AND to_jsonb(own) @> '{"failover": false}')))), '[^a-z0-9_]+') AS listed (name)
    ON listed.name = standby.slot_name::text
  WHERE (restart_lsn >= lsn) IS NOT TRUE AND (active AND catalog_xmin IS NOT NULL OR listed.name <> '')
$function$;

COMMENT ON FUNCTION outbox_cdc_standby_behind(text, pg_lsn) IS
  'Private: the physical slot of a standby that may synchronize this slot and has not received an LSN, or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Replaces columns of a parked event with the values in the JSON object "corrections". A parked event is one that the relay
-- cannot send, and that waits for an operator. Operators call this function, directly or through outboxctl. The event stays
-- parked until outbox_release is called.
--
-- The event keeps its position, so the later events of its original aggregate stay behind it.
CREATE FUNCTION outbox_correct(event_id uuid, corrections jsonb, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_need_parked_table('outbox_correct'::text, outbox);
  is_parked boolean;
BEGIN
  IF (jsonb_typeof(corrections) = 'object' AND corrections - '{aggregate_type, aggregate_id, event_type, payload, headers}'::text[] = '{}') IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_correct: expected an object with some of aggregate_type, aggregate_id, event_type, payload and headers.',
      HINT = 'For example ''{"event_type": "OrderPlaced", "payload": {"total": 12}}''.';
  END IF;
  PERFORM FROM outbox_home.outbox_held AS held WHERE held.outbox_table = outbox AND held.event_id = event_id AND held.state <> 'queued' FOR UPDATE;
  is_parked := FOUND;
  IF NOT is_parked AND parked IS NOT NULL THEN
    EXECUTE format('SELECT true FROM %s WHERE event_id = $1 AND state = ''parked'' FOR UPDATE', parked) INTO is_parked USING event_id;
  END IF;
  IF is_parked IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_correct: %s is not a parked event of %s.', event_id, outbox),
      HINT = 'outboxctl parked list shows the IDs.';
  END IF;
  EXECUTE format(
    $sql$UPDATE %s SET
      aggregate_type = coalesce($2 ->> 'aggregate_type', aggregate_type), aggregate_id = coalesce($2 ->> 'aggregate_id', aggregate_id),
      event_type = coalesce($2 ->> 'event_type', event_type), payload = coalesce($2 -> 'payload', payload), headers = coalesce($2 -> 'headers', headers)
    WHERE id = $1 AND published_at IS NULL$sql$, outbox)
  USING event_id, corrections;
END
$function$;

COMMENT ON FUNCTION outbox_correct(uuid, jsonb, regclass) IS
  'Replaces columns of a parked event with the members of a JSON object. The event stays parked until outbox_release. It needs the owner role.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Corrects a batch of undelivered events, and releases them to be sent. outboxctl selects the events from the result of
-- outbox_pending_events, and calls this function once for each batch. All calls share one transaction, and is_last is true
-- in the last call.
--
-- The arrays have one element for each event. event_ids identifies the events, and lsns is ignored. The arrays whose names start with
-- new_ hold the corrected values. In particular, new_types has the aggregate types, and new_ids has the aggregate IDs. A
-- NULL element leaves that column of the event unchanged.
--
-- A held event keeps its position and its aggregate_hash, so it stays in order with the events of its original aggregate. After
-- the last batch, outbox_resume_repaired makes the relays pick up the corrected events.
CREATE FUNCTION outbox_correct_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean,
  new_types text[], new_ids text[], new_event_types text[], new_payloads jsonb[], new_headers jsonb[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $function$
BEGIN
  -- IS TRUE leaves only the index on the ID, whatever the statistics say.
  UPDATE outbox_home.outbox_held
  SET state = 'queued', reason = NULL, attempts = 0, is_refused = (is_refused OR reason = 'dropped-after-probe') IS TRUE, holds_topic = false
  WHERE event_id = ANY (event_ids) AND (outbox_table = outbox) IS TRUE;

  EXECUTE format(
    'UPDATE %s AS event SET
       aggregate_type = coalesce(given.aggregate_type, event.aggregate_type), aggregate_id = coalesce(given.aggregate_id, event.aggregate_id),
       event_type = coalesce(given.event_type, event.event_type), payload = coalesce(given.payload, event.payload), headers = coalesce(given.headers, event.headers)
     FROM unnest($1, $2, $3, $4, $5, $6) AS given (id, aggregate_type, aggregate_id, event_type, payload, headers)
     WHERE event.id = given.id AND num_nulls(published_at) = 1', outbox)
  USING event_ids, new_types, new_ids, new_event_types, new_payloads, new_headers;
  PERFORM outbox_home.outbox_resume_repaired(outbox) WHERE is_last;
END
$function$;

COMMENT ON FUNCTION outbox_correct_pending(regclass, uuid[], bigint[], boolean, text[], text[], text[], jsonb[], jsonb[]) IS
  'Private: corrects and releases a batch of outbox_pending_events. NULL keeps a column.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Discards a batch of pending events, whether or not they are held or parked. outboxctl passes all batches in one transaction,
-- and is_last is true for the last one. "lsns" is ignored. It stays, because outboxctl of other releases passes it.
--
-- The function deletes transient rows, and marks the others. It records the IDs in outbox_discarded, because "outboxctl replay"
-- omits those events unless the operator names them. A held transient event needs no such entry.
CREATE FUNCTION outbox_discard_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  deleted uuid[];
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);

  PERFORM outbox_home.outbox_settle_listed(outbox, array_agg(row_position), array_agg(event_id))
  FROM outbox_home.outbox_held WHERE event_id = ANY (event_ids) AND (outbox_table = outbox) IS TRUE;
  PERFORM set_config('outbox.marking', 'on', true);
  EXECUTE format(
    'WITH gone AS (DELETE FROM %s WHERE id = ANY ($1) AND num_nulls(published_at) = 1 AND transient RETURNING id) SELECT ARRAY(TABLE gone)', outbox)
  INTO deleted USING event_ids;
  EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND num_nulls(published_at) = 1', outbox) USING event_ids;
  PERFORM set_config('outbox.marking', '', true);
  EXECUTE format(
    'INSERT INTO %s SELECT $2, id FROM %s WHERE id = ANY ($1) AND published_at >= now() UNION SELECT $2, unnest($3) ON CONFLICT DO NOTHING',
    $name$outbox_home.outbox_discarded$name$, outbox)
  USING event_ids, outbox, deleted;
  PERFORM outbox_home.outbox_resume_repaired(outbox) WHERE is_last;
END
$function$;

COMMENT ON FUNCTION outbox_discard_pending(regclass, uuid[], bigint[], boolean) IS
  'Private: discards a batch of pending events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code and the message of the first problem with an outbox's held events, for the view outbox_status. Both are
-- NULL if there is no problem. A held event is one that the CDC relay has read but cannot send yet.
--
-- The problems are checked in this order:
--
-- 1. held_stranded: there are held events, but no connector sends them.
-- 2. topic_denied or topic_missing: the connector may not write to the events' topic, or the topic does not exist.
-- 3. topic_held: several events of a topic have failed, so all events of that topic wait behind a parked event.
-- 4. topic_unavailable: a partition of the topic has no leader, or too few in-sync replicas.
CREATE FUNCTION outbox_held_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $function$
  SELECT 'held_stranded', format(
    'Events of %s are held for slot "%s", but no connector releases them, and later events of their aggregates can pass them. Run OutboxCdcSource with on.violation=park on that slot until they are delivered (docs/operations/undeliverable-events.md).',
    outbox, known.slot_name)
  FROM (
    SELECT slot_name FROM outbox_home.outbox_held_slots
    WHERE NOT is_served OR slot_name NOT IN (SELECT slot_name FROM outbox_home.outbox_shards WHERE relay IN ('cdc', 'switching')) OFFSET 0) AS known,
  LATERAL (SELECT FROM outbox_home.outbox_held WHERE slot_name = known.slot_name AND outbox_table = outbox LIMIT 1) AS held
  UNION ALL
  SELECT waiting.state, format(waiting.text || ' If the topic is a mistake, correct or discard them by ID; the oldest is %s.', outbox, held.topic, held.event_id)
  FROM (VALUES
    ('topic_denied', 'Events of %s are held, because the connector may not write to topic "%s". Grant its producer Write on that topic; they then follow in order.'),
    ('topic_missing', 'Events of %s are held, because topic "%s" does not exist and nothing creates it. Create it; they then follow in order.')
  ) AS waiting (state, text),
  outbox_home.outbox_oldest_held(outbox, waiting.state) AS held
  UNION ALL
  SELECT 'topic_held', format(
    'All events of %s for topic "%s" are held, because several have failed with %s. They follow when event %s is delivered or discarded.',
    outbox, topic, reason, event_id)
  FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = 'parked' AND holds_topic
  UNION ALL
  SELECT reason, format(
    'Events of %s are held, because a partition of topic "%s" has no leader, or fewer in-sync replicas than min.insync.replicas. They follow in order when it is available.',
    outbox, topic)
  FROM (
    SELECT topic, reason FROM outbox_home.outbox_held
    WHERE outbox_table = outbox AND state = 'queued' AND committed_at >= (SELECT outbox_home.outbox_first_held(outbox))
    ORDER BY committed_at LIMIT 1000) AS oldest
  WHERE reason = 'topic_unavailable'
  LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_held_problem(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the undelivered events of an outbox in order, without their payloads and headers. outboxctl calls this function to
-- show events, and to select the events to correct or discard. The list has two parts.
--
-- The first part is the events that the CDC relay holds. Their LSN is returned as 0.
--
-- The second part is the rows of the outbox table that the polling relay has yet to send. Their LSN is returned as -1. A
-- row whose published_at is NULL does not always belong in this part, because the CDC relay's backlog is left out.
-- The function therefore lists such a row only in these cases:
-- - The row is parked, which means that the polling relay has failed to send it and has stopped retrying.
-- - The table outbox_registry says that the outbox's relay is "polling".
-- - outbox_registry says that the relay is "unknown", and the polling relay's table of parked events has any row, which
--   suggests that the outbox is polled.
--
-- An operator can change the aggregate type of a parked row with outbox_correct. The stored reason for parking then refers
-- to the old type, so the second part shows "corrected" in place of that reason.
CREATE FUNCTION outbox_pending_events(outbox regclass)
RETURNS TABLE (event_id uuid, lsn bigint, state text, reason text, aggregate_hash bigint, aggregate_type text, topic text)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
#variable_conflict use_column
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);
  RETURN QUERY EXECUTE format(
    $sql$SELECT event_id, 0::bigint, CASE WHEN holds_topic THEN 'holds_topic' WHEN state LIKE 'topic%%' THEN 'awaits_topic' ELSE state END,
       CASE state WHEN 'parked' THEN reason ELSE state END, aggregate_hash,
       (SELECT aggregate_type::text FROM %s WHERE id = held.event_id AND (position = held.row_position) IS TRUE LIMIT 1), nullif(topic, '')
     FROM %s AS held WHERE outbox_table = $1 ORDER BY row_position$sql$, outbox, $name$outbox_home.outbox_held$name$)
  USING outbox;
  IF parked IS NOT NULL THEN
    -- Under CDC, an unpublished row may have been sent. After outbox_correct, the reason is that of another aggregate type.
    RETURN QUERY EXECUTE format(
      $sql$SELECT id, -1::bigint, coalesce(parked.state, 'queued'),
        CASE WHEN parked.aggregate_type <> event.aggregate_type THEN 'corrected' ELSE coalesce(parked.reason, 'queued') END,
        hashtextextended(concat_ws(' ', event.aggregate_type, event.aggregate_id), 0), event.aggregate_type::text, NULL::text
      FROM %1$s AS event LEFT JOIN %2$s AS parked ON parked.event_id = id AND parked.state = 'parked'
      WHERE published_at IS NULL AND (parked.state IS NOT NULL OR $1 = 'polling' OR $1 = 'unknown' AND EXISTS (TABLE %2$s)) ORDER BY position$sql$,
      outbox, parked)
    USING (outbox_home.outbox_entry(outbox)).relay;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_pending_events(regclass) IS
  'Private: the held events of an outbox and those that the polling relay has yet to send, in order and without content.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Discards events in outbox_held, or releases them for a retry, and returns their IDs. outbox_discard and outbox_release
-- call it. outbox_held is the table in which the CDC relay lists ("holds") the events that it cannot send yet. The
-- function applies to two kinds of held event:
--
-- - Parked events. The relay has given up on sending them, and leaves the decision to an operator.
-- - Events that wait because their topic does not exist, or because Kafka denies access to that topic.
--
-- The function takes these steps:
--
-- 1. It increments the counter outbox_held_slots.operator_changes. When the CDC relay sees the new number, it reads all its
--    held events again. This update comes first so that the tables are locked in the same order as in
--    outbox_cdc_list_held.
-- 2. It discards or releases ("resolves") the events. An event that waits for its topic is resolved only if event_ids
--    contains its ID. If "discard" is true, the function settles their rows. Otherwise it changes their state to
--    'queued', and event_ids can be NULL to release all parked events.
CREATE FUNCTION outbox_resolve_held(outbox regclass, event_ids uuid[], discard boolean) RETURNS uuid[]
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  stopped CONSTANT text[] := '{parked, topic_denied, topic_missing}';
  resolved uuid[];
  positions bigint[];
BEGIN
  -- First, as in outbox_cdc_list_held. The relay reads all its held events again when it sees the new number.
  UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1
  WHERE slot_name IN (SELECT slot_name FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped));
  -- An event that waits for its topic is resolved only by its ID.
  IF discard THEN
    SELECT coalesce(array_agg(event_id), '{}'), array_agg(row_position) INTO resolved, positions FROM (
      SELECT * FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped) AND event_id = ANY (event_ids) FOR UPDATE) AS chosen;
    PERFORM outbox_home.outbox_settle_listed(outbox, positions, resolved);
  ELSE
    WITH released AS (
      UPDATE outbox_home.outbox_held SET state = 'queued', reason = NULL, attempts = 0, is_refused = (is_refused OR reason = 'dropped-after-probe') IS TRUE, holds_topic = false
      WHERE outbox_table = outbox AND (state = 'parked' AND event_ids IS NULL OR state = ANY (stopped) AND event_id = ANY (event_ids))
      RETURNING event_id)
    SELECT ARRAY(SELECT event_id FROM released) INTO resolved;
  END IF;
  RETURN resolved;
END
$function$;

COMMENT ON FUNCTION outbox_resolve_held(regclass, uuid[], boolean) IS
  'Private: part of outbox_release and outbox_discard.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Makes the relays pick up the events that an operator has corrected or discarded. outboxctl passes such events in batches
-- to outbox_correct_pending or outbox_discard_pending, and both call this function after the last batch, because it takes
-- locks that block the relays.
--
-- 1. For the CDC relay, the function increments the counter outbox_held_slots.operator_changes. When the relay sees the new
--    number, it rereads outbox_held, the table of the events that it could not send yet.
-- 2. The polling relay "parks" an event that it cannot send, by listing the event in the table <outbox>_parked. The
--    function deletes the entries of the corrected and discarded events, so that those events are not parked any more. This
--    cannot be done batch by batch. Until this transaction commits, the relay sees the events unchanged, so it may park an
--    event whose batch has already run. The function therefore locks <outbox>_parked, and then deletes the entries for all
--    batches.
--
-- Step 2 has to find the changed rows of all batches. Such a row is gone, or its xmin is the ID of the current
-- transaction. All batches must therefore share one transaction. They must not use savepoints either, because a row that is
-- changed after a savepoint gets the ID of a subtransaction as its xmin.
CREATE FUNCTION outbox_resume_repaired(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
BEGIN
  UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1;

  IF parked IS NOT NULL THEN
    -- This includes the events that the relay has parked since this transaction changed them.
    EXECUTE format('LOCK TABLE %s IN SHARE ROW EXCLUSIVE MODE', parked);
    EXECUTE format(
      'DELETE FROM %s AS parked WHERE coalesce((SELECT bool_or(xmin = pg_current_xact_id()::xid) FROM %s WHERE id = parked.event_id), true)',
      parked, outbox);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_resume_repaired(regclass) IS
  'Private: part of outbox_correct_pending and outbox_discard_pending. Their batches share one transaction, without savepoints.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Deletes up to "batch" rows that were published more than "keep" ago, and returns their number. Housekeeping jobs call
-- this function. The argument "outbox" can also be an adopted table. That is an application's own table, from which a
-- trigger forwards each new row to an outbox.
--
-- An operator can start a replay, which publishes stored events again. The function does not delete the rows that a running
-- replay has yet to publish.
--
-- The function checks that the cutoff, now() - keep, is not in the future. It would not be enough to check that "keep"
-- itself is positive. PostgreSQL considers '1 month -29 days' positive, because it counts a month as 30 days. But if the
-- month that is subtracted is a February of 28 days, the cutoff is tomorrow.
--
-- The DELETE selects its rows by id, but also repeats the conditions of its subquery. The id alone is not enough: in a
-- partitioned outbox, two partitions can each have a row with the same id, and perhaps only one of those rows has expired.
CREATE FUNCTION outbox_cleanup(
  keep interval, batch integer DEFAULT 10000, outbox regclass DEFAULT 'outbox'
) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
AS $function$
DECLARE
  cutoff CONSTANT timestamptz := now() - keep;
  is_adopted CONSTANT boolean := EXISTS (
    SELECT FROM pg_trigger WHERE tgrelid = outbox AND tgname = 'outbox_forward' AND tgfoid::regproc::text ~ 'outbox_forward_[0-9a-f]{8}$');
  deleted integer;
BEGIN
  PERFORM outbox_home.outbox_check_arguments(
    'outbox_cleanup'::text, batch, CASE WHEN is_adopted THEN $name$outbox_home.outbox$name$::regclass ELSE outbox END);
  -- Not keep itself: '1 month -29 days' is positive, but can end in the future.
  IF (cutoff <= now()) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_cleanup: expected a retention period for published rows, found %s.', coalesce(keep::text, 'NULL')),
      HINT = 'For example outbox_cleanup(''7 days'').';
  ELSIF is_adopted THEN
    RETURN outbox_home.outbox_cleanup_adopted(outbox, cutoff, batch);
  END IF;

  PERFORM pg_advisory_xact_lock_shared(hashtextextended('org.outboxconnect.outbox_replay', outbox::oid::bigint));
  EXECUTE format(
    'DELETE FROM %1$s WHERE id = ANY (ARRAY(
       SELECT id FROM %1$s AS event
       WHERE published_at < $1 AND published_at <> created_at %2$s
       ORDER BY published_at LIMIT $2
       FOR UPDATE SKIP LOCKED))
     AND published_at < $1 AND published_at <> created_at', -- partitions may have an id twice
    outbox, CASE WHEN outbox_home.outbox_is_replaying(outbox) THEN format(
      'AND NOT %s($3, position)', $name$outbox_home.outbox_is_replaying$name$) END)
  USING cutoff, batch, outbox;
  GET DIAGNOSTICS deleted = ROW_COUNT;
  RETURN deleted;
END
$function$;

COMMENT ON FUNCTION outbox_cleanup(interval, integer, regclass) IS
  'Deletes up to `batch` rows that were published more than `keep` ago, oldest first, and returns their number. It never deletes an unpublished row. The argument `outbox` can also be an adopted table. Repeat while it returns `batch`.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a value of the outbox's column "position" that no unpublished row exceeds.
-- The result is the greater of two numbers: the last value of the column's sequence, and the highest position of
-- an unpublished row. The sequence alone is not enough, because rows that were loaded with explicit positions can lie above
-- it.
CREATE FUNCTION outbox_highest_position(outbox regclass) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  highest bigint;
BEGIN
  EXECUTE format('SELECT max(position) FROM %s WHERE published_at IS NULL', outbox) INTO highest;
  RETURN greatest(highest, outbox_home.outbox_last_position(outbox));
END
$function$;

COMMENT ON FUNCTION outbox_highest_position(regclass) IS 'Private: a position that no unpublished row exceeds.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the last value that the sequence of the outbox's column "position" has handed out. The status and the
-- CDC relay's checks use it to find out how far writers have got. The function does not use max(position), because that
-- would miss the positions of rows that are not committed yet.
CREATE FUNCTION outbox_last_position(outbox regclass) RETURNS bigint
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  last_position bigint;
BEGIN
  EXECUTE pg_catalog.format(
    'SELECT CASE WHEN is_called THEN last_value ELSE last_value - 1 END FROM %s',
    pg_catalog.pg_get_serial_sequence(outbox::text, 'position'))
  INTO STRICT last_position;
  RETURN last_position;
END
$function$;

COMMENT ON FUNCTION outbox_last_position(regclass) IS 'Private: the last position that an outbox has handed out.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Grants SELECT on a new table and its sequences to the roles that back up the installation, so that their pg_dump keeps
-- working. Migrations call this function, as do the functions that create an outbox, a partition or a table of parked
-- events.
--
-- ALTER DEFAULT PRIVILEGES for the installation's owner would not achieve this. A role's default privileges apply only to
-- the tables that this role creates. But the tables of Outbox Connect are created by an administrator, and only then
-- transferred to their owner.
CREATE FUNCTION outbox_allow_dump(new_table regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  command text;
BEGIN
  FOR command IN
    SELECT format('GRANT SELECT ON %s TO %s', oid::regclass, reader)
    FROM pg_class, outbox_home.outbox_dump_roles() AS reader
    WHERE relkind IN ('r', 'p', 'S') AND (oid = new_table OR relkind = 'S' AND oid IN (
      SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_class'::regclass AND refobjid = new_table))
  LOOP
    EXECUTE command;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_allow_dump(regclass) IS
  'Private: lets the roles that can dump the installation read a new table and its sequences.';

-- Returns the roles that back up the installation. outbox_allow_dump and outbox_report_grants call this function. A role is
-- returned if it has been granted SELECT on all three of these objects: the table outbox, its sequence, and the table
-- outbox_held. PUBLIC and the owner are never returned.
--
-- None of our roles has all three grants. And outbox_held can contain the payloads of every outbox, so a role that may read
-- it can safely be allowed to read a new outbox too.
CREATE FUNCTION outbox_dump_roles() RETURNS SETOF regrole
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT grantee::regrole FROM pg_class, aclexplode(relacl)
  WHERE oid IN (
      $name$outbox_home.outbox$name$::regclass, $name$outbox_home.outbox_held$name$::regclass,
      pg_get_serial_sequence($name$outbox_home.outbox$name$, 'position')::regclass)
    AND privilege_type = 'SELECT' AND grantee NOT IN (0, relowner)
  GROUP BY grantee HAVING count(DISTINCT oid) = 3
$function$;

COMMENT ON FUNCTION outbox_dump_roles() IS
  'Private: the roles that were granted SELECT on the tables and sequences of the installation, as pg_dump needs.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Calls the function alter_one for each registered outbox, with the outbox table as its argument. Migrations use
-- outbox_alter_each to change all outboxes. For example, they pass outbox_regenerate as alter_one, to generate the write
-- functions again.
--
-- If an outbox is locked, outbox_alter_each retries for up to a minute. Each attempt covers all outboxes in one
-- subtransaction, so that a failed attempt releases the locks on all of them.
--
-- An outbox is skipped if the current role lacks the privileges of the outbox's owner. If alter_one is outbox_regenerate,
-- or a function that outbox_regenerate calls, a skipped outbox still receives the change later. That happens at the next
-- call of outbox_regenerate for that outbox.
CREATE FUNCTION outbox_alter_each(alter_one regprocedure) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  deadline CONSTANT timestamptz := clock_timestamp() + interval '1 minute';
  outbox regclass;
BEGIN
  LOOP
    BEGIN
      FOREACH outbox IN ARRAY ARRAY(
        SELECT outbox_table FROM outbox_home.outbox_registry
        WHERE outbox_home.outbox_is_outbox(outbox_table) AND outbox_home.outbox_is_owned(outbox_table))
      LOOP
        EXECUTE format('SELECT %s($1)', alter_one::regproc) USING outbox;
      END LOOP;
      RETURN;
    EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
      IF clock_timestamp() > deadline THEN
        RAISE EXCEPTION USING
          ERRCODE = 'lock_not_available',
          MESSAGE = 'Cannot alter the outbox tables, because other transactions have kept one locked for a minute.',
          HINT = 'Run the migration again when no long transaction, such as pg_dump, uses an outbox.';
      END IF;
      PERFORM pg_sleep(0.5);
    END;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_alter_each(regprocedure) IS
  'Private: for migrations. Calls a function for each outbox, and retries while one is locked.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists who has privileges on the objects of one outbox, and on the objects that all outboxes share. The objects of one
-- outbox are its table, sequence, partitions, table of parked events and write functions. admin/1_roles.sql uses the list
-- to revoke privileges, and outbox_report_grants uses it to warn about them.
--
-- Each row has the kind of object (TABLE or ROUTINE), the object's name, and the grantee, which is 0 for PUBLIC. The list
-- omits each object's owner, and two kinds of expected grants:
--
-- - Grants on outbox_check_event. A CHECK constraint of the outbox table calls that function, so every role that inserts or
--   changes a row must be able to execute it.
-- - Grants on a trigger function outbox_forward_* to the owner of an adopted table. outbox_adopt generates that function to
--   forward the table's new rows to an outbox. If the table is partitioned, its owner needs this grant whenever it creates
--   a partition, which gets the trigger too.
CREATE FUNCTION outbox_grants(outbox regclass, OUT kind text, OUT name text, OUT grantee oid) RETURNS SETOF record
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH own AS (SELECT relnamespace AS schema, relname AS name, relowner AS owner FROM pg_class WHERE oid = outbox),
  home AS (SELECT relowner AS owner FROM pg_class WHERE oid = $name$outbox_home.outbox$name$::regclass),
  shared AS (SELECT relation, routine FROM outbox_home.outbox_installed_objects())
  SELECT 'TABLE', class.oid::regclass::text, privilege.grantee
  FROM own, home, pg_class AS class,
  LATERAL (SELECT class.relacl UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = class.oid AND NOT attisdropped) AS granted (acl),
  aclexplode(granted.acl) AS privilege
  WHERE privilege.grantee <> class.relowner AND class.relowner IN (own.owner, home.owner)
    AND (class.oid = outbox OR class.oid = to_regclass(pg_get_serial_sequence(outbox::text, 'position'))
         OR class.oid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = outbox)
         OR class.oid = (SELECT outbox_home.outbox_parked_table(outbox))
         OR class.oid IN (SELECT shared.relation FROM shared))
  UNION
  SELECT 'ROUTINE', routine.oid::regprocedure::text, privilege.grantee
  FROM own, home, pg_proc AS routine, aclexplode(coalesce(routine.proacl, acldefault('f', routine.proowner))) AS privilege
  WHERE privilege.grantee <> routine.proowner AND routine.proowner IN (own.owner, home.owner)
    AND CASE WHEN starts_with(routine.prosrc, '-- Made by outbox_create')
      THEN routine.pronamespace = own.schema AND own.name::text = substring(routine.proname FROM '^(.*)_(?:write|append|emit|names|order)(?:_bytes|_tombstone)?(?:_to)?$')
      ELSE routine.oid IN (SELECT shared.routine FROM shared) END
    AND routine.proname <> 'outbox_check_event' -- whoever changes a row calls it
    -- The owner of a partitioned adopted table needs its trigger function to create partitions.
    AND NOT (starts_with(routine.proname, 'outbox_forward_')
             AND privilege.grantee IN (SELECT relowner FROM pg_class JOIN outbox_home.outbox_adoptions ON source_table = pg_class.oid))
$function$;

COMMENT ON FUNCTION outbox_grants(regclass) IS
  'Private: who has privileges on the objects of an outbox, apart from their owner. Grantee 0 is PUBLIC.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the tables, views and routines that the outbox migrations have created, and looks up each of them in the catalog.
-- Migrations, admin/1_roles.sql and outboxctl use the result to tell our objects from the user's objects in the same
-- schema.
--
-- scripts/migration generates the list in the body. The list is kept in a function instead of a table, because tests
-- truncate tables and a dump can omit their rows. Each entry has a signature, which is the argument types of a routine, or
-- the columns of a table or view. An object counts as ours only if it has both the name and the signature. The result
-- columns relation and routine identify that object, and are NULL if it is missing.
--
-- The result also includes the trigger functions outbox_forward_*, which outbox_adopt generates for adopted tables. An
-- upgraded installation has outbox_mark_published until outboxctl install drops it, and the result includes it until then.
CREATE FUNCTION outbox_installed_objects()
RETURNS TABLE (kind text, name name, arguments text, relation regclass, routine regprocedure)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH listed (kind, name, signature) AS (VALUES
    ('function', 'outbox_accepts_binary', 'outbox_registry'),
    ('procedure', 'outbox_adopt', 'regclass, text, text, jsonb, text[], text, text, boolean, regclass, integer, interval, interval, text, text, boolean, boolean, boolean'),
    ('procedure', 'outbox_adopt_must_be_called_outside_a_transaction_block', ''),
    ('function', 'outbox_adoption_attempt', 'outbox_adoptions, text[]'),
    ('function', 'outbox_adoption_bypass', 'regclass'),
    ('function', 'outbox_adoption_columns', 'outbox_adoptions'),
    ('function', 'outbox_adoption_condition', 'outbox_adoptions, text'),
    ('function', 'outbox_adoption_fault', 'outbox_adoptions'),
    ('function', 'outbox_adoption_findings', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_flags', 'text'),
    ('function', 'outbox_adoption_forward', 'outbox_adoptions'),
    ('function', 'outbox_adoption_hand_back', 'outbox_adoptions'),
    ('function', 'outbox_adoption_has_marker', 'outbox_adoptions'),
    ('function', 'outbox_adoption_has_triggers', 'outbox_adoptions'),
    ('table', 'outbox_adoption_held', 'adoption_id, held_order, is_update, source_row'),
    ('function', 'outbox_adoption_id_problem', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_is_schedule', 'text'),
    ('function', 'outbox_adoption_mentions', 'text, text'),
    ('function', 'outbox_adoption_named', 'outbox_adoptions'),
    ('function', 'outbox_adoption_of', 'regclass'),
    ('function', 'outbox_adoption_order', 'regclass, text'),
    ('function', 'outbox_adoption_order_columns', 'outbox_adoptions'),
    ('function', 'outbox_adoption_other_columns', 'outbox_adoptions'),
    ('function', 'outbox_adoption_problem', 'regclass'),
    ('table', 'outbox_adoption_queue', 'event_id, aggregate_type, aggregate_id, event_type, payload, headers, adoption_id, queue_order'),
    ('table', 'outbox_adoption_rows', 'adoption_id, source_id, fingerprint, listed_at'),
    ('function', 'outbox_adoption_state_columns', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_step', 'outbox_adoptions, text, interval, timestamp with time zone'),
    ('function', 'outbox_adoption_tables', 'regclass'),
    ('function', 'outbox_adoption_trial', 'outbox_adoptions, boolean, interval, timestamp with time zone'),
    ('function', 'outbox_adoption_trial_rows', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_unique_keys', 'outbox_adoptions'),
    ('function', 'outbox_adoption_unmarked', 'outbox_adoptions, text'),
    ('function', 'outbox_adoption_waiting_index', 'outbox_adoptions'),
    ('function', 'outbox_adoption_warn_order', 'outbox_adoptions'),
    ('table', 'outbox_adoptions', 'source_table, outbox_table, id, columns, constants, header_columns, backlog, slot_name, publication_name, state, source_schema, source_name, waiting, waiting_columns, order_by, send_updates, send_early, tracking, presumed_sent, has_gap, is_salted, trigger_version'),
    ('function', 'outbox_advance_bookmarks', 'text'),
    ('function', 'outbox_advance_held_bookmark', 'regclass'),
    ('function', 'outbox_advance_held_until', 'text, regclass, bigint'),
    ('function', 'outbox_advance_waiting_bookmark', 'regclass'),
    ('function', 'outbox_age', 'timestamp with time zone'),
    ('function', 'outbox_allow_binary', 'regclass'),
    ('function', 'outbox_allow_dump', 'regclass'),
    ('function', 'outbox_allow_topics', 'text[], regclass'),
    ('function', 'outbox_allow_untyped', 'regclass'),
    ('function', 'outbox_alter_each', 'regprocedure'),
    ('function', 'outbox_await_writers', 'regclass[]'),
    ('function', 'outbox_beat', 'text, timestamp with time zone'),
    ('function', 'outbox_bookmark', 'text, text, text, boolean'),
    ('table', 'outbox_bookmarks', 'subject, scope, basis, start, noted_at, server_started'),
    ('function', 'outbox_cdc_check', 'text, text'),
    ('function', 'outbox_cdc_convert', 'text, text, pg_lsn, timestamp with time zone, bigint'),
    ('function', 'outbox_cdc_convert_events', 'text, regclass, jsonb[], pg_lsn[], bigint'),
    ('function', 'outbox_cdc_converted', 'text, boolean'),
    ('function', 'outbox_cdc_flush', 'text'),
    ('function', 'outbox_cdc_forget', 'uuid, bigint'),
    ('function', 'outbox_cdc_held_aggregates', 'text, bigint, integer'),
    ('function', 'outbox_cdc_held_among', 'text, bigint[]'),
    ('function', 'outbox_cdc_held_changes', 'text, bigint'),
    ('function', 'outbox_cdc_held_results', 'text, regclass, bigint[], uuid[], text[], text[], text[]'),
    ('function', 'outbox_cdc_held_until', 'text, regclass'),
    ('function', 'outbox_cdc_keep_quarantined', 'text, uuid, jsonb, boolean'),
    ('function', 'outbox_cdc_list_held', 'text, regclass, bigint[], uuid[], bigint[], text[], text[], text[]'),
    ('function', 'outbox_cdc_next_held', 'text, regclass, bigint, integer'),
    ('function', 'outbox_cdc_number', 'text, uuid, bigint, regclass, boolean, bigint[], uuid[]'),
    ('function', 'outbox_cdc_obstacle', 'text, text'),
    ('function', 'outbox_cdc_outboxes', 'text, text'),
    ('function', 'outbox_cdc_refused_events', 'text'),
    ('function', 'outbox_cdc_register', 'text, text, boolean'),
    ('function', 'outbox_cdc_resume', 'text, uuid, bigint'),
    ('function', 'outbox_cdc_sequences', 'oid[]'),
    ('function', 'outbox_cdc_settle_rows', 'text, regclass, bigint[], uuid[]'),
    ('function', 'outbox_cdc_slot_fault', 'text, text'),
    ('function', 'outbox_cdc_standby_behind', 'text, pg_lsn'),
    ('function', 'outbox_cdc_tidy', 'text, integer'),
    ('function', 'outbox_cdc_undecodable', 'text'),
    ('function', 'outbox_check_adoptions', ''),
    ('function', 'outbox_check_arguments', 'text, integer, regclass'),
    ('function', 'outbox_check_event', 'oid, text, text, text, jsonb, jsonb, timestamp with time zone'),
    ('function', 'outbox_check_names', 'text, text, text, integer'),
    ('function', 'outbox_check_one_table', 'outbox_adoptions'),
    ('function', 'outbox_cleanup', 'interval, integer, regclass'),
    ('function', 'outbox_cleanup_adopted', 'regclass, timestamp with time zone, integer'),
    ('function', 'outbox_clear_gap', 'regclass'),
    ('function', 'outbox_clear_quarantine', 'regclass'),
    ('function', 'outbox_cluster', ''),
    ('function', 'outbox_column_type', 'regclass, text'),
    ('function', 'outbox_complete_publication', 'regclass'),
    ('function', 'outbox_correct', 'uuid, jsonb, regclass'),
    ('function', 'outbox_correct_pending', 'regclass, uuid[], bigint[], boolean, text[], text[], text[], jsonb[], jsonb[]'),
    ('function', 'outbox_count_held', 'regclass, text[]'),
    ('function', 'outbox_count_pending', 'regclass'),
    ('function', 'outbox_count_unsent', 'outbox_adoptions'),
    ('function', 'outbox_create', 'text, text, text, text, integer'),
    ('function', 'outbox_create_aliases', 'outbox_adoptions'),
    ('function', 'outbox_create_keep_triggers', 'regclass'),
    ('function', 'outbox_create_overload', 'regclass, text, text, text, text, text, text'),
    ('function', 'outbox_create_partitioned', 'text, text, integer, text, text, integer'),
    ('function', 'outbox_create_partitions', 'regclass, integer, date'),
    ('function', 'outbox_create_polling', 'regclass'),
    ('function', 'outbox_create_replay_trigger', 'regclass'),
    ('function', 'outbox_create_table', 'regclass, text, text'),
    ('function', 'outbox_create_wrapper', 'regclass, text, text, text, text, text'),
    ('function', 'outbox_create_writer', 'outbox_registry, text, boolean, regtype, text, text, text'),
    ('function', 'outbox_describe_adoption', 'outbox_adoptions'),
    ('function', 'outbox_discard', 'uuid[], regclass'),
    ('function', 'outbox_discard_pending', 'regclass, uuid[], bigint[], boolean'),
    ('table', 'outbox_discarded', 'outbox_table, id'),
    ('function', 'outbox_drain_queue', 'outbox_adoptions'),
    ('function', 'outbox_drop_partition', 'regclass, regclass'),
    ('procedure', 'outbox_drop_partitions', 'regclass, interval, name[], integer'),
    ('function', 'outbox_dump_roles', ''),
    ('function', 'outbox_end_adoption', 'regclass, text'),
    ('function', 'outbox_entry', 'regclass'),
    ('function', 'outbox_event_id', 'uuid, text'),
    ('function', 'outbox_expired_partitions', 'regclass, interval, name[]'),
    ('function', 'outbox_explicit_topics', 'regclass'),
    ('function', 'outbox_fill', 'text, jsonb'),
    ('function', 'outbox_filter_obstacle', 'regclass, text, text'),
    ('function', 'outbox_find_problem', 'regclass'),
    ('function', 'outbox_first_held', 'regclass'),
    ('function', 'outbox_first_waiting', 'regclass'),
    ('function', 'outbox_function_name', 'regclass, text'),
    ('function', 'outbox_generate_functions', 'outbox_registry'),
    ('function', 'outbox_generate_names', 'outbox_registry'),
    ('function', 'outbox_generate_order', 'outbox_registry'),
    ('function', 'outbox_generate_writers', 'outbox_registry'),
    ('function', 'outbox_give_up_slots', 'regclass'),
    ('function', 'outbox_grants', 'regclass'),
    ('table', 'outbox_heartbeat', 'slot_name, beat_at, lsn, system_identifier, acknowledged'),
    ('table', 'outbox_held', 'slot_name, outbox_table, event_id, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, row_position'),
    ('function', 'outbox_held_basis', ''),
    ('function', 'outbox_held_condition', 'regclass'),
    ('function', 'outbox_held_problem', 'regclass'),
    ('table', 'outbox_held_slots', 'slot_name, is_served, operator_changes, added'),
    ('function', 'outbox_highest_position', 'regclass'),
    ('function', 'outbox_installed_objects', ''),
    ('function', 'outbox_installed_version', ''),
    ('function', 'outbox_is_forwarded', 'regclass'),
    ('function', 'outbox_is_outbox', 'regclass'),
    ('function', 'outbox_is_owned', 'regclass'),
    ('function', 'outbox_is_plain_name', 'text'),
    ('function', 'outbox_is_published', 'regclass, text'),
    ('function', 'outbox_is_replaying', 'regclass, bigint'),
    ('function', 'outbox_is_replaying_day', 'regclass, timestamp with time zone, timestamp with time zone'),
    ('function', 'outbox_keep', ''),
    ('function', 'outbox_keep_pages', 'regclass'),
    ('function', 'outbox_lacks_slot', 'outbox_registry'),
    ('function', 'outbox_last_position', 'regclass'),
    ('function', 'outbox_list_adopted', 'outbox_adoptions, text, text[]'),
    ('function', 'outbox_map_adoption', 'regclass, regclass, jsonb, jsonb, text[], text, text'),
    ('function', 'outbox_map_columns', 'regclass, jsonb, jsonb'),
    ('function', 'outbox_map_headers', 'regclass, text[]'),
    ('function', 'outbox_marker_obstacle', 'outbox_adoptions'),
    ('function', 'outbox_merge_constraints', ''),
    ('function', 'outbox_merge_headers', 'text, jsonb'),
    ('function', 'outbox_need_owned', 'regclass'),
    ('function', 'outbox_need_parked_table', 'text, regclass'),
    ('function', 'outbox_note_gap', 'text, text'),
    ('function', 'outbox_note_payloads', 'regclass, text, boolean'),
    ('function', 'outbox_note_spill_check', 'text'),
    ('function', 'outbox_note_topics', 'regclass, text, text[]'),
    ('function', 'outbox_note_unmarked', ''),
    ('function', 'outbox_notify', 'boolean, regclass'),
    ('function', 'outbox_notify_relay', ''),
    ('function', 'outbox_oldest_held', 'regclass, text'),
    ('function', 'outbox_order_problem', 'regclass'),
    ('function', 'outbox_parked_table', 'regclass'),
    ('function', 'outbox_partition_kept_because', 'regclass, regclass'),
    ('function', 'outbox_partition_open_because', 'regclass, timestamp with time zone'),
    ('function', 'outbox_partitions', 'regclass'),
    ('function', 'outbox_pause_writers', 'regclass, interval, timestamp with time zone, text'),
    ('function', 'outbox_pending_events', 'regclass'),
    ('function', 'outbox_plan_adoption', 'outbox_adoptions, text, text, boolean'),
    ('function', 'outbox_plan_backlog', 'outbox_adoptions, boolean'),
    ('function', 'outbox_polled_until', 'regclass'),
    ('function', 'outbox_polling_register', 'regclass, boolean'),
    ('function', 'outbox_properties', 'text'),
    ('function', 'outbox_prune_unmoved', 'regclass'),
    ('table', 'outbox_quarantine_resolved', 'record, outcome, resolved_at'),
    ('table', 'outbox_quarantined', 'table_name, event_id, column_texts'),
    ('function', 'outbox_queue_backlog', 'outbox_adoptions'),
    ('function', 'outbox_queue_held', 'outbox_adoptions'),
    ('function', 'outbox_queue_rows', 'outbox_adoptions, text, text, text'),
    ('function', 'outbox_read_integer', 'bytea, integer, integer'),
    ('function', 'outbox_read_slot', 'text, text, pg_lsn, name, oid[]'),
    ('function', 'outbox_read_status', ''),
    ('function', 'outbox_read_string', 'bytea'),
    ('function', 'outbox_read_until', 'text'),
    ('function', 'outbox_refuse_adoption', 'regclass, text, text'),
    ('function', 'outbox_refuse_trigger', 'text, bigint, bigint'),
    ('function', 'outbox_regenerate', 'regclass'),
    ('table', 'outbox_registry', 'outbox_table, slot_name, publication_name, shards, relay, relay_since, possible_gap, possible_gap_at, adopted_publication, publish_errors, publish_error, publish_error_at, quarantined_events, binary_payloads, text_only_relays'),
    ('function', 'outbox_reinsert', 'regclass, uuid, bigint, bigint'),
    ('function', 'outbox_relax_constraints', 'regclass'),
    ('function', 'outbox_relay_obstacle', 'regclass, name, name, integer'),
    ('function', 'outbox_relay_problem', 'regclass'),
    ('function', 'outbox_relay_report', 'regclass, text, integer, text, integer'),
    ('table', 'outbox_relay_topics', 'outbox_table, relay_name, topics, declared_at'),
    ('function', 'outbox_release', 'uuid[], regclass'),
    ('function', 'outbox_replay_as_copies', 'regclass, uuid[], timestamp with time zone[], jsonb'),
    ('function', 'outbox_replay_cancel', 'regclass'),
    ('function', 'outbox_replay_check_payloads', 'regclass, uuid[]'),
    ('function', 'outbox_replay_events', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass'),
    ('function', 'outbox_replay_fits', 'text, text, jsonb'),
    ('table', 'outbox_replay_queue', 'outbox_table, position, id, created_at'),
    ('function', 'outbox_replay_start', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass, text, text, text'),
    ('function', 'outbox_replay_step', 'integer, regclass'),
    ('function', 'outbox_replay_unmarked', ''),
    ('table', 'outbox_replays', 'id, outbox_table, label, for_consumer, events, sent, state, started_by, started_at, ended_at, rate, follow_ups'),
    ('function', 'outbox_report_adoption', 'outbox_adoptions'),
    ('function', 'outbox_report_grants', 'regclass'),
    ('function', 'outbox_resolve_held', 'regclass, uuid[], boolean'),
    ('function', 'outbox_restore_events', 'regclass, jsonb[]'),
    ('function', 'outbox_resume_repaired', 'regclass'),
    ('function', 'outbox_retry_unsettled', 'regclass, integer'),
    ('function', 'outbox_role', 'text'),
    ('function', 'outbox_rules', 'regclass'),
    ('table', 'outbox_run_rows', 'run, first_number, slot_name, outbox_table, are_held, positions, ids'),
    ('table', 'outbox_runs', 'run, slot_name, last_number, noted_at'),
    ('function', 'outbox_save_adoption', 'outbox_adoptions'),
    ('function', 'outbox_sequence_fault', 'regclass'),
    ('function', 'outbox_served_by', 'text'),
    ('function', 'outbox_served_filter', 'text, regclass'),
    ('function', 'outbox_set_bookmark', 'text, text, text, numeric, boolean'),
    ('function', 'outbox_set_relay', 'text, regclass'),
    ('function', 'outbox_settle_listed', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_settle_rows', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_shard_filter', 'integer, integer'),
    ('function', 'outbox_shard_name', 'text, integer, integer'),
    ('function', 'outbox_shard_obstacle', 'regclass, text, text, text'),
    ('view', 'outbox_shards', 'outbox_table, relay, shards, shard, slot_name, publication_name, row_filter'),
    ('function', 'outbox_slot_check', 'regclass, text, text, text'),
    ('table', 'outbox_slots', 'slot_name, undecodable_at, relay_publication, relay_cluster, is_dropped, spill_checked_at, obstacle, rowless_until, had_removals'),
    ('function', 'outbox_spill_obstacle', 'text'),
    ('view', 'outbox_status', 'outbox_table, relay, slot_name, publication_name, shards, max_event_age, problem, possible_gap, possible_gap_at, slots, relay_delay, heartbeat_age, parked_events, parked_event_id, parked_reason, publish_errors, last_publish_error, last_publish_error_at, quarantined_events, problem_code, parked_events_estimated, pending_rows, table_bytes'),
    ('function', 'outbox_stored_held_until', 'text, regclass'),
    ('function', 'outbox_table_bytes', 'regclass'),
    ('function', 'outbox_take_slot', 'outbox_adoptions'),
    ('function', 'outbox_takeover_problem', 'text, text'),
    ('function', 'outbox_template_array_form', 'outbox_registry, jsonb, text'),
    ('function', 'outbox_template_backlog', 'outbox_adoptions'),
    ('function', 'outbox_template_backlog_order', 'outbox_adoptions'),
    ('function', 'outbox_template_fingerprint', 'outbox_adoptions'),
    ('function', 'outbox_template_forwarder', 'outbox_adoptions'),
    ('function', 'outbox_template_mapping', 'outbox_adoptions, text'),
    ('function', 'outbox_template_marker', 'outbox_adoptions'),
    ('function', 'outbox_template_order', 'outbox_adoptions'),
    ('function', 'outbox_template_order_trigger', 'outbox_registry'),
    ('function', 'outbox_template_parts', 'regclass, boolean'),
    ('function', 'outbox_template_retained', 'jsonb'),
    ('function', 'outbox_template_row_form', 'outbox_registry, jsonb, text'),
    ('function', 'outbox_template_transient', 'regclass, jsonb'),
    ('function', 'outbox_template_unsent', 'outbox_adoptions'),
    ('function', 'outbox_template_waiting', 'outbox_adoptions'),
    ('function', 'outbox_topic_condition', 'regclass'),
    ('function', 'outbox_try_adoption', 'outbox_adoptions, integer, interval, interval'),
    ('function', 'outbox_try_settling', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_unadopted_tables', 'text'),
    ('table', 'outbox_unmarked', 'outbox_table, position, id, created_at'),
    ('table', 'outbox_unmoved', 'outbox_table, failed_at, position, error_code'),
    ('table', 'outbox_unsettled', 'outbox_table, position, id, reason, acknowledged_at, retries'),
    ('function', 'outbox_use_slots', 'regclass'),
    ('function', 'outbox_uuidv7', ''),
    ('function', 'outbox_waiting_basis', 'regclass'),
    ('function', 'outbox_waiting_condition', 'regclass'),
    ('function', 'outbox_wal_end', '')
  ), home AS (SELECT to_regnamespace($name$outbox_home$name$) AS schema)
  SELECT kind, name::name, CASE WHEN kind IN ('function', 'procedure') THEN signature END,
    (SELECT oid::regclass FROM pg_class
     WHERE relnamespace = schema AND relname = name::name
       AND (kind = 'table' AND relkind IN ('r', 'p') OR kind = 'view' AND relkind = 'v')
       AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = oid) @> string_to_array(signature, ', ')),
    (SELECT oid::regprocedure FROM pg_proc
     WHERE pronamespace = schema AND proname = name::name AND kind IN ('function', 'procedure')
       AND replace(replace(oidvectortypes(proargtypes), schema || '.', ''), '"', '') = signature)
  FROM listed, home
  UNION ALL
  SELECT 'function', proname, '', NULL, pg_proc.oid::regprocedure FROM pg_proc JOIN home ON pronamespace = schema
  WHERE proname ~ '^outbox_forward_[0-9a-f]{8}$' AND prorettype = 'trigger'::regtype AND prosecdef
  UNION ALL
  SELECT 'function', proname, oidvectortypes(proargtypes), NULL, pg_proc.oid::regprocedure FROM pg_proc JOIN home ON pronamespace = schema
  WHERE proname = 'outbox_mark_published' AND proargnames = '{batch, outbox, slot, publication, shards}'
    AND prosrc ~ '^[[:space:]]*SELECT 0[[:space:]]*$'
$function$;

COMMENT ON FUNCTION outbox_installed_objects() IS
  'Lists the tables, views and routines that all outboxes of this schema share, with the argument types of each routine. relation and routine are NULL if the object is missing. Each outbox in outbox_registry also has its table, its write functions and its table of parked events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the schema's version, which is the number of its last outbox migration. scripts/migration writes that number into
-- the body. Our tools also read the number from the function's source text in pg_proc, because their role may lack the
-- privilege to call the function. The line with the number, including its comment, must therefore keep its form.
CREATE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 46 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether the current role has the privileges of the owner of an outbox table. The functions that work on an outbox
-- call this function, and skip or refuse a table that belongs to another owner. If the caller is a SECURITY DEFINER
-- function, the current role is the owner of that calling function.
CREATE FUNCTION outbox_is_owned(outbox regclass) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM pg_class WHERE oid = outbox AND pg_has_role(relowner, 'USAGE'))
$function$;

COMMENT ON FUNCTION outbox_is_owned(regclass) IS
  'Private: whether the current role has the privileges of the table''s owner.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Stops vacuum from truncating the empty pages at the end of the table "kept". Truncation takes an exclusive lock on the
-- table. A standby has to take the same lock when it applies the WAL. To get the lock, the standby cancels the queries that
-- use the table, such as those of pg_dump. The installation script and migrations call this function, as do the functions
-- that create a partition or a table of parked events.
--
-- The function sets vacuum_truncate = off on the table, its partitions, its table of parked events, and their TOAST tables.
-- If one of those tables already has the option vacuum_truncate, its value is kept.
--
-- A TOAST table inherits the autovacuum settings of its main table only while the TOAST table has no options of its own.
-- When the function gives a TOAST table its first option, it therefore also copies those settings to the TOAST table.
--
-- Setting these options takes a lock that blocks neither readers nor writers, but that conflicts with an autovacuum of the
-- table. PostgreSQL cancels an autovacuum that has blocked a lock request for deadlock_timeout (1 second by default). The
-- function's lock_timeout is long enough to wait for that.
CREATE FUNCTION outbox_keep_pages(kept regclass) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  command text;
BEGIN
  FOR command IN
    SELECT format('ALTER TABLE %s SET (%s)', class.oid::regclass, string_agg(option, ', '))
    FROM pg_class AS class LEFT JOIN pg_class AS toast ON toast.oid = class.reltoastrelid, LATERAL (
      SELECT class.oid, 'vacuum_truncate = off'
      UNION ALL
      SELECT toast.oid, 'toast.vacuum_truncate = off'
      UNION ALL
      -- Autovacuum applies the table's settings to its TOAST table only while that has none of its own.
      SELECT toast.oid, 'toast.' || inherited FROM unnest(class.reloptions) AS inherited
      WHERE toast.reloptions IS NULL AND inherited ~ '^(log_)?autovacuum_(?!analyze)') AS part (relation, option)
      JOIN pg_class AS stored ON stored.oid = part.relation
    WHERE class.oid IN (SELECT kept UNION SELECT outbox_home.outbox_parked_table(kept) UNION SELECT relid FROM pg_partition_tree(kept))
      AND class.relkind = 'r' AND pg_has_role(class.relowner, 'USAGE')
      AND NOT EXISTS (SELECT FROM pg_options_to_table(stored.reloptions) WHERE option_name = 'vacuum_truncate')
    GROUP BY class.oid ORDER BY class.oid
  LOOP
    EXECUTE command;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_keep_pages(regclass) IS 'Private: sets vacuum_truncate = off, unless the table has that option.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Raises an error unless the table is a registered outbox and the current role has the privileges of the table's owner.
--
-- outbox_pending_events and outbox_discard_pending call it first. They take a table as an argument, and run as SECURITY
-- DEFINER with the privileges of the installation's owner. Without this check, a caller could pass a table of its own, and
-- that table's triggers would run with those privileges.
CREATE FUNCTION outbox_need_owned(outbox regclass) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF outbox_home.outbox_entry(outbox) IS NULL OR NOT outbox_home.outbox_is_owned(outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a registered outbox of %I.', outbox, current_user),
      HINT = 'Run admin/1_roles.sql for it.';
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_need_owned(regclass) IS
  'Private: refuses a table whose triggers must not run with the owner''s privileges.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Warns about unexpected privileges on the objects of an outbox. It does not revoke the privileges, because a service may
-- depend on them. It is called by outbox_create, by outboxctl doctor, and at the end of admin/1_roles.sql, the script that
-- creates the roles and assigns the owner.
--
-- The function takes these steps:
--
-- 1. It finds the roles that back the database up. The candidates come from outbox_dump_roles, which lists the roles that
--    have been granted the privileges to dump the installation. A candidate is a backup role if it owns the database, or if
--    it can read all tables apart from those of the system and of extensions. A backup has to read everything, so the
--    SELECT privileges of a backup role are not reported. Its other privileges are reported.
-- 2. It raises one warning for each grantee that has privileges to report, except for the roles that admin/1_roles.sql
--    creates. The warning's hint has the REVOKE commands.
CREATE FUNCTION outbox_report_grants(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  other record;
  backup_roles oid[];
BEGIN
  -- A role that backs the database up has to read everything. Any other privilege that it has is still reported.
  backup_roles := ARRAY(
    SELECT reader::oid FROM outbox_home.outbox_dump_roles() AS reader
    WHERE reader = (SELECT datdba FROM pg_database WHERE datname = current_database()) OR NOT EXISTS (
      SELECT FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
      WHERE relkind = 'r' AND nspname !~ '^(pg_|information_schema$)' AND NOT has_table_privilege(reader, pg_class.oid, 'SELECT')
        AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = pg_class.oid AND deptype = 'e')));

  FOR other IN
    SELECT role, string_agg(format('REVOKE ALL ON %s %s FROM %s CASCADE;', kind, names, role), ' ' ORDER BY kind) AS commands
    FROM (
      SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, kind, string_agg(name, ', ' ORDER BY name)
      FROM outbox_home.outbox_grants(outbox) AS held
      WHERE CASE WHEN kind = 'TABLE' AND grantee = ANY (backup_roles) THEN EXISTS (
          SELECT FROM (
            SELECT relacl FROM pg_class WHERE oid = held.name::regclass
            UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = held.name::regclass) AS lists (acl), aclexplode(acl) AS privilege
          WHERE privilege.grantee = held.grantee AND privilege_type <> 'SELECT')
        ELSE true END
      GROUP BY grantee, kind) AS granted (role, kind, names)
    WHERE role NOT IN (
      SELECT outbox_home.outbox_role(purpose)::text
      FROM unnest('{owner, writer, inserter, relay, poller, monitor, housekeeper}'::text[]) AS purpose)
    GROUP BY role ORDER BY role
  LOOP
    RAISE WARNING 'Role % has privileges on the tables or functions of %, from GRANT or ALTER DEFAULT PRIVILEGES. It may be able to write or read events.', other.role, outbox
      USING HINT = 'Unless that is intended, run: ' || other.commands;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_report_grants(regclass) IS
  'Private: warns about each grantee that is neither a role of admin/1_roles.sql nor a backup role.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the name of the role that admin/1_roles.sql creates for a purpose, such as "writer" or "relay". Our functions and
-- tools use the name to grant and check privileges.
--
-- The name is normally outbox_<purpose>. An installation can also have its own roles, whose names end with a suffix, as in
-- outbox_writer_shop. The function takes the suffix from the name of the owner of the table outbox, such as
-- outbox_owner_shop. It uses the suffix only if a relay role with the same suffix exists.
CREATE FUNCTION outbox_role(purpose text) RETURNS name
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat('outbox_', purpose, (
    SELECT suffix FROM pg_class, substring(pg_get_userbyid(relowner) FROM '^outbox_owner(_[a-z0-9_]+)$') AS suffix
    WHERE oid = $name$outbox_home.outbox$name$::regclass AND to_regrole('outbox_relay' || suffix) IS NOT NULL))::name
$function$;

COMMENT ON FUNCTION outbox_role(text) IS
  'The name of this installation''s owner, writer, inserter, relay, poller, monitor or housekeeper role.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates the function <table>_order, and creates the deferred trigger outbox_order that calls it, unless that exists.
-- outbox_generate_functions calls this function. It creates nothing if a user's function has that name, which
-- outbox_status then reports. It locks the table as outbox_create_replay_trigger does.
--
-- The settings keep a plan that was cached for an empty table cheap when the table has a backlog. On a partitioned outbox,
-- that plan locks every partition, so a commit waits only briefly for a partition that somebody else has locked.
CREATE FUNCTION outbox_generate_order(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  class CONSTANT pg_class := (SELECT pg_class FROM pg_class WHERE oid = entry.outbox_table);
  signature CONSTANT text := format('%s.%I()', class.relnamespace::regnamespace, class.relname || '_order');
  existing CONSTANT pg_proc := (SELECT pg_proc FROM pg_proc WHERE oid = to_regprocedure(signature));
  body CONSTANT text := made_here || outbox_home.outbox_template_order_trigger(entry);
  caller oid;
BEGIN
  IF NOT starts_with(existing.prosrc, made_here) OR existing.proowner <> class.relowner THEN
    RETURN;
  ELSIF existing.prosrc IS DISTINCT FROM body THEN
    EXECUTE format(
      'CREATE OR REPLACE FUNCTION %s RETURNS trigger LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
       SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET jit = off %s AS %L',
      signature, CASE class.relkind WHEN 'p' THEN 'SET lock_timeout = 200' END, body);
  END IF;
  IF existing.oid IS NULL THEN
    EXECUTE format('COMMENT ON FUNCTION %s IS %L', signature, 'Private: moves the rows of an overtaken transaction to the end of the order.');
    EXECUTE format('ALTER FUNCTION %s OWNER TO %s', signature, class.relowner::regrole);
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', signature);
  END IF;

  caller := (SELECT tgfoid FROM pg_trigger WHERE tgrelid = class.oid AND tgname = 'outbox_order');
  -- After a renaming, the trigger still calls the function with the table's former name.
  IF caller IS NULL OR caller <> signature::regprocedure AND (SELECT starts_with(prosrc, made_here) FROM pg_proc WHERE oid = caller) THEN
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', entry.outbox_table);
    SET LOCAL lock_timeout = '200ms';
    IF caller IS NOT NULL THEN
      EXECUTE format('DROP TRIGGER outbox_order ON %s', entry.outbox_table);
    END IF;
    EXECUTE format(
      'CREATE CONSTRAINT TRIGGER outbox_order AFTER INSERT ON %s DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION %s',
      entry.outbox_table, signature);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_generate_order(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code and the message of the first reason why an outbox's positions may not have the order of commits, or
-- NULLs if there is none. A failure of the trigger is reported for ten minutes.
CREATE FUNCTION outbox_order_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  effect CONSTANT text := format('Events of %s can arrive out of order', outbox);
  sequence CONSTANT text := pg_get_serial_sequence(outbox::text, 'position');
  unmoved outbox_home.outbox_unmoved;
BEGIN
  code := outbox_home.outbox_sequence_fault(outbox);
  SELECT * INTO unmoved FROM outbox_home.outbox_unmoved WHERE outbox_table = outbox ORDER BY failed_at DESC LIMIT 1;
  IF code = 'sequence_cached' THEN
    message := format(
      'The relay sends no events of %s, because sequence %2$s does not hand out its values in order. Run ALTER SEQUENCE %2$s CACHE 1 INCREMENT 1.', outbox, sequence);
  ELSIF code = 'sequence_restarted' THEN
    message := format(
      '%s, because sequence %s was set back while rows were pending. This ends when those rows are delivered. If some are parked or held, run SELECT setval(%2$L, %s).',
      effect, sequence, outbox_home.outbox_highest_position(outbox));
  ELSIF EXISTS (
    SELECT FROM (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AS parts (part)
    WHERE NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = part AND tgname = 'outbox_order' AND tgenabled IN ('O', 'A')))
  THEN
    code := 'order_trigger_off';
    message := format(
      '%s, because its trigger outbox_order is disabled or missing. As the table''s owner, run SELECT %s(%3$L); ALTER TABLE %3$s ENABLE TRIGGER outbox_order. If a function of yours is named %4$I, rename it first.',
      effect, $name$outbox_home.outbox_regenerate$name$, outbox, (SELECT relname || '_order' FROM pg_class WHERE oid = outbox));
  ELSIF unmoved.failed_at > now() - interval '10 minutes' THEN
    code := 'order_move_failed';
    message := format(
      '%s, because the trigger outbox_order has failed with SQLSTATE %s. Check that the table''s triggers, rules and publications allow an UPDATE of the columns position and first_position. Triggers run as the outbox''s owner, without a search path. This report ends ten minutes after the last failure.',
      effect, unmoved.error_code);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_order_problem(regclass) IS 'Private: part of outbox_status.';

-- Returns why the sequence of an outbox does not give later rows later positions, or NULL if it does.
--
-- After the sequence was set back, the older pending rows lie beyond its last value. Once it has passed them, they share
-- their positions with newer rows. The search for such rows is limited, so that it costs the same with any backlog.
CREATE FUNCTION outbox_sequence_fault(outbox regclass) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  was_set_back boolean;
BEGIN
  IF EXISTS (
    SELECT FROM pg_sequence WHERE seqrelid = pg_get_serial_sequence(outbox::text, 'position')::regclass AND (seqcache > 1 OR seqincrement < 0))
  THEN
    RETURN 'sequence_cached';
  END IF;
  -- The statement reads the sequence after it has taken its snapshot, so no visible row can have drawn a later value.
  EXECUTE format(
    'SELECT (SELECT position FROM %1$s WHERE published_at IS NULL AND position > (SELECT %2$s($1)) ORDER BY position LIMIT 1) IS NOT NULL
       OR (SELECT count(*) > count(DISTINCT position)
           FROM (SELECT position FROM %1$s WHERE published_at IS NULL AND position >= $2 ORDER BY position LIMIT 1000) AS oldest)',
    outbox, $name$outbox_home.outbox_last_position$name$)
  INTO was_set_back USING outbox, outbox_home.outbox_first_waiting(outbox);
  RETURN CASE WHEN was_set_back THEN 'sequence_restarted' END;
END
$function$;

COMMENT ON FUNCTION outbox_sequence_fault(regclass) IS 'Private: why the positions of an outbox are out of order, or NULL.';

-- Deletes an outbox's entries in outbox_unmoved, except the latest. Each relay calls it when it registers.
CREATE FUNCTION outbox_prune_unmoved(outbox regclass) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  DELETE FROM outbox_home.outbox_unmoved WHERE ctid = ANY (ARRAY(
    SELECT ctid FROM outbox_home.outbox_unmoved
    WHERE outbox_table = outbox AND failed_at < (SELECT max(failed_at) FROM outbox_home.outbox_unmoved WHERE outbox_table = outbox)
    FOR UPDATE SKIP LOCKED))
$function$;

COMMENT ON FUNCTION outbox_prune_unmoved(regclass) IS 'Private: forgets the earlier failures of the trigger outbox_order.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the source of the trigger function <table>_order, which gives an outbox's positions the order of commits.
--
-- A row gets its position when it is inserted. If its transaction then waits for the aggregate's row, another transaction
-- can overtake it: that one commits first, although its event has the later position. The trigger is deferred, so it runs
-- when the transaction has all its row locks, and sees the events of every transaction that had one of them before. If one
-- of those is pending, belongs to one of our aggregates and has a later position, all our rows move to new positions.
--
-- The trigger fires for each row. A call decides for its row and all later ones, and notes their range in a setting, which
-- ends with the transaction or savepoint. An earlier row fires afterwards only if its statement has nested another insert.
-- These cases move without a check:
--
-- - Above READ COMMITTED, the snapshot hides the other transaction. The rows move whenever somebody else has drawn a position.
-- - Under SERIALIZABLE, an index scan would also make concurrent writers fail. Each call therefore moves only its own row,
--   unless a later row has fired before.
-- - A transaction that has stayed open for long would have to read too many rows.
--
-- A visible row belongs to us if its transaction is in progress. Comparing xmin alone would miss the rows of a savepoint.
CREATE FUNCTION outbox_template_order_trigger(entry outbox_registry) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill($template$
#variable_conflict use_variable
DECLARE
  last_drawn bigint;
  own_last bigint;
  decided int8range;
  isolation text;
  must_move boolean;
  own_rows refcursor;
  own record;
  new_place record;
BEGIN
  last_drawn := pg_sequence_last_value({{sequence}});
  isolation := current_setting('transaction_isolation');
  IF (NEW.position < last_drawn) IS NOT TRUE THEN
    IF isolation = 'serializable' THEN
      PERFORM set_config({{decided}}, int8range(NEW.position, NEW.position, '[]')::text, true);
    END IF;
    RETURN NULL;
  END IF;
  decided := nullif(current_setting({{decided}}, true), '');
  IF NEW.position <@ decided OR NEW.published_at IS NOT NULL THEN
    RETURN NULL;
  END IF;

  BEGIN
    own_last := currval({{sequence}});
  EXCEPTION WHEN object_not_in_prerequisite_state THEN
    NULL;
  END;
  IF (own_last >= NEW.position) IS NOT TRUE THEN
    RETURN NULL; -- The session has supplied the position, as a restore does.
  ELSIF isolation = 'serializable' AND (NEW.position < lower(decided)) IS NOT TRUE THEN
    own_last := NEW.position;
  END IF;

  IF isolation = 'serializable' OR last_drawn - own_last > 10000 THEN
    must_move := true;
  ELSIF isolation = 'repeatable read' THEN
    must_move := own_last < last_drawn OR own_last - NEW.position >= (
      SELECT count(*) FROM {{table}} WHERE published_at IS NULL AND position BETWEEN NEW.position AND own_last AND {{is_own}});
  ELSIF own_last = NEW.position THEN
    PERFORM FROM {{table}}
    WHERE published_at IS NULL AND position > NEW.position AND position <= last_drawn
      AND (aggregate_id = NEW.aggregate_id AND aggregate_type = NEW.aggregate_type) IS TRUE LIMIT 1;
    IF NOT FOUND THEN
      RETURN NULL;
    END IF;
    must_move := true;
  ELSE
    PERFORM FROM (
      SELECT aggregate_type, aggregate_id, position, {{is_own}} AS is_own FROM {{table}}
      WHERE published_at IS NULL AND position BETWEEN NEW.position AND last_drawn OFFSET 0) AS recent
    GROUP BY aggregate_id, aggregate_type HAVING min(position) FILTER (WHERE is_own) < max(position) FILTER (WHERE NOT is_own) LIMIT 1;
    must_move := FOUND;
  END IF;

  IF must_move THEN
    IF own_last = NEW.position THEN
      OPEN own_rows FOR
        SELECT tableoid, ctid, created_at, {{event}} AS event FROM {{table}}
        WHERE tableoid = TG_RELID AND ctid = (SELECT currtid2(TG_RELID::regclass::text, NEW.ctid)) {{in_new_partition}};
    ELSE
      OPEN own_rows FOR
        SELECT tableoid, ctid, created_at, {{event}} AS event FROM {{table}}
        WHERE published_at IS NULL AND position BETWEEN NEW.position AND own_last AND {{is_own}}
        ORDER BY coalesce(first_position, position);
    END IF;
    FETCH own_rows INTO own;
    IF NOT FOUND THEN
      CLOSE own_rows;
      RETURN NULL; -- The row was deleted. If outbox_keep has put it back, the new row fires too.
    END IF;
    WHILE FOUND LOOP
      UPDATE {{table}} SET position = DEFAULT, first_position = coalesce(first_position, position)
      WHERE tableoid = own.tableoid AND ctid = own.ctid {{in_own_partition}} RETURNING ctid INTO new_place;
      -- A user's trigger can skip the update, or take it for a sign of delivery and remove or clear the event.
      PERFORM FROM {{table}} WHERE tableoid = own.tableoid AND ctid = new_place.ctid {{in_own_partition}} AND {{event}} = own.event;
      IF NOT FOUND THEN
        RAISE triggered_action_exception;
      END IF;
      FETCH own_rows INTO own;
    END LOOP;
    CLOSE own_rows;
    -- A deferred update trigger has to run now, because its error would later fail the commit.
    FOR own IN
      SELECT connamespace::regnamespace AS home, conname FROM pg_trigger JOIN pg_constraint ON pg_constraint.oid = tgconstraint
      WHERE tgrelid = TG_RELID AND tgdeferrable AND tgtype & 16 <> 0 AND contype = 't'
    LOOP
      EXECUTE format('SET CONSTRAINTS %s.%I IMMEDIATE', own.home, own.conname);
    END LOOP;
  END IF;
  PERFORM set_config({{decided}}, int8range(NEW.position, own_last, '[]')::text, true);
  RETURN NULL;
EXCEPTION WHEN insufficient_resources OR io_error THEN
  RAISE; -- The record of the failure could lack disk or memory too, and the writer can retry.
WHEN OTHERS OR assert_failure THEN
  PERFORM set_config({{decided}}, int8range(NULL, last_drawn, '[]')::text, true);
  BEGIN
    INSERT INTO {{unmoved}} VALUES (coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass), clock_timestamp(), NEW.position, SQLSTATE);
  EXCEPTION WHEN insufficient_resources OR io_error THEN
    RAISE;
  WHEN OTHERS THEN
    RAISE WARNING 'The events in %.% may not have the order of commits. [Hint: do not make a transaction read-only after it has appended an event]', TG_TABLE_SCHEMA, TG_TABLE_NAME;
  END;
  RETURN NULL;
END
$template$::text, jsonb_build_object(
    'table', entry.outbox_table::text,
    'sequence', quote_literal(pg_get_serial_sequence(entry.outbox_table::text, 'position')) || '::regclass',
    'decided', quote_literal('outbox.ordered_' || md5(entry.outbox_table::text)),
    'event', 'ROW(id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)'::text,
    'unmoved', $name$outbox_home.outbox_unmoved$name$::text,
    -- A savepoint's ID is later than its transaction's, and the difference of their ages gives it in 64 bits.
    'is_own', $sql$CASE
        WHEN age(xmin) >= (SELECT age(pg_current_xact_id()::xid)) THEN xmin = (SELECT pg_current_xact_id()::xid)
        ELSE pg_xact_status(((SELECT pg_current_xact_id()::text::bigint + age(pg_current_xact_id()::xid)) - age(xmin))::text::xid8) = 'in progress' END$sql$::text,
    'in_new_partition', CASE relkind WHEN 'p' THEN 'AND created_at = NEW.created_at' ELSE '' END,
    'in_own_partition', CASE relkind WHEN 'p' THEN 'AND created_at = own.created_at' ELSE '' END))
  FROM pg_class WHERE oid = entry.outbox_table
$function$;

COMMENT ON FUNCTION outbox_template_order_trigger(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates an outbox that is partitioned by day, and returns its table. An administrator calls it for an outbox whose rows
-- stay in the table after they are published (the write mode RETAINED). Old rows can then be removed by dropping whole
-- partitions.
--
-- The function creates the table unless it exists, and the partitions from today (UTC) to days_ahead days later. It then
-- calls outbox_create, which registers the outbox with slot_name, publication_name and the number of shards, and generates
-- its write functions.
CREATE FUNCTION outbox_create_partitioned(
  schema_name text, table_name text, days_ahead integer DEFAULT 7,
  slot_name text DEFAULT NULL, publication_name text DEFAULT NULL, shards integer DEFAULT NULL
) RETURNS regclass
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  name text;
BEGIN
  IF table_name ~ '[^[:space:]]' IS NOT TRUE
     OR NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = schema_name AND nspname !~ '^pg_') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Partitioned outbox: expected a schema of database %I and a name for the table, found schema %L and table %L.',
                       current_database(), schema_name, table_name),
      HINT = 'Create the schema first, and give the names as they appear in the catalog, without quotes.';
  END IF;
  name := format('%I.%I', schema_name, table_name);

  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  IF to_regclass(name) IS NULL THEN
    EXECUTE format(
      'CREATE TABLE %s (LIKE %s INCLUDING CONSTRAINTS INCLUDING DEFAULTS INCLUDING IDENTITY INCLUDING STORAGE INCLUDING COMPRESSION INCLUDING COMMENTS, PRIMARY KEY (id, created_at)) PARTITION BY RANGE (created_at)',
      name, $name$outbox_home.outbox$name$);
    EXECUTE format('CREATE INDEX ON %s (position) WHERE published_at IS NULL', name);
    EXECUTE format('COMMENT ON TABLE %s IS %L', name,
      'Events to publish on Kafka, partitioned by day. Write through the function with suffix _append, and run outbox_create_partitions every day.');
    PERFORM outbox_home.outbox_allow_dump(name::regclass);
  END IF;
  PERFORM outbox_home.outbox_create_partitions(name::regclass, days_ahead, (now() AT TIME ZONE 'UTC')::date);
  RETURN outbox_home.outbox_create(schema_name, table_name, slot_name, publication_name, shards);
END
$function$;

COMMENT ON FUNCTION outbox_create_partitioned(text, text, integer, text, text, integer) IS
  'Like outbox_create, for an outbox of retained events that is partitioned by day. It also creates the first partitions. The table name has at most 50 bytes.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates the missing daily partitions of an outbox, from first_day to days_ahead days later, and returns how many it has
-- created. A daily housekeeping job calls it, as does outbox_create_partitioned.
--
-- 1. It locks the outbox in SHARE UPDATE EXCLUSIVE mode, so that two concurrent calls do not create the same partitions.
--    Writers do not wait for that lock, and they do not queue behind a request for it.
-- 2. It finds the gaps, which are the days or parts of days that no partition covers. It uses the bounds of the existing
--    partitions instead of their names, because a user may have created partitions that are longer or shorter than a day.
-- 3. It creates a table named <outbox>_p<yyyymmdd> for each gap. If that name is taken, it appends a number. The table is
--    created without INCLUDING IDENTITY, because the column "position" gets its values from the identity sequence of the
--    parent table.
-- 4. It attaches the table as a partition. The table is empty, so attaching it scans nothing and needs no CHECK constraint.
--
-- CREATE TABLE ... PARTITION OF could replace steps 3 and 4, but it would lock out all writers.
CREATE FUNCTION outbox_create_partitions(
  outbox regclass, days_ahead integer DEFAULT 7, first_day date DEFAULT (now() AT TIME ZONE 'UTC')::date
) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET timezone = 'UTC'
SET datestyle = 'ISO'
AS $function$
DECLARE
  default_partition regclass;
  home regnamespace;
  outbox_name name;
  outbox_owner regrole;
  gap tstzrange;
  partition_name text;
  made integer := 0;
BEGIN
  SELECT partition INTO default_partition FROM outbox_home.outbox_partitions(outbox) WHERE starts IS NULL;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('%s has a default partition: each new partition would lock and scan %s.', outbox, default_partition),
      HINT = 'Detach it, create the partitions, then move its rows.';
  END IF;
  IF (days_ahead BETWEEN 0 AND 366 AND isfinite(first_day)) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Partitions of %s: expected 0 to 366 days ahead of a day, found %s days ahead of %s.',
                       outbox, coalesce(days_ahead::text, 'NULL'), coalesce(first_day::text, 'NULL'));
  END IF;
  SELECT relnamespace, relname, relowner INTO STRICT home, outbox_name, outbox_owner FROM pg_class WHERE oid = outbox;
  IF octet_length(outbox_name) > 50 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Partitioned outbox %s: expected a name of at most 50 bytes, found %s bytes.',
                       outbox, octet_length(outbox_name)),
      HINT = 'PostgreSQL truncates names to 63 bytes, and partitions are named <table>_p<yyyymmdd>.';
  END IF;

  -- Two calls at once would make the same partitions. Writers wait neither for this lock nor behind it.
  EXECUTE format('LOCK TABLE ONLY %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);

  -- What counts is the bounds, not the names: somebody may have made partitions of other lengths.
  FOR gap IN
    SELECT unnest(tstzmultirange(tstzrange(day, day + interval '1 day')) - taken)
    FROM generate_series(first_day::timestamptz, first_day::timestamptz + make_interval(days => days_ahead), interval '1 day') AS day,
         (SELECT coalesce(range_agg(tstzrange(starts, ends)), '{}') FROM outbox_home.outbox_partitions(outbox)) AS partitions (taken)
    ORDER BY 1
  LOOP
    SELECT format('%s.%I', home, candidate) INTO STRICT partition_name
    FROM generate_series(0, 99) AS nr,
         concat(outbox_name, to_char(lower(gap), '"_p"YYYYMMDD'), '_' || nullif(nr, 0)) AS candidate
    WHERE to_regclass(format('%s.%I', home, candidate)) IS NULL
    ORDER BY nr
    LIMIT 1;
    -- No INCLUDING IDENTITY: positions come from the parent.
    EXECUTE format('CREATE TABLE %s (LIKE %s INCLUDING CONSTRAINTS INCLUDING DEFAULTS INCLUDING STORAGE INCLUDING COMPRESSION)', partition_name, outbox);
    PERFORM outbox_home.outbox_allow_dump(partition_name::regclass);
    PERFORM outbox_home.outbox_keep_pages(partition_name::regclass);
    EXECUTE format('ALTER TABLE %s OWNER TO %s', partition_name, outbox_owner);
    EXECUTE format('ALTER TABLE %s ATTACH PARTITION %s FOR VALUES FROM (%L) TO (%L)', outbox, partition_name, lower(gap), upper(gap));
    made := made + 1;
  END LOOP;
  PERFORM outbox_home.outbox_create_keep_triggers(outbox) WHERE made > 0 AND (outbox_home.outbox_entry(outbox)).outbox_table IS NOT NULL;
  RETURN made;
END
$function$;

COMMENT ON FUNCTION outbox_create_partitions(regclass, integer, date) IS
  'Creates the missing daily (UTC) partitions from first_day to days_ahead days later, and returns their number. It blocks neither readers nor writers, and fills only the gaps between partitions of your own. A name that is taken gets a number. Run it daily: an event is rejected if its day has no partition.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Drops the expired partitions of an outbox, provided that their events have been delivered. A scheduled housekeeping job
-- calls this procedure. The procedure raises a warning for each expired partition that it keeps.
--
-- - keep is the retention period. A partition expires that long after its upper bound.
-- - slots is ignored, because the relay marks each row that Kafka has. Scheduled jobs still pass it.
-- - attempts limits how often the procedure tries to drop a partition while other transactions are using the outbox. The
--   limit is a total for all partitions, but each partition gets at least one attempt. The procedure commits before it
--   sleeps between attempts, so it holds no lock while it sleeps.
--
-- The procedure commits after each step, and PostgreSQL does not allow that in a procedure with a SET clause. It therefore
-- does not set search_path.
CREATE PROCEDURE outbox_drop_partitions(outbox regclass, keep interval, slots name[], attempts integer DEFAULT 20)
LANGUAGE plpgsql
AS $procedure$
DECLARE
  expired CONSTANT regclass[] := ARRAY(SELECT partition FROM outbox_home.outbox_expired_partitions(outbox, keep, slots));
  names CONSTANT text[] := expired;
  attempts_left integer := attempts;
  attempt record;
BEGIN
  IF (attempts >= 1) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = pg_catalog.format('Partitions of %s: expected 1 or more attempts, found %s.', outbox, coalesce(attempts::text, 'NULL'));
  END IF;

  FOR nr IN 1 .. pg_catalog.cardinality(expired) LOOP
    LOOP
      COMMIT;
      SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
      attempt := outbox_home.outbox_drop_partition(outbox, expired[nr]);
      COMMIT;
      attempts_left := attempts_left - 1;
      EXIT WHEN attempt.kept_because IS NULL OR NOT attempt.try_again OR attempts_left < 1;
      PERFORM pg_catalog.pg_sleep(0.5); -- holds no lock
    END LOOP;
    IF attempt.kept_because IS NULL THEN
      RAISE NOTICE 'Dropped partition %.', names[nr];
    ELSE
      RAISE WARNING 'Kept partition %: %.', names[nr], attempt.kept_because;
    END IF;
  END LOOP;
END
$procedure$;

COMMENT ON PROCEDURE outbox_drop_partitions(regclass, interval, name[], integer) IS
  'Drops the partitions that ended at least `keep` ago and hold only published rows. `slots` is ignored. A warning explains each expired partition that stays. Attempts to lock the table are half a second apart. It commits after each step, so CALL it outside a transaction block.';

-- Makes one attempt, in one transaction, to drop the partition "candidate". outbox_drop_partitions calls it.
-- The result kept_because says why the partition was kept, and is NULL
-- if it was dropped. The result try_again says whether another attempt could succeed soon.
--
-- Dropping a partition needs an exclusive lock on the outbox, and all writers queue behind a request for that lock. The
-- function therefore never waits long for a lock.
--
-- 1. It checks whether the partition has to be kept, for example because its events are not known to be delivered.
-- 2. It checks whether a transaction that began more than a second ago is using the table. If so, the function returns
--    without requesting the lock. Such a transaction may go on for much longer, so the request would probably only delay
--    the writers.
-- 3. It locks the parent table first and then the partition. Other statements lock them in that order too, so the opposite
--    order could deadlock.
-- 4. Once it has both locks, nobody can write to the partition any more. It repeats the check of step 1, and drops the
--    partition if there is no reason to keep it.
CREATE FUNCTION outbox_drop_partition(
  outbox regclass, candidate regclass, OUT kept_because text, OUT try_again boolean
)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '100ms'
AS $function$
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'active_sql_transaction',
      MESSAGE = 'outbox_drop_partition: expected READ COMMITTED, because it checks the rows after taking the lock.',
      HINT = 'CALL outbox_drop_partitions.';
  END IF;

  try_again := true;
  IF NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_drop_partition', outbox::oid::bigint)) THEN
    kept_because := 'another outbox_drop_partitions is running';
    RETURN;
  END IF;
  kept_because := outbox_home.outbox_partition_kept_because(outbox, candidate);
  IF kept_because IS NOT NULL THEN
    try_again := false;
    RETURN;
  END IF;

  -- Whoever has used the table for a second may go on for an hour.
  SELECT format('%s uses it%s',
                coalesce('process ' || pid, 'a prepared transaction (see pg_prepared_xacts)'),
                CASE WHEN xact_start IS NOT NULL THEN ' and has been in a transaction for longer than a second' END)
  INTO kept_because
  FROM pg_locks LEFT JOIN pg_stat_activity AS activity USING (pid)
  WHERE locktype = 'relation' AND granted AND relation IN (outbox, candidate)
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
    AND pid IS DISTINCT FROM pg_backend_pid()
    AND (xact_start < clock_timestamp() - interval '1 second') IS NOT FALSE
  LIMIT 1;
  IF FOUND THEN
    RETURN;
  END IF;

  -- The parent first, as everybody does: the other way round there would be deadlocks.
  BEGIN
    EXECUTE format('LOCK TABLE ONLY %s IN ACCESS EXCLUSIVE MODE', outbox);
    IF NOT EXISTS (SELECT FROM pg_inherits WHERE inhrelid = candidate AND inhparent = outbox) THEN
      kept_because := format('it is no longer a partition of %s', outbox);
      try_again := false;
      RETURN;
    END IF;
    EXECUTE format('LOCK TABLE %s IN ACCESS EXCLUSIVE MODE', candidate);
    kept_because := outbox_home.outbox_partition_kept_because(outbox, candidate); -- nobody writes any more
    IF kept_because IS NULL THEN
      EXECUTE format('DROP TABLE %s', candidate);
    END IF;
    try_again := false;
  EXCEPTION
    WHEN lock_not_available THEN
      kept_because := 'other transactions are using it continuously';
    WHEN dependent_objects_still_exist THEN
      kept_because := 'other objects depend on it: ' || SQLERRM;
      try_again := false;
  END;
END
$function$;

COMMENT ON FUNCTION outbox_drop_partition(regclass, regclass) IS 'Part of outbox_drop_partitions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the expired partitions of an outbox that is partitioned by created_at. A partition has expired if its upper bound,
-- "ends", lies at least the retention period "keep" in the past. The procedure outbox_drop_partitions calls this function
-- to find the partitions to drop. Operators can call it to see what that procedure would do.
--
-- "slots" is ignored. The result column kept_because says why a partition must not be dropped yet, and is NULL if the
-- partition may be dropped.
CREATE FUNCTION outbox_expired_partitions(
  outbox regclass, keep interval, slots name[],
  OUT partition regclass, OUT ends timestamptz, OUT kept_because text
) RETURNS SETOF record
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET timezone = 'UTC' -- so that each day in the argument "keep" has exactly 24 hours
AS $function$
#variable_conflict use_column
BEGIN
  IF (keep >= interval '0' AND isfinite(keep)) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Partitions of %s: expected a retention period of 0 or more, found %s.', outbox, coalesce(keep::text, 'NULL'));
  END IF;
  RETURN QUERY
  SELECT partition, ends, outbox_home.outbox_partition_kept_because(outbox, partition)
  FROM outbox_home.outbox_partitions(outbox)
  WHERE ends + keep <= now();
END
$function$;

COMMENT ON FUNCTION outbox_expired_partitions(regclass, interval, name[]) IS
  'Lists the partitions that ended at least `keep` ago. kept_because is the reason why outbox_drop_partitions would keep one, or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns all reasons why the partition "candidate" of an outbox must not be dropped yet, as one text, or NULL if there is
-- no reason. A partition is kept while a transaction can still add a row to it, while it has a pending row, and while its
-- rows wait for a replay. outbox_drop_partitions and outbox_expired_partitions use this function.
--
-- Another session may drop the partition while this function runs. The regclass of a dropped table is printed as a number,
-- which would cause a syntax error in the query for pending rows. The function therefore looks up the partition's name
-- first, and builds that query from the name.
CREATE FUNCTION outbox_partition_kept_because(outbox regclass, candidate regclass) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  day record;
  open_because text;
  pending bigint;
BEGIN
  SELECT starts, ends, format('%s.%I', relnamespace::regnamespace, relname) AS name INTO day
  FROM outbox_home.outbox_partitions(outbox) JOIN pg_class ON oid = partition
  WHERE partition = candidate;
  IF NOT FOUND THEN
    RETURN format('it is no longer a partition of %s', outbox);
  END IF;

  open_because := outbox_home.outbox_partition_open_because(candidate, day.ends);
  EXECUTE format('SELECT min(position) FROM %s WHERE published_at IS NULL', day.name) INTO pending;
  RETURN nullif(concat_ws('; ',
    open_because,
    'it holds rows that are not known to be published, the first at position ' || pending,
    CASE WHEN outbox_home.outbox_is_replaying_day(outbox, day.starts, day.ends) THEN 'it holds rows that wait for a replay' END), '');
EXCEPTION WHEN undefined_table THEN
  RETURN format('it is no longer a partition of %s', outbox);
END
$function$;

COMMENT ON FUNCTION outbox_partition_kept_because(regclass, regclass) IS 'Part of outbox_drop_partitions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns why rows can still be added to a partition of an outbox, or NULL if no more rows can be added. "ends" is the
-- partition's upper bound. The procedure outbox_drop_partitions drops a partition only if this function returns NULL.
--
-- The partition key, created_at, is the start time of the writer's transaction. A transaction that began before the upper
-- bound can therefore still add a row after the upper bound has passed. So can a prepared transaction that has a lock on
-- the partition. If pg_stat_activity hides the start time of a transaction from the caller, the function assumes that the
-- transaction can add a row.
--
-- The function checks whether the upper bound has passed by comparing it with now(), the start of the caller's transaction.
-- clock_timestamp() would not be safe, because PostgreSQL takes a snapshot of pg_stat_activity when a transaction first
-- reads that view, and keeps the snapshot until the transaction ends. Suppose that the snapshot is taken at 23:59:58, that
-- a writer begins at 23:59:59, and that the upper bound is midnight. After midnight, clock_timestamp() would show that the
-- upper bound has passed, but the snapshot would not show the writer. The partition could then be dropped too early. now()
-- is safe, because the snapshot is never older than the start of the caller's transaction.
CREATE FUNCTION outbox_partition_open_because(partition regclass, ends timestamptz) RETURNS text
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE
    -- now(), because pg_stat_activity doesn't change any more once this transaction has looked at it.
    WHEN (ends <= now()) IS NOT TRUE THEN 'it has not ended'
    WHEN EXISTS (
      SELECT FROM pg_locks
      WHERE locktype = 'relation' AND relation = partition AND pid IS NULL
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database()))
    THEN 'a prepared transaction has rows in it (see pg_prepared_xacts)'
    ELSE (
      SELECT CASE WHEN xact_start IS NOT NULL THEN format('process %s is in a transaction that began before the end', pid)
             ELSE format('the transaction of process %s is hidden and may have begun before the end (GRANT pg_read_all_stats TO %I)', pid, current_user)
             END
      FROM pg_locks JOIN pg_stat_activity USING (pid)
      WHERE locktype = 'virtualxid' AND mode = 'ExclusiveLock'
        AND datname = current_database() AND pid <> pg_backend_pid()
        AND backend_type IS DISTINCT FROM 'autovacuum worker'
        AND (xact_start < ends OR xact_start IS NULL AND (query = '<insufficient privilege>' OR state = 'disabled'))
      ORDER BY xact_start
      LIMIT 1)
  END
$function$;

COMMENT ON FUNCTION outbox_partition_open_because(regclass, timestamp with time zone) IS
  'Part of outbox_drop_partitions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the partitions of an outbox, oldest first, each with the range of created_at that it covers. It fails unless the
-- outbox is partitioned by range of created_at. Operators call it, and so do the functions that create and drop partitions.
--
-- The function parses the range from the text that pg_get_expr returns for the partition's bounds. These bounds are NULL
-- for a partition that another session has just dropped, and the function omits such a partition.
CREATE FUNCTION outbox_partitions(
  outbox regclass, OUT partition regclass, OUT starts timestamptz, OUT ends timestamptz
) RETURNS SETOF record
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
SET timezone = 'UTC' -- the function converts the partition bounds to text and parses them again
SET datestyle = 'ISO'
AS $function$
BEGIN
  IF NOT EXISTS (
    SELECT FROM pg_partitioned_table AS partitioned JOIN pg_attribute AS key ON key.attrelid = partrelid
    WHERE partrelid = outbox AND partstrat = 'r' AND partnatts = 1
      AND key.attname = 'created_at' AND key.attnum = partattrs[0]) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a partitioned outbox: expected a table that is partitioned by range of created_at.',
                       coalesce(outbox::text, 'NULL')),
      HINT = 'Create one with outbox_create_partitioned.';
  END IF;

  RETURN QUERY
  SELECT inhrelid::regclass,
         CASE bound[1] WHEN 'MINVALUE' THEN '-infinity' ELSE trim('''' FROM bound[1])::timestamptz END AS lower_bound,
         CASE bound[2] WHEN 'MAXVALUE' THEN 'infinity' ELSE trim('''' FROM bound[2])::timestamptz END
  FROM pg_inherits JOIN pg_class ON pg_class.oid = inhrelid,
       LATERAL pg_get_expr(relpartbound, inhrelid) AS bounds,
       LATERAL (SELECT regexp_match(bounds, '^FOR VALUES FROM \((.+)\) TO \((.+)\)$')) AS match (bound)
  WHERE inhparent = outbox AND bounds IS NOT NULL -- as they are for a table that has just been dropped
  ORDER BY lower_bound;
END
$function$;

COMMENT ON FUNCTION outbox_partitions(regclass) IS
  'Lists the partitions of an outbox. `starts` is inclusive and `ends` exclusive; both are NULL for a default partition.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Makes all earlier commits durable, through a write whose own commit is flushed. The CDC relay calls it before it sends rows
-- that only the table has shown, because their writers may have committed asynchronously.
CREATE FUNCTION outbox_cdc_flush(slot text) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF outbox_home.outbox_wal_end() > pg_current_wal_flush_lsn() THEN
    INSERT INTO outbox_home.outbox_slots (slot_name) VALUES (slot) ON CONFLICT (slot_name) DO UPDATE SET slot_name = slot;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_flush(text) IS 'Private: flushes the WAL, unless it is flushed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the registered outboxes that concern the connector of a slot and a publication. It "serves" those whose rows it reads.
-- Any other one is in the publication although it belongs to another relay, so only the slot could supply its events.
--
-- An outbox without a relay is left out if outbox_cdc_register is about to give it to the slot, or if the publication has all
-- tables. Nothing is served while the publication is not the registered one, or while an adoption has yet to read the slot.
CREATE FUNCTION outbox_cdc_outboxes(slot text, publication text)
RETURNS TABLE (outbox oid, schema_name name, table_name name, is_served boolean, row_filter text, needs_conversion boolean)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS own WHERE own.publication <> outbox_cdc_outboxes.publication)
     OR outbox_home.outbox_takeover_problem(slot, publication) IS NOT NULL THEN
    RETURN;
  END IF;
  RETURN QUERY
  SELECT class.oid, nspname, relname, served.outbox IS NOT NULL, coalesce(served.row_filter, 'true'),
         EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND rowless_until IS NOT NULL)
  FROM outbox_home.outbox_registry AS entry
  JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace
  LEFT JOIN outbox_home.outbox_served_by(slot) AS served ON served.outbox = outbox_table
  WHERE served.outbox IS NOT NULL OR outbox_home.outbox_is_published(outbox_table, outbox_cdc_outboxes.publication) AND NOT (
    entry.relay = 'unknown' AND (
      EXISTS (SELECT FROM pg_publication WHERE pubname = outbox_cdc_outboxes.publication::name AND puballtables)
      OR outbox_home.outbox_lacks_slot(entry)))
  ORDER BY class.oid;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_outboxes(text, text) IS 'Private: the outboxes that OutboxCdcSource reads, and the others in its publication.';

-- Returns whether an outbox was never given a slot. It then has no relay, and its slot name is still the default, although no
-- such slot exists or is known.
CREATE FUNCTION outbox_lacks_slot(entry outbox_registry) RETURNS boolean
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT entry.relay = 'unknown' AND entry.slot_name = 'outbox' AND entry.shards = 1 AND outbox_home.outbox_is_owned(entry.outbox_table)
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = 'outbox')
     AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = 'outbox' AND database = current_database())
$function$;

COMMENT ON FUNCTION outbox_lacks_slot(outbox_registry) IS 'Private: whether an outbox takes the first slot that reads it.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the state of the sequence of each given outbox. last_drawn is NULL until it has handed out a position. "basis" changes
-- when the sequence is altered or restarted, and is_ordered says whether later rows get later positions.
--
-- The CDC relay calls it with each pass, so its plan is kept.
CREATE FUNCTION outbox_cdc_sequences(outboxes oid[]) RETURNS TABLE (outbox oid, last_drawn bigint, basis oid, is_ordered boolean)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET plan_cache_mode = force_generic_plan
AS $function$
BEGIN
  RETURN QUERY
  SELECT given, pg_sequence_last_value(seqrelid), pg_relation_filenode(seqrelid), seqcache = 1 AND seqincrement > 0
  FROM unnest(outboxes) AS given, LATERAL (
    SELECT pg_sequence.* FROM pg_attribute
    JOIN pg_depend ON (refclassid, refobjid, refobjsubid, classid) = ('pg_class'::regclass, attrelid, attnum, 'pg_class'::regclass)
    JOIN pg_sequence ON seqrelid = objid
    WHERE attrelid = given AND attname = 'position' LIMIT 1) AS found;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_sequences(oid[]) IS 'Private: the state of the sequences that give the rows of outboxes their positions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles the rows whose events Kafka has acknowledged, except those that are held. "positions" and "ids" are parallel arrays.
-- The function does nothing unless the slot serves the outbox.
CREATE FUNCTION outbox_cdc_settle_rows(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS served WHERE served.outbox = outbox_cdc_settle_rows.outbox) THEN
    PERFORM outbox_home.outbox_settle_rows(outbox, positions, ids);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_settle_rows(text, regclass, bigint[], uuid[]) IS
  'Private: deletes or marks the rows whose events Kafka has acknowledged.';

-- Removes events from outbox_held and settles their rows, because Kafka has acknowledged them or an operator has discarded them.
--
-- Settling a row runs the triggers of its table with the privileges of the calling function's owner. The rows are therefore
-- settled only if the table is an outbox of that owner.
CREATE FUNCTION outbox_settle_listed(outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
  DELETE FROM outbox_home.outbox_held
  WHERE event_id = ANY (ids) AND (outbox_table = outbox AND (row_position, event_id) IN (SELECT * FROM unnest(positions, ids))) IS TRUE;
  SELECT outbox_home.outbox_settle_rows(outbox, positions, ids) WHERE cardinality(ids) > 0 AND outbox_home.outbox_is_owned(outbox);
$function$;

COMMENT ON FUNCTION outbox_settle_listed(regclass, bigint[], uuid[]) IS 'Private: settles the rows of held events that were delivered or discarded.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code of a slot's fault if the connector may repair it by creating the slot again, and otherwise NULL. The
-- publication must work first. Up to PostgreSQL 17, a slot that is older than its publication cannot be decoded, and
-- without the heartbeats the new slot would only retain WAL.
CREATE FUNCTION outbox_cdc_slot_fault(slot text, publication text) RETURNS text
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT fault
  FROM CAST($name$outbox_home.outbox_heartbeat$name$ AS regclass) AS heartbeat,
       outbox_home.outbox_slot_check(heartbeat, slot, publication, NULL::text) AS fault
  WHERE fault IN ('slot_missing', 'slot_invalidated', 'slot_undecodable') AND outbox_home.outbox_is_published(heartbeat, publication)
    AND EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS served
                WHERE outbox_home.outbox_is_published(served.outbox, outbox_cdc_slot_fault.publication))
$function$;

COMMENT ON FUNCTION outbox_cdc_slot_fault(text, text) IS 'Private: why OutboxCdcSource may create its slot again, or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Tries again to settle up to max_rows rows of each outbox that are listed in outbox_unsettled, and returns whether another
-- call should follow at once.
CREATE FUNCTION outbox_cdc_tidy(slot text, max_rows integer) RETURNS boolean
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT coalesce(bool_or(outbox_home.outbox_retry_unsettled(served.outbox, max_rows)), false)
  FROM outbox_home.outbox_served_by(slot) AS served
  WHERE EXISTS (SELECT FROM outbox_home.outbox_unsettled WHERE outbox_table = served.outbox)
$function$;

COMMENT ON FUNCTION outbox_cdc_tidy(text, integer) IS 'Private: retries the rows that could not be settled.';

-- Tries again to settle the rows in outbox_unsettled that have had the fewest retries, and returns whether it has settled
-- any. An error for one row fails its whole batch, so each retry halves the batch until that row is alone.
CREATE FUNCTION outbox_retry_unsettled(outbox regclass, max_rows integer) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  fewest CONSTANT integer := (SELECT min(retries) FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox);
  positions bigint[];
  ids uuid[];
  has_settled boolean;
BEGIN
  SELECT array_agg(position), array_agg(id) INTO positions, ids
  FROM (
    SELECT * FROM outbox_home.outbox_unsettled
    WHERE outbox_table = outbox AND retries = fewest
    ORDER BY position LIMIT greatest(1, max_rows >> least(fewest, 30))) AS oldest;
  DELETE FROM outbox_home.outbox_unsettled
  WHERE outbox_table = outbox AND position = ANY (positions) AND ((position, id) IN (
    SELECT * FROM unnest(positions, ids)
    EXCEPT SELECT row_position, row_id FROM outbox_home.outbox_try_settling(outbox, positions, ids))) IS TRUE;
  has_settled := FOUND;
  UPDATE outbox_home.outbox_unsettled SET retries = retries + 1 WHERE outbox_table = outbox AND position = ANY (positions);
  RETURN has_settled;
END
$function$;

COMMENT ON FUNCTION outbox_retry_unsettled(regclass, integer) IS 'Private: part of outbox_cdc_tidy.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Adds the columns that the CDC relay needs to the column lists with which the registered publications publish an outbox.
-- admin/2_publication.sql calls this function. A table is dropped from a publication and added again in one transaction,
-- so the slot misses no row.
--
-- PostgreSQL 14 has no column lists. There, the names prattrs and prqual resolve to the subquery postgres_14.
CREATE FUNCTION outbox_complete_publication(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  lacking record;
BEGIN
  FOR lacking IN
    SELECT listed.* FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14, LATERAL (
      SELECT publication_name, string_agg(quote_ident(attname), ', ' ORDER BY attnum), min(pg_get_expr(prqual, prrelid))
      FROM outbox_home.outbox_shards JOIN pg_publication AS p ON pubname = publication_name
      JOIN pg_publication_rel ON prpubid = p.oid AND prrelid = outbox
      JOIN pg_attribute ON attrelid = outbox AND (attnum = ANY (prattrs::smallint[]) OR attname IN (
        'id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'position', 'transient'))
      WHERE outbox_table = outbox
      GROUP BY publication_name HAVING bool_or(attnum <> ALL (prattrs::smallint[]))) AS listed (name, columns, filter)
  LOOP
    EXECUTE format('ALTER PUBLICATION %I DROP TABLE %s', lacking.name, outbox);
    EXECUTE format('ALTER PUBLICATION %I ADD TABLE %s (%s)%s', lacking.name, outbox, lacking.columns, ' WHERE (' || lacking.filter || ')');
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_complete_publication(regclass) IS 'Private: part of admin/2_publication.sql.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns an SQL condition that is true if the event of a row is held. The row must have the alias
-- "event". The condition lets the planner use only the index of the event IDs.
CREATE FUNCTION outbox_held_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    'EXISTS (SELECT FROM %s AS held WHERE held.event_id = event.id AND (held.outbox_table::oid = %s::oid AND held.row_position = event.position) IS TRUE OFFSET 0)',
    $name$outbox_home.outbox_held$name$, outbox::oid)
$function$;

COMMENT ON FUNCTION outbox_held_condition(regclass) IS 'Private: an SQL condition for the rows whose events are held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Keeps an event's row until the CDC relay has delivered it. The triggers of outbox_create_keep_triggers call it.
--
-- A transaction may delete a row that it has written itself, as users of Debezium do. The row then comes back in its place, as
-- a transient one. Skipping the delete instead would make Hibernate fail. Any other removal of a pending row is refused.
--
-- Nothing is kept for an outbox that has neither the CDC relay nor a slot, as in a test database, or on a subscriber.
CREATE FUNCTION outbox_keep() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  outbox CONSTANT regclass := coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass);
  remedy CONSTANT text := 'Let the relay deliver it, or give it up with outboxctl parked discard ID (docs/operations/undeliverable-events.md).';
  has_row boolean;
  own_age integer;
  is_own boolean;
  columns text;
BEGIN
  IF NOT EXISTS (
    SELECT FROM outbox_home.outbox_registry AS entry
    WHERE outbox_table = outbox AND (relay IN ('cdc', 'switching') OR relay = 'unknown' AND EXISTS (
      SELECT FROM outbox_home.outbox_shards AS shard JOIN pg_get_replication_slots() AS s ON s.slot_name = shard.slot_name
      WHERE shard.outbox_table = entry.outbox_table AND datoid = (SELECT oid FROM pg_database WHERE datname = current_database()))))
     OR current_setting('session_replication_role') = 'replica' AND EXISTS (SELECT FROM pg_stat_subscription WHERE pid = pg_backend_pid())
  THEN
    RETURN NULL;
  ELSIF NOT outbox_home.outbox_is_owned(outbox) THEN
    RAISE object_not_in_prerequisite_state USING
      MESSAGE = format('The pending events of %s cannot be kept, because it does not belong to %I. Nothing was removed.', outbox, current_user),
      HINT = 'Run admin/1_roles.sql for it.';
  END IF;

  IF TG_OP = 'TRUNCATE' THEN
    EXECUTE format('SELECT EXISTS (SELECT FROM ONLY %s WHERE published_at IS NULL)', TG_RELID::regclass) INTO has_row;
    IF has_row THEN
      RAISE object_in_use USING MESSAGE = format('Cannot truncate %s, because it has an event that Kafka may lack.', TG_RELID::regclass), HINT = remedy;
    ELSIF current_setting('transaction_isolation') IN ('repeatable read', 'serializable') AND pg_relation_size(TG_RELID) > 0 THEN
      RAISE object_in_use USING
        MESSAGE = format('Cannot truncate %s, because the snapshot of this transaction can hide pending events.', TG_RELID::regclass),
        HINT = 'Use the isolation level READ COMMITTED.';
    END IF;
    RETURN NULL;
  END IF;

  IF TG_RELID <> outbox THEN -- An update that moves a row to another partition fires this trigger too.
    EXECUTE format('SELECT EXISTS (SELECT FROM %s WHERE id = $1 AND (position = $2) IS TRUE)', outbox) INTO has_row USING OLD.id, OLD.position;
    IF has_row THEN
      RETURN NULL;
    END IF;
  END IF;

  -- A savepoint's ID is later than its transaction's, and the difference of their ages gives it in 64 bits.
  own_age := age(pg_current_xact_id()::xid);
  is_own := OLD.xmin = pg_current_xact_id()::xid;
  IF age(OLD.xmin) < own_age THEN
    is_own := pg_xact_status((pg_current_xact_id()::text::bigint + own_age - age(OLD.xmin))::text::xid8) = 'in progress';
  END IF;
  IF NOT is_own THEN
    RAISE object_in_use USING MESSAGE = format('Cannot delete event %s from %s, because Kafka may lack it.', OLD.id, outbox), HINT = remedy;
  ELSIF current_setting('outbox.restoring', true) = 'on' OR pg_trigger_depth() > 1 AND OLD.transient AND OLD.first_position IS NOT NULL AND EXISTS (
    -- A deferred insert trigger would delete the row for ever at the commit.
    SELECT FROM pg_trigger WHERE tgrelid = TG_RELID AND tgdeferrable AND tgtype & 4 <> 0 AND NOT tgisinternal AND tgname <> 'outbox_order')
  THEN
    RAISE triggered_action_exception USING
      MESSAGE = format('A trigger deletes event %s from %s again, after its row was put back.', OLD.id, outbox),
      HINT = 'Remove the DELETE from that trigger. The relay deletes the row when Kafka has the event.';
  END IF;

  -- If outbox_order fired now, it would miss the statement's other deleted rows.
  IF EXISTS (SELECT FROM pg_trigger WHERE tgrelid = outbox AND tgname = 'outbox_order' AND tgdeferrable) THEN
    EXECUTE format('SET CONSTRAINTS %s.outbox_order DEFERRED', (SELECT relnamespace::regnamespace FROM pg_class WHERE oid = outbox));
  END IF;
  OLD.transient := true;
  OLD.first_position := coalesce(OLD.first_position, OLD.position);
  SELECT string_agg(quote_ident(attname), ', ') INTO columns FROM pg_attribute
  WHERE attrelid = outbox AND attnum > 0 AND NOT attisdropped AND attgenerated = '';
  PERFORM set_config('outbox.restoring', 'on', true);
  EXECUTE format('INSERT INTO %1$s (%2$s) OVERRIDING SYSTEM VALUE SELECT %2$s FROM (SELECT ($1).*) AS deleted', outbox, columns) USING OLD;
  PERFORM set_config('outbox.restoring', '', true);
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_keep() IS 'Private: keeps the rows whose events the CDC relay has yet to deliver.';

-- Creates the triggers that call outbox_keep, unless they exist, and makes them fire in every session. Partitions inherit only
-- the row trigger. The setting outbox.marking is on while our own code removes rows. The function locks the table as
-- outbox_create_replay_trigger does.
CREATE FUNCTION outbox_create_keep_triggers(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  is_foreign CONSTANT text := $sql$current_setting('outbox.marking', true) IS DISTINCT FROM 'on'$sql$;
  lacking record;
BEGIN
  FOR lacking IN
    SELECT wanted.*, tgenabled FROM (
      SELECT outbox, 'outbox_keep', 'AFTER DELETE', format('ROW WHEN (OLD.published_at IS NULL AND %s)', is_foreign)
      UNION
      SELECT part, 'outbox_keep_all', 'BEFORE TRUNCATE', format('STATEMENT WHEN (%s)', is_foreign)
      FROM (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AS parts (part) JOIN pg_class ON pg_class.oid = part
      WHERE relkind = 'r' AND pg_has_role(relowner, 'USAGE')
    ) AS wanted (part, name, event, scope)
    LEFT JOIN pg_trigger ON tgrelid = part AND tgname = name WHERE tgenabled IS DISTINCT FROM 'A' ORDER BY name, part
  LOOP
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', lacking.part);
    SET LOCAL lock_timeout = '200ms';
    IF lacking.tgenabled IS NULL THEN
      EXECUTE format('CREATE TRIGGER %I %s ON %s FOR EACH %s EXECUTE FUNCTION %s()',
        lacking.name, lacking.event, lacking.part, lacking.scope, $name$outbox_home.outbox_keep$name$);
    END IF;
    EXECUTE format('ALTER TABLE %s ENABLE ALWAYS TRIGGER %I', lacking.part, lacking.name);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_create_keep_triggers(regclass) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the outboxes whose rows the connector of a slot may settle and read. Only the registered slot may do that, because
-- a second slot on the same table delivers to another destination. The outbox must also belong to the calling function's
-- owner, because the table's triggers run with that role's privileges. An outbox without a relay is listed if it is in its
-- publication. Otherwise it merely has the default slot name, and may be meant for another relay.
--
-- The relay calls this function for each batch. PL/pgSQL keeps the plan, which costs more than the query.
CREATE FUNCTION outbox_served_by(slot text)
RETURNS TABLE (outbox regclass, schema_name name, table_name name, relay text, publication text, row_filter text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp SET plan_cache_mode = force_generic_plan SET jit = off
AS $function$
BEGIN
  RETURN QUERY SELECT outbox_table, nspname, relname, shard.relay, publication_name, shard.row_filter
  FROM outbox_home.outbox_shards AS shard
  JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace
  WHERE slot_name = slot AND pg_has_role(relowner, 'USAGE')
    AND (shard.relay IN ('cdc', 'switching') OR shard.relay = 'unknown' AND outbox_home.outbox_is_published(outbox_table, publication_name))
  ORDER BY outbox_table;
END
$function$;

COMMENT ON FUNCTION outbox_served_by(text) IS 'Private: the outboxes whose rows the connector of a slot may settle.';

-- Returns the row filter of the shard that a slot carries, or "true" for an outbox without shards. It fails unless the slot
-- serves the outbox, so that the relay's functions cannot be used to read another table.
CREATE FUNCTION outbox_served_filter(slot text, outbox regclass) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  filter CONSTANT text := (
    SELECT coalesce(served.row_filter, 'true') FROM outbox_home.outbox_served_by(slot) AS served
    WHERE served.outbox = outbox_served_filter.outbox);
BEGIN
  IF filter IS NULL THEN
    RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state', MESSAGE = format('Slot "%s" does not serve %s.', slot, outbox);
  END IF;
  RETURN filter;
END
$function$;

COMMENT ON FUNCTION outbox_served_filter(text, regclass) IS 'Private: the row filter of a slot''s share of an outbox.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles the rows of delivered events: it deletes the transient rows, and marks the others as published. "positions" and
-- "ids" are parallel arrays. A row must match both, because an event ID can be used again once the earlier row is gone. A
-- row that cannot be settled is recorded in outbox_unsettled.
CREATE FUNCTION outbox_settle_rows(outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  INSERT INTO outbox_home.outbox_unsettled (outbox_table, position, id, reason)
  SELECT outbox, row_position, row_id, reason FROM outbox_home.outbox_try_settling(outbox, positions, ids)
  ON CONFLICT DO NOTHING
$function$;

COMMENT ON FUNCTION outbox_settle_rows(regclass, bigint[], uuid[]) IS
  'Private: deletes or marks the given pending rows, and records those that stay pending.';

-- Deletes or marks the given rows, and returns those that stay pending, with the reason. It leaves out the rows of held
-- events, because those events have not reached Kafka.
--
-- Usually all rows are free, of one kind, and given in the order of their positions. So the function first tries one plain
-- statement for the first row's kind, which finds each ID by a binary search. For the remaining rows, it runs a DELETE or
-- UPDATE only if it has found a row of that kind. Such a statement would run the user's statement triggers even if it changed
-- no row. If a statement fails, the rows count as kept, and the reason has only the SQLSTATE, because a trigger's message
-- could quote a payload.
--
-- The connector makes deferred triggers immediate before its call. This function must not do that, because the caller's own
-- deferred triggers would then run with the owner's privileges.
CREATE FUNCTION outbox_try_settling(outbox regclass, positions bigint[], ids uuid[])
RETURNS TABLE (row_position bigint, row_id uuid, reason text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  -- IS TRUE keeps the planner from choosing a join, whose plan could read all pending rows.
  has_key CONSTANT text := '((position, id) IN (SELECT * FROM unnest($1, $2))) IS TRUE';
  -- The subquery spares the planner an estimate for each position.
  is_candidate CONSTANT text := 'published_at IS NULL AND position = ANY ((SELECT $1)::bigint[])'
    || CASE WHEN pg_relation_size($name$outbox_home.outbox_held$name$) > 0 THEN ' AND NOT ' || outbox_home.outbox_held_condition(outbox) ELSE '' END;
  is_given CONSTANT text := is_candidate || ' AND ' || has_key;
  is_given_in_order CONSTANT text := is_candidate
    || ' AND (position = $1[width_bucket(position, $1)] AND id = $2[width_bucket(position, $1)]) IS TRUE';
  find CONSTANT text := format(
    'SELECT array_agg(position), array_agg(id), bool_or(transient), bool_or(transient IS NOT TRUE)
     FROM %s AS event WHERE %s', outbox, is_given);
  is_free CONSTANT text := format(
    'published_at IS NULL AND position = ANY (ARRAY(SELECT position FROM %s AS event WHERE %s FOR NO KEY UPDATE SKIP LOCKED)) AND %s',
    outbox, is_given, has_key);
  has_transient boolean;
  has_retained boolean;
  settled bigint;
BEGIN
  BEGIN
    EXECUTE format('SELECT transient IS TRUE FROM %s WHERE id = $1 AND published_at IS NULL', outbox) INTO has_transient USING ids[1];
    PERFORM set_config('outbox.marking', 'on', true);
    IF has_transient THEN
      EXECUTE format('DELETE FROM %s AS event WHERE transient AND %s', outbox, is_given_in_order) USING positions, ids;
      GET DIAGNOSTICS settled = ROW_COUNT;
    ELSIF NOT has_transient THEN
      EXECUTE format(
        'WITH marked AS (UPDATE %s AS event SET published_at = clock_timestamp() WHERE transient IS NOT TRUE AND %s RETURNING published_at)
         SELECT count(published_at) FROM marked', outbox, is_given_in_order) INTO settled USING positions, ids;
    END IF;
    PERFORM set_config('outbox.marking', '', true);
    IF settled = cardinality(ids) THEN
      RETURN;
    END IF;
  EXCEPTION WHEN OTHERS THEN
    NULL; -- The following statements skip locked rows, and report any other error.
  END;
  BEGIN
    EXECUTE find INTO positions, ids, has_transient, has_retained USING positions, ids;
    IF positions IS NULL THEN
      RETURN;
    END IF;
    PERFORM set_config('outbox.marking', 'on', true);
    IF has_transient THEN
      EXECUTE format('DELETE FROM %s WHERE transient AND %s', outbox, is_free) USING positions, ids;
    END IF;
    IF has_retained THEN
      EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE transient IS NOT TRUE AND %s', outbox, is_free) USING positions, ids;
    END IF;
    PERFORM set_config('outbox.marking', '', true);
    EXECUTE find INTO positions, ids, has_transient, has_retained USING positions, ids;
    reason := 'a trigger, a rule or a row lock has kept them';
  EXCEPTION WHEN OTHERS THEN
    reason := format('deleting or marking them has failed with SQLSTATE %s', SQLSTATE);
  END;
  RETURN QUERY SELECT kept.*, reason FROM unnest(positions, ids) AS kept;
END
$function$;

COMMENT ON FUNCTION outbox_try_settling(regclass, bigint[], uuid[]) IS 'Private: part of outbox_settle_rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns an SQL condition that is true if a row waits for the CDC relay. Such a row is pending, its event is not held, and
-- Kafka is not known to have acknowledged it. The row must have the alias "event".
CREATE FUNCTION outbox_waiting_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    '(event.published_at IS NULL AND NOT %s AND NOT EXISTS (
       SELECT FROM %s AS sent
       WHERE (sent.outbox_table, sent.position, sent.id) = (%s::oid::regclass, event.position, event.id) OFFSET 0))',
    outbox_home.outbox_held_condition(outbox), $name$outbox_home.outbox_unsettled$name$, outbox::oid)
$function$;

COMMENT ON FUNCTION outbox_waiting_condition(regclass) IS 'Private: an SQL condition for the rows that the CDC relay still has to send.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Prepares an outbox for the polling relay by creating the table <outbox>_parked, and returns that table. If the table
-- already exists, the function only returns it. The relay uses the table to track the events that it could not publish. The
-- table gets the same schema and owner as the outbox. The installation calls this function, and an administrator can call
-- it for further outboxes.
--
-- The function takes an advisory lock before it looks for the table. Without the lock, two concurrent calls would both find
-- no table, and both would try to create it.
CREATE FUNCTION outbox_create_polling(outbox regclass DEFAULT 'outbox') RETURNS regclass
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  home text;
  plain_name text;
  owner regrole;
  name text;
BEGIN
  PERFORM outbox_check_arguments('outbox_create_polling', 1, outbox);
  SELECT c.relnamespace::regnamespace, c.relname::text || '_parked'::text, c.relowner::regrole INTO STRICT home, plain_name, owner
  FROM pg_catalog.pg_class AS c WHERE c.oid OPERATOR(pg_catalog.=) outbox;
  IF pg_catalog.octet_length(plain_name) > 63 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = pg_catalog.format('outbox_create_polling: expected an outbox with a name of at most 56 bytes, found %s.', outbox),
      HINT = 'PostgreSQL truncates names to 63 bytes, and the table of its parked events is named <table>_parked.';
  END IF;

  -- Two calls at once would both find no table.
  PERFORM pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended('org.outboxconnect.outbox_create', 0));
  IF outbox_parked_table(outbox) IS NOT NULL THEN
    RETURN outbox_parked_table(outbox);
  END IF;
  name := pg_catalog.format('%s.%I', home, plain_name);
  IF pg_catalog.to_regclass(name) IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_table',
      MESSAGE = pg_catalog.format('%s exists, and is not a table of parked events that belongs to %s.', name, owner),
      HINT = pg_catalog.format('Outbox %s needs that name: rename the existing object, or change its owner with ALTER TABLE.', outbox);
  END IF;

  EXECUTE pg_catalog.format($sql$
    CREATE TABLE %1$s (
      event_id       uuid        PRIMARY KEY,
      aggregate_type text        NOT NULL,
      aggregate_id   text        NOT NULL,
      reason         text        NOT NULL,
      attempts       integer     NOT NULL DEFAULT 0,
      first_at       timestamptz NOT NULL DEFAULT now(),
      last_at        timestamptz NOT NULL DEFAULT now(),
      state          text        NOT NULL CHECK (state IN ('retrying', 'parked', 'released'))
    );
    COMMENT ON TABLE %1$s IS
      'Events that the polling relay could not publish. The relay maintains the rows; operators call outbox_release or outbox_discard.';
    COMMENT ON COLUMN %1$s.event_id IS 'The ID of the event, whose row in the outbox is unchanged.';
    COMMENT ON COLUMN %1$s.reason IS 'The violated rule or the class of the error. It contains no event data.';
    COMMENT ON COLUMN %1$s.attempts IS 'Attempts to publish it. Each is counted when it starts, so a crash counts too.';
    COMMENT ON COLUMN %1$s.first_at IS 'When the relay first failed to publish it.';
    COMMENT ON COLUMN %1$s.last_at IS 'When the relay last tried.';
    COMMENT ON COLUMN %1$s.state IS
      'retrying, parked (the relay has stopped retrying) or released (an operator has requested a retry).';
    $sql$, name);
  PERFORM outbox_allow_dump(name::regclass);
  PERFORM outbox_keep_pages(name::regclass);
  EXECUTE pg_catalog.format('ALTER TABLE %s OWNER TO %s', name, owner);
  RETURN name::regclass;
END
$function$;

COMMENT ON FUNCTION outbox_create_polling(regclass) IS
  'Creates and returns the table <table>_parked, which the polling relay needs, unless it exists. Run admin/1_roles.sql afterwards.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Discards parked events, so that the relay does not publish them and continues with the later events of their aggregates.
-- A parked event is one that the relay cannot send, and that waits for an operator. The function returns the number of
-- discarded events. Operators call it, directly or through outboxctl parked discard.
--
-- Each event must be parked, or must be waiting for its topic to become available. If any event is in another state, the
-- function fails and changes nothing, because that event may be in flight to Kafka at this moment.
--
-- A discarded event that has a row in the outbox could still be sent by a replay, which is an operator's request to send
-- stored events again. The table outbox_discarded prevents this. A replay omits the events in that table, unless the
-- operator names them by ID.
--
-- The function takes these steps:
--
-- 1. It deletes the events' entries from <outbox>_parked, which the polling relay uses, and from outbox_held, which the CDC
--    relay uses.
-- 2. It marks the events' rows as published, and deletes the transient ones. For held events, outbox_resolve_held does that.
-- 3. It prunes outbox_discarded. An entry is no longer needed once the cleanup of old events has deleted its event from the
--    outbox.
-- 4. It records the IDs of the discarded events in outbox_discarded.
--
-- The caller may lack the privilege for steps 3 and 4, because previously released versions of admin/1_roles.sql grant
-- nothing on outbox_discarded. The function then skips both steps, and raises a warning. For the same reason, a polled
-- transient row can stay until the cleanup.
CREATE FUNCTION outbox_discard(event_ids uuid[], outbox regclass DEFAULT 'outbox')
RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_need_parked_table('outbox_discard'::text, outbox);
  discarded uuid[] := '{}';
  unknown text;
BEGIN
  IF event_ids IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_discard: expected the ids of parked events, found NULL.',
      HINT = format('Pass the ID of each event to discard. They are listed in %s, and by outboxctl parked list.', coalesce(parked, $name$outbox_home.outbox_held$name$));
  END IF;

  IF parked IS NOT NULL THEN
    EXECUTE format(
      'WITH discarded AS (DELETE FROM %s WHERE event_id = ANY ($1) AND state = ''parked'' RETURNING event_id)
       SELECT ARRAY(TABLE discarded)', parked)
    INTO STRICT discarded USING event_ids;
    EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND published_at IS NULL', outbox) USING discarded;
    IF has_column_privilege(outbox, 'transient', 'SELECT') THEN
      EXECUTE format('DELETE FROM %s WHERE id = ANY ($1) AND transient AND published_at >= now()', outbox) USING discarded;
    END IF;
  END IF;
  IF pg_relation_size($name$outbox_home.outbox_held$name$) > 0 THEN
    discarded := discarded || outbox_home.outbox_resolve_held(outbox, event_ids, true);
  END IF;
  SELECT coalesce(given.id::text, 'NULL') INTO unknown
  FROM unnest(event_ids) AS given (id) WHERE (given.id = ANY (discarded)) IS NOT TRUE LIMIT 1;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_discard: expected the ids of parked events, found %s, which is not parked.', unknown),
      HINT = format('Look for it in %s: only events in state parked can be discarded. Nothing has been changed.', coalesce(parked, $name$outbox_home.outbox_held$name$));
  END IF;

  -- Released versions of admin/1_roles.sql grant nothing on outbox_discarded.
  IF has_table_privilege($name$outbox_home.outbox_discarded$name$, 'INSERT') THEN
    -- Cleanup has deleted these events since.
    EXECUTE format(
      'DELETE FROM %s AS old WHERE outbox_table = $1 AND NOT EXISTS (SELECT FROM %s WHERE id = old.id)',
      $name$outbox_home.outbox_discarded$name$, outbox)
    USING outbox;
    INSERT INTO outbox_home.outbox_discarded SELECT outbox, unnest(discarded) ON CONFLICT DO NOTHING;
  ELSE
    RAISE WARNING USING
      MESSAGE = format('outbox_discard: %I may not record discarded events, so a replay can send these.', current_user),
      HINT = 'Run outboxctl install, or the current admin/1_roles.sql.';
  END IF;
  RETURN cardinality(discarded);
END
$function$;

COMMENT ON FUNCTION outbox_discard(uuid[], regclass) IS
  'Gives up parked events, so that later events of their aggregates follow. A retained row is marked as published, and a replay sends it only by its ID; a transient event is gone. Returns their number. It changes nothing if one of them neither is parked nor waits for its topic.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the table <outbox>_parked, in which the polling relay tracks an outbox's parked events. A parked event is one
-- that the relay cannot send, and that waits for an operator. The public functions outbox_release, outbox_discard and
-- outbox_correct call this function. Each of them passes its own name as "called", so that the error messages can show that
-- name.
--
-- A missing table is not always an error, because the CDC relay parks events in outbox_held instead. If the table is
-- missing, the result depends on whether outbox_held could have the events:
--
-- - If the outbox has a CDC relay, or the size of outbox_held on disk is not 0, the function returns NULL.
-- - Otherwise, the function fails.
CREATE FUNCTION outbox_need_parked_table(called text, outbox regclass)
RETURNS regclass
LANGUAGE plpgsql
STABLE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_parked_table(outbox);
BEGIN
  PERFORM outbox_check_arguments(called, 1, outbox);
  IF parked IS NULL AND (outbox_entry(outbox)).relay IS DISTINCT FROM 'cdc' AND pg_catalog.pg_relation_size('outbox_held') = 0 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_table',
      MESSAGE = pg_catalog.format('%s: outbox %s has no table of parked events.', called, outbox),
      HINT = 'Create it with outbox_create_polling.';
  END IF;
  RETURN parked;
END
$function$;

COMMENT ON FUNCTION outbox_need_parked_table(text, regclass) IS 'Part of outbox_release and outbox_discard.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates or drops the trigger that wakes the polling relay, depending on whether "enabled" is true or false. The trigger
-- sends a NOTIFY for inserts into the outbox, so the relay does not have to wait for its next poll. The owner of the outbox
-- calls this function.
--
-- Notifications have two costs. They slow concurrent writers, because PostgreSQL commits notifying transactions one at a
-- time. And a notifying transaction cannot run PREPARE TRANSACTION.
--
-- The trigger should therefore exist only on an outbox that the polling relay reads. The CDC relay needs no notifications,
-- but the trigger would still fire for every insert.
--
-- The function waits at most 2 seconds for its lock on the outbox, because writers queue behind a lock request. Two seconds
-- are long enough for PostgreSQL to cancel an autovacuum that blocks the lock, which it does after deadlock_timeout (1
-- second by default).
CREATE FUNCTION outbox_notify(enabled boolean, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql VOLATILE
SET lock_timeout = '2s'
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  is_enabled CONSTANT boolean := EXISTS (
    SELECT FROM pg_catalog.pg_trigger AS t
    WHERE t.tgrelid OPERATOR(pg_catalog.=) outbox AND t.tgname = 'outbox_notify'::name
      AND t.tgfoid IN (SELECT oid FROM pg_catalog.pg_proc WHERE proname = 'outbox_notify_relay'::name));
BEGIN
  PERFORM outbox_check_arguments('outbox_notify', 1, outbox);
  IF enabled IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_notify: expected enabled to be true or false, found NULL.',
      HINT = 'Pass true to make writers notify the polling relay, or false to rely on polling alone.';
  END IF;

  IF enabled AND NOT is_enabled THEN
    EXECUTE pg_catalog.format(
      'CREATE TRIGGER outbox_notify AFTER INSERT ON %s FOR EACH STATEMENT EXECUTE FUNCTION outbox_notify_relay()', outbox);
  ELSIF is_enabled AND NOT enabled THEN
    EXECUTE pg_catalog.format('DROP TRIGGER outbox_notify ON %s', outbox);
  END IF;
EXCEPTION
  WHEN lock_not_available THEN
    RAISE EXCEPTION USING
      ERRCODE = 'lock_not_available',
      MESSAGE = pg_catalog.format('outbox_notify: nothing was changed, because other transactions have locked %s for 2 seconds.', outbox),
      HINT = 'Call it again when no long transaction writes to the table.';
END
$function$;

COMMENT ON FUNCTION outbox_notify(boolean, regclass) IS
  'Creates or drops the trigger that wakes the polling relay at each commit with new events, on channel outbox.<oid>. It waits at most 2 seconds for its lock. PostgreSQL serializes notifying commits across the server, and PREPARE TRANSACTION rejects them. Transient events notify too, so use it only with polling.';

-- Notifies the polling relay of an insert into an outbox. This is the function of the trigger that outbox_notify creates.
-- The payload of the notification is empty. All notifications of a transaction are therefore equal, and PostgreSQL sends
-- only one of them. The function qualifies all names instead of having a SET clause for search_path, because that clause
-- would make each insert more expensive.
CREATE FUNCTION outbox_notify_relay() RETURNS trigger
LANGUAGE plpgsql VOLATILE
AS $function$
BEGIN
  PERFORM pg_catalog.pg_notify(pg_catalog.concat('outbox.', TG_RELID), '');
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_notify_relay() IS 'Part of outbox_notify.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the table <outbox>_parked, in which the polling relay tracks an outbox's parked events, or NULL if there is no
-- such table. outboxctl and the functions that report or resolve parked events call it.
--
-- The function accepts a table only if it has the expected columns and belongs to the outbox's owner. The owner matters in
-- a schema where other roles may create tables, because one of those roles could have created a table with that name.
CREATE FUNCTION outbox_parked_table(outbox regclass) RETURNS regclass
LANGUAGE sql STABLE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
  SELECT parked.oid::regclass
  FROM pg_catalog.pg_class AS owned
  JOIN pg_catalog.pg_class AS parked
    ON parked.relnamespace = owned.relnamespace AND parked.relowner = owned.relowner AND parked.relkind = 'r'
       AND parked.relname::text = owned.relname::text || '_parked'::text
  JOIN pg_catalog.pg_attribute AS attribute
    ON attribute.attrelid = parked.oid AND NOT attribute.attisdropped
       AND attribute.attname = ANY ('{event_id, aggregate_type, aggregate_id, reason, attempts, first_at, last_at, state}'::name[])
  WHERE owned.oid OPERATOR(pg_catalog.=) outbox
  GROUP BY parked.oid HAVING pg_catalog.count(*) = 8
$function$;

COMMENT ON FUNCTION outbox_parked_table(regclass) IS
  'Returns the table of parked events of an outbox, or NULL if it has none.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Shows how far the polling relay has got in an outbox, for the view outbox_status. "oldest" is the creation time of the
-- first unpublished row, in the order of the column "position". "oldest_sendable" is the creation time of the first
-- unpublished row that is not parked. Each result is infinity if there is no such row. A row is parked if the relay has
-- failed to send it and has stopped retrying.
CREATE FUNCTION outbox_polled_until(outbox regclass, OUT oldest timestamptz, OUT oldest_sendable timestamptz)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
  first_row CONSTANT text :=
    'SELECT coalesce((SELECT created_at FROM %s AS event WHERE published_at IS NULL AND position >= $1 %s ORDER BY position LIMIT 1), ''infinity'')';
  start CONSTANT bigint := outbox_home.outbox_first_waiting(outbox);
BEGIN
  EXECUTE format(first_row, outbox, '') INTO oldest USING start;
  oldest_sendable := oldest;
  IF parked IS NOT NULL THEN
    EXECUTE format(first_row, outbox, format('AND NOT EXISTS (SELECT FROM %s WHERE event_id = event.id AND state = ''parked'')', parked))
    INTO oldest_sendable USING start;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_polled_until(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records in outbox_registry that a polling relay reads an outbox, so that the write functions write rows that it
-- marks. Returns a warning for the relay's log, or NULL. The polling relay calls the function when it starts, and then
-- every ten seconds. "carries_bytes" says whether the relay can publish binary payloads and tombstones. If it is NULL, the
-- recorded value stays unchanged.
--
-- If the outbox is not in the registry, the function does nothing. If a CDC relay is already registered, the function sets
-- the outbox's kind of relay to "switching", which means that both kinds of relay have registered.
--
-- If the outbox was already registered as polled, the function also advances the bookmark at which the scan for unpublished
-- rows can start.
CREATE FUNCTION outbox_polling_register(outbox regclass, carries_bytes boolean DEFAULT NULL) RETURNS text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  registered CONSTANT text := (outbox_home.outbox_entry(outbox)).relay;
BEGIN
  IF registered IS NULL THEN
    RETURN NULL;
  ELSIF NOT outbox_home.outbox_is_owned(outbox) THEN
    RETURN format('%s does not belong to %I, so its relay cannot be registered. Run admin/1_roles.sql for it.', outbox, current_user);
  ELSIF registered IN ('unknown', 'cdc') THEN
    PERFORM outbox_home.outbox_set_relay(CASE registered WHEN 'cdc' THEN 'switching' ELSE 'polling' END::text, outbox);
  END IF;
  PERFORM outbox_home.outbox_note_payloads(outbox, 'polling relay'::text, carries_bytes);
  PERFORM outbox_home.outbox_prune_unmoved(outbox);
  IF registered = 'polling' AND pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', outbox::oid::bigint)) THEN
    PERFORM outbox_home.outbox_advance_waiting_bookmark(outbox);
  END IF;
  RETURN outbox_home.outbox_relay_problem(outbox);
END
$function$;

COMMENT ON FUNCTION outbox_polling_register(regclass, boolean) IS
  'Private: registers the polling relay, and returns a warning for its log or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Releases parked events, which means that the relay retries them. The function resets each event's count of attempts, and
-- returns the number of released events. If event_ids is NULL, it releases all parked events of the outbox. Operators call
-- it, directly or through outboxctl parked retry.
--
-- It works for both kinds of relay. The polling relay tracks its parked events in the table <outbox>_parked, and the CDC
-- relay lists them in outbox_held.
CREATE FUNCTION outbox_release(event_ids uuid[] DEFAULT NULL, outbox regclass DEFAULT 'outbox') RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_need_parked_table('outbox_release'::text, outbox);
  released integer := 0;
BEGIN
  IF parked IS NOT NULL THEN
    EXECUTE format(
      'UPDATE %s SET state = ''released'', attempts = 0
       WHERE state <> ''released'' AND ($1 IS NULL OR event_id = ANY ($1))', parked)
    USING event_ids;
    GET DIAGNOSTICS released = ROW_COUNT;
  END IF;
  IF pg_relation_size($name$outbox_home.outbox_held$name$) > 0 THEN
    released := released + cardinality(outbox_home.outbox_resolve_held(outbox, event_ids, false));
  END IF;
  RETURN released;
END
$function$;

COMMENT ON FUNCTION outbox_release(uuid[], regclass) IS
  'Makes the relay retry these parked events, or all of them, and resets their attempts. Returns their number.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails unless "batch" is at least 1 and "outbox" is an outbox table. The housekeeping functions and other public functions
-- call it to validate the arguments that a user has given them.
--
-- "batch" is the maximum number of rows that the public function may process in one call. A function that has no such
-- argument passes 1. "called" is the name of the public function, which the error messages show.
CREATE FUNCTION outbox_check_arguments(called text, batch integer, outbox regclass) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
BEGIN
  IF (batch >= 1) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = pg_catalog.format('%s: expected a batch of at least 1 row, found %s.', called, coalesce(batch::text, 'NULL')),
      HINT = 'The batch is the maximum number of rows per call. Omit it to use the default.';
  END IF;
  IF outbox_is_outbox(outbox) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = pg_catalog.format('%s: expected an outbox, found %s.', called, coalesce(outbox::text, 'NULL')),
      HINT = 'An outbox is the table of migrations/outbox, or one that outbox_create has created.';
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_check_arguments(text, integer, regclass) IS 'Part of the housekeeping functions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates an outbox table with its write functions, adds it to outbox_registry, and returns the table. For an outbox that
-- is already registered, it changes the slot, the publication or the number of shards. Administrators call it, as do
-- functions such as outbox_create_partitioned. It does not create the slot or the publication.
--
-- 1. It takes an advisory lock. Without the lock, two concurrent calls would both find no table, and both would try to
--    create it.
-- 2. It replaces omitted arguments with the registered values. For a new outbox, the slot and the publication are both
--    named "outbox" by default, and there is one shard.
-- 3. It checks the names, and creates the table unless the table exists.
-- 4. It inserts or updates the registry's row.
-- 5. It generates the write functions. For a new outbox, it also warns about unexpected privileges.
--
-- After a change of the slot, the publication or the number of shards, the pending rows come from the table, so no event
-- stays behind in the former slot. Held events belong to their slot, however, so the function refuses while there are any.
-- The relay stays registered, so that outbox_keep applies until the new slot exists.
CREATE FUNCTION outbox_create(
  schema_name text, table_name text, slot_name text DEFAULT NULL, publication_name text DEFAULT NULL,
  shards integer DEFAULT NULL
) RETURNS regclass
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  registered outbox_home.outbox_registry;
  outbox regclass;
BEGIN
  -- Two concurrent calls would both find no table.
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  registered := outbox_home.outbox_entry((
    SELECT class.oid::regclass FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = class.relnamespace
    WHERE home.nspname = schema_name AND class.relname = table_name));
  slot_name := coalesce(slot_name, registered.slot_name, 'outbox');
  publication_name := coalesce(publication_name, registered.publication_name, 'outbox');
  shards := coalesce(shards, registered.shards, 1);
  PERFORM outbox_home.outbox_check_names(table_name, slot_name, publication_name, shards);
  outbox := outbox_home.outbox_create_table($name$outbox_home.outbox$name$::regclass, schema_name, table_name);

  IF registered IS NULL THEN
    INSERT INTO outbox_home.outbox_registry (outbox_table, slot_name, publication_name, shards)
    VALUES (outbox, slot_name, publication_name, shards);
  ELSIF (slot_name, publication_name, shards) <> (registered.slot_name, registered.publication_name, registered.shards) THEN
    IF (slot_name, shards) <> (registered.slot_name, registered.shards) AND EXISTS (
      SELECT FROM outbox_home.outbox_held AS held JOIN outbox_home.outbox_shards AS shard USING (outbox_table, slot_name)
      WHERE outbox_table = outbox)
    THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('%s has held events, which the connector of another slot would not send. Nothing was changed.', outbox),
        HINT = 'Let the connector deliver them, and retry or discard parked ones (docs/operations/undeliverable-events.md).';
    END IF;
    UPDATE outbox_home.outbox_registry AS entry
    SET slot_name = slot_name, publication_name = publication_name, shards = shards, relay_since = now()
    WHERE entry.outbox_table = outbox;
  END IF;
  PERFORM outbox_home.outbox_regenerate(outbox);
  IF registered IS NULL THEN
    PERFORM outbox_home.outbox_report_grants(outbox);
  END IF;
  RETURN outbox;
END
$function$;

COMMENT ON FUNCTION outbox_create(text, text, text, text, integer) IS
  'Creates and registers an outbox with its write functions, or changes the slot, publication or shard count of an existing one. Names are unquoted, and the table name has at most 56 bytes. Omitted arguments keep their registered values; for a new outbox they are `outbox`, `outbox` and 1. Owner and privileges stay. It refuses to change the slot or the shards while events are held.';

-- Fails unless the table name, the slot name, the publication name and the number of shards are valid for an outbox.
-- outbox_create calls it.
--
-- With several shards, the name of each shard's slot and publication ends with the shard's index. The last shard has the
-- highest index and therefore the longest names, so the function checks the length of those names.
CREATE FUNCTION outbox_check_names(table_name text, slot_name text, publication_name text, shards integer) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  -- The last shard has the longest names.
  last_slot CONSTANT text := outbox_home.outbox_shard_name(slot_name, shards, shards - 1);
  last_publication CONSTANT text := outbox_home.outbox_shard_name(publication_name, shards, shards - 1);
BEGIN
  IF table_name ~ '[^[:space:]]' IS NOT TRUE OR octet_length(table_name) > 56 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Outbox table %L: expected a name of 1 to 56 bytes, found %s bytes.', table_name, octet_length(table_name)),
      HINT = 'PostgreSQL truncates names to 63 bytes, and the functions are named <table>_write and <table>_append.';
  ELSIF shards NOT BETWEEN 1 AND 64 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Outbox table %L: expected 1 to 64 shards, found %s.', table_name, shards),
      HINT = 'Each shard needs its own slot and connector, and each slot reads the whole WAL.';
  ELSIF shards > 1 AND current_setting('server_version_num')::integer < 150000 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = format('Outbox table %L: %s shards need row filters, which require PostgreSQL 15 or later.', table_name, shards),
      HINT = 'Use one shard, or a newer server.';
  ELSIF last_slot !~ '^[a-z0-9_]{1,63}$' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Slot %L: expected 1 to 63 characters, each one of a-z, 0-9 and _.', last_slot),
      HINT = 'PostgreSQL allows no other characters in the name of a replication slot.';
  ELSIF publication_name !~ '[^[:space:]]' OR octet_length(last_publication) > 63 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Publication %L: expected a name of 1 to 63 bytes, found %s bytes.', last_publication, octet_length(last_publication)),
      HINT = 'Give the name as it appears in the catalog, without quotes.';
  ELSIF NOT outbox_home.outbox_is_plain_name(publication_name) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Publication %L: expected a name without capitals, whitespace, commas, quotes or backslashes.', publication_name),
      HINT = 'Debezium sends the name unquoted, so the slot would skip every event. Pass another publication_name, such as order_events.';
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_check_names(text, text, text, integer) IS 'Private: part of outbox_create.';

-- Creates an empty copy of the table "original", and returns the copy. outbox_create calls it, and passes the table
-- "outbox" that the migrations have created.
--
-- If a table with the requested name exists, the function returns that table instead. The existing table can be one of our
-- outboxes, perhaps partitioned or with more columns, or it can be somebody's unrelated table. The function therefore first
-- checks that the existing table meets these conditions:
--
-- 1. Its owner is "one of us", which means the current user or the owner of the original table. The write functions run
--    with the privileges of the table's owner, so only these two roles are trusted.
-- 2. It has the first nine columns of the original table, which are the standard columns of an outbox. Any further columns
--    of the original table were added by a service for its own use, so the existing table does not need them.
-- 3. It has those CHECK constraints of the original table whose names begin with "outbox_".
-- 4. It is a logged table.
CREATE FUNCTION outbox_create_table(original regclass, schema_name text, table_name text) RETURNS regclass
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  name text;
  copy regclass;
  unlike text;
  options text;
  owner regrole;
BEGIN
  IF schema_name ~ '^pg_|^information_schema$' OR NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = schema_name) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_schema_name',
      MESSAGE = format('Cannot use schema %L for an outbox in database %I.', schema_name, current_database()),
      HINT = 'Give the name as it appears in the catalog, without quotes, and create the schema first.';
  END IF;
  name := format('%I.%I', schema_name, table_name);
  copy := to_regclass(name);

  IF copy IS NULL THEN
    EXECUTE format('CREATE TABLE %s (LIKE %s INCLUDING ALL)', name, original);
    copy := name::regclass;
    SELECT string_agg(option, ', ') INTO options
    FROM (
      SELECT unnest(reloptions) FROM pg_class WHERE oid = original
      UNION ALL
      SELECT 'toast.' || unnest(toast.reloptions)
      FROM pg_class AS class JOIN pg_class AS toast ON toast.oid = class.reltoastrelid
      WHERE class.oid = original
    ) AS of_original (option);
    IF options IS NOT NULL THEN
      EXECUTE format('ALTER TABLE %s SET (%s)', copy, options);
    END IF;
    EXECUTE format('COMMENT ON TABLE %s IS %L', copy, obj_description(original, 'pg_class'));
    PERFORM outbox_home.outbox_allow_dump(copy);
    RETURN copy;
  END IF;

  -- One of ours, perhaps with more columns or partitioned, or somebody's own table. The functions run with
  -- the rights of its owner, so it must be one of us.
  SELECT relowner::regrole INTO STRICT owner FROM pg_class WHERE oid = copy;
  IF owner NOT IN (SELECT relowner FROM pg_class WHERE oid = original
                   UNION ALL SELECT oid FROM pg_roles WHERE rolname = current_user) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'insufficient_privilege',
      MESSAGE = format('%s exists and belongs to %s; expected %I or the owner of %s.', copy, owner, current_user, original),
      HINT = 'Choose another name, or change its owner with ALTER TABLE.';
  END IF;
  SELECT string_agg(format('column %I %s', attname, format_type(atttypid, atttypmod)), ', ' ORDER BY attnum) INTO unlike
  FROM pg_attribute AS expected
  WHERE attrelid = original AND attnum BETWEEN 1 AND 9 AND NOT EXISTS ( -- later ones are the service's
    SELECT FROM pg_attribute AS found
    WHERE found.attrelid = copy AND NOT found.attisdropped
      AND found.attname = expected.attname AND found.atttypid = expected.atttypid);
  SELECT concat_ws(', ', unlike, string_agg(format('constraint %I', conname), ', ' ORDER BY conname)) INTO unlike
  FROM pg_constraint AS expected
  WHERE conrelid = original AND contype = 'c' AND starts_with(conname, 'outbox_') AND NOT EXISTS (
    SELECT FROM pg_constraint AS found
    WHERE found.conrelid = copy AND found.contype = 'c' AND found.conname = expected.conname);
  IF unlike <> '' OR NOT EXISTS (SELECT FROM pg_class WHERE oid = copy AND relkind IN ('r', 'p') AND relpersistence = 'p') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s exists and is not an outbox%s.', copy,
                       coalesce(': it lacks ' || nullif(unlike, ''), ', but must be an ordinary logged table')),
      HINT = 'Choose another name: outbox_create creates the table itself.';
  END IF;
  RETURN copy;
END
$function$;

COMMENT ON FUNCTION outbox_create_table(regclass, text, text) IS 'Part of outbox_create.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns an outbox's row of outbox_registry, or NULL if the table is not registered. Other functions and the scripts in
-- admin/ use it to look up the outbox's slot, publication and kind of relay.
CREATE FUNCTION outbox_entry(outbox regclass) RETURNS outbox_registry
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT * FROM outbox_home.outbox_registry WHERE outbox_table = outbox
$function$;

COMMENT ON FUNCTION outbox_entry(regclass) IS 'Private: the registry''s row of an outbox, or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether a relation is an outbox that rows can be written to. It must be a table with the nine standard columns of
-- an outbox, and must not be a view or a partition. Its column "position" must be an identity column. The function does not
-- check whether the table is registered.
--
-- The housekeeping functions use it to check their arguments. Queries of outbox_registry use it to skip the rows of tables
-- that have been dropped.
CREATE FUNCTION outbox_is_outbox(outbox regclass) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
  SELECT pg_catalog.count(*) = 9
  FROM pg_catalog.pg_class AS relation
  JOIN pg_catalog.pg_attribute AS attribute ON attribute.attrelid = relation.oid
  JOIN (VALUES
    ('id'::name, 'uuid'::regtype), ('aggregate_type', 'text'), ('aggregate_id', 'text'), ('event_type', 'text'),
    ('payload', 'jsonb'), ('headers', 'jsonb'), ('created_at', 'timestamptz'), ('published_at', 'timestamptz'),
    ('position', 'bigint')) AS expected (column_name, column_type)
    ON expected.column_name = attribute.attname AND expected.column_type OPERATOR(pg_catalog.=) attribute.atttypid
  WHERE relation.oid OPERATOR(pg_catalog.=) outbox AND relation.relkind IN ('r', 'p') AND NOT relation.relispartition
    AND NOT attribute.attisdropped AND (attribute.attname <> 'position'::name OR attribute.attidentity <> '')
$function$;

COMMENT ON FUNCTION outbox_is_outbox(regclass) IS 'Part of the housekeeping functions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records which kind of relay publishes an outbox's events, and regenerates the write functions. A relay calls this
-- function when it registers, and an operator calls it to finish a switch between CDC and polling.
--
-- "relay" is one of these values:
-- - cdc: the connector OutboxCdcSource reads the outbox.
-- - polling: a polling relay reads the outbox.
-- - switching: relays of both kinds have registered. Whichever of them runs delivers the events. Only an operator ends
--   this state, by calling this function with another value.
-- - unknown: no relay has registered.
--
-- The function refuses to hand the outbox to the polling relay while outbox_held has events of that outbox, because only
-- OutboxCdcSource sends those events.
--
-- The function also forgets the heartbeats of each slot that OutboxCdcSource has left, because they would make the slot look
-- stalled.
CREATE FUNCTION outbox_set_relay(relay text, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  previous text;
  abandoned text[];
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_set_relay'::text, 1, outbox);
  IF relay IN ('cdc', 'polling', 'switching', 'unknown') IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_set_relay: expected cdc, polling, switching or unknown, found %L.', relay),
      HINT = 'cdc is OutboxCdcSource.';
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  previous := (outbox_home.outbox_entry(outbox)).relay;
  IF previous <> 'polling' AND relay = 'polling' AND EXISTS (SELECT FROM outbox_home.outbox_held AS held WHERE held.outbox_table = outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('%s has held events, which the polling relay would never send. Its relay was not changed.', outbox),
      HINT = 'Let OutboxCdcSource deliver them, and retry or discard parked ones.';
  END IF;
  UPDATE outbox_home.outbox_registry AS entry
  SET relay = relay,
      relay_since = CASE WHEN entry.relay = relay THEN entry.relay_since ELSE now() END,
      binary_payloads = entry.binary_payloads AND relay <> 'unknown'
  WHERE entry.outbox_table = outbox;
  PERFORM outbox_home.outbox_regenerate(outbox);
  abandoned := ARRAY(
    SELECT shard.slot_name FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_slots AS known USING (slot_name)
    GROUP BY shard.slot_name
    HAVING bool_or(shard.outbox_table = outbox) AND bool_and(shard.relay IN ('polling', 'unknown')));
  UPDATE outbox_home.outbox_slots SET relay_publication = NULL, relay_cluster = NULL WHERE slot_name = ANY (abandoned);
  DELETE FROM outbox_home.outbox_heartbeat WHERE slot_name = ANY (abandoned);
END
$function$;

COMMENT ON FUNCTION outbox_set_relay(text, regclass) IS
  'Declares the relay of an outbox and regenerates its write functions. With `polling`, every row stays and is marked as published. The connectors of this project register themselves, but only this call ends `switching`.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the row filter that a shard's publication must have, or NULL if a single shard publishes all rows. "shards" is
-- the number of shards, and "shard" is an index that starts at 0. The view outbox_shards shows the result. The result is
-- written exactly as PostgreSQL prints a filter, so that it can be compared with the publication's actual filter when the
-- publication is checked.
--
-- The filter selects rows by a hash of the aggregate ID. It clears the sign bit of the hash, because mod would return a
-- negative shard index for a negative hash. The script admin/2_publication.sql creates the publications, and must use the
-- same expression.
CREATE FUNCTION outbox_shard_filter(shards integer, shard integer) RETURNS text
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN shards > 1 THEN format(
    '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (%s)::bigint) = %s)',
    shards, shard) END
$function$;

COMMENT ON FUNCTION outbox_shard_filter(integer, integer) IS 'Returns the row filter of the publication of a shard.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the name of a shard's slot or publication, given the name that is registered for the outbox. With one shard, the
-- name stays unchanged. With several shards, the function appends their number and the shard's index, as in outbox_4_0.
--
-- Because the names contain the number of shards, the slots and publications for a new number of shards can be created
-- while the current slots are still being read.
CREATE FUNCTION outbox_shard_name(name text, shards integer, shard integer) RETURNS text
LANGUAGE sql IMMUTABLE STRICT
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN shards = 1 THEN name ELSE format('%s_%s_%s', name, shards, shard) END
$function$;

COMMENT ON FUNCTION outbox_shard_name(text, integer, integer) IS
  'Returns the name of the slot or publication of a shard.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates the trigger outbox_replay on an outbox table, unless the trigger exists. When an UPDATE sets a row's published_at
-- back to NULL, that trigger causes the row to be replayed, which means published again. This function runs whenever
-- outbox_regenerate generates the outbox's write functions.
--
-- Most updates of published_at mark a row as published, and the trigger must not slow those updates down. Its WHEN
-- condition therefore keeps them from calling the trigger's function. For the same reason, it is an AFTER trigger: a BEFORE
-- trigger would make PostgreSQL lock the row an extra time.
--
-- outbox_create_replay_trigger takes two locks on the table:
-- 1. It first requests a SHARE UPDATE EXCLUSIVE lock. That request makes PostgreSQL cancel an autovacuum of the table, and
--    it blocks no writer while it waits.
-- 2. CREATE TRIGGER then requests a stronger lock. Writers do queue behind that second request, so it times out after 200
--    ms.
CREATE FUNCTION outbox_create_replay_trigger(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
BEGIN
  IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = outbox AND tgname = 'outbox_replay') THEN
    -- This lock lets writers pass while it waits for autovacuum to yield. They queue behind the next one.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);
    SET LOCAL lock_timeout = '200ms';
    EXECUTE format(
      'CREATE TRIGGER outbox_replay AFTER UPDATE OF published_at ON %s FOR EACH ROW
       WHEN (NEW.published_at IS NULL AND OLD.published_at IS NOT NULL) EXECUTE FUNCTION %s()',
      outbox, $name$outbox_home.outbox_note_unmarked$name$);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_create_replay_trigger(regclass) IS 'Private: part of outbox_regenerate.';

-- Notes that an outbox row has to be replayed, by listing the row in the table outbox_unmarked. A row is "unmarked" when an
-- UPDATE sets its published_at back to NULL. The trigger outbox_replay calls this function for each such row.
--
-- The function does not replay the row at once, because an UPDATE visits rows in any order. At commit, the trigger function
-- outbox_replay_unmarked sends all listed rows in the order of the column "position".
--
-- The function fails if the relay cannot publish the row's event, for example because the payload is binary and the relay
-- supports only text. It lists nothing for an outbox with a polling relay, because that relay finds unpublished rows by
-- itself.
CREATE FUNCTION outbox_note_unmarked() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF NEW.headers ? '__connect.outbox.payload' THEN
    PERFORM outbox_home.outbox_replay_check_payloads(coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass), ARRAY[NEW.id]);
  END IF;
  INSERT INTO outbox_home.outbox_unmarked
  SELECT outbox_table, NEW.position, NEW.id, NEW.created_at FROM outbox_home.outbox_registry
  WHERE outbox_table = coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass) AND relay <> 'polling'
  ON CONFLICT DO NOTHING;
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_note_unmarked() IS 'Private: collects the rows whose published_at is set to NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether an outbox has a running replay. A replay takes events that are still in the outbox table, and publishes
-- them again. If "row_position" is given, the function instead returns whether the replay has yet to send the row with this
-- value in the column "position". outbox_cleanup calls the function, so that it does not delete rows that a replay still
-- needs.
CREATE FUNCTION outbox_is_replaying(outbox regclass, row_position bigint DEFAULT NULL) RETURNS boolean
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF row_position IS NULL THEN
    RETURN EXISTS (SELECT FROM outbox_home.outbox_replays WHERE outbox_table = outbox AND state = 'running');
  END IF;
  RETURN EXISTS (SELECT FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox AND position = row_position);
END
$function$;

COMMENT ON FUNCTION outbox_is_replaying(regclass, bigint) IS
  'Private: whether an outbox, or one of its rows, waits for a replay.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether a running replay still has to send a row that was created in a given period. A replay is an operator's
-- request to publish retained events again. The period runs from "starts" up to, but not including, "ends".
-- outbox_partition_kept_because calls this function with the period of a daily partition. outbox_drop_partitions keeps the
-- partition if the result is true.
CREATE FUNCTION outbox_is_replaying_day(outbox regclass, starts timestamptz, ends timestamptz) RETURNS boolean
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox AND created_at >= starts AND created_at < ends)
$function$;

COMMENT ON FUNCTION outbox_is_replaying_day(regclass, timestamp with time zone, timestamp with time zone) IS
  'Private: part of outbox_drop_partitions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Cancels an outbox's running replay, which publishes retained events again (see outbox_replay_start). It removes the
-- unsent events from the replay's queue and returns their number, or returns 0 if no replay is running. Operators call it,
-- directly or with "outboxctl replay --cancel".
CREATE FUNCTION outbox_replay_cancel(outbox regclass DEFAULT 'outbox') RETURNS bigint
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  unsent bigint := 0;
BEGIN
  UPDATE outbox_home.outbox_replays SET state = 'cancelled', ended_at = clock_timestamp() WHERE outbox_table = outbox AND state = 'running';
  IF FOUND THEN
    DELETE FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox;
    GET DIAGNOSTICS unsent = ROW_COUNT;
  END IF;
  RETURN unsent;
END
$function$;

COMMENT ON FUNCTION outbox_replay_cancel(regclass) IS
  'Ends the running replay of an outbox, and returns the number of events that it had not sent.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails if the outbox's relay cannot publish ("carry") one of the events with these IDs. outbox_replay_step and
-- outbox_note_unmarked call this function for the events that they replay. To replay an event means to publish it again.
--
-- The function checks only the events that have the header __connect.outbox.payload. Binary events and tombstones have that
-- header. So does every event that names its own topic instead of using the topic of its aggregate type. The function fails
-- for an event with that header in two cases:
-- - The relay does not support binary payloads and tombstones.
-- - The event names its own topic, and the relay's setting explicit.topics does not list that topic.
CREATE FUNCTION outbox_replay_check_payloads(outbox regclass, ids uuid[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  binary_event uuid;
  unlisted text;
BEGIN
  IF NOT outbox_home.outbox_accepts_binary(outbox_home.outbox_entry(outbox)) THEN
    EXECUTE format('SELECT id FROM %s WHERE id = ANY ($1) AND headers ? ''__connect.outbox.payload''', outbox) INTO binary_event USING ids;
  END IF;
  IF binary_event IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = format('Cannot replay event %s: it is binary or a tombstone, and the relay of %s would stop at it.', binary_event, outbox),
      HINT = 'Give the connector value.converter=org.outboxconnect.connect.OutboxConverter, or leave such events out.';
  END IF;
  EXECUTE format(
    'SELECT topic FROM (SELECT payload ->> ''topic'' AS topic FROM %s WHERE id = ANY ($1) AND headers ? ''__connect.outbox.payload'') AS event
     WHERE topic IS NOT NULL AND NOT (%s)', outbox, outbox_home.outbox_topic_condition(outbox))
  INTO unlisted USING ids;
  IF unlisted IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = format('Cannot replay events for topic "%s": the relay of %s does not list it.', left(unlisted, 250), outbox),
      HINT = 'Add it to the relay''s explicit.topics, or leave such events out.';
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_replay_check_payloads(regclass, uuid[]) IS
  'Private: fails if the relay cannot carry one of these events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Selects the events for a replay, which publishes retained events again. outbox_replay_start queues the selected events,
-- and "outboxctl replay" also calls this function directly. A replay adds headers to each event. The result column "fits"
-- is false if the event is so large that the outbox's size limit leaves no room for those headers.
--
-- The function leaves out these rows:
-- - Pending rows, which the relay has yet to send.
-- - Copies that an earlier replay has made. Such a copy has the header __outbox.eventId.
-- - Events that an operator has discarded, unless the argument "ids" names them.
CREATE FUNCTION outbox_replay_events(
  ids uuid[] DEFAULT NULL, aggregate_type text DEFAULT NULL, aggregate_id text DEFAULT NULL, event_type text DEFAULT NULL,
  since timestamptz DEFAULT NULL, until timestamptz DEFAULT NULL, outbox regclass DEFAULT 'outbox')
RETURNS TABLE (event_position bigint, event_id uuid, event_time timestamptz, event_aggregate_type text, fits boolean)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_replay_events'::text, 1, outbox);
  RETURN QUERY EXECUTE format(
    'SELECT position, id, created_at, aggregate_type, %s(aggregate_id, event_type, headers) FROM %s AS event
     WHERE ($1 IS NULL OR id = ANY ($1)) AND ($2 IS NULL OR aggregate_type = $2) AND ($3 IS NULL OR aggregate_id = $3)
       AND ($4 IS NULL OR event_type = $4) AND ($5 IS NULL OR created_at >= $5) AND ($6 IS NULL OR created_at < $6)
       AND NOT headers ? ''__outbox.eventId''
       AND published_at IS NOT NULL
       AND ($1 IS NOT NULL OR NOT EXISTS (SELECT FROM %s AS discarded WHERE (discarded.outbox_table, discarded.id) = ($7, event.id)))',
    $name$outbox_home.outbox_replay_fits$name$, outbox, $name$outbox_home.outbox_discarded$name$)
  USING ids, aggregate_type, aggregate_id, event_type, since, until, outbox;
END
$function$;

COMMENT ON FUNCTION outbox_replay_events(uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass) IS
  'Lists the retained events that outbox_replay_start would queue. NULL matches everything; `since` is inclusive and `until` exclusive. It omits pending rows, and discarded events unless `ids` names them.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether an event is small enough for a replay, which publishes the event again with additional headers such as
-- outboxReplayId. The outbox table's constraint outbox_key_and_headers_size limits the total size of the aggregate ID, the
-- event type and the headers. This function applies a lower limit to that size, to leave room for the additional headers.
-- outbox_replay_events calls this function.
CREATE FUNCTION outbox_replay_fits(aggregate_id text, event_type text, headers jsonb) RETURNS boolean
LANGUAGE sql STABLE
RETURN pg_catalog.octet_length(aggregate_id) + pg_catalog.octet_length(event_type) + pg_catalog.octet_length(headers::text) <= 64000;

COMMENT ON FUNCTION outbox_replay_fits(text, text, jsonb) IS
  'Private: whether an event has room for the replay headers.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Starts a replay, and returns the replay's ID. A replay takes events that are still in the outbox table, and publishes
-- them again. Operators call this function, directly or with "outboxctl replay". The function only adds the selected events
-- to outbox_replay_queue. The caller must then call outbox_replay_step repeatedly to send them.
--
-- The arguments from "ids" to "until" select the events, as in outbox_replay_events. "label" is only stored in
-- outbox_replays. A consumer's inbox normally skips a replayed event as a duplicate. If "for_consumer" names a consumer,
-- that consumer applies the events once more, and all other consumers skip them. "follow_ups" then says whether the events
-- that it writes meanwhile are published or dropped. Such a replay must not include a discarded event, because the other
-- consumers have never received it.
--
-- outbox_cleanup does not delete rows that are in the queue, but it cannot see the new entries before this transaction
-- commits. The function therefore takes an advisory lock that makes outbox_cleanup wait until then.
CREATE FUNCTION outbox_replay_start(
  ids uuid[] DEFAULT NULL, aggregate_type text DEFAULT NULL, aggregate_id text DEFAULT NULL, event_type text DEFAULT NULL,
  since timestamptz DEFAULT NULL, until timestamptz DEFAULT NULL, outbox regclass DEFAULT 'outbox',
  for_consumer text DEFAULT NULL, label text DEFAULT NULL, follow_ups text DEFAULT NULL
) RETURNS uuid
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  replay CONSTANT uuid := outbox_home.outbox_uuidv7();
  queued bigint;
  too_large text;
BEGIN
  IF outbox_home.outbox_entry(outbox) IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('Cannot replay events of %s, because it is not a registered outbox.', outbox),
      HINT = 'outbox_status lists the registered ones.';
  END IF;
  IF for_consumer !~ '^\S(.*\S)?$' OR length(for_consumer) > 200 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'Expected a consumer name of 1 to 200 characters, without surrounding whitespace.',
      HINT = 'Use the name in column consumer of its inbox.';
  END IF;
  IF (for_consumer IS NULL) <> (follow_ups IS NULL) OR follow_ups NOT IN ('publish', 'drop') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'Expected for_consumer together with follow_ups, which is publish or drop.',
      HINT = 'If the consumer has already published the events that it writes while it applies these, use drop.';
  END IF;
  -- outbox_cleanup cannot see the queue before this transaction commits.
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_replay', outbox::oid::bigint));
  INSERT INTO outbox_home.outbox_replays (id, outbox_table, label, for_consumer, follow_ups)
  VALUES (replay, outbox, label, for_consumer, follow_ups) ON CONFLICT DO NOTHING;
  IF NOT FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_in_use',
      MESSAGE = format('Another replay of %s has not finished.', outbox),
      HINT = 'Finish it with outbox_replay_step, or end it with outbox_replay_cancel.';
  END IF;

  WITH event AS (SELECT * FROM outbox_home.outbox_replay_events(ids, aggregate_type, aggregate_id, event_type, since, until, outbox)),
  inserted AS (INSERT INTO outbox_home.outbox_replay_queue SELECT outbox, event_position, event_id, event_time FROM event)
  SELECT count(*), min(event_id::text) FILTER (WHERE NOT fits) INTO queued, too_large FROM event;
  IF too_large IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'program_limit_exceeded',
      MESSAGE = format('Event %s is too large for the replay headers: its aggregate ID, event type and headers exceed 64,000 bytes.', too_large),
      HINT = 'Leave it out of the selection, or shorten its headers.';
  END IF;
  IF for_consumer IS NOT NULL AND EXISTS (
    SELECT FROM outbox_home.outbox_replay_queue JOIN outbox_home.outbox_discarded USING (outbox_table, id) WHERE outbox_table = outbox)
  THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = 'Cannot replay a discarded event for one consumer, because no other consumer has received it.',
      HINT = 'Replay it without for_consumer.';
  END IF;
  UPDATE outbox_home.outbox_replays SET events = queued WHERE id = replay;
  RETURN replay;
END
$function$;

COMMENT ON FUNCTION outbox_replay_start(uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass, text, text, text) IS
  'Queues the matching retained events for outbox_replay_step, and returns the ID of the replay. Only the inbox of for_consumer applies them again, and follow_ups must then be `publish` or `drop`. It cannot check whether a topic is compacted. An outbox has at most one unfinished replay. Cleanup keeps queued rows and their partitions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Sends the next batch of an outbox's running replay. A replay publishes retained events again, and outbox_replay_queue
-- lists the events that it still has to send (see outbox_replay_start). The function returns the number of events that it
-- took off that queue. The caller, usually "outboxctl replay", commits and calls the function again until it returns 0.
--
-- The function takes these steps:
-- 1. It locks the replay's row in outbox_replays. Concurrent callers therefore take turns, and the events stay in order.
-- 2. It takes up to "batch" events off the queue, in the order of the column "position", and checks that the relay can
--    publish them.
-- 3. It hands the events to the relay, by inserting copies of them. Each event gets the header outboxReplayId.
--    If the replay is for one consumer, each event also gets the headers outboxReplayFor and outboxReplayFollowUps.
-- 4. It updates the replay's count of sent events, and marks the replay as completed if the queue is empty.
CREATE FUNCTION outbox_replay_step(batch integer DEFAULT 1000, outbox regclass DEFAULT 'outbox') RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $function$
DECLARE
  replay outbox_home.outbox_replays;
  added jsonb;
  ids uuid[];
  times timestamptz[];
  handed_over integer;
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_replay_step'::text, batch, outbox);
  -- Concurrent callers take turns, which keeps the order.
  SELECT * INTO replay FROM outbox_home.outbox_replays WHERE outbox_table = outbox AND state = 'running' FOR UPDATE;
  IF NOT FOUND THEN
    RETURN 0;
  END IF;
  WITH taken AS (
    DELETE FROM outbox_home.outbox_replay_queue WHERE ctid = ANY (ARRAY(
      SELECT ctid FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox ORDER BY outbox_table, position LIMIT batch))
    RETURNING *)
  SELECT array_agg(id ORDER BY position, id), array_agg(created_at ORDER BY position, id) INTO ids, times FROM taken;
  PERFORM outbox_home.outbox_replay_check_payloads(outbox, ids);

  added := jsonb_strip_nulls(jsonb_build_object(
    'outboxReplayId', replay.id, 'outboxReplayFor', replay.for_consumer, 'outboxReplayFollowUps', replay.follow_ups));
  handed_over := outbox_home.outbox_replay_as_copies(outbox, ids, times, added);

  UPDATE outbox_home.outbox_replays SET sent = sent + handed_over WHERE id = replay.id;
  UPDATE outbox_home.outbox_replays SET state = 'completed', ended_at = clock_timestamp()
  WHERE id = replay.id AND NOT EXISTS (SELECT FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox);
  RETURN coalesce(cardinality(ids), 0);
END
$function$;

COMMENT ON FUNCTION outbox_replay_step(integer, regclass) IS
  'Hands up to `batch` queued events to the relay, in the order of `position`, and returns how many it took off the queue. Commit, and repeat until it returns 0.';

-- Replays rows by inserting pending copies of them, and returns the number of copies.
-- outbox_replay_step calls it. "ids" and "times" hold the ID and the created_at of each row, and "added" holds the headers
-- to add.
--
-- The CDC relay deletes a copy after its delivery, and the polling relay marks it. Reinserting the original row instead
-- would not work, because the acknowledgment of its first delivery could settle it.
--
-- Each copy gets a new row ID. The function generates one UUIDv7, and replaces its last eight hexadecimal digits with a
-- counter. Such consecutive IDs are cheaper to generate and to index than random IDs.
--
-- The relay still publishes the event with the original's IDs and creation time. It reads them from the copy's headers:
-- - __outbox.eventId holds the original's row ID, for the Kafka header eventId.
-- - __outbox.id holds the value for the Kafka header "id". That is also the original's row ID, unless the original has its
--   own header __outbox.id.
-- - __outbox.createdAt holds the original's creation time.
CREATE FUNCTION outbox_replay_as_copies(outbox regclass, ids uuid[], times timestamptz[], added jsonb) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $function$
DECLARE
  columns text;
  copied integer;
  existing bigint;
BEGIN
  SELECT string_agg(quote_ident(attname), ', ') INTO columns FROM pg_attribute
  WHERE attrelid = outbox AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attidentity = ''
    AND attname NOT IN ('id', 'headers', 'created_at', 'published_at', 'transient', 'first_position');
  -- Consecutive UUIDv7 values, which are cheaper than random ones to generate and to index.
  EXECUTE format(
    $sql$INSERT INTO %1$s (%2$s, transient, id, headers)
     SELECT %2$s, $5, ($4 || lpad(to_hex(outbox_number), 8, '0'))::uuid,
            jsonb_build_object('__outbox.id', id) || (headers - 'outboxReplayFor' - 'outboxReplayFollowUps') || $3 || jsonb_build_object(
              '__outbox.eventId', id, '__outbox.createdAt', to_char(created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"'))
     FROM unnest($1, $2) WITH ORDINALITY AS given (id, created_at, outbox_number) JOIN %1$s USING (id, created_at)
     ORDER BY outbox_number$sql$, outbox, columns)
  USING ids, times, added, left(outbox_home.outbox_uuidv7()::text, 28), nullif((outbox_home.outbox_entry(outbox)).relay <> 'polling', false);
  GET DIAGNOSTICS copied = ROW_COUNT;
  -- An original can have been deleted, or a trigger or a rule can have skipped its copy.
  IF copied < cardinality(ids) THEN
    EXECUTE format('SELECT count(*) FROM unnest($1, $2) AS given (id, created_at) JOIN %s USING (id, created_at)', outbox)
    INTO existing USING ids, times;
    IF copied < existing THEN
      PERFORM outbox_home.outbox_refuse_trigger(outbox::text, existing, copied::bigint);
    END IF;
  END IF;
  RETURN copied;
END
$function$;

COMMENT ON FUNCTION outbox_replay_as_copies(regclass, uuid[], timestamp with time zone[], jsonb) IS
  'Private: replays rows by inserting copies of them.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Replays (publishes again) the outbox rows whose published_at this transaction has set to NULL. outbox_note_unmarked has
-- collected those rows in the table outbox_unmarked. That table has a deferred trigger, which calls this function at
-- commit, once for each collected row. The first call takes all collected rows of the outbox, and the later calls find
-- nothing to do.
--
-- The CDC relay has passed the position of such a row, so the function inserts a copy of it, and marks the row again.
CREATE FUNCTION outbox_replay_unmarked() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  outbox CONSTANT regclass := NEW.outbox_table;
  ids uuid[];
  times timestamptz[];
BEGIN
  -- The first call of a transaction takes all rows.
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_unmarked WHERE outbox_table = outbox AND position = NEW.position AND id = NEW.id) THEN
    RETURN NULL;
  END IF;
  EXECUTE format(
    'WITH noted AS (DELETE FROM %s WHERE outbox_table = $1 RETURNING *)
     SELECT array_agg(id ORDER BY position) AS ids, array_agg(created_at ORDER BY position) AS times
     FROM noted, LATERAL (
       SELECT published_at FROM %s WHERE (id, created_at, position) = (noted.id, noted.created_at, noted.position) OFFSET 0) AS event
     WHERE published_at IS NULL', $name$outbox_home.outbox_unmarked$name$, outbox)
  INTO ids, times USING outbox;
  PERFORM outbox_home.outbox_replay_as_copies(outbox, ids, times, jsonb_build_object('outboxReplayId', outbox_home.outbox_uuidv7()));
  PERFORM set_config('outbox.marking', 'on', true);
  -- In a partitioned outbox, another pending row can have the same ID.
  EXECUTE format(
    'UPDATE %s SET published_at = clock_timestamp()
     WHERE id = ANY ($1) AND published_at IS NULL AND ((id, created_at) IN (SELECT * FROM unnest($1, $2))) IS TRUE', outbox)
  USING ids, times;
  PERFORM set_config('outbox.marking', '', true);
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_replay_unmarked() IS 'Private: replays the collected rows at commit.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that a run has handed out the numbers up to "last". If rows are given, they have the last of those numbers.
CREATE FUNCTION outbox_cdc_number(slot text, run_id uuid, last bigint, outbox regclass, held boolean, row_positions bigint[], row_ids uuid[]) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  INSERT INTO outbox_home.outbox_runs VALUES (run_id, slot, last, now()) ON CONFLICT (run) DO UPDATE SET last_number = last, noted_at = now();
  IF cardinality(row_ids) > 0 THEN
    INSERT INTO outbox_home.outbox_run_rows VALUES (run_id, last - cardinality(row_ids) + 1, slot, outbox, held, row_positions, row_ids);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_number(text, uuid, bigint, regclass, boolean, bigint[], uuid[]) IS
  'Private: records the numbers of a run before Kafka gets them.';

-- Forgets the rows of a run up to a number. The relay calls it when it has settled them.
CREATE FUNCTION outbox_cdc_forget(run_id uuid, last bigint) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  DELETE FROM outbox_home.outbox_run_rows WHERE run = run_id AND first_number <= last
$function$;

COMMENT ON FUNCTION outbox_cdc_forget(uuid, bigint) IS 'Private: deletes the numbered rows that are settled.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles the rows of a run up to the last number that Kafka has committed, and forgets its other numbered rows.
-- It returns whether the database knows that number. The relay calls it before it reads any row.
--
-- Another run is kept for a day after its last number, because Connect may still store one of its offsets. The caller may
-- also be a task that was frozen, and whose successor still needs its record.
--
-- After a TRUNCATE of all tables, outboxctl enters a run that is named after the slot. It stands for the next run that resumes.
CREATE FUNCTION outbox_cdc_resume(slot text, run_id uuid, last bigint) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  sent record;
BEGIN
  FOR sent IN
    SELECT outbox_table, are_held, positions[:taken] AS positions, ids[:taken] AS ids
    FROM outbox_home.outbox_run_rows, least(last - first_number + 1, cardinality(ids)) AS taken
    WHERE run = run_id AND first_number <= last AND outbox_table IN (SELECT outbox FROM outbox_home.outbox_served_by(slot))
  LOOP
    IF sent.are_held THEN
      PERFORM outbox_home.outbox_settle_listed(sent.outbox_table, sent.positions, sent.ids);
    ELSE
      PERFORM outbox_home.outbox_settle_rows(sent.outbox_table, sent.positions, sent.ids);
    END IF;
  END LOOP;
  WITH expired AS (DELETE FROM outbox_home.outbox_runs WHERE slot_name = slot AND run <> run_id AND noted_at < now() - interval '1 day' RETURNING run)
  DELETE FROM outbox_home.outbox_run_rows WHERE slot_name = slot AND (run = run_id OR run IN (TABLE expired));
  WITH placeholder AS (DELETE FROM outbox_home.outbox_runs WHERE run = md5(slot)::uuid RETURNING run)
  INSERT INTO outbox_home.outbox_runs SELECT run_id, slot, last, now() FROM placeholder ON CONFLICT DO NOTHING;
  RETURN EXISTS (SELECT FROM outbox_home.outbox_runs WHERE run = run_id AND last_number >= last);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_resume(text, uuid, bigint) IS 'Private: settles the rows that a stored offset covers.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Stores an invalid event in the table outbox_quarantined, and returns whether it did. The CDC connector sends a record for
-- such an event to the quarantine topic. If that record cannot hold the whole event, the connector calls this function.
-- "table_name" is the outbox as schema.table, and "event" is a JSON object with the texts of the event's columns.
--
-- If "if_registered" is true, the event is stored only if its outbox is in this schema's registry. A database can have
-- several schemas, each with its own registry and its own copy of this function. The connector calls the function in one
-- schema after another, until one call stores the event. For the last schema, it passes if_registered = false, so that the
-- event is stored even if no registry lists the outbox.
CREATE FUNCTION outbox_cdc_keep_quarantined(table_name text, event_id uuid, event jsonb, if_registered boolean) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  INSERT INTO outbox_home.outbox_quarantined
  SELECT table_name, event_id, event
  WHERE NOT if_registered OR EXISTS (
    SELECT FROM outbox_home.outbox_registry JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace
    WHERE nspname || '.' || relname = table_name)
  ON CONFLICT ON CONSTRAINT outbox_quarantined_pkey DO UPDATE SET column_texts = excluded.column_texts;
  RETURN FOUND;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_keep_quarantined(text, uuid, jsonb, boolean) IS
  'Private: stores an event that does not fit its quarantine record, and returns whether it did.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Clears the warning of a possible gap that the view outbox_status shows, and returns whether there was such a warning. If
-- "outbox" is NULL, it clears the warnings of all outboxes. An operator calls it after checking the events that may not
-- have reached Kafka.
CREATE FUNCTION outbox_clear_gap(outbox regclass DEFAULT NULL) RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  UPDATE outbox_home.outbox_registry SET possible_gap = NULL, possible_gap_at = NULL
  WHERE (outbox_table = outbox OR outbox IS NULL) AND possible_gap IS NOT NULL;
  RETURN FOUND;
END
$function$;

COMMENT ON FUNCTION outbox_clear_gap(regclass) IS
  'Acknowledges the possible gap that outbox_status shows for an outbox, or for all outboxes. Returns whether there was one.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Resets the count of quarantined events that the view outbox_status shows, for one outbox or, given NULL, for all
-- outboxes. It returns whether any count was above zero. An operator calls it after dealing with the events, which ends the
-- monitor's alert about them. The records in the quarantine topic are not affected.
CREATE FUNCTION outbox_clear_quarantine(outbox regclass DEFAULT NULL) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  UPDATE outbox_home.outbox_registry SET quarantined_events = 0
  WHERE (outbox_table = outbox OR outbox IS NULL) AND quarantined_events > 0;
  RETURN FOUND;
END
$function$;

COMMENT ON FUNCTION outbox_clear_quarantine(regclass) IS
  'Resets outbox_status.quarantined_events for an outbox, or for all outboxes. Returns whether there were any.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the number of an outbox's events in outbox_held whose column "state" has one of the given values, such as
-- "parked". The view outbox_status uses this function to count the parked events.
--
-- Above 10,000 events, the function estimates the number from a sample of evenly spaced pages. It does not use the
-- planner's statistics, because they lag behind a growing backlog, and describe the whole table instead of one outbox.
CREATE FUNCTION outbox_count_held(outbox regclass, states text[]) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  counted CONSTANT bigint := (
    SELECT count(*) FROM (
      SELECT FROM unnest(states) AS kind, outbox_home.outbox_first_held(outbox) AS start, LATERAL (
        SELECT FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = kind AND committed_at >= start OFFSET 0) AS held
      LIMIT 10001) AS found);
  pages CONSTANT bigint := pg_relation_size($name$outbox_home.outbox_held$name$) / current_setting('block_size')::integer;
  step CONSTANT bigint := pages / 200 + 1;
BEGIN
  IF counted <= 10000 THEN
    RETURN counted;
  END IF;
  RETURN greatest(counted, step * (
    SELECT sum(matches) FROM generate_series(step / 2, pages, step) AS page, LATERAL (
      SELECT count(*) FILTER (WHERE outbox_table = outbox AND state = ANY (states)) FROM outbox_home.outbox_held
      WHERE ctid > concat('(', page, ',0)')::tid AND ctid < concat('(', page + 1, ',0)')::tid) AS on_page (matches)));
END
$function$;

COMMENT ON FUNCTION outbox_count_held(regclass, text[]) IS
  'Private: the held events in these states. A number above 10,000 is an estimate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the number of an outbox's pending rows, for the view outbox_status. Above 10,000 rows, it assumes that every
-- later position belongs to a pending row, so that a call takes about the same time with any backlog.
CREATE FUNCTION outbox_count_pending(outbox regclass) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  max_counted CONSTANT integer := 10000;
  counted bigint;
  last_counted bigint;
BEGIN
  EXECUTE format(
    'SELECT count(*), max(position) FROM (SELECT position FROM %s WHERE published_at IS NULL AND position >= $1 ORDER BY position LIMIT $2) AS oldest',
    outbox)
  INTO counted, last_counted USING outbox_home.outbox_first_waiting(outbox), max_counted;
  IF counted < max_counted THEN
    RETURN counted;
  END IF;
  RETURN counted + greatest(0, outbox_home.outbox_last_position(outbox) - greatest(last_counted, 0));
END
$function$;

COMMENT ON FUNCTION outbox_count_pending(regclass) IS 'Private: part of outbox_status. A number above 10,000 is an estimate.';

-- Returns the size of an outbox on disk, including its indexes, TOAST tables and partitions.
CREATE FUNCTION outbox_table_bytes(outbox regclass) RETURNS bigint
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT sum(pg_total_relation_size(part))::bigint FROM (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AS parts (part)
$function$;

COMMENT ON FUNCTION outbox_table_bytes(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code and the message of the first problem with an outbox, or NULLs if there is none. The view outbox_status
-- shows the result, and the relays log the message. The function checks, in this order:
--
-- 1. The outbox's adopted tables, which are application tables whose new rows a trigger forwards to the outbox.
-- 2. The state in the registry. It is a problem if a switch between relays is unfinished, or if a polled outbox still has
--    a slot.
-- 3. The slot and the publication of each shard. This takes two calls. First, outbox_slot_check returns a problem's code.
--    Then outbox_shard_obstacle checks the slot again, and returns the explanation. Slots are not transactional, so a slot
--    can change between the two calls. If the second call finds no problem, its newer result counts, and the code from the
--    first call is ignored.
-- 4. Whether the CDC relay's publications include the heartbeat table, and whether that relay reports an obstacle.
-- 5. Whether the CDC relay has been unable to settle a delivered row for more than a minute.
-- 6. Whether rows have waited for ten minutes although no relay has registered.
--
-- A problem of step 3 is reported only if the outbox is in use, which means that it has unpublished rows, has a CDC relay
-- or is listed in a publication. The reason is that the migrations always create the table "outbox", even in a database
-- that uses only other outboxes. Such an unused outbox needs no slot and no publication.
CREATE FUNCTION outbox_find_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  obstacle text;
  is_used boolean;
  stalled record;
  unsettled outbox_home.outbox_unsettled;
BEGIN
  SELECT * INTO code, message FROM outbox_home.outbox_adoption_problem(outbox);
  IF code IS NOT NULL THEN
    RETURN;
  ELSIF entry.relay = 'switching' THEN
    code := 'relay_switching';
    message := format('%s is switching between relays. Stop one of them, and end the switch with outbox_set_relay (docs/operations/switching-relays.md).', outbox);
    RETURN;
  ELSIF entry.relay = 'polling' THEN
    SELECT 'polled_with_slot',
           format('%s is polled, but slot "%s" still retains WAL for it. Run outboxctl drop-slot (docs/operations/switching-relays.md).', outbox, slot_name)
    INTO code, message
    FROM outbox_home.outbox_shards AS shard
    WHERE outbox_table = outbox AND outbox_home.outbox_is_published(outbox, publication_name)
      AND EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = shard.slot_name AND s.database = current_database())
    LIMIT 1;
    RETURN;
  END IF;

  SELECT * INTO unsettled FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox ORDER BY position LIMIT 1;
  SELECT slot_name, known.obstacle INTO stalled FROM outbox_home.outbox_slots AS known JOIN outbox_home.outbox_shards USING (slot_name)
  WHERE outbox_table = outbox AND known.obstacle IS NOT NULL ORDER BY slot_name LIMIT 1;
  -- Slots are not transactional, so the two calls can disagree. The second one is the newer.
  SELECT checked, outbox_home.outbox_shard_obstacle(outbox, slot_name, publication_name, row_filter) INTO code, obstacle
  FROM outbox_home.outbox_shards, outbox_home.outbox_slot_check(outbox, slot_name, publication_name, row_filter) AS checked
  WHERE outbox_table = outbox AND checked IS NOT NULL ORDER BY shard LIMIT 1;
  IF obstacle IS NOT NULL THEN
    -- The migrations always create table outbox, also where only other outboxes are used.
    is_used := entry.relay = 'cdc' OR EXISTS (
      SELECT FROM pg_publication_rel JOIN pg_publication AS p ON p.oid = prpubid WHERE prrelid = outbox AND NOT puballtables);
    IF NOT is_used THEN
      EXECUTE format('SELECT (SELECT min(position) FROM %s WHERE published_at IS NULL) IS NOT NULL', outbox) INTO is_used;
    END IF;
    IF is_used THEN
      message := format('Events of %s do not arrive through a slot, because %s. They stay in the table, from which a running connector sends them. See docs/operations/slot-recovery.md.', outbox, obstacle);
      message := message || coalesce((
        SELECT format(' It first waits for the standby of slot "%s", which is not connected.', behind)
        FROM outbox_home.outbox_shards AS shard, outbox_home.outbox_cdc_standby_behind(shard.slot_name, 'FFFFFFFF/FFFFFFFF'::pg_lsn) AS behind
        WHERE outbox_table = outbox AND behind IS NOT NULL
          AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = behind AND active) LIMIT 1), '');
    END IF;
  ELSIF entry.relay = 'cdc' AND EXISTS (
    SELECT FROM outbox_home.outbox_shards
    WHERE outbox_table = outbox AND NOT outbox_home.outbox_is_published($name$outbox_home.outbox_heartbeat$name$::regclass, publication_name))
  THEN
    code := 'heartbeat_unpublished';
    message := format('The connector of %s cannot use its slot, because its publication lacks outbox_heartbeat. Run admin/2_publication.sql.', outbox);
  ELSIF stalled.obstacle IS NOT NULL THEN
    code := 'slot_stalled';
    message := format(
      'Events of %s do not arrive through slot "%s", because %s. A running connector sends them from the table, and returns to the slot by itself. See docs/operations/slot-recovery.md.',
      outbox, stalled.slot_name, stalled.obstacle);
  ELSIF unsettled.acknowledged_at < now() - interval '1 minute' THEN
    code := 'rows_unsettled';
    message := format(
      'Rows of %s stay pending although Kafka has their events, because %s. The connector does not send them again, and keeps trying to delete or mark them. Check the table''s triggers, rules and locks. Triggers run as the outbox''s owner, without a search path.',
      outbox, unsettled.reason);
  ELSIF entry.relay = 'unknown' AND (outbox_home.outbox_polled_until(outbox)).oldest < now() - interval '10 minutes' THEN
    code := 'relay_unknown';
    message := format(
      'Rows of %s are pending, but no relay has registered. Start OutboxCdcSource. If Debezium''s PostgresConnector reads the slot, it deletes no rows, so replace it with outboxctl install.',
      outbox);
  END IF;
  code := CASE WHEN message IS NOT NULL THEN code END;
END
$function$;

COMMENT ON FUNCTION outbox_find_problem(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records a possible gap for the outboxes of a slot. A possible gap is a warning that events may be missing from the
-- database or from Kafka. The view outbox_status shows "reason" to the operator, until outbox_clear_gap is called.
CREATE FUNCTION outbox_note_gap(slot text, reason text) RETURNS void
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_registry SET possible_gap = reason, possible_gap_at = clock_timestamp()
  WHERE outbox_table IN (SELECT outbox FROM outbox_home.outbox_served_by(slot))
$function$;

COMMENT ON FUNCTION outbox_note_gap(text, text) IS 'Private: records a possible gap for the outboxes of a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the oldest of an outbox's events in outbox_held that have the state "of_state". It returns no row if there is no
-- such event. The view outbox_status uses the result to report how long events have waited, and why.
--
-- outbox_held lists events that still have to be sent to Kafka. For example, an event has the state "parked" if the relay
-- cannot send it.
CREATE FUNCTION outbox_oldest_held(outbox regclass, of_state text)
RETURNS TABLE (committed_at timestamptz, event_id uuid, topic text, reason text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
  SELECT committed_at, event_id, topic, reason FROM outbox_home.outbox_held
  WHERE outbox_table = outbox AND state = of_state AND committed_at >= (SELECT outbox_home.outbox_first_held(outbox))
  ORDER BY committed_at LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_oldest_held(regclass, text) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Computes the rows of the view outbox_status, one for each registered outbox. The comments on that view describe the
-- columns. For each outbox, the function does the following:
--
-- 1. It looks for problems, such as a missing slot, and reports the first one that it finds. It also counts the pending
--    rows.
-- 2. It counts the events that the polling relay has parked, that is, has stopped trying to send. Unless the CDC relay has
--    registered, it also finds the oldest pending row that is not parked. Its age shows whether the relay is late.
-- 3. For the CDC relay, it uses the heartbeats to find the time up to which the slowest shard has delivered events.
-- 4. It includes the CDC relay's events in the table outbox_held. These events are parked, or are waiting behind a parked
--    event or for their topic.
-- 5. If it has found no other problem, it checks whether the table has the order of commits.
--
-- Step 2 uses a single statement, so that both of its results come from one snapshot. Suppose that an operator is releasing
-- a parked event for a retry at that moment. With two statements, the first could count the event as parked, and the second
-- could then report the same event as late.
--
-- Steps 2 to 4 store the times that they find in two variables:
-- - waiting_since is the time since which the oldest undelivered event may have been waiting. Parked events count.
-- - relayed_until is the time since which the oldest undelivered event that is not parked may have been waiting.
CREATE FUNCTION outbox_read_status() RETURNS TABLE(outbox_table text, relay text, slot_name text, publication_name text, shards integer, max_event_age interval, problem text, possible_gap text, possible_gap_at timestamptz, slots text[], relay_delay interval, heartbeat_age interval, parked_events bigint, parked_event_id uuid, parked_reason text, publish_errors bigint, last_publish_error text, last_publish_error_at timestamptz, quarantined_events bigint, problem_code text, parked_events_estimated boolean, pending_rows bigint, table_bytes bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET jit = off
AS $function$
#variable_conflict use_column
DECLARE
  entry outbox_home.outbox_registry;
  parked regclass;
  waiting_since timestamptz;
  relayed_until timestamptz;
  last_beat timestamptz;
  first_pending timestamptz;
  held record;
BEGIN
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry WHERE outbox_home.outbox_is_outbox(outbox_table) ORDER BY outbox_table::text
  LOOP
    SELECT NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL
    INTO waiting_since, relayed_until, last_beat, pending_rows, table_bytes, parked_events, parked_event_id, parked_reason;

    IF NOT outbox_home.outbox_is_owned(entry.outbox_table) THEN
      problem_code := 'not_owned';
      problem := format('%s does not belong to %I. Run admin/1_roles.sql for it.', entry.outbox_table, current_user);
    ELSE
      SELECT * INTO problem_code, problem FROM outbox_home.outbox_find_problem(entry.outbox_table);
      pending_rows := outbox_home.outbox_count_pending(entry.outbox_table);
      table_bytes := outbox_home.outbox_table_bytes(entry.outbox_table);

      parked := outbox_home.outbox_parked_table(entry.outbox_table);
      IF parked IS NOT NULL THEN
        -- One statement has one snapshot: an event that is being released counts as parked or as late, never as both.
        EXECUTE format(
          'SELECT * FROM (
             SELECT count(*), (array_agg(event_id ORDER BY first_at, event_id))[1], (array_agg(reason ORDER BY first_at, event_id))[1]
             FROM %s WHERE state = ''parked'') AS parked (events, event_id, reason)
           LEFT JOIN %s($1) ON $2', parked, $name$outbox_home.outbox_polled_until$name$)
        INTO parked_events, parked_event_id, parked_reason, waiting_since, relayed_until
        USING entry.outbox_table, entry.relay IN ('polling', 'unknown');
      ELSIF entry.relay IN ('polling', 'unknown') THEN
        SELECT * INTO waiting_since, relayed_until FROM outbox_home.outbox_polled_until(entry.outbox_table);
      END IF;
    END IF;

    IF entry.relay <> 'polling' THEN
      first_pending := nullif(waiting_since, 'infinity');
      SELECT CASE WHEN count(read_until) = count(*) THEN min(read_until) END,
             CASE WHEN count(beats.newest) = count(*) THEN min(beats.newest) END
      INTO relayed_until, last_beat
      FROM outbox_home.outbox_shards AS shard,
      LATERAL (
        SELECT min(beat_at), max(beat_at), max(acknowledged)
        FROM outbox_home.outbox_heartbeat AS beat
        WHERE beat.slot_name = shard.slot_name AND beat_at <= clock_timestamp()) AS beats (oldest, newest, acknowledged),
      LATERAL (SELECT coalesce(
        greatest(outbox_home.outbox_read_until(shard.slot_name), beats.acknowledged), beats.oldest,
        CASE WHEN entry.relay <> 'unknown' AND entry.relay_since <= clock_timestamp() THEN entry.relay_since END)) AS progress (read_until)
      WHERE shard.outbox_table = entry.outbox_table;
      waiting_since := least(relayed_until, first_pending);
    END IF;

    SELECT min(oldest.committed_at) AS since, min(oldest.committed_at) FILTER (WHERE kind <> 'parked') AS sendable_since,
           max(oldest.event_id::text) FILTER (WHERE kind = 'parked') AS event_id, max(oldest.reason) FILTER (WHERE kind = 'parked') AS reason,
           outbox_home.outbox_count_held(entry.outbox_table, '{parked}'::text[]) AS parked
    INTO held
    FROM unnest('{parked, queued, topic_denied, topic_missing}'::text[]) AS kind, outbox_home.outbox_oldest_held(entry.outbox_table, kind) AS oldest;
    IF held.since IS NOT NULL THEN
      waiting_since := least(waiting_since, held.since);
      relayed_until := least(relayed_until, held.sendable_since);
      parked_events := parked_events + held.parked;
      parked_event_id := coalesce(parked_event_id, held.event_id::uuid);
      parked_reason := coalesce(parked_reason, held.reason);
      IF problem IS NULL THEN
        SELECT * INTO problem_code, problem FROM outbox_home.outbox_held_problem(entry.outbox_table);
      END IF;
    END IF;

    IF problem IS NULL THEN
      SELECT * INTO problem_code, problem FROM outbox_home.outbox_order_problem(entry.outbox_table);
    END IF;

    outbox_table := entry.outbox_table::text;
    relay := entry.relay;
    slot_name := entry.slot_name;
    publication_name := entry.publication_name;
    shards := entry.shards;
    slots := ARRAY(SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = entry.outbox_table ORDER BY shard);
    relay_delay := outbox_home.outbox_age(relayed_until);
    heartbeat_age := outbox_home.outbox_age(last_beat);
    max_event_age := outbox_home.outbox_age(waiting_since);
    possible_gap := entry.possible_gap;
    possible_gap_at := entry.possible_gap_at;
    parked_events_estimated := held.parked > 10000;
    publish_errors := entry.publish_errors;
    last_publish_error := entry.publish_error;
    last_publish_error_at := entry.publish_error_at;
    quarantined_events := entry.quarantined_events;
    RETURN NEXT;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_read_status() IS 'Private: part of outbox_status.';

-- Returns the time that has passed since a timestamp, or 0 if the timestamp is in the future. outbox_read_status uses it
-- for the ages that the view outbox_status shows.
CREATE FUNCTION outbox_age(since timestamptz) RETURNS interval
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN since >= clock_timestamp() THEN interval '0' ELSE clock_timestamp() - since END
$function$;

COMMENT ON FUNCTION outbox_age(timestamp with time zone) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the time up to which a slot has been read, or NULL if that is unknown. This is the time of the newest heartbeat
-- whose LSN the relay has confirmed to the slot. Heartbeats from another PostgreSQL cluster, and heartbeats with a time in
-- the future, are ignored.
--
-- The view outbox_status computes the relay's delay from the result, and outbox_beat deletes the heartbeats that are older
-- than the result.
CREATE FUNCTION outbox_read_until(slot text) RETURNS timestamptz
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT max(beat.beat_at)
  FROM outbox_home.outbox_heartbeat AS beat
  JOIN pg_control_system() AS server USING (system_identifier)
  JOIN pg_replication_slots AS s ON s.slot_name = slot AND s.database = current_database()
  WHERE beat.slot_name = slot AND beat.lsn <= s.confirmed_flush_lsn - '0/0' AND beat.beat_at <= clock_timestamp()
$function$;

COMMENT ON FUNCTION outbox_read_until(text) IS 'Private: the time of the newest heartbeat that a slot has confirmed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the message of the first problem that outbox_find_problem finds with an outbox, or NULL if there is none. The
-- relays log that message as a warning. The view outbox_status also gets its problems from outbox_find_problem.
CREATE FUNCTION outbox_relay_problem(outbox regclass) RETURNS text
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT message FROM outbox_home.outbox_find_problem(outbox)
$function$;

COMMENT ON FUNCTION outbox_relay_problem(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Adds a relay's new publish errors and quarantined events to the counters in outbox_registry, which the view outbox_status
-- shows. "errors" and "quarantined" are the numbers since the relay's last report, and "cause" describes the latest error.
--
-- The relay passes "outbox" if it knows the table that the events came from. If a CDC relay does not know the table, it
-- passes "slot" instead, and the numbers are added to every outbox of that slot.
CREATE FUNCTION outbox_relay_report(outbox regclass, slot text, errors integer, cause text, quarantined integer) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_registry
  SET publish_errors = publish_errors + greatest(errors, 0),
      publish_error = CASE WHEN errors > 0 THEN left(cause, 500) ELSE publish_error END,
      publish_error_at = CASE WHEN errors > 0 THEN clock_timestamp() ELSE publish_error_at END,
      quarantined_events = quarantined_events + greatest(quarantined, 0)
  WHERE outbox_table = outbox
     OR outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_shards WHERE slot_name = slot AND relay IN ('cdc', 'switching'))
$function$;

COMMENT ON FUNCTION outbox_relay_report(regclass, text, integer, text, integer) IS
  'Private: adds publish errors and quarantined events to the counters of an outbox, or of all outboxes of a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lets the write functions of an outbox accept the given explicit topics before a relay has started. An explicit topic is a
-- topic that a writer names for an event, instead of the topic that the aggregate type selects. Each element of "topics" is
-- a topic name, in which .* stands for any characters. The outbox's owner or "outboxctl install" calls this function.
--
-- Normally, the accepted topics come from a relay's setting explicit.topics. When the relay starts, it stores that list in
-- the database under the relay's name. This function stores "topics" under the name 'no relay' instead. The write functions
-- use the list of 'no relay' only until a relay has stored its own list. So give the relay the same topics in
-- explicit.topics.
--
-- The function also allows binary payloads. An event with an explicit topic is stored with the same header that marks a
-- binary payload, so the write functions would otherwise refuse the event.
CREATE FUNCTION outbox_allow_topics(topics text[], outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF topics IS NULL OR EXISTS (SELECT FROM unnest(topics) AS listed WHERE (listed COLLATE "C" ~ '^([a-zA-Z0-9._-]|[.][*])+$') IS NOT TRUE) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_allow_topics: expected topic names or patterns.',
      HINT = 'Pass an array such as ''{orders, orders-.*}''.';
  END IF;
  PERFORM outbox_home.outbox_allow_binary(outbox);
  PERFORM outbox_home.outbox_note_topics(outbox, 'no relay'::text, topics);
END
$function$;

COMMENT ON FUNCTION outbox_allow_topics(text[], regclass) IS
  'Accepts these explicit topics, and binary payloads, until a relay has started and declared its own explicit.topics. Give the relay the same list.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the explicit topics that the write functions of an outbox accept. An explicit topic is a topic that a writer
-- names for an event, instead of the topic that the aggregate type selects. Each element of the result is a topic name, or
-- a pattern in which .* stands for any characters. Users and the relays call this function.
--
-- The elements come from the lists in the table outbox_relay_topics. Each list is either a relay's setting explicit.topics,
-- or a list that the function outbox_allow_topics has recorded. The result has only the elements that the write functions
-- currently accept. outbox_topic_condition decides which those are.
CREATE FUNCTION outbox_explicit_topics(outbox regclass DEFAULT 'outbox') RETURNS text[]
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  accepted text[];
BEGIN
  EXECUTE format(
    'SELECT ARRAY(SELECT DISTINCT topic FROM %s, unnest(topics) AS topic WHERE outbox_table = $1 AND %s ORDER BY 1)',
    $name$outbox_home.outbox_relay_topics$name$, outbox_home.outbox_topic_condition(outbox))
  INTO accepted USING outbox;
  RETURN accepted;
END
$function$;

COMMENT ON FUNCTION outbox_explicit_topics(regclass) IS
  'Returns the explicit topics and patterns that the write functions of an outbox accept.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records the list of topics in a relay's setting explicit.topics. These are the topics that a writer may name for an
-- event, instead of the topic that the aggregate type selects. outbox_note_payloads calls this function whenever a relay
-- registers, and outbox_allow_topics calls it too.
--
-- "listed" is the list of topics. "relay" is the name under which the list is recorded. That name is the slot name for a
-- CDC relay, 'polling relay' for every polling relay, and 'no relay' for a call from outbox_allow_topics.
--
-- A new list normally replaces the previous list with the same relay name. The name 'polling relay' is the exception.
-- During a rolling deployment, polling relays with different lists run side by side, so several lists can have that name.
-- Writers may use the topics of all these lists. Each polling relay keeps renewing its own list by registering again. A
-- polling relay's list expires if it has not been renewed for a minute.
--
-- There are two cases:
-- - The given list is already recorded, and there is no replaced or expired list to delete. The function then renews the
--   given list if that list belongs to a polling relay, is not empty and was last renewed more than 20 seconds ago. It
--   changes nothing else.
-- - The given list is new, or there is a replaced or expired list. The function deletes the replaced or expired lists, and
--   records the given list. The accepted topics are part of the source code of the write functions. So if the accepted
--   topics have changed, the function also regenerates the write functions.
CREATE FUNCTION outbox_note_topics(outbox regclass, relay text, listed text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  -- Polling relays with different lists run side by side during a rolling deployment. Each renews its own, and writers may use all.
  expired CONSTANT timestamptz := CASE relay WHEN 'polling relay' THEN now() - interval '1 minute' ELSE 'infinity' END;
  earlier text;
BEGIN
  IF (SELECT bool_or(topics = listed) AND bool_and(topics = listed OR declared_at > expired)
      FROM outbox_home.outbox_relay_topics WHERE outbox_table = outbox AND relay_name = relay) THEN
    UPDATE outbox_home.outbox_relay_topics SET declared_at = clock_timestamp()
    WHERE ctid IN (
      SELECT ctid FROM outbox_home.outbox_relay_topics
      WHERE outbox_table = outbox AND relay_name = relay AND topics = listed
        AND relay = 'polling relay' AND listed <> '{}' AND declared_at < now() - interval '20 seconds'
      FOR UPDATE SKIP LOCKED);
    RETURN;
  END IF;

  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  earlier := outbox_home.outbox_topic_condition(outbox);
  DELETE FROM outbox_home.outbox_relay_topics
  WHERE outbox_table = outbox AND relay_name = relay AND (topics = listed OR declared_at <= expired);
  INSERT INTO outbox_home.outbox_relay_topics VALUES (outbox, relay, listed);
  IF outbox_home.outbox_topic_condition(outbox) <> earlier THEN
    PERFORM outbox_home.outbox_regenerate(outbox);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_note_topics(regclass, text, text[]) IS 'Private: records the explicit.topics of a relay.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the text of an SQL condition that checks an explicit topic, which is a topic that a writer names for an event.
-- The condition is true if the outbox accepts the topic in a variable or column named "topic". The condition becomes part
-- of the generated write functions, and other functions use it to list or check the accepted topics.
--
-- Each relay lists the explicit topics that it publishes in its setting explicit.topics. That list is called the relay's
-- "declaration", and is stored in outbox_relay_topics. A topic is accepted only if it matches the declaration of every
-- current relay. A relay that has not stored a declaration yet is ignored. The registry decides which relays are current:
-- - A CDC relay is current if the registry says 'cdc' or 'switching', and the relay reads the slot of one of the outbox's
--   shards. 'switching' means that both kinds of relay have registered.
-- - The polling relays are current if the registry says 'polling' or 'switching'. They count as one relay, whose
--   declaration is the union of their lists.
--
-- A relay stores its declaration when it starts. So after a switch to another relay or to new shards, there is a period in
-- which no current relay has a declaration. In that period, the last declaration that was stored stays in force, so that
-- writes continue. If there is no declaration at all, the condition accepts no topic.
CREATE FUNCTION outbox_topic_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH declared AS (
    SELECT known.*,
           CASE known.relay_name WHEN 'polling relay' THEN (outbox_home.outbox_entry(outbox)).relay IN ('polling', 'switching')
           ELSE known.relay_name IN (
             SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox AND relay IN ('cdc', 'switching')) END AS is_current
    FROM outbox_home.outbox_relay_topics AS known WHERE known.outbox_table = outbox),
  -- Until a new relay or shard has started, the last declaration stays in force, so that writes continue.
  relays AS (
    SELECT DISTINCT relay_name FROM declared
    WHERE is_current OR NOT EXISTS (SELECT FROM declared WHERE is_current) AND declared_at = (SELECT max(declared_at) FROM declared))
  SELECT coalesce(string_agg(DISTINCT format('topic LIKE ANY (%L::text[])', ARRAY(
    SELECT DISTINCT replace(replace(listed, '_', chr(92) || '_'), '.*', '%') FROM declared, unnest(topics) AS listed
    WHERE declared.relay_name = relays.relay_name ORDER BY 1)), ' AND '), $sql$topic LIKE ANY ('{}'::text[])$sql$)
  FROM relays
$function$;

COMMENT ON FUNCTION outbox_topic_condition(regclass) IS
  'Private: an SQL condition on `topic` that holds if every current relay publishes it.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Brings the outboxes of a slot into agreement with what an earlier reader has left in it. It settles the rows of the changes
-- up to that reader's offset, and gives a row to each later event that an earlier release has kept only in the WAL.
--
-- The offset names a change by its LSN, its commit time, and its number among the rows with that LSN. It covers nothing unless
-- the slot has that change. The function runs with the connector's own privileges, because only that role may read the slot.
CREATE FUNCTION outbox_cdc_convert(slot text, publication text, offset_lsn pg_lsn, offset_time timestamptz, offset_row bigint) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH changes AS MATERIALIZED (
    SELECT * FROM outbox_home.outbox_read_slot(slot, publication, pg_current_wal_flush_lsn(), current_user, ARRAY(
      SELECT class.oid FROM pg_publication_tables JOIN pg_namespace AS home ON nspname = schemaname
      JOIN pg_class AS class ON (relnamespace, relname) = (home.oid, tablename) WHERE pubname = publication::name)) WITH ORDINALITY
    WHERE table_oid IS NOT NULL),
  delivered (last) AS (
    SELECT coalesce(min(ordinality) + greatest(offset_row, 1) - 1, 0) FROM changes
    WHERE change_lsn = offset_lsn AND abs(extract(epoch FROM committed_at - offset_time)) < 0.001)
  SELECT outbox_home.outbox_cdc_convert_events(
    slot, table_oid::regclass, array_agg(column_texts ORDER BY ordinality), array_agg(change_lsn ORDER BY ordinality), count(*) FILTER (WHERE ordinality <= last))
  FROM changes, delivered WHERE column_texts ?& '{id, position, aggregate_id}'
  GROUP BY table_oid, column_texts ->> 'aggregate_type', column_texts ->> 'aggregate_id';
  SELECT outbox_home.outbox_cdc_converted(slot, true);
$function$;

COMMENT ON FUNCTION outbox_cdc_convert(text, text, pg_lsn, timestamptz, bigint) IS 'Private: takes over a slot from an earlier reader.';

-- Handles the changes of one aggregate, of which Kafka has the first "delivered". A transient row that is gone was normally
-- settled, so it counts as an event only if the upgrade has seen that somebody else removed rows.
CREATE FUNCTION outbox_cdc_convert_events(slot text, outbox regclass, events jsonb[], lsns pg_lsn[], delivered bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  known CONSTANT outbox_home.outbox_slots := (SELECT outbox_slots FROM outbox_home.outbox_slots WHERE slot_name = slot);
  positions bigint[];
  ids uuid[];
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS served WHERE served.outbox = outbox_cdc_convert_events.outbox) THEN
    RETURN;
  END IF;
  EXECUTE format(
    $query$SELECT array_agg(position), array_agg(id) FROM unnest($1) AS event, LATERAL (
       SELECT position, id FROM %s WHERE id = (event ->> 'id')::uuid AND ((event ->> 'position')::bigint IN (position, first_position)) IS TRUE LIMIT 1) AS found$query$,
    outbox)
  INTO positions, ids USING events[:delivered];
  PERFORM outbox_home.outbox_settle_rows(outbox, positions, ids) WHERE ids IS NOT NULL;
  EXECUTE format(
    $query$SELECT array_agg(event ORDER BY number) FROM unnest($1, $2) WITH ORDINALITY AS change (event, lsn, number)
     WHERE number > $3 AND lsn <= $4 AND NOT EXISTS (SELECT FROM %s WHERE outbox_table = $6 AND id = (event ->> 'id')::uuid)
       AND ($5 OR event ->> 'transient' IS DISTINCT FROM 't' OR EXISTS (SELECT FROM %s WHERE id = (event ->> 'id')::uuid))$query$,
    $name$outbox_home.outbox_discarded$name$, outbox)
  INTO events USING events, lsns, delivered, known.rowless_until, known.had_removals, outbox;
  PERFORM outbox_home.outbox_restore_events(outbox, events) WHERE events IS NOT NULL;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_convert_events(text, regclass, jsonb[], pg_lsn[], bigint) IS 'Private: part of outbox_cdc_convert.';

-- Records that a slot needs no conversion any more, and a possible gap if it was lost before it could be read.
CREATE FUNCTION outbox_cdc_converted(slot text, was_read boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  DELETE FROM outbox_home.outbox_bookmarks; -- A restored row can precede them.
  UPDATE outbox_home.outbox_slots SET rowless_until = NULL, had_removals = NULL WHERE slot_name = slot AND rowless_until IS NOT NULL;
  IF FOUND AND NOT was_read THEN
    PERFORM outbox_home.outbox_note_gap(slot, format(
      'slot "%s" was lost during the upgrade, which loses the waiting events whose rows a writer had deleted before', slot));
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_converted(text, boolean) IS 'Private: part of outbox_cdc_convert.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Gives a row to each of an aggregate's events that an earlier release has stored without one. "events" has the texts of each
-- event's columns, in the order of delivery, and "position" is the position that the event has or once had.
--
-- The trigger outbox_order could not see an event without a row, and did not exist before V40, so the positions can have the
-- wrong order. The function therefore deals them out again. An event whose ID belongs to another row gets a
-- new row ID, and keeps its own in the header __outbox.id.
CREATE FUNCTION outbox_restore_events(outbox regclass, events jsonb[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  event jsonb;
  row_id uuid;
  row_position bigint;
  is_id_taken boolean;
  stored_position bigint;
  is_pending boolean;
  names text;
  casts text;
  ids uuid[] := '{}';
  positions bigint[] := '{}';
BEGIN
  FOREACH event IN ARRAY events LOOP
    row_id := event ->> 'id';
    row_position := event ->> 'position';
    EXECUTE format(
      'SELECT count(*) > 0, min(position) FILTER (WHERE is_same), bool_or(is_same AND published_at IS NULL)
       FROM %s, LATERAL (SELECT ($2 IN (position, first_position)) IS TRUE) AS test (is_same) WHERE id = $1', outbox)
    INTO is_id_taken, stored_position, is_pending USING row_id, row_position;
    IF stored_position IS NOT NULL THEN
      CONTINUE WHEN NOT is_pending;
      row_position := stored_position;
    ELSE
      IF is_id_taken THEN
        event := event || jsonb_build_object(
          'id', gen_random_uuid(), 'headers', (jsonb_build_object('__outbox.id', row_id) || coalesce(event ->> 'headers', '{}')::jsonb)::text);
        UPDATE outbox_home.outbox_held AS held SET event_id = (event ->> 'id')::uuid
        WHERE held.event_id = row_id AND held.outbox_table = outbox AND held.row_position = (event ->> 'position')::bigint;
        row_id := event ->> 'id';
      END IF;
      event := (event - 'published_at') || '{"transient": "true"}';
      SELECT string_agg(quote_ident(attname), ', '), string_agg(format('($1 ->> %L)::%s', attname, format_type(atttypid, atttypmod)), ', ')
      INTO names, casts FROM pg_attribute WHERE attrelid = outbox AND attnum > 0 AND attgenerated = '' AND event ? attname;
      EXECUTE format('INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE SELECT %s', outbox, names, casts) USING event;
    END IF;
    CONTINUE WHEN row_position = ANY (positions) AND row_id = ANY (ids);
    ids := ids || row_id;
    positions := positions || row_position;
  END LOOP;
  PERFORM outbox_home.outbox_reinsert(outbox, id, position, new_position)
  FROM unnest(ids, positions, ARRAY(SELECT unnest(positions) ORDER BY 1)) AS dealt (id, position, new_position)
  WHERE position <> new_position;
EXCEPTION WHEN not_null_violation THEN
  GET STACKED DIAGNOSTICS names = COLUMN_NAME;
  RAISE not_null_violation USING
    MESSAGE = format('A stored event of %s cannot get a row, because it has no value for column %I. No event is lost.', outbox, names),
    HINT = 'Give that column a default. Then repeat the upgrade, or restart the connector''s task.';
END
$function$;

COMMENT ON FUNCTION outbox_restore_events(regclass, jsonb[]) IS 'Private: gives rows to the events that an earlier release has stored without one.';

-- Makes a row pending at a given position. It deletes the row and inserts it again, because an update can only draw the
-- next position.
CREATE FUNCTION outbox_reinsert(outbox regclass, row_id uuid, old_position bigint, new_position bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  others CONSTANT text := (
    SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
    WHERE attrelid = outbox AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attname NOT IN ('position', 'first_position', 'published_at'));
BEGIN
  PERFORM set_config('outbox.marking', 'on', true);
  EXECUTE format(
    'WITH gone AS (DELETE FROM %1$s WHERE id = $1 AND position = $2 RETURNING *)
     INSERT INTO %1$s (position, first_position, %2$s) OVERRIDING SYSTEM VALUE SELECT $3, nullif(coalesce(first_position, position), $3), %2$s FROM gone',
    outbox, others)
  USING row_id, old_position, new_position;
  PERFORM set_config('outbox.marking', '', true);
  UPDATE outbox_home.outbox_held SET row_position = new_position WHERE event_id = row_id AND outbox_table = outbox AND row_position = old_position;
  UPDATE outbox_home.outbox_unsettled SET position = new_position WHERE (outbox_table, position, id) = (outbox, old_position, row_id);
END
$function$;

COMMENT ON FUNCTION outbox_reinsert(regclass, uuid, bigint, bigint) IS 'Private: part of outbox_restore_events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists each shard of each registered outbox, with the full names of its slot and publication, and with the row filter that
-- its publication must have. Functions that are given a slot use this view to find the slot's outboxes.
CREATE VIEW outbox_shards AS
SELECT entry.outbox_table, entry.relay, entry.shards, shard,
       outbox_home.outbox_shard_name(entry.slot_name, entry.shards, shard) AS slot_name,
       outbox_home.outbox_shard_name(entry.publication_name, entry.shards, shard) AS publication_name,
       outbox_home.outbox_shard_filter(entry.shards, shard) AS row_filter
FROM outbox_home.outbox_registry AS entry, pg_catalog.generate_series(0, entry.shards - 1) AS shard
WHERE outbox_home.outbox_is_outbox(entry.outbox_table);

COMMENT ON VIEW outbox_shards IS
  'The slot and the publication of each shard of each outbox. An unsharded outbox has one row.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Shows the state of each registered outbox: its relay, how late its events are, and any problem that needs an operator.
-- Operators, the monitor and outboxctl read this view. The function outbox_read_status computes its rows.
--
-- These columns need an explanation:
--
-- - relay is the kind of relay that has registered in outbox_registry. It is "unknown" until a relay has registered, and
--   "switching" once both a CDC relay and a polling relay have registered.
-- - slot_name and publication_name are the names in outbox_registry. If the outbox has several shards, each shard's slot
--   and publication have that name plus a suffix for the shard. The column slots lists the full names of the slots.
-- - max_event_age is an upper bound on the age of the undelivered events. The paragraph after this list explains how it is
--   computed under CDC.
-- - relay_delay is computed like max_event_age, but ignores parked events. It includes the other held events.
-- - heartbeat_age shows whether the CDC relays still write heartbeats. The view takes the newest heartbeat of each shard,
--   and reports the age of the oldest of these.
-- - possible_gap is the latest reason why events may have been lost.
-- - quarantined_events counts how often an event was quarantined. An event that the relay sends to the quarantine topic
--   twice is counted twice.
--
-- Under CDC, the view estimates the age of the undelivered events from heartbeats. Once the relay has delivered a
-- heartbeat, every event that it still has to send was committed after that heartbeat. Even on an idle outbox, this age can
-- reach two heartbeat intervals. If an event in outbox_held is older, its age counts instead.
CREATE VIEW outbox_status AS SELECT * FROM outbox_home.outbox_read_status();

COMMENT ON VIEW outbox_status IS
  'One row per outbox. Query it on the primary, as a member of outbox_monitor, outbox_housekeeper, outbox_relay or outbox_poller.';
COMMENT ON COLUMN outbox_status.relay IS 'unknown, cdc, polling or switching.';
COMMENT ON COLUMN outbox_status.slot_name IS 'As registered, without the shard suffix.';
COMMENT ON COLUMN outbox_status.publication_name IS 'As registered, without the shard suffix.';
COMMENT ON COLUMN outbox_status.max_event_age IS
  'An upper bound on the age of undelivered events. Under CDC, the age of the newest heartbeat that the slowest shard has delivered, or of the oldest held event; up to two heartbeat intervals when idle. Otherwise, the age of the first pending row. NULL if the relay is unknown and no row is pending.';
COMMENT ON COLUMN outbox_status.problem IS 'What needs an operator now, and what to do. NULL if nothing does.';
COMMENT ON COLUMN outbox_status.possible_gap IS
  'The latest reason why events may have been lost, such as a restore or failover that can undo commits. outbox_clear_gap resets it.';
COMMENT ON COLUMN outbox_status.slots IS 'The slot of each shard, in shard order.';
COMMENT ON COLUMN outbox_status.relay_delay IS
  'max_event_age without parked events. Events that wait behind a parked one or for their topic count. NULL if unknown.';
COMMENT ON COLUMN outbox_status.heartbeat_age IS
  'The age of the newest heartbeat, delivered or not, of the shard where that is oldest. NULL if a shard has none, or under polling.';
COMMENT ON COLUMN outbox_status.parked_events IS
  'Events that the relay has parked. parked_event_id and parked_reason describe the oldest.';
COMMENT ON COLUMN outbox_status.publish_errors IS 'Publish errors that the relay has reported. It never decreases.';
COMMENT ON COLUMN outbox_status.last_publish_error IS 'The cause of the latest publish error. It contains no payload.';
COMMENT ON COLUMN outbox_status.quarantined_events IS
  'Events quarantined since outbox_clear_quarantine was last called. A redelivered event counts again.';
COMMENT ON COLUMN outbox_status.problem_code IS
  'The kind of problem, for programs; NULL if there is none. Later versions may add codes. One of not_owned, adoption_unfinished, adoption_trigger_missing, adoption_table_replaced, adoption_table_changed, adoption_updates_held, adoption_nothing_waiting, relay_switching, relay_unknown, polled_with_slot, slot_dropped, slot_missing, slot_temporary, slot_plugin, slot_invalidated, slot_incomplete, slot_undecodable, slot_stalled, publication_missing, publication_name, publication_filter, publication_incomplete, publication_unread, heartbeat_unpublished, rows_unsettled, held_stranded, topic_held, topic_denied, topic_missing, topic_unavailable, sequence_cached, sequence_restarted, order_trigger_off and order_move_failed.';
COMMENT ON COLUMN outbox_status.parked_events_estimated IS 'Whether parked_events is an estimate, which it is above 10,000 under CDC.';
COMMENT ON COLUMN outbox_status.pending_rows IS 'Rows whose events Kafka is not known to have. A number above 10,000 is an estimate.';
COMMENT ON COLUMN outbox_status.table_bytes IS 'The size of the outbox on disk, with its indexes and partitions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Publishes outbox rows again after a transaction has set their published_at to NULL. Each such row gets an entry in the
-- table outbox_unmarked. The entry fires this trigger, whose function outbox_replay_unmarked has the rows published again.
-- The trigger is deferred until the commit, so that the function can handle all rows of the transaction together, in the
-- order of the column "position".
CREATE CONSTRAINT TRIGGER outbox_replay AFTER INSERT ON outbox_home.outbox_unmarked
DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION outbox_home.outbox_replay_unmarked();
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails if one of our new routines would make calls of a user's routine with the same name ambiguous. PostgreSQL lets you
-- create two routines that differ only in optional arguments, but then rejects a call that matches both.
--
-- scripts/migration copies this block into the installation scripts and into each migration that adds objects. It fills in
-- new_names with the names of those objects, and replaces the placeholder "part" with "outbox" or "inbox".
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := ARRAY(SELECT name FROM outbox_installed_objects());
  ambiguous text;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT string_agg(other.oid::regprocedure::text, ', ' ORDER BY other.proname) INTO ambiguous
  FROM outbox_home.outbox_installed_objects() AS object
  JOIN pg_proc AS ours ON ours.oid = object.routine
  JOIN pg_proc AS other ON (other.pronamespace, other.proname) = (ours.pronamespace, ours.proname) AND other.oid <> ours.oid,
  greatest(ours.pronargs - ours.pronargdefaults, other.pronargs - other.pronargdefaults) AS required
  WHERE object.name = ANY (new_names) AND required <= least(ours.pronargs, other.pronargs)
    AND ours.proargtypes[0 : required - 1] = other.proargtypes[0 : required - 1];
  IF ambiguous IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_function',
      MESSAGE = format('Calls of your %s would become ambiguous, because the outbox has a routine with the same name.', ambiguous),
      HINT = 'Rename yours, or choose another schema for a new installation, such as outbox_connect.';
  END IF;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Sets the owner and the initial privileges of new outbox objects. This block is a template, which scripts/migration copies
-- into the installation script and into each migration that adds objects. In each copy, new_names is filled with the names
-- of the new objects, and routines_by_role with the new routines that each kind of role needs. The block has three steps:
--
-- 1. It gives each new object to the owner of the installation's functions. It also revokes the privileges of PUBLIC. Only
--    outbox_check_event stays open to PUBLIC, because a CHECK constraint calls that function whenever any role inserts or changes an outbox row.
-- 2. It lets the roles that make backups read the new tables, because pg_dump fails if it cannot read a table.
-- 3. It grants the new routines to the roles of existing relays, monitors and scheduled jobs. Normally, the script
--    admin/1_roles.sql grants these privileges, but the programs must keep working until an administrator reruns that
--    script. To find the roles, the block uses typical_routine, which names one routine for each kind of role. For example,
--    a role that may already call outbox_cleanup is taken to be a housekeeper, and gets the new routines for housekeepers.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := ARRAY(SELECT name FROM outbox_installed_objects());
  routines_by_role CONSTANT jsonb := '{}';
  -- Whoever may call one of these does the work of that role.
  typical_routine CONSTANT jsonb := '{
    "relay": "outbox_cdc_check", "poller": "outbox_polling_register",
    "housekeeper": "outbox_cleanup", "monitor": "outbox_read_status"}';
  owner regrole;
  object record;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT proowner INTO STRICT owner FROM pg_proc WHERE oid = $name$outbox_home.outbox_installed_version()$name$::regprocedure;
  FOR object IN
    SELECT name, coalesce('TABLE ' || relation, 'ROUTINE ' || routine) AS identity
    FROM outbox_home.outbox_installed_objects() WHERE name = ANY (new_names)
  LOOP
    IF object.name = 'outbox_check_event' THEN -- whoever changes a row calls it
      EXECUTE format('GRANT EXECUTE ON %s TO PUBLIC', object.identity);
    ELSE
      EXECUTE format('REVOKE ALL ON %s FROM PUBLIC', object.identity);
    END IF;
    EXECUTE format('ALTER %s OWNER TO %s', object.identity, owner);
  END LOOP;

  -- Backups must keep working.
  PERFORM outbox_home.outbox_allow_dump(relation) FROM outbox_home.outbox_installed_objects() WHERE name = ANY (new_names) AND kind = 'table';

  -- Relays, monitors and scheduled jobs must keep working before admin/1_roles.sql has been run again.
  FOR object IN
    SELECT DISTINCT added.routine, privilege.grantee::regrole
    FROM jsonb_each(routines_by_role) AS wanted (role, names)
    JOIN outbox_home.outbox_installed_objects() AS added ON wanted.names ? added.name
    JOIN outbox_home.outbox_installed_objects() AS typical ON typical.name = typical_routine ->> wanted.role
    JOIN pg_proc ON pg_proc.oid = typical.routine, aclexplode(proacl) AS privilege
    WHERE privilege.grantee NOT IN (0, proowner) ORDER BY 1, 2
  LOOP
    EXECUTE format('GRANT EXECUTE ON ROUTINE %s TO %s', object.routine, object.grantee);
  END LOOP;

  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails the installation unless the database's encoding is UTF8. Kafka records are sent in UTF-8, and the size of an event
-- is counted in bytes of that encoding.
DO $block$
BEGIN
  IF pg_catalog.getdatabaseencoding() <> 'UTF8' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = pg_catalog.format('Database %I has encoding %s, expected UTF8.', pg_catalog.current_database(), pg_catalog.getdatabaseencoding()),
      HINT = 'Kafka''s records are UTF-8, and sizes are counted in bytes of it.';
  END IF;
END
$block$;

-- These statements register the first outbox, generate its write functions for this server's version of PostgreSQL, and
-- create the polling relay's table of parked events. The last statement merges the outbox's standard CHECK constraints into
-- a single constraint, which makes writes cheaper.
INSERT INTO outbox_registry (outbox_table, slot_name, publication_name, shards) VALUES ('outbox', 'outbox', 'outbox', 1);
SELECT outbox_regenerate('outbox'::regclass);
SELECT outbox_create_polling('outbox'::regclass);
SELECT outbox_merge_constraints();

-- Sets vacuum_truncate = off on the tables whose rows are deleted or replaced in normal operation. When vacuum truncates
-- the empty pages at the end of a table, it takes an exclusive lock, and a standby cancels queries to replay that lock.
-- outbox_held is left out on purpose. Queries skip that table while it has no pages, and an emptied table loses its pages
-- only if vacuum may truncate it.
SELECT outbox_keep_pages('outbox'::regclass);
SELECT outbox_keep_pages(kept::pg_catalog.regclass) FROM pg_catalog.unnest(ARRAY[
  'outbox_heartbeat', 'outbox_bookmarks', 'outbox_unmarked', 'outbox_slots', 'outbox_relay_topics',
  'outbox_unsettled', 'outbox_unmoved', 'outbox_runs', 'outbox_run_rows']) AS kept;
$source$, 'outbox_home', home);

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;

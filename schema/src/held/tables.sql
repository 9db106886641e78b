-- Holds events that Kafka has not acknowledged yet. Because the events are stored here, the slot may advance past them. The
-- table has three kinds of event:
-- - A "parked" event is one that the CDC relay (OutboxCdcSource) cannot send, for example because it is too large.
-- - A "held" event waits behind a parked event, or waits for its topic to become available.
-- - A "spilled" event is one that outboxctl spill has moved out of a stalled slot, to release WAL.
--
-- These columns need an explanation:
--
-- - place is the event's sequence number, which rises in the order in which the slot delivers events. Spilled events are
--   numbered separately, with negative numbers.
-- - event_id is the event's ID. A malformed logical decoding message contains no event, so it gets a generated substitute
--   ID.
-- - lsn lets the relay recognize the event if the slot sends ("repeats") it again, for example after a restart. It is NULL
--   for a "fallback row", which is an event that the relay reads from the outbox table and not from the slot.
-- - stored_lsn is set only for a fallback row. It is the end of the WAL at the time when the relay stored the event here.
--   The insert of the fallback row into the outbox table is in the WAL too, so the slot may deliver the same event a second
--   time. This duplicate, "the slot's copy", can be recognized because its LSN is before stored_lsn.
-- - row_position is the position of the event's row in the outbox, which stays pending while the event is held. It is NULL
--   for a fallback row, and if the publication lacks that column. An event with a row_position but no lsn was read from
--   the table because of its baseline (see outbox_baselines), and is not a fallback row.
-- - aggregate_hash is a hash of the aggregate type and ID. It does not change if an operator corrects those values. Events
--   with the same hash are sent in the order of place.
-- - is_refused is true if the event has caused the Kafka Connect task to fail, through an error in Kafka, an SMT or a
--   converter. It stays true when an operator releases the event for a retry.
-- - holds_topic is true if all events of the topic have to wait for as long as this event is parked. Suppose that event A
--   makes the task fail and is parked. Within ten minutes, while A is still parked, event B of the same topic also makes
--   the task fail. holds_topic is then set for B.
-- - column_names, column_types and column_texts contain those columns of the outbox row that the publication includes. For
--   a malformed logical decoding message, they contain the message's prefix and content instead.
-- - change is the raw pgoutput message of a spilled event. For an Insert message, the column "relation" has the Relation
--   message that describes the table. Heartbeats are spilled too, because the offset that Kafka Connect has stored for the
--   connector can refer to a heartbeat.
--
-- This table deliberately has no column named aggregate_type. Programs that read a publication of all tables recognize an
-- outbox by that column, and must not mistake this table for an outbox.
CREATE TABLE outbox_held (
  slot_name text NOT NULL,
  place bigint NOT NULL,
  outbox_table regclass NOT NULL,
  event_id uuid NOT NULL,
  lsn pg_lsn,
  committed_at timestamptz NOT NULL,
  aggregate_hash bigint,
  topic text NOT NULL,
  state text NOT NULL CHECK (state IN ('parked', 'queued', 'topic_denied', 'topic_missing', 'spilled')),
  reason text,
  attempts integer NOT NULL,
  first_at timestamptz NOT NULL DEFAULT now(),
  last_at timestamptz NOT NULL DEFAULT now(),
  is_refused boolean NOT NULL DEFAULT false,
  holds_topic boolean NOT NULL DEFAULT false,
  column_names text[] NOT NULL,
  column_types text[] NOT NULL,
  column_texts text[] NOT NULL,
  bytes bigint NOT NULL,
  transaction_id bigint,
  relation bytea,
  change bytea,
  stored_lsn pg_lsn,
  row_position bigint,
  PRIMARY KEY (slot_name, place)
);

CREATE INDEX outbox_held_aggregate ON outbox_held (aggregate_hash, slot_name, place) WHERE aggregate_hash IS NOT NULL;

CREATE INDEX outbox_held_fallback ON outbox_held (aggregate_hash, place) WHERE lsn IS NULL;

CREATE INDEX outbox_held_event ON outbox_held (event_id);

CREATE INDEX outbox_held_state ON outbox_held (outbox_table, state, committed_at);

CREATE INDEX outbox_held_topic_holders ON outbox_held (outbox_table) WHERE holds_topic AND state = 'parked';

COMMENT ON TABLE outbox_held IS
  'Private: the events that a slot has passed and Kafka has not acknowledged. OutboxCdcSource maintains the rows; operators call outbox_release, outbox_correct or outbox_discard.';
COMMENT ON COLUMN outbox_held.place IS
  'Rises in the order of the slot. Spilled events have their own, negative sequence.';
COMMENT ON COLUMN outbox_held.event_id IS 'A substitute for a message that holds no event.';
COMMENT ON COLUMN outbox_held.lsn IS 'Recognizes the event when the slot repeats it. NULL for a fallback row.';
COMMENT ON COLUMN outbox_held.stored_lsn IS
  'For a fallback row, the end of the WAL when it was stored here. The slot''s copy of the row lies before it.';
COMMENT ON COLUMN outbox_held.aggregate_hash IS
  'Of the original aggregate type and ID. Events with the same hash leave in the order of place. NULL for a spilled event.';
COMMENT ON COLUMN outbox_held.state IS
  'parked waits for an operator; topic_denied and topic_missing wait for the topic; queued waits for an earlier event, or for the relay; spilled has not been read by the relay.';
COMMENT ON COLUMN outbox_held.reason IS
  'For a parked event, the violated rule or the class of the error. It contains no event data.';
COMMENT ON COLUMN outbox_held.is_refused IS
  'It has failed a task, in Kafka, an SMT or a converter. The mark stays when an operator releases the event.';
COMMENT ON COLUMN outbox_held.holds_topic IS
  'It was the second such event of its topic within ten minutes, so the topic waits while it is parked.';
COMMENT ON COLUMN outbox_held.column_texts IS
  'The published columns. A message that holds no event has prefix and content instead.';
COMMENT ON COLUMN outbox_held.change IS
  'For a spilled event, the Insert or Message of pgoutput, protocol version 1, in UTF-8 and UTC. An insert has its Relation message in relation. Heartbeats are spilled too, because an offset can name one.';

-- Holds one row for each slot whose connector has been configured to park events in outbox_held.
--
-- - relay_session identifies the relay's current session, which is one connection to the slot. Only that session may add
--   held events.
-- - is_served is true if the slot's current connector sends ("releases") the held events. If it is false, those events stay
--   in outbox_held. The current connector is the one that wrote the latest heartbeat.
-- - last_place is the last sequence number that was assigned for outbox_held.place. session_place is the value that
--   last_place had when the current session began.
-- - operator_changes is incremented when an operator retries or discards events, or corrects them with
--   outbox_correct_pending. The relay then reads its held events again.
CREATE TABLE outbox_held_slots (
  slot_name text PRIMARY KEY,
  relay_session uuid NOT NULL,
  is_served boolean NOT NULL DEFAULT true,
  last_place bigint NOT NULL DEFAULT 0,
  session_place bigint NOT NULL DEFAULT 0,
  operator_changes bigint NOT NULL DEFAULT 0
);

COMMENT ON TABLE outbox_held_slots IS 'Private: the slots whose connectors have used on.violation=park.';
COMMENT ON COLUMN outbox_held_slots.is_served IS
  'Whether the connector that wrote the latest heartbeat releases held events.';
COMMENT ON COLUMN outbox_held_slots.session_place IS 'last_place when relay_session began.';

-- Lists the events that an operator has discarded or corrected, so that the relay does not publish their originals. An
-- original can reach the relay again in two ways: the slot can deliver ("repeat") it, or it can be among the spilled
-- events. The relay omits the original if it matches an entry in this table. For a corrected event, the relay sends the
-- corrected version in outbox_held instead.
--
-- There are two kinds of entry:
-- - The entry for an event that came through the slot matches only the change with the same event ID and LSN. An operator
--   can still have the event sent later, with the command outboxctl replay. The event then has another LSN, so it does not
--   match the entry, and is published.
-- - The entry for a fallback row names the outbox in fallback_of. The relay reads a fallback row from the outbox table, and
--   so does not know its LSN. The slot may still deliver the insert of that row, at some LSN below the event's
--   outbox_held.stored_lsn. The entry's column lsn therefore holds stored_lsn, and the entry matches every change of that
--   outbox with the same event ID and a lower LSN.
CREATE TABLE outbox_held_discards (
  slot_name text NOT NULL,
  lsn pg_lsn NOT NULL,
  event_id uuid NOT NULL,
  fallback_of regclass,
  PRIMARY KEY (slot_name, lsn, event_id)
);

CREATE INDEX outbox_held_discards_event ON outbox_held_discards (event_id);

COMMENT ON COLUMN outbox_held_discards.fallback_of IS
  'The outbox, if the event was a fallback row. Then lsn is its stored_lsn, and the row covers every earlier change of that outbox with this ID.';

COMMENT ON TABLE outbox_held_discards IS
  'Private: the events that an operator has discarded or replaced with a held event, and that a slot or its spilled rows can still repeat. A replay of the same ID has another LSN.';

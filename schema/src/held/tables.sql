-- Holds events that Kafka has not acknowledged yet. Because the events are stored here, the slot may advance past them. The
-- table has two kinds of event:
-- - A "parked" event is one that the CDC relay (OutboxCdcSource) cannot send, for example because it is too large.
-- - A "held" event waits behind a parked event, or waits for its topic to become available.
--
-- These columns need an explanation:
--
-- - place is the event's sequence number, which rises in the order in which the slot delivers events.
-- - event_id is the event's ID.
-- - lsn lets the relay recognize the event if the slot sends ("repeats") it again, for example after a restart. It is NULL
--   if the relay has read the event from the outbox table.
-- - stored_lsn is set only for an event from the table. It is the end of the WAL at the time when the relay stored the
--   event here. The slot can deliver the same event too, at an LSN before stored_lsn.
-- - row_position is the first position of the event's row in the outbox, which stays pending while the event is held. It is
--   NULL if the event has no row, as a transient event of 0.8.0 has not.
-- - aggregate_hash is a hash of the aggregate type and ID. It does not change if an operator corrects those values. Events
--   with the same hash are sent in the order of place.
-- - is_refused is true if the event has caused the Kafka Connect task to fail, through an error in Kafka, an SMT or a
--   converter. It stays true when an operator releases the event for a retry.
-- - holds_topic is true if all events of the topic have to wait for as long as this event is parked. Suppose that event A
--   makes the task fail and is parked. Within ten minutes, while A is still parked, event B of the same topic also makes
--   the task fail. holds_topic is then set for B.
-- - is_first is true if the aggregate had no held event when this one was stored, so that it cannot be out of order.
-- - column_names, column_types and column_texts contain those columns of the outbox row that the publication includes. For
--   a malformed logical decoding message that an earlier release has parked, they contain its prefix and content instead.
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
  state text NOT NULL CHECK (state IN ('parked', 'queued', 'topic_denied', 'topic_missing')),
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
  stored_lsn pg_lsn,
  row_position bigint,
  is_first boolean NOT NULL DEFAULT false,
  PRIMARY KEY (slot_name, place)
);

CREATE INDEX outbox_held_aggregate ON outbox_held (aggregate_hash, slot_name, place) WHERE aggregate_hash IS NOT NULL;


CREATE INDEX outbox_held_event ON outbox_held (event_id);

CREATE INDEX outbox_held_state ON outbox_held (outbox_table, state, committed_at);

CREATE INDEX outbox_held_topic_holders ON outbox_held (outbox_table) WHERE holds_topic AND state = 'parked';

CREATE INDEX outbox_held_followers ON outbox_held (slot_name, place) WHERE NOT is_first;

CREATE INDEX outbox_held_unparked ON outbox_held (slot_name, place) WHERE state <> 'parked';

CREATE INDEX outbox_held_refused ON outbox_held (slot_name, place) WHERE is_refused AND state = 'parked';

COMMENT ON TABLE outbox_held IS
  'Private: the events that a slot has passed and Kafka has not acknowledged. OutboxCdcSource maintains the rows; operators call outbox_release, outbox_correct or outbox_discard.';
COMMENT ON COLUMN outbox_held.place IS
  'Rises in the order in which the relay has read the events.';
COMMENT ON COLUMN outbox_held.event_id IS 'A substitute for a message that holds no event.';
COMMENT ON COLUMN outbox_held.lsn IS
  'Recognizes the event when the slot repeats it. NULL for an event from the table.';
COMMENT ON COLUMN outbox_held.stored_lsn IS
  'For an event from the table, the end of the WAL when it was stored here. The slot''s copy of the row lies before it.';
COMMENT ON COLUMN outbox_held.aggregate_hash IS
  'Of the original aggregate type and ID. Events with the same hash leave in the order of place.';
COMMENT ON COLUMN outbox_held.state IS
  'parked waits for an operator; topic_denied and topic_missing wait for the topic; queued waits for an earlier event, or for the relay.';
COMMENT ON COLUMN outbox_held.reason IS
  'For a parked event, the violated rule or the class of the error. It contains no event data.';
COMMENT ON COLUMN outbox_held.is_refused IS
  'It has failed a task, in Kafka, an SMT or a converter. The mark stays when an operator releases the event.';
COMMENT ON COLUMN outbox_held.holds_topic IS
  'It was the second such event of its topic within ten minutes, so the topic waits while it is parked.';
COMMENT ON COLUMN outbox_held.column_texts IS
  'The published columns. A message that holds no event has prefix and content instead.';

-- Holds one row for each slot whose connector has been configured to park events in outbox_held.
--
-- - relay_session identifies the relay's current session, which is one connection to the slot. Only that session may add
--   held events.
-- - is_served is true if the slot's current connector sends ("releases") the held events. If it is false, those events stay
--   in outbox_held. The current connector is the one that wrote the latest heartbeat.
-- - last_place is the last sequence number that was assigned for outbox_held.place.
-- - operator_changes is incremented when an operator retries or discards events, or corrects them with
--   outbox_correct_pending. The relay then reads its held events again.
-- - sorted_places maps the name of each outbox to the last place that outbox_cdc_sort_held has checked.
CREATE TABLE outbox_held_slots (
  slot_name text PRIMARY KEY,
  relay_session uuid NOT NULL,
  is_served boolean NOT NULL DEFAULT true,
  last_place bigint NOT NULL DEFAULT 0,
  operator_changes bigint NOT NULL DEFAULT 0,
  sorted_places jsonb NOT NULL DEFAULT '{}'
);

COMMENT ON TABLE outbox_held_slots IS 'Private: the slots whose connectors have used on.violation=park.';
COMMENT ON COLUMN outbox_held_slots.is_served IS
  'Whether the connector that wrote the latest heartbeat releases held events.';

-- Lists the events that an operator has discarded or corrected, so that the relay does not publish their originals. The
-- slot can deliver ("repeat") an original, and the relay omits it if it matches an entry in this table. For a corrected
-- event, the relay sends the corrected version in outbox_held instead.
--
-- There are two kinds of entry:
-- - The entry for an event that came through the slot matches only the change with the same event ID and LSN. An operator
--   can still have the event sent later, with the command outboxctl replay. The event then has another LSN, so it does not
--   match the entry, and is published.
-- - The entry for an event that the relay has read from the outbox table names that outbox in table_of. The relay
--   does not know the LSN of such an event. The slot may still deliver the insert of that row, at some LSN below the event's
--   outbox_held.stored_lsn. The entry's column lsn therefore holds stored_lsn, and the entry matches every change of that
--   outbox with the same event ID and a lower LSN.
CREATE TABLE outbox_held_discards (
  slot_name text NOT NULL,
  lsn pg_lsn NOT NULL,
  event_id uuid NOT NULL,
  table_of regclass,
  PRIMARY KEY (slot_name, lsn, event_id)
);

CREATE INDEX outbox_held_discards_event ON outbox_held_discards (event_id);

COMMENT ON COLUMN outbox_held_discards.table_of IS
  'The outbox, if the event came from the table. Then lsn is its stored_lsn, and the row covers every earlier change of that outbox with this ID.';

COMMENT ON TABLE outbox_held_discards IS
  'Private: the events that an operator has discarded or replaced with a held event, and that a slot can still repeat. A replay of the same ID has another LSN.';

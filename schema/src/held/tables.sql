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

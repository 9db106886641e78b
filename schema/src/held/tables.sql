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

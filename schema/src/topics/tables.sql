-- Holds the list of topics that each relay has declared in its setting explicit.topics. These are the topics that a writer
-- may name for an event, instead of the topic that the aggregate type selects. outbox_note_topics writes the rows, and
-- outbox_topic_condition derives the accepted topics from them.
--
-- relay_name is the slot name of a CDC relay, 'polling relay' for every polling relay, or 'no relay' for a list from
-- outbox_allow_topics. declared_at is the time at which the list was recorded or last renewed.
CREATE TABLE outbox_relay_topics (
  outbox_table regclass NOT NULL,
  relay_name text NOT NULL,
  topics text[] NOT NULL,
  declared_at timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp()
);

-- The whole row is the replica identity. The table has no primary key that could serve as one, because a long list of
-- topics would not fit into an index entry.
ALTER TABLE outbox_relay_topics REPLICA IDENTITY FULL;

COMMENT ON TABLE outbox_relay_topics IS 'Private: the explicit.topics that each relay has declared.';

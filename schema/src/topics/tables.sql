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

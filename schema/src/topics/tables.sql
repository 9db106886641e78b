CREATE TABLE outbox_relay_topics (
  outbox_table regclass NOT NULL,
  relay_name text NOT NULL,
  topics text[] NOT NULL,
  declared_at timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp()
);

-- The whole row is the replica identity, because a long list of topics would not fit into a key.
ALTER TABLE outbox_relay_topics REPLICA IDENTITY FULL;

COMMENT ON TABLE outbox_relay_topics IS 'Private: the explicit.topics that each relay has declared.';

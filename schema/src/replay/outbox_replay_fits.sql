-- Returns whether an event is small enough to be replayed. The limit is below that of the constraint
-- outbox_key_and_headers_size, to leave room for the headers that a replay adds.
CREATE FUNCTION outbox_replay_fits(aggregate_id text, event_type text, headers jsonb) RETURNS boolean
LANGUAGE sql STABLE
RETURN pg_catalog.octet_length(aggregate_id) + pg_catalog.octet_length(event_type) + pg_catalog.octet_length(headers::text) <= 64000;

COMMENT ON FUNCTION outbox_replay_fits(text, text, jsonb) IS
  'Private: whether an event has room for the replay headers.';

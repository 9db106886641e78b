-- Returns whether an event is small enough for a replay, which publishes the event again with additional headers such as
-- outboxReplayId. The outbox table's constraint outbox_key_and_headers_size limits the total size of the aggregate ID, the
-- event type and the headers. This function applies a lower limit to that size, to leave room for the additional headers.
-- outbox_replay_events calls this function.
CREATE FUNCTION outbox_replay_fits(aggregate_id text, event_type text, headers jsonb) RETURNS boolean
LANGUAGE sql STABLE
RETURN pg_catalog.octet_length(aggregate_id) + pg_catalog.octet_length(event_type) + pg_catalog.octet_length(headers::text) <= 64000;

COMMENT ON FUNCTION outbox_replay_fits(text, text, jsonb) IS
  'Private: whether an event has room for the replay headers.';

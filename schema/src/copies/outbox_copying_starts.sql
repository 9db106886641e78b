-- Returns the time from which writers store safety copies, unless Kafka acknowledges further records. PostgreSQL resolves
-- the names in a RETURN body when the function is created. The function therefore needs no SET clause for search_path, and
-- without such a clause PostgreSQL can inline it.
CREATE FUNCTION outbox_copying_starts(state outbox_copying, copy_after interval) RETURNS timestamptz
LANGUAGE sql STABLE
RETURN CASE WHEN state.healthy_age IS NOT NULL THEN least(
  coalesce(state.acknowledged_at, state.enabled_at) + coalesce(copy_after, greatest(interval '30 seconds', state.healthy_age)),
  CASE WHEN (state.acknowledged_at > state.forced_at) IS NOT TRUE THEN state.forced_at END) END;

COMMENT ON FUNCTION outbox_copying_starts(outbox_copying, interval) IS
  'Private: the time from which writers store safety copies, unless Kafka acknowledges more. NULL if they store none.';

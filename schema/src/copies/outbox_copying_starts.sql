-- Its body is resolved when it is created, so it needs no SET clause, and PostgreSQL can inline it.
CREATE FUNCTION outbox_copying_starts(state outbox_copying, copy_after interval) RETURNS timestamptz
LANGUAGE sql STABLE
RETURN CASE WHEN state.healthy_age IS NOT NULL THEN least(
  coalesce(state.acknowledged_at, state.enabled_at) + coalesce(copy_after, greatest(interval '30 seconds', state.healthy_age)),
  CASE WHEN (state.acknowledged_at > state.forced_at) IS NOT TRUE THEN state.forced_at END) END;

COMMENT ON FUNCTION outbox_copying_starts(outbox_copying, interval) IS
  'Private: the time from which writers store safety copies, unless Kafka acknowledges more. NULL if they store none.';

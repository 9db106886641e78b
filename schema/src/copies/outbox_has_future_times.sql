-- Compares a slot's stored times with the clock. It allows forced_at one more second, because outboxctl spill sets it
-- that far ahead. Its body is resolved when it is created, so it needs no SET clause, and PostgreSQL can inline it.
CREATE FUNCTION outbox_has_future_times(state outbox_copying) RETURNS boolean
LANGUAGE sql VOLATILE
RETURN coalesce(
  greatest(state.enabled_at, state.acknowledged_at, state.spilled_at, state.forced_at - interval '1 second') > pg_catalog.clock_timestamp(), false);

COMMENT ON FUNCTION outbox_has_future_times(outbox_copying) IS
  'Private: whether the server''s clock has been set back since these times were stored. They then prove nothing.';

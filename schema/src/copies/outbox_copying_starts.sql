-- Returns the time from which writers store safety copies, unless Kafka acknowledges further records before then. A safety
-- copy lets an event be restored if the slot is lost. outbox_is_copying_due and outbox_record_gap call this function.
--
-- "state" is the slot's row of outbox_copying. The function reads these columns of the row:
-- - acknowledged_at is the time up to which Kafka has acknowledged every record.
-- - healthy_age is how old acknowledged_at can get while the connector is healthy. Only a connector that deletes the copies
--   of delivered events sets this column. If it is NULL, writers store no copies, and the result is NULL.
-- - enabled_at is the time at which healthy_age or the delay for copying last changed.
-- - forced_at is a time from which outboxctl spill has told writers to store copies. It applies until acknowledged_at is
--   later than forced_at.
--
-- "copy_after" is the delay that outbox_set_copy_after has set, or NULL for the default. The default is 30 seconds, or
-- healthy_age if that is longer. The result is acknowledged_at plus the delay. Before the first acknowledgment, it is
-- enabled_at plus the delay. If forced_at applies and is earlier, the result is forced_at instead.
--
-- PostgreSQL resolves the names in a RETURN body when the function is created. The function therefore needs no SET clause
-- for search_path, and without such a clause PostgreSQL can inline it.
CREATE FUNCTION outbox_copying_starts(state outbox_copying, copy_after interval) RETURNS timestamptz
LANGUAGE sql STABLE
RETURN CASE WHEN state.healthy_age IS NOT NULL THEN least(
  coalesce(state.acknowledged_at, state.enabled_at) + coalesce(copy_after, greatest(interval '30 seconds', state.healthy_age)),
  CASE WHEN (state.acknowledged_at > state.forced_at) IS NOT TRUE THEN state.forced_at END) END;

COMMENT ON FUNCTION outbox_copying_starts(outbox_copying, interval) IS
  'Private: the time from which writers store safety copies, unless Kafka acknowledges more. NULL if they store none.';

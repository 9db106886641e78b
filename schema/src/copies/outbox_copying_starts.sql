-- Returns the time from which writers store safety copies, unless Kafka acknowledges further records before then.
-- outbox_is_copying_due and outbox_record_gap call it. "state" is the slot's row of outbox_copying. "copy_after" is the
-- delay that outbox_set_copy_after has set, or NULL for the default. The default is 30 seconds, or healthy_age if that is
-- longer. healthy_age is how old the last acknowledged time can get while the connector is healthy.
--
-- The result is the last acknowledged time plus the delay. Before the first acknowledgment, the delay counts from
-- enabled_at, the time at which the rule for copying last changed. outboxctl spill can force an earlier start by setting
-- forced_at. If healthy_age is NULL, no connector deletes copies, so writers store none and the result is NULL.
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

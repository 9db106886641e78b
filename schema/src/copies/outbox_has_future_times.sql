-- Returns whether any time in a slot's row of outbox_copying lies in the future, which means that the server's clock has
-- been set back. Callers such as outbox_is_copying_due then cannot use those times to tell how far the relay has got.
--
-- The row determines when writers store safety copies. A safety copy is a copy of an event in the table outbox_copies, from
-- which the event can be restored if the slot is lost.
--
-- The command outboxctl spill can force writers to store these copies, and the column forced_at holds the time at which
-- they must start. The command deliberately sets forced_at to one second in the future. This function therefore allows
-- forced_at to be up to one second ahead of the clock.
--
-- PostgreSQL resolves the names in a RETURN body when the function is created. The function therefore needs no SET clause
-- for search_path, and without such a clause PostgreSQL can inline the function.
CREATE FUNCTION outbox_has_future_times(state outbox_copying) RETURNS boolean
LANGUAGE sql VOLATILE
RETURN coalesce(
  greatest(state.enabled_at, state.acknowledged_at, state.spilled_at, state.forced_at - interval '1 second') > pg_catalog.clock_timestamp(), false);

COMMENT ON FUNCTION outbox_has_future_times(outbox_copying) IS
  'Private: whether the server''s clock has been set back since these times were stored. They then prove nothing.';

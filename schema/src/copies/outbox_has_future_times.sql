-- Compares a slot's stored times with the clock. It allows forced_at one more second, because outboxctl spill sets it
-- that far ahead.
CREATE FUNCTION outbox_has_future_times(state outbox_copying) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(
    greatest(state.enabled_at, state.acknowledged_at, state.spilled_at, state.forced_at - interval '1 second') > clock_timestamp(), false);
END
$function$;

COMMENT ON FUNCTION outbox_has_future_times(outbox_copying) IS
  'Private: whether the server''s clock has been set back since these times were stored. They then prove nothing.';

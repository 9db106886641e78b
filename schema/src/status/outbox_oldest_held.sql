-- Returns the oldest of an outbox's events in outbox_held that have the state "of_state". It returns no row if there is no
-- such event. The view outbox_status uses the result to report how long events have waited, and why.
--
-- outbox_held lists events that still have to be sent to Kafka. For example, an event has the state "parked" if the relay
-- cannot send it.
CREATE FUNCTION outbox_oldest_held(outbox regclass, of_state text)
RETURNS TABLE (committed_at timestamptz, event_id uuid, topic text, reason text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
  SELECT committed_at, event_id, topic, reason FROM outbox_home.outbox_held
  WHERE outbox_table = outbox AND state = of_state AND committed_at >= (SELECT outbox_home.outbox_first_held(outbox))
  ORDER BY committed_at LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_oldest_held(regclass, text) IS 'Private: part of outbox_status.';

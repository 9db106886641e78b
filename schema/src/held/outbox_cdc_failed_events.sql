-- Lists the parked events of a slot that have "failed a task": Kafka, an SMT or a converter raised an error for the event,
-- and that error caused the Kafka Connect task to fail. The column outbox_held.is_refused marks these events. The CDC relay
-- calls this function to schedule automatic retries for some of them.
--
-- In the result, place is the event's sequence number in outbox_held, and aggregate_hash identifies its aggregate. attempts
-- counts the event's failures since an operator last retried it.
CREATE FUNCTION outbox_cdc_failed_events(slot text) RETURNS TABLE (place bigint, aggregate_hash bigint, reason text, attempts integer)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
  SELECT held.place, held.aggregate_hash, coalesce(held.reason, ''), held.attempts
  FROM (SELECT * FROM outbox_home.outbox_held WHERE slot_name = slot AND is_refused AND state = 'parked' OFFSET 0) AS held
  WHERE held.outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_registry)
  ORDER BY held.place
$function$;

COMMENT ON FUNCTION outbox_cdc_failed_events(text) IS
  'Private: the events of a slot that were parked after they had failed a task. The relay retries some of them by itself.';

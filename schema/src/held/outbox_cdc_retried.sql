-- Finds the events in outbox_held that have caused the Kafka Connect task to fail (is_refused), and that an operator has
-- since released for a retry. An event's "place" is its sequence number in outbox_held. The function returns the places of
-- those events that lie between first_place and last_place, inclusive.
--
-- The CDC relay calls this function before it sends held events, because an SMT could drop a retried event by mistake:
-- 1. When the event caused the failure, the task may have diagnosed it in a trial run, which passes the event through a
--    second instance of each SMT.
-- 2. An SMT that removes duplicates may have stored the event's ID during that trial run.
-- 3. When the relay sends the event again, that SMT finds the ID and drops the event.
--
-- If an SMT drops one of the returned events, the relay therefore parks that event, so that it is not lost.
CREATE FUNCTION outbox_cdc_retried(slot text, first_place bigint, last_place bigint) RETURNS SETOF bigint
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT place FROM outbox_home.outbox_held
  WHERE slot_name = slot AND place BETWEEN first_place AND last_place AND is_refused AND state <> 'parked'
$function$;

COMMENT ON FUNCTION outbox_cdc_retried(text, bigint, bigint) IS
  'Private: the places of the held events that have failed a task, and that an operator has released since.';

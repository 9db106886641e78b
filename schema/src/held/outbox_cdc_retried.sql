-- Finds the retried events in outbox_held, the table in which the CDC relay holds the events that it cannot send yet. A
-- retried event has caused the Kafka Connect task to fail (is_refused), and an operator has since released it to be sent
-- again. An event's "place" is its sequence number in outbox_held. The function searches from first_place to last_place,
-- inclusive, and returns the places of the retried events.
--
-- The CDC relay needs to know these events, because an SMT could drop one of them by mistake:
-- 1. The event causes the task to fail. To diagnose the failure, the task may make a trial run, which passes the event
--    through a second instance of each SMT.
-- 2. During that trial run, an SMT that removes duplicates stores the event's ID.
-- 3. When the relay sends the event again, that SMT finds the ID and drops the event.
--
-- The relay therefore calls this function before it sends held events. If an SMT then drops a retried event, the relay
-- parks that event, so that it is not lost. A parked event stays in outbox_held until an operator releases or discards it.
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

-- Finds the events in outbox_held that have caused the Kafka Connect task to fail (is_refused), and that an operator has
-- since released for a retry. It returns their places, which are their sequence numbers, within the given inclusive range.
--
-- The CDC relay calls it before it sends held events. An earlier task may have tested such an event on a copy of the SMTs,
-- so an SMT could drop the event as a duplicate. The relay must then park the event, so that it is not lost.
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

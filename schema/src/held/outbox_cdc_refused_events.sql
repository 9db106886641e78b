-- Lists the events of a slot that are parked because Kafka, an SMT or a converter has failed the task at them. The CDC relay
-- retries some of them by itself. "attempts" counts the failures since an operator last retried the event, and is_first says
-- whether its aggregate has no earlier held event.
CREATE FUNCTION outbox_cdc_refused_events(slot text)
RETURNS TABLE (outbox oid, row_position bigint, event_id uuid, aggregate_hash bigint, reason text, attempts integer, is_first boolean)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_sort = off SET jit = off
AS $function$
  SELECT held.outbox_table::oid, held.row_position, held.event_id, held.aggregate_hash, coalesce(held.reason, ''), held.attempts, held.event_id = (
    SELECT oldest.event_id FROM outbox_home.outbox_held AS oldest
    WHERE oldest.aggregate_hash BETWEEN held.aggregate_hash AND held.aggregate_hash AND oldest.slot_name || '' = slot
    ORDER BY oldest.aggregate_hash, oldest.slot_name, oldest.outbox_table, oldest.row_position LIMIT 1) -- as in outbox_cdc_held_among
  FROM outbox_home.outbox_held AS held WHERE slot_name = slot AND is_refused AND state = 'parked'
$function$;

COMMENT ON FUNCTION outbox_cdc_refused_events(text) IS 'Private: the events of a slot that were parked after they had failed a task.';

-- Replaces columns of a parked event with the values in the JSON object "corrections". A parked event is one that the relay
-- cannot send, and that waits for an operator. Operators call this function, directly or through outboxctl. The event stays
-- parked until outbox_release is called.
--
-- The event keeps its position, so the later events of its original aggregate stay behind it.
CREATE FUNCTION outbox_correct(event_id uuid, corrections jsonb, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_need_parked_table('outbox_correct'::text, outbox);
  is_parked boolean;
BEGIN
  IF (jsonb_typeof(corrections) = 'object' AND corrections - '{aggregate_type, aggregate_id, event_type, payload, headers}'::text[] = '{}') IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_correct: expected an object with some of aggregate_type, aggregate_id, event_type, payload and headers.',
      HINT = 'For example ''{"event_type": "OrderPlaced", "payload": {"total": 12}}''.';
  END IF;
  PERFORM FROM outbox_home.outbox_held AS held WHERE held.outbox_table = outbox AND held.event_id = event_id AND held.state <> 'queued' FOR UPDATE;
  is_parked := FOUND;
  IF NOT is_parked AND parked IS NOT NULL THEN
    EXECUTE format('SELECT true FROM %s WHERE event_id = $1 AND state = ''parked'' FOR UPDATE', parked) INTO is_parked USING event_id;
  END IF;
  IF is_parked IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_correct: %s is not a parked event of %s.', event_id, outbox),
      HINT = 'outboxctl parked list shows the IDs.';
  END IF;
  EXECUTE format(
    $sql$UPDATE %s SET
      aggregate_type = coalesce($2 ->> 'aggregate_type', aggregate_type), aggregate_id = coalesce($2 ->> 'aggregate_id', aggregate_id),
      event_type = coalesce($2 ->> 'event_type', event_type), payload = coalesce($2 -> 'payload', payload), headers = coalesce($2 -> 'headers', headers)
    WHERE id = $1 AND published_at IS NULL$sql$, outbox)
  USING event_id, corrections;
END
$function$;

COMMENT ON FUNCTION outbox_correct(uuid, jsonb, regclass) IS
  'Replaces columns of a parked event with the members of a JSON object. The event stays parked until outbox_release. It needs the owner role.';

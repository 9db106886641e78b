-- Replaces columns of a parked event with the values in the JSON object "corrections". A parked event is one that the relay
-- cannot send, and that waits for an operator. Operators call this function, directly or through outboxctl. The event stays
-- parked until outbox_release is called.
--
-- If the CDC relay has parked the event, the function changes the event in outbox_held. The column "place" orders the
-- events in that table. The event keeps its place, so the later events of its aggregate stay behind it. The slot can repeat
-- the original, uncorrected event, for example after a restart of the relay. The function therefore adds an entry to
-- outbox_held_discards, which makes the relay skip the original.
--
-- If the polling relay has parked the event, the event is not in outbox_held. It stays in the outbox table, and the table
-- <outbox>_parked lists it as parked.
--
-- With either relay, the function changes the event's row in the outbox table, if that row exists and is unpublished.
CREATE FUNCTION outbox_correct(event_id uuid, corrections jsonb, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_need_parked_table('outbox_correct'::text, outbox);
  texts jsonb;
  is_parked boolean;
BEGIN
  IF (jsonb_typeof(corrections) = 'object' AND corrections - '{aggregate_type, aggregate_id, event_type, payload, headers}'::text[] = '{}') IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_correct: expected an object with some of aggregate_type, aggregate_id, event_type, payload and headers.',
      HINT = 'For example ''{"event_type": "OrderPlaced", "payload": {"total": 12}}''.';
  END IF;
  SELECT jsonb_object_agg(key, CASE WHEN key IN ('payload', 'headers') THEN value::text ELSE value #>> '{}' END) INTO texts FROM jsonb_each(corrections);

  -- The event keeps its place, and its aggregate's later events stay behind it. It replaces the original, which the slot
  -- can repeat.
  WITH corrected AS (
    UPDATE outbox_home.outbox_held AS held
    SET column_texts = ARRAY(
      SELECT coalesce(texts ->> name, value) FROM unnest(column_names, column_texts) WITH ORDINALITY AS stored (name, value, number) ORDER BY number)
    WHERE held.outbox_table = outbox AND held.event_id = event_id AND held.state <> 'queued' AND 'payload' = ANY (column_names)
    RETURNING held.slot_name, held.lsn, held.stored_lsn),
  remembered AS (
    INSERT INTO outbox_home.outbox_held_discards
    SELECT slot_name, coalesce(lsn, stored_lsn), event_id, CASE WHEN lsn IS NULL THEN outbox END FROM corrected
    WHERE coalesce(lsn, stored_lsn) IS NOT NULL ON CONFLICT DO NOTHING)
  SELECT EXISTS (SELECT FROM corrected) INTO is_parked;
  IF NOT is_parked AND parked IS NOT NULL THEN
    EXECUTE format('SELECT true FROM %s WHERE event_id = $1 AND state = ''parked'' FOR UPDATE', parked) INTO is_parked USING event_id;
  END IF;
  IF is_parked IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_correct: %s is not a parked event of %s.', event_id, outbox),
      HINT = 'outboxctl parked list shows the IDs. A message that holds no event can only be discarded.';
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

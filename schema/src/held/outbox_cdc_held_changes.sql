CREATE FUNCTION outbox_cdc_held_changes(slot text, known bigint, OUT changes bigint, OUT missing_topics text[], OUT parked_topics text[])
RETURNS SETOF record
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT operator_changes,
         ARRAY(SELECT DISTINCT topic FROM outbox_home.outbox_held WHERE slot_name = slot AND state = 'topic_missing'),
         ARRAY(SELECT DISTINCT topic FROM outbox_home.outbox_held WHERE slot_name = slot AND state = 'parked' AND holds_topic)
  FROM outbox_home.outbox_held_slots WHERE slot_name = slot AND operator_changes <> known
$function$;

COMMENT ON FUNCTION outbox_cdc_held_changes(text, bigint) IS
  'Private: the topics that wait, unless no operator has retried or discarded an event since `known`.';

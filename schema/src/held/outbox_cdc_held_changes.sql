-- Reports whether an operator has acted on a held event of the slot since the CDC relay last called this function. A held
-- event is one that the relay cannot send yet, and has listed in outbox_held. The actions that count are a retry, a
-- discard, and a correction with outbox_correct_pending.
--
-- Each such action of an operator increments the counter outbox_held_slots.operator_changes, and "known" is the value that
-- the relay saw last. If the counter still has that value, the function returns no row.
--
-- If the counter has changed, the function returns its new value as "changes", and two lists of topics whose events have to
-- wait. missing_topics are the topics that do not exist. parked_topics are the topics that are blocked by a parked event.
--
-- An event is parked if the relay has failed to send it, for example because it is too large. A parked event normally
-- blocks only its own aggregate, but it blocks its whole topic if its column holds_topic is true. That column is set after
-- a repeated failure. Suppose that event A makes the Connect task fail, and is parked. Within ten minutes, while A is still
-- parked, event B of the same topic also makes the task fail. holds_topic is then set for B.
CREATE FUNCTION outbox_cdc_held_changes(slot text, known bigint, OUT changes bigint, OUT missing_topics text[], OUT parked_topics text[])
RETURNS SETOF record
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT operator_changes,
         ARRAY(SELECT DISTINCT topic FROM outbox_home.outbox_held WHERE slot_name = slot AND state = 'topic_missing'),
         ARRAY(SELECT DISTINCT topic FROM outbox_home.outbox_held WHERE slot_name = slot AND state = 'parked' AND holds_topic)
  FROM outbox_home.outbox_held_slots WHERE slot_name = slot AND operator_changes <> known
$function$;

COMMENT ON FUNCTION outbox_cdc_held_changes(text, bigint) IS
  'Private: the topics that wait, unless no operator has retried or discarded an event since `known`.';

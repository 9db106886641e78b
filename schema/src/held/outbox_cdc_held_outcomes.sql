-- Records what happened when the CDC relay tried to send events from outbox_held. That table has the events that the relay
-- could not send when they arrived. An event in it is "parked" if the event itself cannot be sent, for example because it
-- is too large.
--
-- The four arrays have one element for each event. An event is identified by its place, which is its sequence number in
-- outbox_held. The outcome is one of these:
--
-- - 'delivered': Kafka has acknowledged the event. The function deletes the event from outbox_held, and settles its row.
-- - 'refused': the event has caused the Kafka Connect task to fail. The function parks the event and sets is_refused.
-- - Any other outcome, such as 'parked': the event has to stay in outbox_held. The function stores the outcome as the
--   event's new state.
--
-- A parked event normally blocks only its own aggregate. If its column holds_topic is true, it blocks its whole topic. For
-- the outcome 'refused', the function chooses the value of holds_topic as follows:
--
-- - If the event was already parked, the failed attempt was an automatic retry by the relay. holds_topic keeps its value.
-- - If the event was not parked yet, holds_topic becomes true only if another parked event of the same topic was refused
--   within the last ten minutes.
CREATE FUNCTION outbox_cdc_held_outcomes(slot text, places bigint[], outcomes text[], topics text[], reasons text[]) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  sent record;
BEGIN
  UPDATE outbox_home.outbox_held AS held
  SET state = CASE outcome WHEN 'refused' THEN 'parked' ELSE outcome END, topic = given.topic, reason = given.reason,
      attempts = attempts + (outcome IN ('parked', 'refused'))::integer, last_at = now(),
      is_refused = CASE outcome WHEN 'refused' THEN true WHEN 'parked' THEN false ELSE is_refused END,
      first_at = CASE WHEN attempts = 0 THEN now() ELSE first_at END,
      holds_topic = CASE WHEN outcome <> 'refused' THEN false
        WHEN held.state = 'parked' THEN held.holds_topic -- an automatic retry has failed
        ELSE EXISTS (
        SELECT FROM outbox_home.outbox_held AS other
        WHERE other.slot_name = slot AND other.state = 'parked' AND other.is_refused AND other.topic = given.topic
          AND other.last_at > now() - interval '10 minutes') END
  FROM unnest(places, outcomes, topics, reasons) AS given (place, outcome, topic, reason)
  WHERE outcome <> 'delivered' AND (held.slot_name, held.place) = (slot, given.place);

  FOR sent IN
    WITH deleted AS (
      DELETE FROM outbox_home.outbox_held
      WHERE slot_name = slot AND place = ANY (ARRAY(SELECT place FROM unnest(places, outcomes) AS given (place, outcome) WHERE outcome = 'delivered'))
      RETURNING outbox_table, row_position, event_id)
    SELECT outbox_table, array_agg(row_position) AS positions, array_agg(event_id) AS ids FROM deleted GROUP BY outbox_table
  LOOP
    PERFORM outbox_home.outbox_settle_held(slot, sent.outbox_table, sent.positions, sent.ids);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_held_outcomes(text, bigint[], text[], text[], text[]) IS
  'Private: deletes the held events that Kafka has acknowledged and settles their rows, and records why others stay.';

-- Records what has happened to held events. The arrays have one element for each event, and its outcome is one of these:
--
-- - 'delivered': Kafka has acknowledged the event. It leaves the list, and its row is settled.
-- - 'refused': the event has caused the Kafka Connect task to fail. It is parked, and gets is_refused.
-- - Any other outcome, such as 'parked', is the event's new state.
--
-- A refused event blocks its whole topic if another parked event of that topic was refused within the last ten minutes. If it
-- was parked already, an automatic retry has failed, and holds_topic keeps its value.
CREATE FUNCTION outbox_cdc_held_results(slot text, outbox regclass, positions bigint[], ids uuid[], outcomes text[], topics text[], reasons text[])
RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS served WHERE served.outbox = outbox_cdc_held_results.outbox) THEN
    RETURN;
  END IF;
  UPDATE outbox_home.outbox_held AS held
  SET state = CASE outcome WHEN 'refused' THEN 'parked' ELSE outcome END, topic = given.topic, reason = given.reason,
      attempts = attempts + (outcome IN ('parked', 'refused'))::integer, last_at = now(),
      is_refused = CASE outcome WHEN 'refused' THEN true WHEN 'parked' THEN false ELSE is_refused END,
      first_at = CASE WHEN attempts = 0 THEN now() ELSE first_at END,
      holds_topic = CASE WHEN outcome <> 'refused' THEN false
        WHEN held.state = 'parked' THEN held.holds_topic
        ELSE EXISTS (
          SELECT FROM outbox_home.outbox_held AS other
          WHERE other.slot_name = slot AND other.state = 'parked' AND other.is_refused AND other.topic = given.topic
            AND other.last_at > now() - interval '10 minutes') END
  FROM unnest(positions, ids, outcomes, topics, reasons) AS given (position, id, outcome, topic, reason)
  WHERE outcome <> 'delivered' AND held.event_id = given.id AND (held.outbox_table = outbox AND held.row_position = given.position) IS TRUE;
  PERFORM outbox_home.outbox_settle_listed(outbox, array_agg(position), array_agg(id))
  FROM unnest(positions, ids, outcomes) AS given (position, id, outcome) WHERE outcome = 'delivered';
END
$function$;

COMMENT ON FUNCTION outbox_cdc_held_results(text, regclass, bigint[], uuid[], text[], text[], text[]) IS
  'Private: settles the held events that Kafka has acknowledged, and records why others stay.';

-- Records which kind of relay publishes an outbox's events, and regenerates the write functions. A relay calls this
-- function when it registers, and an operator calls it to finish a switch between CDC and polling.
--
-- "relay" is one of these values:
-- - cdc: the connector OutboxCdcSource reads the outbox.
-- - polling: a polling relay reads the outbox.
-- - switching: relays of both kinds have registered. Whichever of them runs delivers the events. Only an operator ends
--   this state, by calling this function with another value.
-- - unknown: no relay has registered.
--
-- The function refuses to hand the outbox to the polling relay while outbox_held has events of that outbox, because only
-- OutboxCdcSource sends those events.
--
-- The function also forgets the heartbeats of each slot that OutboxCdcSource has left, because they would make the slot look
-- stalled.
CREATE FUNCTION outbox_set_relay(relay text, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  previous text;
  abandoned text[];
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_set_relay'::text, 1, outbox);
  IF relay IN ('cdc', 'polling', 'switching', 'unknown') IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_set_relay: expected cdc, polling, switching or unknown, found %L.', relay),
      HINT = 'cdc is OutboxCdcSource.';
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  previous := (outbox_home.outbox_entry(outbox)).relay;
  IF previous <> 'polling' AND relay = 'polling' AND EXISTS (SELECT FROM outbox_home.outbox_held AS held WHERE held.outbox_table = outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('%s has held events, which the polling relay would never send. Its relay was not changed.', outbox),
      HINT = 'Let OutboxCdcSource deliver them, and retry or discard parked ones.';
  END IF;
  UPDATE outbox_home.outbox_registry AS entry
  SET relay = relay,
      relay_since = CASE WHEN entry.relay = relay THEN entry.relay_since ELSE now() END,
      binary_payloads = entry.binary_payloads AND relay <> 'unknown'
  WHERE entry.outbox_table = outbox;
  PERFORM outbox_home.outbox_regenerate(outbox);
  abandoned := ARRAY(
    SELECT shard.slot_name FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_slots AS known USING (slot_name)
    GROUP BY shard.slot_name
    HAVING bool_or(shard.outbox_table = outbox) AND bool_and(shard.relay IN ('polling', 'unknown')));
  UPDATE outbox_home.outbox_slots SET relay_publication = NULL, relay_cluster = NULL WHERE slot_name = ANY (abandoned);
  DELETE FROM outbox_home.outbox_heartbeat WHERE slot_name = ANY (abandoned);
END
$function$;

COMMENT ON FUNCTION outbox_set_relay(text, regclass) IS
  'Declares the relay of an outbox and regenerates its write functions. With `polling`, every row stays and is marked as published. The connectors of this project register themselves, but only this call ends `switching`.';

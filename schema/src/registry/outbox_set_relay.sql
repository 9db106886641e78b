-- Records which kind of relay publishes an outbox's events, and regenerates the write functions so that they store events
-- in a form that this relay can read. A relay calls this function when it registers, and an operator calls it to switch
-- between CDC and polling.
--
-- "relay" is one of these values:
-- - cdc: the connector OutboxCdcSource reads the outbox.
-- - polling: a polling relay reads the outbox.
-- - switching: the outbox is moving from one kind of relay to the other. The registration of a relay never ends this state.
--   Only an operator ends it, by calling this function with another value.
-- - unknown: no relay has registered, or Debezium's PostgresConnector reads the outbox.
--
-- "messages" is true if the relay reads logical decoding messages. NULL keeps the current setting if the kind of relay
-- stays the same, and means false if the kind changes.
--
-- The function takes three steps:
--
-- 1. It refuses to hand the outbox to the polling relay while outbox_held has events of that outbox, because only
--    OutboxCdcSource sends those events.
-- 2. It updates the registry, and regenerates the write functions. Suppose that the old write functions wrote logical
--    decoding messages, and the new ones do not. Open transactions can still commit messages that the old functions wrote.
--    This function therefore stores a deadline in the registry's column messages_until, which lets the relay accept
--    messages for up to one more day.
-- 3. It cleans up each of this outbox's slots that OutboxCdcSource has left. The connector counts as having left a slot if
--    every outbox of the slot has the relay "polling" or "unknown". For such a slot, the function makes writers stop
--    storing safety copies, which preserve events in case the slot is lost. The function also deletes the connector's
--    records of the slot, which are its heartbeats and its values in outbox_slots. Old heartbeats would make the slot look
--    stalled. The values in outbox_slots include the connector's last confirmed LSN. If the slot later advanced beyond that
--    LSN, it would look as if the slot had skipped WAL.
CREATE FUNCTION outbox_set_relay(relay text, messages boolean DEFAULT NULL, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  previous outbox_home.outbox_registry;
  abandoned text[];
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_set_relay'::text, 1, outbox);
  IF relay IN ('cdc', 'polling', 'switching', 'unknown') IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_set_relay: expected cdc, polling, switching or unknown, found %L.', relay),
      HINT = 'cdc is OutboxCdcSource. For Debezium''s own connector class, use unknown.';
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  previous := outbox_home.outbox_entry(outbox);
  IF previous.relay <> 'polling' AND (relay = 'polling' OR relay = 'switching' AND previous.relay = 'cdc' AND previous.retired_after IS NOT NULL)
     AND EXISTS (SELECT FROM outbox_home.outbox_held AS held WHERE held.outbox_table = outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('%s has held or spilled events, which the polling relay would never send. Its relay was not changed.', outbox),
      HINT = 'Let OutboxCdcSource deliver them, and retry or discard parked ones. If its slot is retired, run outboxctl recover first.';
  END IF;
  UPDATE outbox_home.outbox_registry AS entry
  SET relay = relay,
      relay_since = CASE WHEN entry.relay = relay THEN entry.relay_since ELSE now() END,
      publication_entry = CASE WHEN relay IN ('cdc', 'switching') THEN entry.publication_entry END,
      binary_payloads = entry.binary_payloads AND relay <> 'unknown',
      -- Open transactions can still commit messages after the function has changed.
      messages_until = CASE
        WHEN messages THEN 'infinity'
        WHEN messages IS NULL AND entry.relay = relay THEN entry.messages_until
        ELSE least(entry.messages_until, now() + interval '1 day') END
  WHERE entry.outbox_table = outbox;
  PERFORM outbox_home.outbox_regenerate(outbox);

  -- Once OutboxCdcSource has left a slot, its records would make the slot look skipped or stalled.
  abandoned := ARRAY(
    SELECT shard.slot_name FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_slots AS known USING (slot_name)
    WHERE known.relay_cluster IS NOT NULL OR known.relay_lsn IS NOT NULL
    GROUP BY shard.slot_name
    HAVING bool_or(shard.outbox_table = outbox) AND bool_and(shard.relay IN ('polling', 'unknown')));
  PERFORM outbox_home.outbox_end_copying(slot) FROM unnest(abandoned) AS slot;
  UPDATE outbox_home.outbox_slots SET relay_publication = NULL, relay_cluster = NULL, relay_lsn = NULL WHERE slot_name = ANY (abandoned);
  DELETE FROM outbox_home.outbox_heartbeat WHERE slot_name = ANY (abandoned);
END
$function$;

COMMENT ON FUNCTION outbox_set_relay(text, boolean, regclass) IS
  'Declares the relay of an outbox and regenerates its write functions. With `polling` or `switching`, every event stays in the table. `messages => true` declares that the relay reads logical decoding messages. The connectors of this project register themselves, but only this call ends `switching`.';

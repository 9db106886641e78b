-- Appends the events that the CDC relay cannot send yet to outbox_held. "events" is a JSON array with one object for each
-- event. Each event gets the next sequence number, which is called its "place". The function returns the last place that
-- was assigned before this call.
--
-- An event that has come through the slot has an LSN. An event that the relay has read from the outbox table has none.
--
-- 1. The function reserves the places. "session" identifies the relay's current connection to the slot. The relay has
--    registered that session with outbox_cdc_held_begin. The call fails if another session has since registered for the
--    slot.
-- 2. The function finds each event's outbox by the table name in the event. It uses default_outbox if that table has been
--    renamed or dropped.
-- 3. If an event is already stored, the function moves it to its new place at the end, to keep the events in the order of
--    the slot. Suppose that event A is still in flight to Kafka when the later event B is stored, and that the relay then
--    restarts. The slot sends ("repeats") A and B again. If A has to be stored this time, it gets a place after B. Moving B
--    to the end puts B behind A again. An event that was stored from the table keeps its place.
-- 4. The function inserts the events that are not stored yet, except those that an operator has discarded. The relay
--    checks outbox_held_discards itself, but an operator can discard an event between that check and this call.
CREATE FUNCTION outbox_cdc_hold(slot text, session uuid, events jsonb) RETURNS bigint
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  place_before bigint;
  -- For the events of an outbox that was renamed or dropped.
  default_outbox CONSTANT regclass := coalesce(
    (SELECT min(outbox_table) FROM outbox_home.outbox_shards WHERE slot_name = slot AND relay IN ('cdc', 'switching'))::regclass,
    (SELECT min(outbox_table) FROM outbox_home.outbox_registry)::regclass);
BEGIN
  UPDATE outbox_home.outbox_held_slots SET last_place = last_place + jsonb_array_length(events)
  WHERE slot_name = slot AND relay_session = session
  RETURNING last_place - jsonb_array_length(events) INTO place_before;
  IF NOT FOUND THEN
    RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('Another session has taken over slot "%s".', slot);
  END IF;

  WITH outboxes AS MATERIALIZED (
    SELECT outbox_table, nspname || '.' || relname AS table_name
    FROM outbox_home.outbox_registry JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace),
  given AS MATERIALIZED (
    SELECT event.*, named.outbox, place_before + event.ordinality AS new_place,
           row_number() OVER (PARTITION BY event.hash ORDER BY event.ordinality) AS number_in_aggregate,
           (SELECT place FROM outbox_home.outbox_held AS held
            WHERE held.event_id = event.id AND held.slot_name || '' = slot AND (held.aggregate_hash = event.hash) IS TRUE
              AND CASE WHEN event.lsn IS NULL THEN held.outbox_table = named.outbox AND held.row_position = event.position
                       ELSE held.lsn = event.lsn AND coalesce(held.row_position = event.position, true) END LIMIT 1) AS old_place
    FROM ROWS FROM (jsonb_to_recordset(events) AS (
      id uuid, table_name text, lsn pg_lsn, micros bigint, hash bigint, topic text, state text, reason text,
      names text[], types text[], texts text[], position bigint)) WITH ORDINALITY AS event,
    LATERAL (SELECT coalesce(min(outbox_table)::regclass, default_outbox) FROM outboxes WHERE outboxes.table_name = event.table_name) AS named (outbox)),
  known AS MATERIALIZED (SELECT outbox_home.outbox_cdc_held_among(slot, ARRAY(SELECT hash FROM given WHERE number_in_aggregate = 1))),
  moved AS (
    UPDATE outbox_home.outbox_held AS held
    SET place = given.new_place, lsn = given.lsn, row_position = given.position, is_first = false,
        stored_lsn = CASE WHEN given.lsn IS NULL THEN outbox_home.outbox_wal_end() END FROM given
    WHERE given.old_place IS NOT NULL AND (held.slot_name, held.place) = (slot, given.old_place) AND held.lsn IS NOT NULL)
  INSERT INTO outbox_home.outbox_held (
    slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts,
    column_names, column_types, column_texts, bytes, stored_lsn, row_position, is_first)
  SELECT slot, new_place, outbox, id, lsn, least(now(), to_timestamp(micros / 1e6)), hash, topic, state, reason, (state = 'parked')::integer,
         names, types, texts, (SELECT coalesce(sum(octet_length(value)), 0) FROM unnest(texts) AS value),
         CASE WHEN lsn IS NULL THEN outbox_home.outbox_wal_end() END, position,
         (number_in_aggregate = 1 AND hash NOT IN (TABLE known)) IS TRUE
  FROM given
  WHERE old_place IS NULL
    -- A discard settles its row, so a pending row that the relay has read from the table is another event.
    AND NOT EXISTS (
      SELECT FROM outbox_home.outbox_held_discards AS discard
      WHERE discard.event_id = given.id AND discard.slot_name || '' = slot
        AND CASE WHEN discard.table_of IS NULL THEN given.lsn = discard.lsn ELSE discard.table_of = given.outbox AND given.lsn < discard.lsn END);
  RETURN place_before;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_hold(text, uuid, jsonb) IS
  'Private: appends events to outbox_held, and returns the place before the first.';

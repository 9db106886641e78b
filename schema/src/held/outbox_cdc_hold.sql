-- Appends the events that the CDC relay cannot send yet to outbox_held. "events" is a JSON array with one object for each
-- event. Each event gets the next sequence number, which is called its "place". The function returns the last place that
-- was assigned before this call.
--
-- An event reaches the relay in one of two ways. A "streamed" event comes through the slot, and has an LSN. A fallback row
-- is read from the outbox table, and has no LSN. The same event can arrive in both ways.
--
-- 1. The function reserves the places. "session" identifies the relay's current connection to the slot. The relay has
--    registered that session with outbox_cdc_held_begin. The call fails if another session has since registered for the
--    slot.
-- 2. The function finds each event's outbox by the table name in the event. It uses default_outbox if that table has been
--    renamed or dropped, or if the event is a logical decoding message that names no outbox.
-- 3. If an event is already stored, the function moves it to its new place at the end, to keep the events in the order of
--    the slot. Suppose that event A is still in flight to Kafka when the later event B is stored, and that the relay then
--    restarts. The slot sends ("repeats") A and B again. If A has to be stored this time, it gets a place after B. Moving B
--    to the end puts B behind A again.
-- 4. The function inserts the events that are not stored yet, except those that an operator has discarded.
--
-- Step 3 has two exceptions:
-- - A stored fallback row is never moved. The relay stores a fallback row only while no event is in flight to Kafka, and
--   does not receive that row again, so there is no order to restore.
-- - A streamed event is not moved if an earlier session has stored a fallback row of the same aggregate behind it. The
--   fallback row keeps its place, so moving the streamed event would reverse the order of the two.
--
-- For step 4, the table outbox_held_discards lists the discarded events. The relay checks that table itself, but an
-- operator can discard an event between that check and this call. The function therefore checks again, for each event whose
-- field unless_discarded is true. Relays before 0.8.0 do not set that field. They never check for discards, so they may try
-- to send a discarded event again. If that fails, they must be able to "park" the event again, which means to store it as
-- undeliverable.
--
-- An operator can also discard an event, and later ask to publish it after all, which is called a "replay". Step 4 must
-- store the replayed event, although its ID is listed as discarded. For a streamed event, the function tells the original
-- from the replay by the LSN. A fallback row has no LSN, so the function looks for the row's "flag" instead. The flag is
-- the entry in outbox_fallback that marks a row of the outbox as a fallback row. A discard deletes the flag, and a replay
-- creates a new one. For a fallback row that is listed as discarded, there are thus two cases:
-- - The row has no flag. The relay must have read the row before the operator discarded it, so the event is not stored.
-- - The row has a flag. The event has been replayed since the discard, so it is stored.
CREATE FUNCTION outbox_cdc_hold(slot text, session uuid, events jsonb) RETURNS bigint
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  place_before bigint;
  inherited bigint;
  -- For the events of an outbox that was renamed or dropped, and for messages that name none.
  default_outbox CONSTANT regclass := coalesce(
    (SELECT min(outbox_table) FROM outbox_home.outbox_shards WHERE slot_name = slot AND relay IN ('cdc', 'switching'))::regclass,
    (SELECT min(outbox_table) FROM outbox_home.outbox_registry)::regclass);
BEGIN
  UPDATE outbox_home.outbox_held_slots SET last_place = last_place + jsonb_array_length(events)
  WHERE slot_name = slot AND relay_session = session
  RETURNING last_place - jsonb_array_length(events), session_place INTO place_before, inherited;
  IF NOT FOUND THEN
    RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('Another session has taken over slot "%s".', slot);
  END IF;

  -- After a restart, the slot repeats events that are stored here, and others that were in flight before them. Moving
  -- each stored one to the end restores their order. A fallback row has no LSN, and can be the copy of a streamed event.
  -- It is stored only when nothing is in flight, and is not repeated, so it and the events before it keep their places.
  WITH outboxes AS MATERIALIZED (
    SELECT outbox_table, nspname || '.' || relname AS table_name
    FROM outbox_home.outbox_registry JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace),
  given AS MATERIALIZED (
    SELECT event.*, named.outbox, place_before + event.ordinality AS new_place,
           (SELECT place FROM outbox_home.outbox_held AS held
            WHERE held.event_id = event.id AND held.slot_name || '' = slot AND (held.aggregate_hash = event.hash) IS TRUE
              AND CASE WHEN event.lsn IS NULL THEN held.outbox_table = named.outbox ELSE held.lsn = event.lsn END
              AND coalesce(held.row_position = event.position, true) LIMIT 1) AS old_place
    FROM ROWS FROM (jsonb_to_recordset(events) AS (
      id uuid, table_name text, lsn pg_lsn, micros bigint, hash bigint, topic text, state text, reason text,
      names text[], types text[], texts text[], unless_discarded boolean, position bigint)) WITH ORDINALITY AS event,
    LATERAL (SELECT coalesce(min(outbox_table)::regclass, default_outbox) FROM outboxes WHERE outboxes.table_name = event.table_name) AS named (outbox)),
  moved AS (
    UPDATE outbox_home.outbox_held AS held
    SET place = given.new_place, lsn = given.lsn, row_position = given.position,
        stored_lsn = CASE WHEN given.lsn IS NULL THEN outbox_home.outbox_wal_end() END FROM given
    WHERE given.old_place IS NOT NULL AND (held.slot_name, held.place) = (slot, given.old_place) AND held.lsn IS NOT NULL AND NOT EXISTS (
      SELECT FROM outbox_home.outbox_held AS later
      WHERE later.lsn IS NULL AND later.row_position IS NULL AND later.aggregate_hash = held.aggregate_hash AND later.slot_name || '' = slot
        AND later.place > held.place AND later.place <= inherited OFFSET 0))
  INSERT INTO outbox_home.outbox_held (
    slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts,
    column_names, column_types, column_texts, bytes, stored_lsn, row_position)
  SELECT slot, new_place, outbox, id, lsn, least(now(), to_timestamp(micros / 1e6)), hash, topic, state, reason, (state = 'parked')::integer,
         names, types, texts, (SELECT coalesce(sum(octet_length(value)), 0) FROM unnest(texts) AS value),
         CASE WHEN lsn IS NULL THEN outbox_home.outbox_wal_end() END, position
  FROM given
  WHERE old_place IS NULL
    -- An operator can have discarded the event since the relay looked. Relays before 0.8.0 never look, and must be able to
    -- park the event again, so they do not set unless_discarded.
    AND NOT EXISTS (
      SELECT FROM outbox_home.outbox_held_discards AS discard
      WHERE given.unless_discarded AND discard.event_id = given.id AND discard.slot_name || '' = slot
        AND CASE
          WHEN discard.fallback_of IS NULL THEN given.lsn = discard.lsn
          WHEN discard.fallback_of <> given.outbox THEN false
          WHEN given.lsn IS NOT NULL THEN given.lsn < discard.lsn
          -- A discard settles its row, so a pending row that the relay has read from the table is another event.
          WHEN given.position IS NOT NULL THEN false
          -- The discard has deleted the flag of a fallback row that the relay had already read. A replay has a new flag.
          ELSE NOT EXISTS (SELECT FROM outbox_home.outbox_fallback AS flag WHERE flag.outbox_table = given.outbox AND flag.id = given.id)
        END);
  RETURN place_before;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_hold(text, uuid, jsonb) IS
  'Private: appends events to outbox_held, and returns the place before the first.';

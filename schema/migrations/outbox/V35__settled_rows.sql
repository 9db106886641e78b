-- The CDC connector marks a row once Kafka has acknowledged its event.
--
-- Run it in one transaction, in the schema of V1. It does not block writers.

ALTER TABLE outbox_held ADD COLUMN row_position bigint;

CREATE TABLE outbox_baselines (
  slot_name         text     NOT NULL,
  outbox_table      regclass NOT NULL,
  baseline          bigint,
  system_identifier bigint   NOT NULL,
  publication_entry text,
  confirmed_lsn     pg_lsn,
  history_after     bigint,
  history_until     bigint,
  history_writers   text[],
  history_lsn       pg_lsn,
  PRIMARY KEY (slot_name, outbox_table)
);

COMMENT ON TABLE outbox_baselines IS
  'Private: the position up to which OutboxCdcSource reads the pending rows of an outbox from the table instead of the slot.';

CREATE TABLE outbox_unsettled (
  outbox_table    regclass    NOT NULL,
  position        bigint      NOT NULL,
  id              uuid        NOT NULL,
  transaction_id  bigint,
  reason          text        NOT NULL,
  acknowledged_at timestamptz NOT NULL DEFAULT now(),
  retries         integer     NOT NULL DEFAULT 0,
  PRIMARY KEY (outbox_table, position, id)
);

CREATE INDEX outbox_unsettled_next ON outbox_unsettled (outbox_table, retries, position);

COMMENT ON TABLE outbox_unsettled IS
  'Private: the rows that Kafka has acknowledged, and that OutboxCdcSource could not mark as published yet.';

SELECT outbox_keep_pages(kept::pg_catalog.regclass) FROM pg_catalog.unnest(ARRAY['outbox_baselines', 'outbox_unsettled']) AS kept;

COMMENT ON COLUMN outbox_status.problem_code IS
  'The kind of problem, for programs; NULL if there is none. Later versions may add codes. One of not_owned, adoption_unfinished, adoption_trigger_missing, adoption_table_replaced, adoption_table_changed, adoption_updates_held, adoption_nothing_waiting, relay_switching, polled_with_slot, slot_retired, slot_missing, slot_temporary, slot_plugin, slot_invalidated, slot_incomplete, slot_in_repair, slot_undecodable, slot_unproven, publication_missing, publication_name, publication_filter, publication_incomplete, publication_unread, heartbeat_unpublished, probe_lost, rows_unsettled, rows_missed, held_stranded, topic_held, topic_denied, topic_missing and topic_unavailable.';

-- scripts/migration writes the lines from here to the next such comment.
DO $schema$
DECLARE
  home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
  checks_bodies CONSTANT text := pg_catalog.current_setting('check_function_bodies');
BEGIN
IF home IS NULL THEN
  RAISE invalid_schema_name USING MESSAGE = 'The search_path has no schema that this role can use.',
    HINT = 'Create the schema first, or correct search_path.';
END IF;
SET LOCAL check_function_bodies = off;

EXECUTE pg_catalog.replace($source$
DO $block$
BEGIN
  IF outbox_home.outbox_installed_version() <> 34 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 34 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that a probe did not arrive through the slot. A probe is a test row that the connector inserts into an outbox, to
-- check that the slot delivers the outbox's inserts. A slot that has skipped a probe may have skipped real events too.
--
-- OutboxCdcSource calls this function. "since" describes in words the point from which rows may be missing, and becomes
-- part of the warning in step 1. Steps 2 and 4 use "fallback rows", which are events that the connector reads from the
-- outbox table instead of the slot.
--
-- 1. The function reports a possible gap, by storing a warning in outbox_registry. Several probes can be lost in a row,
--    without any row or probe arriving in between. The function then keeps the first report, because that report has the
--    earlier start of the gap.
-- 2. It sets outbox_copying.read_from to the end of the WAL. The slot is trusted to deliver only the events after
--    read_from. Every earlier event that has a safety copy (a backup in the table outbox_copies) will therefore be restored
--    as a fallback row.
-- 3. It deletes the outbox's row in outbox_marks. Housekeeping uses that row to determine which RETAINED events the slot
--    has seen. Without the row, every event that is not marked as published counts as missed. For the same reason,
--    it makes the outbox's baseline in outbox_baselines infinite.
-- 4. It sets outbox_reads.lost_lsn, which makes writers store fallback rows until a later row or probe has arrived through
--    the slot.
CREATE OR REPLACE FUNCTION outbox_cdc_probe_lost(slot text, outbox regclass, since text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  -- While the fault lasts, the first report has the earlier start.
  UPDATE outbox_home.outbox_registry
  SET possible_gap = format('slot "%s" skipped a probe, and may have skipped every row of %s since %s', slot, outbox, since),
      possible_gap_at = clock_timestamp()
  WHERE outbox_table = outbox AND (possible_gap IS NULL OR NOT EXISTS (
    SELECT FROM outbox_home.outbox_reads WHERE slot_name = slot AND outbox_table = outbox AND lost_lsn IS NOT NULL));
  UPDATE outbox_home.outbox_copying SET read_from = pg_current_wal_insert_lsn() WHERE slot_name = slot;
  DELETE FROM outbox_home.outbox_marks WHERE outbox_table = outbox;
  UPDATE outbox_home.outbox_baselines SET baseline = NULL, history_until = NULL WHERE slot_name = slot AND outbox_table = outbox;
  INSERT INTO outbox_home.outbox_reads (slot_name, outbox_table, relay_lsn, read_lsn, lost_lsn)
  SELECT slot, outbox, relay_lsn, '0/0', pg_current_wal_insert_lsn() FROM outbox_home.outbox_slots WHERE slot_name = slot
  ON CONFLICT (slot_name, outbox_table) DO UPDATE SET relay_lsn = excluded.relay_lsn, lost_lsn = excluded.lost_lsn;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_probe_lost(text, regclass, text) IS
  'Private: records a possible gap, makes every unpublished row count as missed, and makes writers store fallback rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records what happened when the CDC relay tried to send events from outbox_held. That table has the events that the relay
-- could not send when they arrived. An event in it is "parked" if the event itself cannot be sent, for example because it
-- is too large.
--
-- The four arrays have one element for each event. An event is identified by its place, which is its sequence number in
-- outbox_held. The outcome is one of these:
--
-- - 'delivered': Kafka has acknowledged the event. The function deletes the event from outbox_held. If the event also has a
--   retained row in the outbox table, the function marks that row as published.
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
CREATE OR REPLACE FUNCTION outbox_cdc_held_outcomes(slot text, places bigint[], outcomes text[], topics text[], reasons text[]) RETURNS void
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
  'Private: deletes the held events that Kafka has acknowledged and marks their retained rows, and records why others stay.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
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
CREATE OR REPLACE FUNCTION outbox_cdc_hold(slot text, session uuid, events jsonb) RETURNS bigint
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
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Restores the order of an outbox's held events after the relay has read rows from the table. The relay calls it before it
-- sends any held event.
--
-- Suppose that event A is in flight when the later event B of the same aggregate is held, and that the task then crashes.
-- The slot normally repeats both, which moves B behind A. If the slot is lost, A comes from the table and is stored behind
-- B, but nothing repeats B. This function therefore orders the events up to the baseline by their positions, ahead of the
-- later events of their aggregate. It moves all events of such an aggregate to the end. An event without a position stays
-- behind the events that precede it.
CREATE FUNCTION outbox_cdc_sort_held(slot text, session uuid, outbox regclass, baseline bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  place_before CONSTANT bigint := outbox_home.outbox_cdc_hold(slot, session, '[]'::jsonb);
  moved bigint;
BEGIN
  WITH own AS (
    SELECT place, aggregate_hash, CASE WHEN row_position > baseline THEN baseline + 1::numeric ELSE row_position END AS rank
    FROM outbox_home.outbox_held WHERE slot_name = slot AND place > 0 AND outbox_table = outbox),
  ranked AS MATERIALIZED (
    SELECT place, aggregate_hash, coalesce(rank, max(rank) OVER so_far) AS rank, rank < max(rank) OVER so_far AS is_late
    FROM own WINDOW so_far AS (PARTITION BY aggregate_hash ORDER BY place)),
  sorted AS (
    SELECT place, place_before + row_number() OVER (ORDER BY rank NULLS FIRST, place) AS new_place
    FROM ranked WHERE aggregate_hash IN (SELECT aggregate_hash FROM ranked WHERE is_late))
  UPDATE outbox_home.outbox_held AS held SET place = new_place FROM sorted WHERE (held.slot_name, held.place) = (slot, sorted.place);
  GET DIAGNOSTICS moved = ROW_COUNT;
  UPDATE outbox_home.outbox_held_slots SET last_place = last_place + moved WHERE slot_name = slot;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_sort_held(text, uuid, regclass, bigint) IS
  'Private: orders the held events up to a baseline by their positions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Discards events in outbox_held, or releases them for a retry, and returns their IDs. outbox_discard and outbox_release
-- call it. outbox_held is the table in which the CDC relay stores ("holds") the events that it cannot send yet. The
-- function applies to two kinds of held event:
--
-- - Parked events. The relay has given up on sending them, and leaves the decision to an operator.
-- - Events that wait because their topic does not exist, or because Kafka denies access to that topic.
--
-- An operator may have corrected an event with outbox_correct before releasing it. The relay must then send only the
-- corrected version, and never the original.
--
-- The function takes these steps:
--
-- 1. It increments the counter outbox_held_slots.operator_changes. When the CDC relay sees the new number, it reads all its
--    held events again. This update comes first so that the tables are locked in the same order as in outbox_cdc_hold, the
--    function with which the relay stores events.
-- 2. It discards or releases ("resolves") the events. An event that waits for its topic is resolved only if event_ids
--    contains its ID. If "discard" is true, the function deletes the events, and marks their rows. It records them in
--    outbox_held_discards, so that the relay omits them if the slot redelivers them.
--    If "discard" is false, the function changes the events' state
--    to 'queued'. In that case, event_ids can be NULL to release all parked events.
-- 3. It calls outbox_delete_repeats. The relay may have read a discarded or corrected event from a row of the outbox table
--    instead of from the slot. That row could still be waiting to be sent, and outbox_delete_repeats keeps the relay from
--    sending it.
-- 4. It deletes the events' copies from outbox_copies. Recovery restores events from those copies after the loss of the
--    slot. It would otherwise bring back a discarded event, or the original of a corrected event.
CREATE OR REPLACE FUNCTION outbox_resolve_held(outbox regclass, event_ids uuid[], discard boolean) RETURNS uuid[]
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  stopped CONSTANT text[] := '{parked, topic_denied, topic_missing}';
  resolved uuid[];
  positions bigint[];
  slots text[];
BEGIN
  -- First, as in outbox_cdc_hold. The relay reads all its held events again when it sees the new number.
  UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1
  WHERE slot_name IN (SELECT slot_name FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped));
  -- An event that waits for its topic is resolved only by its ID.
  IF discard THEN
    WITH discarded AS (
      DELETE FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped) AND event_id = ANY (event_ids)
      RETURNING slot_name, lsn, stored_lsn, event_id, row_position),
    remembered AS (
      INSERT INTO outbox_home.outbox_held_discards
      SELECT slot_name, coalesce(lsn, stored_lsn), event_id, CASE WHEN lsn IS NULL THEN outbox END FROM discarded
      WHERE coalesce(lsn, stored_lsn) IS NOT NULL ON CONFLICT DO NOTHING)
    SELECT coalesce(array_agg(event_id), '{}'), array_agg(row_position), array_agg(slot_name) INTO resolved, positions, slots FROM discarded;
    PERFORM outbox_home.outbox_settle_held(slot, outbox, array_agg(position), array_agg(id))
    FROM unnest(slots, positions, resolved) AS discarded (slot, position, id) GROUP BY slot;
  ELSE
    WITH released AS (
      UPDATE outbox_home.outbox_held SET state = 'queued', reason = NULL, attempts = 0, is_refused = (is_refused OR reason = 'dropped-after-probe') IS TRUE, holds_topic = false
      WHERE outbox_table = outbox AND (state = 'parked' AND event_ids IS NULL OR state = ANY (stopped) AND event_id = ANY (event_ids))
      RETURNING event_id)
    SELECT ARRAY(SELECT event_id FROM released) INTO resolved;
  END IF;
  PERFORM outbox_home.outbox_delete_repeats(outbox);
  -- Recovery would bring a discarded event back, or the original of a corrected one.
  DELETE FROM outbox_home.outbox_copies WHERE outbox_table = outbox AND event_id IN (SELECT unnest(resolved));
  RETURN resolved;
END
$function$;

COMMENT ON FUNCTION outbox_resolve_held(regclass, uuid[], boolean) IS
  'Private: part of outbox_release and outbox_discard.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the tables, views and routines that the outbox migrations have created, and looks up each of them in the catalog.
-- Migrations, admin/1_roles.sql and outboxctl use the result to tell our objects from the user's objects in the same
-- schema.
--
-- scripts/migration generates the list in the body. The list is kept in a function instead of a table, because tests
-- truncate tables and a dump can omit their rows. Each entry has a signature, which is the argument types of a routine, or
-- the columns of a table or view. An object counts as ours only if it has both the name and the signature. The result
-- columns relation and routine identify that object, and are NULL if it is missing.
--
-- The result also includes the trigger functions outbox_forward_*, which outbox_adopt generates for adopted tables.
CREATE OR REPLACE FUNCTION outbox_installed_objects()
RETURNS TABLE (kind text, name name, arguments text, relation regclass, routine regprocedure)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH listed (kind, name, signature) AS (VALUES
    ('function', 'outbox_accepts_binary', 'outbox_registry'),
    ('procedure', 'outbox_adopt', 'regclass, text, text, jsonb, text[], text, text, boolean, regclass, integer, interval, interval, text, text, boolean, boolean, boolean'),
    ('procedure', 'outbox_adopt_must_be_called_outside_a_transaction_block', ''),
    ('function', 'outbox_adoption_attempt', 'outbox_adoptions, text[]'),
    ('function', 'outbox_adoption_bypass', 'regclass'),
    ('function', 'outbox_adoption_columns', 'outbox_adoptions'),
    ('function', 'outbox_adoption_condition', 'outbox_adoptions, text'),
    ('function', 'outbox_adoption_fault', 'outbox_adoptions'),
    ('function', 'outbox_adoption_findings', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_flags', 'text'),
    ('function', 'outbox_adoption_forward', 'outbox_adoptions'),
    ('function', 'outbox_adoption_hand_back', 'outbox_adoptions'),
    ('function', 'outbox_adoption_has_marker', 'outbox_adoptions'),
    ('function', 'outbox_adoption_has_triggers', 'outbox_adoptions'),
    ('table', 'outbox_adoption_held', 'adoption_id, held_order, is_update, source_row'),
    ('function', 'outbox_adoption_id_problem', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_is_schedule', 'text'),
    ('function', 'outbox_adoption_mentions', 'text, text'),
    ('function', 'outbox_adoption_named', 'outbox_adoptions'),
    ('function', 'outbox_adoption_of', 'regclass'),
    ('function', 'outbox_adoption_order', 'regclass, text'),
    ('function', 'outbox_adoption_order_columns', 'outbox_adoptions'),
    ('function', 'outbox_adoption_other_columns', 'outbox_adoptions'),
    ('function', 'outbox_adoption_problem', 'regclass'),
    ('table', 'outbox_adoption_queue', 'event_id, aggregate_type, aggregate_id, event_type, payload, headers, adoption_id, queue_order'),
    ('table', 'outbox_adoption_rows', 'adoption_id, source_id, fingerprint, listed_at'),
    ('function', 'outbox_adoption_state_columns', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_step', 'outbox_adoptions, text, interval, timestamp with time zone'),
    ('function', 'outbox_adoption_tables', 'regclass'),
    ('function', 'outbox_adoption_trial', 'outbox_adoptions, boolean, interval, timestamp with time zone'),
    ('function', 'outbox_adoption_trial_rows', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_unique_keys', 'outbox_adoptions'),
    ('function', 'outbox_adoption_unmarked', 'outbox_adoptions, text'),
    ('function', 'outbox_adoption_waiting_index', 'outbox_adoptions'),
    ('function', 'outbox_adoption_warn_order', 'outbox_adoptions'),
    ('table', 'outbox_adoptions', 'source_table, outbox_table, id, columns, constants, header_columns, backlog, slot_name, publication_name, state, source_schema, source_name, waiting, waiting_columns, order_by, send_updates, send_early, tracking, presumed_sent, has_gap, is_salted, trigger_version'),
    ('function', 'outbox_advance_bookmarks', 'text'),
    ('function', 'outbox_advance_flag_bookmark', 'regclass, integer, integer'),
    ('function', 'outbox_advance_held_bookmark', 'regclass, text, text[]'),
    ('function', 'outbox_advance_waiting_bookmark', 'regclass'),
    ('function', 'outbox_age', 'timestamp with time zone'),
    ('function', 'outbox_allow_binary', 'regclass'),
    ('function', 'outbox_allow_dump', 'regclass'),
    ('function', 'outbox_allow_topics', 'text[], regclass'),
    ('function', 'outbox_allow_untyped', 'regclass'),
    ('function', 'outbox_alter_each', 'regprocedure'),
    ('function', 'outbox_await_headroom', 'jsonb, jsonb'),
    ('function', 'outbox_await_slot', 'text'),
    ('function', 'outbox_await_transactions', 'text'),
    ('function', 'outbox_await_writers', 'regclass[]'),
    ('function', 'outbox_awaits_connector', 'text'),
    ('function', 'outbox_baseline', 'regclass, name, name, integer'),
    ('table', 'outbox_baselines', 'slot_name, outbox_table, baseline, system_identifier, publication_entry, confirmed_lsn, history_after, history_until, history_writers, history_lsn'),
    ('function', 'outbox_beat', 'text, timestamp with time zone'),
    ('function', 'outbox_begin_repair', 'text'),
    ('function', 'outbox_begin_retirement', 'text, text'),
    ('function', 'outbox_bookmark', 'text, text, text, boolean'),
    ('table', 'outbox_bookmarks', 'subject, scope, basis, start, noted_at, server_started'),
    ('function', 'outbox_cdc_baselines', 'text, text, boolean'),
    ('function', 'outbox_cdc_check', 'text, text'),
    ('function', 'outbox_cdc_confirm', 'text, pg_lsn'),
    ('function', 'outbox_cdc_confirm_reads', 'text, pg_lsn, oid[], pg_lsn[]'),
    ('function', 'outbox_cdc_copy', 'text, text, bigint, bigint[], bigint[], bigint, boolean[], bytea[]'),
    ('function', 'outbox_cdc_delivered', 'regclass, pg_lsn[], bigint[], uuid[]'),
    ('function', 'outbox_cdc_discards_of', 'text, uuid[]'),
    ('function', 'outbox_cdc_failed_events', 'text'),
    ('function', 'outbox_cdc_fallback', 'text, text, integer'),
    ('function', 'outbox_cdc_held_aggregates', 'text, bigint, integer'),
    ('function', 'outbox_cdc_held_among', 'text, bigint[]'),
    ('function', 'outbox_cdc_held_begin', 'text, uuid'),
    ('function', 'outbox_cdc_held_changes', 'text, bigint'),
    ('function', 'outbox_cdc_held_outcomes', 'text, bigint[], text[], text[], text[]'),
    ('function', 'outbox_cdc_held_page', 'text, bigint, integer, bigint'),
    ('function', 'outbox_cdc_hold', 'text, uuid, jsonb'),
    ('function', 'outbox_cdc_keep_baselines', 'text, pg_lsn'),
    ('function', 'outbox_cdc_keep_quarantined', 'text, uuid, jsonb, boolean'),
    ('function', 'outbox_cdc_messages_until', 'text, text, text'),
    ('function', 'outbox_cdc_parked_event', 'text, bigint'),
    ('function', 'outbox_cdc_pending', 'text, regclass, bigint, bigint, bigint[], integer'),
    ('function', 'outbox_cdc_precedes_retirement', 'text, pg_lsn, timestamp with time zone'),
    ('function', 'outbox_cdc_probe', 'text, regclass'),
    ('function', 'outbox_cdc_probe_lost', 'text, regclass, text'),
    ('function', 'outbox_cdc_register', 'text, text, boolean, boolean'),
    ('function', 'outbox_cdc_retried', 'text, bigint, bigint'),
    ('function', 'outbox_cdc_row_states', 'text, regclass, bigint[], uuid[]'),
    ('function', 'outbox_cdc_secured', 'text, pg_lsn, timestamp with time zone, boolean'),
    ('function', 'outbox_cdc_settle', 'text, text, bigint[], uuid[], bigint[]'),
    ('function', 'outbox_cdc_settle_copies', 'text, integer'),
    ('function', 'outbox_cdc_slot_fault', 'text, text'),
    ('function', 'outbox_cdc_sort_held', 'text, uuid, regclass, bigint'),
    ('function', 'outbox_cdc_spill', 'text, bigint[], text[], bigint[], bigint[], bigint[], integer[], bytea[], bytea[]'),
    ('function', 'outbox_cdc_spill_confirm', 'text, integer, pg_lsn, bigint, bigint, bigint'),
    ('function', 'outbox_cdc_spill_reader', 'text, uuid, text, bigint'),
    ('function', 'outbox_cdc_spill_state', 'text, boolean'),
    ('function', 'outbox_cdc_spilled_delete', 'text, bigint, bigint'),
    ('function', 'outbox_cdc_spilled_page', 'text, uuid, bigint, integer, bigint'),
    ('function', 'outbox_cdc_spilled_place', 'text, bigint, bigint'),
    ('function', 'outbox_cdc_standby_behind', 'text, pg_lsn'),
    ('function', 'outbox_cdc_tidy', 'text, integer'),
    ('function', 'outbox_cdc_undecodable', 'text'),
    ('function', 'outbox_cdc_watch', 'text'),
    ('function', 'outbox_cdc_writers', 'text, regclass'),
    ('function', 'outbox_change_obstacle', 'integer, integer, regclass, name, name'),
    ('function', 'outbox_change_shards', 'integer, integer, regclass, name, name'),
    ('function', 'outbox_check_adoptions', ''),
    ('function', 'outbox_check_arguments', 'text, integer, regclass'),
    ('function', 'outbox_check_event', 'oid, text, text, text, jsonb, jsonb, timestamp with time zone'),
    ('function', 'outbox_check_missed', 'regclass, boolean'),
    ('function', 'outbox_check_names', 'text, text, text, integer'),
    ('function', 'outbox_check_one_table', 'outbox_adoptions'),
    ('function', 'outbox_cleanup', 'interval, integer, regclass'),
    ('function', 'outbox_cleanup_adopted', 'regclass, timestamp with time zone, integer'),
    ('function', 'outbox_clear_gap', 'regclass'),
    ('function', 'outbox_clear_quarantine', 'regclass'),
    ('function', 'outbox_cluster', ''),
    ('function', 'outbox_column_type', 'regclass, text'),
    ('function', 'outbox_confirmed', 'name, integer'),
    ('table', 'outbox_copies', 'lsn, written_at, outbox_table, shards, shard, tiebreaker, event_id, event'),
    ('function', 'outbox_copies_since', 'regclass'),
    ('table', 'outbox_copy_times', 'outbox_table, copy_after'),
    ('table', 'outbox_copying', 'slot_name, system_identifier, read_from, healthy_age, relay_cluster, enabled_at, acknowledged_at, forced_at, spilled_at, copied_lsn'),
    ('function', 'outbox_copying_starts', 'outbox_copying, interval'),
    ('function', 'outbox_correct', 'uuid, jsonb, regclass'),
    ('function', 'outbox_correct_pending', 'regclass, uuid[], bigint[], boolean, text[], text[], text[], jsonb[], jsonb[]'),
    ('function', 'outbox_count_fallback', 'regclass, integer'),
    ('function', 'outbox_count_held', 'regclass, text[]'),
    ('function', 'outbox_count_unsent', 'outbox_adoptions'),
    ('function', 'outbox_create', 'text, text, text, text, integer'),
    ('function', 'outbox_create_aliases', 'outbox_adoptions'),
    ('function', 'outbox_create_overload', 'regclass, text, text, text, text, text, text'),
    ('function', 'outbox_create_partitioned', 'text, text, integer, text, text, integer'),
    ('function', 'outbox_create_partitions', 'regclass, integer, date'),
    ('function', 'outbox_create_polling', 'regclass'),
    ('function', 'outbox_create_replay_trigger', 'regclass'),
    ('function', 'outbox_create_table', 'regclass, text, text'),
    ('function', 'outbox_create_wrapper', 'regclass, text, text, text, text, text'),
    ('function', 'outbox_create_writer', 'outbox_registry, text, boolean, regtype, text, text, text'),
    ('function', 'outbox_delete_repeats', 'regclass'),
    ('function', 'outbox_describe_adoption', 'outbox_adoptions'),
    ('function', 'outbox_direct_writers', 'regclass'),
    ('function', 'outbox_discard', 'uuid[], regclass'),
    ('function', 'outbox_discard_pending', 'regclass, uuid[], bigint[], boolean'),
    ('function', 'outbox_discard_stale_marks', 'regclass'),
    ('table', 'outbox_discarded', 'outbox_table, id'),
    ('function', 'outbox_drain_queue', 'outbox_adoptions'),
    ('function', 'outbox_drop_partition', 'regclass, regclass, name[]'),
    ('procedure', 'outbox_drop_partitions', 'regclass, interval, name[], integer'),
    ('function', 'outbox_dump_roles', ''),
    ('function', 'outbox_end_adoption', 'regclass, text'),
    ('function', 'outbox_end_copying', 'text'),
    ('function', 'outbox_end_repair', 'text, text'),
    ('function', 'outbox_end_retirement', 'text, integer'),
    ('function', 'outbox_entry', 'regclass'),
    ('function', 'outbox_estimate', 'regclass, regclass, text'),
    ('function', 'outbox_event_id', 'uuid, text'),
    ('function', 'outbox_event_of_message', 'regclass, bytea, timestamp with time zone'),
    ('function', 'outbox_event_of_row', 'regclass, jsonb'),
    ('function', 'outbox_expired_partitions', 'regclass, interval, name[]'),
    ('function', 'outbox_explicit_topics', 'regclass'),
    ('table', 'outbox_fallback', 'outbox_table, lsn, position, id, shard_hash, system_identifier, retained'),
    ('function', 'outbox_fill', 'text, jsonb'),
    ('function', 'outbox_filter_obstacle', 'regclass, text, text'),
    ('function', 'outbox_find_problem', 'regclass'),
    ('function', 'outbox_first_flag', 'regclass, integer, integer'),
    ('function', 'outbox_first_held', 'regclass, text'),
    ('function', 'outbox_first_spilled', 'text'),
    ('function', 'outbox_first_waiting', 'regclass'),
    ('function', 'outbox_flag_basis', 'regclass, integer, integer'),
    ('function', 'outbox_flag_fallback', 'regclass, bigint[], uuid[], text[], boolean'),
    ('function', 'outbox_forget_future_times', 'text'),
    ('function', 'outbox_forget_slots', 'text[]'),
    ('function', 'outbox_function_name', 'regclass, text'),
    ('table', 'outbox_gap_starts', 'outbox_table, since, until, noted_at'),
    ('function', 'outbox_generate_functions', 'outbox_registry'),
    ('function', 'outbox_generate_writers', 'outbox_registry'),
    ('function', 'outbox_grants', 'regclass'),
    ('function', 'outbox_has_copies', 'text'),
    ('function', 'outbox_has_future_times', 'outbox_copying'),
    ('function', 'outbox_has_lost_copies', 'text'),
    ('function', 'outbox_healed_by', 'text, text'),
    ('table', 'outbox_heartbeat', 'slot_name, beat_at, lsn, system_identifier, acknowledged'),
    ('table', 'outbox_held', 'slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, column_names, column_types, column_texts, bytes, transaction_id, relation, change, stored_lsn, row_position'),
    ('function', 'outbox_held_basis', 'boolean'),
    ('function', 'outbox_held_condition', 'regclass'),
    ('table', 'outbox_held_discards', 'slot_name, lsn, event_id, fallback_of'),
    ('function', 'outbox_held_problem', 'regclass'),
    ('table', 'outbox_held_slots', 'slot_name, relay_session, is_served, last_place, session_place, operator_changes'),
    ('function', 'outbox_highest_position', 'regclass'),
    ('function', 'outbox_installed_objects', ''),
    ('function', 'outbox_installed_version', ''),
    ('function', 'outbox_is_copying_due', 'outbox_copying, interval'),
    ('function', 'outbox_is_forwarded', 'regclass'),
    ('function', 'outbox_is_outbox', 'regclass'),
    ('function', 'outbox_is_owned', 'regclass'),
    ('function', 'outbox_is_plain_name', 'text'),
    ('function', 'outbox_is_published', 'regclass, text'),
    ('function', 'outbox_is_replaying', 'regclass, bigint'),
    ('function', 'outbox_is_replaying_day', 'regclass, timestamp with time zone, timestamp with time zone'),
    ('function', 'outbox_keep_pages', 'regclass'),
    ('function', 'outbox_lacking_position', 'regclass'),
    ('function', 'outbox_last_position', 'regclass'),
    ('function', 'outbox_last_restored_position', 'regclass'),
    ('function', 'outbox_list_adopted', 'outbox_adoptions, text, text[]'),
    ('function', 'outbox_map_adoption', 'regclass, regclass, jsonb, jsonb, text[], text, text'),
    ('function', 'outbox_map_columns', 'regclass, jsonb, jsonb'),
    ('function', 'outbox_map_headers', 'regclass, text[]'),
    ('function', 'outbox_mark_published', 'integer, regclass, name, name, integer'),
    ('function', 'outbox_mark_rows', 'integer, regclass, name, name, integer'),
    ('function', 'outbox_marker_obstacle', 'outbox_adoptions'),
    ('table', 'outbox_marks', 'outbox_table, system_identifier, slot_name, shards, publication_entry, baseline, noted_positions, noted_lsn'),
    ('function', 'outbox_marks_await_read', 'regclass'),
    ('function', 'outbox_merge_constraints', ''),
    ('function', 'outbox_merge_headers', 'text, jsonb'),
    ('function', 'outbox_missed_rows', 'regclass'),
    ('function', 'outbox_need_owned', 'regclass'),
    ('function', 'outbox_need_parked_table', 'text, regclass'),
    ('function', 'outbox_needs_bookmarks', 'regclass'),
    ('function', 'outbox_needs_copies', 'text[], interval'),
    ('function', 'outbox_next_copies', 'regclass, integer, integer, pg_lsn, pg_lsn, integer'),
    ('function', 'outbox_next_flags', 'regclass, integer, integer, integer'),
    ('function', 'outbox_note_acknowledged', 'text, interval, timestamp with time zone'),
    ('function', 'outbox_note_gap', 'text, text'),
    ('function', 'outbox_note_new_rule', 'text'),
    ('function', 'outbox_note_partition_ends', 'regclass'),
    ('function', 'outbox_note_payloads', 'regclass, text, boolean'),
    ('function', 'outbox_note_slot_gone', 'name, integer'),
    ('function', 'outbox_note_slot_skip', 'text'),
    ('function', 'outbox_note_topics', 'regclass, text, text[]'),
    ('function', 'outbox_note_undecodable', 'text'),
    ('function', 'outbox_note_unmarked', ''),
    ('function', 'outbox_notify', 'boolean, regclass'),
    ('function', 'outbox_notify_relay', ''),
    ('function', 'outbox_oldest_held', 'regclass, text'),
    ('function', 'outbox_open_transactions', ''),
    ('function', 'outbox_open_writers', 'regclass'),
    ('function', 'outbox_parked_table', 'regclass'),
    ('table', 'outbox_partition_ends', 'partition, ends, cluster, lsn, noted_at'),
    ('function', 'outbox_partition_kept_because', 'regclass, regclass, name[]'),
    ('function', 'outbox_partition_open_because', 'regclass, timestamp with time zone'),
    ('function', 'outbox_partition_undelivered', 'regclass, regclass, name[]'),
    ('function', 'outbox_partitions', 'regclass'),
    ('function', 'outbox_pause_writers', 'regclass, interval, timestamp with time zone, text'),
    ('function', 'outbox_pending_events', 'regclass'),
    ('function', 'outbox_plan_adoption', 'outbox_adoptions, text, text, boolean'),
    ('function', 'outbox_plan_backlog', 'outbox_adoptions, boolean'),
    ('function', 'outbox_polled_until', 'regclass'),
    ('function', 'outbox_polling_register', 'regclass, boolean'),
    ('function', 'outbox_properties', 'text'),
    ('function', 'outbox_prove_slot', 'text, text, boolean'),
    ('function', 'outbox_prune_flags', 'regclass'),
    ('function', 'outbox_prune_polled_flags', 'regclass'),
    ('function', 'outbox_publication_entry', 'regclass, name, integer'),
    ('function', 'outbox_publish_position', 'regclass'),
    ('table', 'outbox_quarantine_resolved', 'record, outcome, resolved_at'),
    ('table', 'outbox_quarantined', 'table_name, event_id, column_texts'),
    ('function', 'outbox_queue_backlog', 'outbox_adoptions'),
    ('function', 'outbox_queue_held', 'outbox_adoptions'),
    ('function', 'outbox_queue_rows', 'outbox_adoptions, text, text, text'),
    ('function', 'outbox_read_integer', 'bytea, integer, integer'),
    ('function', 'outbox_read_slot', 'text, text, pg_lsn, name, oid[]'),
    ('function', 'outbox_read_status', ''),
    ('function', 'outbox_read_string', 'bytea'),
    ('function', 'outbox_read_until', 'text'),
    ('table', 'outbox_reads', 'slot_name, outbox_table, relay_lsn, read_lsn, lost_lsn'),
    ('function', 'outbox_record_gap', 'text, text, boolean'),
    ('function', 'outbox_recovery_deadline', ''),
    ('function', 'outbox_recovery_slots', 'regclass'),
    ('function', 'outbox_refuse', 'text, text, text'),
    ('function', 'outbox_refuse_adoption', 'regclass, text, text'),
    ('function', 'outbox_refuse_null', 'text, text, text'),
    ('function', 'outbox_refuse_trigger', 'text, bigint, bigint'),
    ('function', 'outbox_regenerate', 'regclass'),
    ('table', 'outbox_registry', 'outbox_table, slot_name, publication_name, shards, relay, relay_since, messages_until, publication_entry, retired_after, possible_gap, possible_gap_at, adopted_publication, publish_errors, publish_error, publish_error_at, quarantined_events, binary_payloads, text_only_relays'),
    ('function', 'outbox_relax_constraints', 'regclass'),
    ('function', 'outbox_relay_obstacle', 'regclass, name, name, integer'),
    ('function', 'outbox_relay_problem', 'regclass'),
    ('function', 'outbox_relay_report', 'regclass, text, integer, text, integer'),
    ('table', 'outbox_relay_topics', 'outbox_table, relay_name, topics, declared_at'),
    ('function', 'outbox_release', 'uuid[], regclass'),
    ('function', 'outbox_renew_baseline', 'text, text, regclass, text, boolean'),
    ('function', 'outbox_replay_as_copies', 'regclass, uuid[], timestamp with time zone[], jsonb'),
    ('function', 'outbox_replay_cancel', 'regclass'),
    ('function', 'outbox_replay_check', 'regclass'),
    ('function', 'outbox_replay_check_payloads', 'regclass, uuid[]'),
    ('function', 'outbox_replay_events', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass'),
    ('function', 'outbox_replay_fits', 'text, text, jsonb'),
    ('function', 'outbox_replay_obstacle', 'regclass'),
    ('table', 'outbox_replay_queue', 'outbox_table, position, id, created_at'),
    ('function', 'outbox_replay_start', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass, text, text'),
    ('function', 'outbox_replay_step', 'integer, regclass'),
    ('function', 'outbox_replay_through_slot', 'regclass, uuid[], timestamp with time zone[], jsonb'),
    ('function', 'outbox_replay_unmarked', ''),
    ('table', 'outbox_replays', 'id, outbox_table, label, for_consumer, events, sent, state, started_by, started_at, ended_at, rate'),
    ('function', 'outbox_report_adoption', 'outbox_adoptions'),
    ('function', 'outbox_report_grants', 'regclass'),
    ('function', 'outbox_require_sequence_ahead', 'regclass'),
    ('function', 'outbox_resend', 'boolean, integer, regclass, name, name, integer'),
    ('function', 'outbox_resend_rows', 'boolean, integer, regclass, name, name, integer'),
    ('function', 'outbox_resolve_held', 'regclass, uuid[], boolean'),
    ('function', 'outbox_restore_basis', 'text, pg_lsn'),
    ('function', 'outbox_restore_batch', 'outbox_registry, tid[], pg_lsn'),
    ('function', 'outbox_restore_copies', 'text, integer'),
    ('function', 'outbox_restore_events', 'text, text, pg_lsn, name'),
    ('function', 'outbox_restore_shard', 'text, regclass, integer, integer, pg_lsn, integer, pg_lsn'),
    ('function', 'outbox_resume_repaired', 'regclass, uuid[], boolean'),
    ('table', 'outbox_retirements', 'slot_name, wal_end, retired_at'),
    ('function', 'outbox_retry_unsettled', 'regclass, integer'),
    ('function', 'outbox_role', 'text'),
    ('function', 'outbox_rules', 'regclass'),
    ('function', 'outbox_save_adoption', 'outbox_adoptions'),
    ('function', 'outbox_secured_until', 'text'),
    ('function', 'outbox_served_by', 'text'),
    ('function', 'outbox_served_filter', 'text, regclass'),
    ('function', 'outbox_set_bookmark', 'text, text, text, numeric, boolean'),
    ('function', 'outbox_set_copy_after', 'text, regclass'),
    ('function', 'outbox_set_relay', 'text, boolean, regclass'),
    ('function', 'outbox_settle_held', 'text, regclass, bigint[], uuid[]'),
    ('function', 'outbox_settle_history', 'text, regclass, integer'),
    ('function', 'outbox_settle_rows', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_shard_filter', 'integer, integer'),
    ('function', 'outbox_shard_name', 'text, integer, integer'),
    ('function', 'outbox_shard_obstacle', 'regclass, text, text, text'),
    ('view', 'outbox_shards', 'outbox_table, relay, shards, shard, slot_name, publication_name, row_filter'),
    ('function', 'outbox_slot_behind_because', 'name, pg_lsn'),
    ('function', 'outbox_slot_check', 'regclass, text, text, text'),
    ('function', 'outbox_slot_gone', 'name, integer'),
    ('function', 'outbox_slot_made', 'name, name, boolean, integer'),
    ('function', 'outbox_slot_skip', 'text'),
    ('function', 'outbox_slot_state', 'regclass, text, text, text'),
    ('table', 'outbox_slots', 'slot_name, decodable_with, undecodable_at, in_repair, relay_publication, relay_cluster, relay_lsn'),
    ('function', 'outbox_spill_obstacle', 'text'),
    ('table', 'outbox_spills', 'slot_name, relay_session, is_served, obstacle, checked_at, last_place, last_lsn, last_transaction, last_micros, offset_micros, system_identifier, inherited_place'),
    ('function', 'outbox_start_marks', 'regclass, name, name, integer'),
    ('view', 'outbox_status', 'outbox_table, relay, slot_name, publication_name, shards, messages, max_event_age, fallback_rows, problem, possible_gap, possible_gap_at, slots, relay_delay, heartbeat_age, fallback_age, parked_events, parked_event_id, parked_reason, publish_errors, last_publish_error, last_publish_error_at, quarantined_events, problem_code, fallback_rows_estimated, parked_events_estimated, unfinished_check'),
    ('function', 'outbox_take_slot', 'outbox_adoptions'),
    ('function', 'outbox_takeover_problem', 'text, text'),
    ('function', 'outbox_template_array_form', 'outbox_registry, jsonb, text'),
    ('function', 'outbox_template_backlog', 'outbox_adoptions'),
    ('function', 'outbox_template_backlog_order', 'outbox_adoptions'),
    ('function', 'outbox_template_copy', 'regclass, text'),
    ('function', 'outbox_template_copy_at', 'regclass, text, text'),
    ('function', 'outbox_template_copy_decision', 'regclass, jsonb'),
    ('function', 'outbox_template_copy_setting', 'regclass'),
    ('function', 'outbox_template_emit_refusal', 'regclass'),
    ('function', 'outbox_template_fingerprint', 'outbox_adoptions'),
    ('function', 'outbox_template_forwarder', 'outbox_adoptions'),
    ('function', 'outbox_template_mapping', 'outbox_adoptions, text'),
    ('function', 'outbox_template_marker', 'outbox_adoptions'),
    ('function', 'outbox_template_message', 'regclass, jsonb, boolean'),
    ('function', 'outbox_template_order', 'outbox_adoptions'),
    ('function', 'outbox_template_parts', 'regclass, boolean'),
    ('function', 'outbox_template_refusal', 'regclass, regproc, text'),
    ('function', 'outbox_template_retained', 'outbox_registry, jsonb'),
    ('function', 'outbox_template_row_form', 'outbox_registry, jsonb, text'),
    ('function', 'outbox_template_slot_check', 'regclass, jsonb'),
    ('function', 'outbox_template_transient', 'regclass, jsonb'),
    ('function', 'outbox_template_unsent', 'outbox_adoptions'),
    ('function', 'outbox_template_waiting', 'outbox_adoptions'),
    ('function', 'outbox_topic_condition', 'regclass'),
    ('function', 'outbox_track_copies', 'text'),
    ('function', 'outbox_try_adoption', 'outbox_adoptions, integer, interval, interval'),
    ('function', 'outbox_try_settling', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_unadopted_tables', 'text'),
    ('table', 'outbox_unmarked', 'outbox_table, position, id, created_at'),
    ('table', 'outbox_unsettled', 'outbox_table, position, id, transaction_id, reason, acknowledged_at, retries'),
    ('function', 'outbox_uuidv7', ''),
    ('function', 'outbox_void_flag_bookmarks', 'regclass, integer, integer'),
    ('function', 'outbox_waiting_basis', 'regclass'),
    ('function', 'outbox_waiting_condition', 'regclass'),
    ('function', 'outbox_wal_end', '')
  ), home AS (SELECT to_regnamespace($name$outbox_home$name$) AS schema)
  SELECT kind, name::name, CASE WHEN kind IN ('function', 'procedure') THEN signature END,
    (SELECT oid::regclass FROM pg_class
     WHERE relnamespace = schema AND relname = name::name
       AND (kind = 'table' AND relkind IN ('r', 'p') OR kind = 'view' AND relkind = 'v')
       AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = oid) @> string_to_array(signature, ', ')),
    (SELECT oid::regprocedure FROM pg_proc
     WHERE pronamespace = schema AND proname = name::name AND kind IN ('function', 'procedure')
       AND replace(replace(oidvectortypes(proargtypes), schema || '.', ''), '"', '') = signature)
  FROM listed, home
  UNION ALL
  SELECT 'function', proname, '', NULL, pg_proc.oid::regprocedure FROM pg_proc JOIN home ON pronamespace = schema
  WHERE proname ~ '^outbox_forward_[0-9a-f]{8}$' AND prorettype = 'trigger'::regtype AND prosecdef
$function$;

COMMENT ON FUNCTION outbox_installed_objects() IS
  'Lists the tables, views and routines that all outboxes of this schema share, with the argument types of each routine. relation and routine are NULL if the object is missing. Each outbox in outbox_registry also has its table, its write functions and its table of parked events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the schema's version, which is the number of its last outbox migration. scripts/migration writes that number into
-- the body. Our tools also read the number from the function's source text in pg_proc, because their role may lack the
-- privilege to call the function. The line with the number, including its comment, must therefore keep its form.
CREATE OR REPLACE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 35 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the baseline of each outbox that outbox_healed_by lists, and stores a new one where the stored one no longer
-- applies. The comment of the table outbox_baselines explains the values. A caller that does not stream the slot, or that
-- has found a row which the slot has missed, passes false for trusts_slot. All baselines then become NULL.
--
-- If the slot serves an outbox that may not be healed, the result is one row of NULLs. The relay then heals none of the
-- slot's outboxes, also in other installations.
--
-- The function takes an advisory lock that lasts until the caller disconnects, so that only one relay reads the tables.
CREATE FUNCTION outbox_cdc_baselines(slot text, publication text, trusts_slot boolean)
RETURNS TABLE (schema_name text, table_name text, last_from_table bigint, last_of_history bigint)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  served record;
BEGIN
  FOR served IN SELECT * FROM outbox_home.outbox_healed_by(slot, publication) LOOP
    IF NOT pg_try_advisory_lock(hashtextextended('org.outboxconnect.cdc.' || slot, 0)) THEN
      RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('Another task reads the outboxes of slot "%s".', slot);
    END IF;
    PERFORM outbox_home.outbox_renew_baseline(slot, publication, served.outbox, served.row_filter, trusts_slot);
    RETURN QUERY
    SELECT served.schema_name::text, served.table_name::text, baseline, history_until FROM outbox_home.outbox_baselines
    WHERE slot_name = slot AND outbox_table = served.outbox;
  END LOOP;
  IF NOT FOUND THEN
    RETURN QUERY SELECT NULL::text, NULL::text, NULL::bigint, NULL::bigint FROM outbox_home.outbox_served_by(slot) WHERE relay = 'cdc' LIMIT 1;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_baselines(text, text, boolean) IS
  'Private: makes the caller the only reader of a slot''s outboxes, and returns their baselines.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Stores a new baseline for an outbox, unless the stored one still applies.
--
-- The order of the steps matters. The function first reads the publication's entry and the slot's position, then checks
-- that both work, and only then reads the highest position. Every later row is therefore written while the slot carries it.
-- If the slot or the publication changes in between, the stored values are outdated, and the next call replaces them.
--
-- The first baseline of an outbox is that of outbox_marks, if it is valid. The slot has seen the rows above it, so they are
-- not sent from the table. Those that the slot does not deliver any more are the outbox's history.
CREATE FUNCTION outbox_renew_baseline(slot text, publication text, outbox regclass, filter text, trusts_slot boolean) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  this_system CONSTANT bigint := (pg_control_system()).system_identifier;
  published_by CONSTANT text := outbox_home.outbox_publication_entry(outbox, publication::name, 1);
  confirmed CONSTANT pg_lsn := (
    SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot AND database = current_database());
  is_usable CONSTANT boolean := trusts_slot AND confirmed IS NOT NULL
    AND coalesce(outbox_home.outbox_slot_check(outbox, slot, publication, filter) IN ('slot_unproven', 'probe_lost'), true);
  stored outbox_home.outbox_baselines;
  highest bigint;
  of_marks bigint;
BEGIN
  SELECT * INTO stored FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox;
  IF FOUND AND (CASE WHEN is_usable
    THEN stored.baseline IS NOT NULL AND stored.confirmed_lsn >= confirmed
         AND (stored.system_identifier, stored.publication_entry) = (this_system, published_by)
    ELSE stored.baseline IS NULL END)
  THEN
    RETURN;
  END IF;
  IF is_usable THEN
    highest := outbox_home.outbox_highest_position(outbox);
    IF stored.slot_name IS NULL AND outbox_home.outbox_slot_skip(slot) IS NULL AND NOT outbox_home.outbox_discard_stale_marks(outbox) THEN
      of_marks := outbox_home.outbox_baseline(outbox, entry.slot_name::name, entry.publication_name::name, entry.shards);
    END IF;
  END IF;
  DELETE FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox;
  INSERT INTO outbox_home.outbox_baselines (
    slot_name, outbox_table, baseline, system_identifier, publication_entry, confirmed_lsn, history_after, history_until, history_writers)
  VALUES (
    slot, outbox, least(highest, of_marks), this_system, published_by, confirmed, of_marks, CASE WHEN of_marks < highest THEN highest END,
    ARRAY(SELECT writer FROM outbox_home.outbox_open_writers(outbox) WHERE of_marks < highest));
END
$function$;

COMMENT ON FUNCTION outbox_renew_baseline(text, text, regclass, text, boolean) IS 'Private: part of outbox_cdc_baselines.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that the relay is about to confirm an LSN to its slot, so that the baselines stay valid. A baseline that the slot
-- has already passed is left as it is, because another program has moved the slot.
--
-- The commit is flushed, and so are all earlier commits. The relay therefore also calls this function with NULL, before it
-- sends rows that it has read from a table. A writer may have committed those rows asynchronously.
CREATE FUNCTION outbox_cdc_keep_baselines(slot text, lsn pg_lsn) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_baselines
  SET confirmed_lsn = CASE
    WHEN confirmed_lsn >= (SELECT confirmed_flush_lsn FROM pg_replication_slots AS s WHERE s.slot_name = slot) THEN greatest(confirmed_lsn, lsn)
    ELSE confirmed_lsn END
  WHERE slot_name = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_keep_baselines(text, pg_lsn) IS
  'Private: OutboxCdcSource calls it before it confirms an LSN, and before it sends rows from a table.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Examines the next pending rows of an outbox in the order of their positions, and returns those that wait for the relay of
-- a slot. The range begins after the position "after_position", and ends with "until_position". The function leaves out the
-- positions in "skipped", whose events the relay has already read.
--
-- The limit max_rows applies to the examined rows, so a call takes about the same time however many events are held.
-- scanned_until is the position up to which the result is complete. "aggregates" has the first 100 characters of each
-- row's aggregate ID.
CREATE FUNCTION outbox_cdc_pending(
  slot text, outbox regclass, after_position bigint, until_position bigint, skipped bigint[], max_rows integer,
  OUT positions bigint[], OUT ids uuid[], OUT aggregates text[], OUT scanned_until bigint)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $function$
BEGIN
  -- Two rows can share a position after the sequence was reset, so a page must not end between them.
  EXECUTE format(
    $query$SELECT coalesce(array_agg(position) FILTER (WHERE is_waiting), '{}'), coalesce(array_agg(id) FILTER (WHERE is_waiting), '{}'),
       coalesce(array_agg(aggregate) FILTER (WHERE is_waiting), '{}'), CASE WHEN count(*) >= $4 THEN max(position) ELSE $2 END
     FROM (
       SELECT position, id, left(aggregate_id, 100) AS aggregate,
              position NOT IN (SELECT unnest($3)) AND %2$s AND %3$s AS is_waiting
       FROM (
         SELECT position, id, aggregate_id, published_at FROM %1$s WHERE published_at IS NULL AND position > $1 AND position <= $2
         ORDER BY position FETCH FIRST ($4) ROWS WITH TIES) AS event
       OFFSET 0) AS examined$query$,
    outbox, outbox_home.outbox_served_filter(slot, outbox), outbox_home.outbox_waiting_condition(outbox))
  INTO positions, ids, aggregates, scanned_until USING after_position, until_position, skipped, max_rows;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_pending(text, regclass, bigint, bigint, bigint[], integer) IS
  'Private: the next rows of an outbox that wait for the relay of a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the state of each given row, in the order of the two parallel arrays. A row is "waiting" if the relay still has
-- to send it, "done" if it is published, held or acknowledged, and "gone" if the table does not have it.
CREATE FUNCTION outbox_cdc_row_states(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS SETOF text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  RETURN QUERY EXECUTE format(
    $query$SELECT coalesce((
       SELECT CASE WHEN %s THEN 'waiting' ELSE 'done' END FROM %s AS event
       WHERE event.id = given.id AND (event.position = given.position) IS TRUE LIMIT 1), 'gone')
     FROM unnest($1, $2) WITH ORDINALITY AS given (position, id, number) ORDER BY number$query$,
    outbox_home.outbox_waiting_condition(outbox), outbox)
  USING positions, ids;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_row_states(text, regclass, bigint[], uuid[]) IS
  'Private: whether each of the given rows still waits for the CDC relay.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles the rows whose events Kafka has acknowledged. "table_name" is the outbox as schema.table, and the three arrays
-- are parallel. The function does nothing unless the slot is the registered one.
--
-- The slot can deliver a transaction before other sessions see it, for example while its commit waits for a synchronous
-- standby. Its rows cannot be found yet, so they are recorded in outbox_unsettled, together with the transaction's ID. The
-- slot delivers only the lower 32 bits of that ID. The snapshot is taken before the rows are looked up, so a transaction
-- that is visible in it is also visible to the lookup.
CREATE FUNCTION outbox_cdc_settle(slot text, table_name text, positions bigint[], ids uuid[], transaction_ids bigint[]) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  snapshot CONSTANT pg_snapshot := pg_current_snapshot();
  invisible CONSTANT bigint[] := ARRAY(
    SELECT given FROM (SELECT DISTINCT unnest(transaction_ids)) AS streamed (given)
    WHERE given <> 0 AND (
      (given - pg_snapshot_xmax(snapshot)::text::bigint) & 4294967295 < 2147483648
      OR given IN (SELECT running::text::bigint & 4294967295 FROM pg_snapshot_xip(snapshot) AS running)));
  outbox regclass;
BEGIN
  FOR outbox IN
    SELECT served.outbox FROM outbox_home.outbox_served_by(slot) AS served
    WHERE served.schema_name || '.' || served.table_name = outbox_cdc_settle.table_name
  LOOP
    IF cardinality(invisible) > 0 THEN
      INSERT INTO outbox_home.outbox_unsettled (outbox_table, position, id, transaction_id, reason)
      SELECT outbox, given.*, 'their transaction has not finished its commit'
      FROM unnest(positions, ids, transaction_ids) AS given (position, id, transaction_id) WHERE given.transaction_id = ANY (invisible)
      ON CONFLICT DO NOTHING;
    END IF;
    PERFORM outbox_home.outbox_settle_rows(outbox, positions, ids);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_settle(text, text, bigint[], uuid[], bigint[]) IS
  'Private: marks the rows whose events Kafka has acknowledged, if the slot is the registered one.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code of a slot's fault if the connector may repair it by creating the slot again, and otherwise NULL. The
-- publication must work first. Up to PostgreSQL 17, a slot that is older than its publication cannot be decoded, and
-- without the heartbeats the new slot would only retain WAL.
CREATE FUNCTION outbox_cdc_slot_fault(slot text, publication text) RETURNS text
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT fault
  FROM CAST($name$outbox_home.outbox_heartbeat$name$ AS regclass) AS heartbeat,
       outbox_home.outbox_slot_check(heartbeat, slot, publication, NULL::text) AS fault
  WHERE fault IN ('slot_missing', 'slot_invalidated', 'slot_undecodable') AND outbox_home.outbox_is_published(heartbeat, publication)
    AND EXISTS (SELECT FROM outbox_home.outbox_healed_by(slot, publication) WHERE outbox_home.outbox_is_published(outbox, publication))
$function$;

COMMENT ON FUNCTION outbox_cdc_slot_fault(text, text) IS 'Private: why OutboxCdcSource may create its slot again, or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles up to max_rows rows of each outbox that were delivered earlier, and returns whether another call should follow at
-- once. These are the rows in outbox_unsettled, and the history that outbox_baselines describes.
CREATE FUNCTION outbox_cdc_tidy(slot text, max_rows integer) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox regclass;
  has_more boolean := false;
BEGIN
  FOR outbox IN SELECT served.outbox FROM outbox_home.outbox_served_by(slot) AS served LOOP
    IF EXISTS (SELECT FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox) THEN
      has_more := outbox_home.outbox_retry_unsettled(outbox, max_rows) OR has_more;
    END IF;
    has_more := outbox_home.outbox_settle_history(slot, outbox, max_rows) OR has_more;
  END LOOP;
  RETURN has_more;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_tidy(text, integer) IS
  'Private: retries the rows that could not be settled, and marks the rows that were delivered before the first baseline.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Tries again to settle the rows in outbox_unsettled that have had the fewest retries, and returns whether it has settled
-- any. An error for one row fails its whole batch, so each retry halves the batch until that row is alone. A transaction
-- holds the lock on its own ID until it is visible, so the function leaves the rows of such a transaction.
CREATE FUNCTION outbox_retry_unsettled(outbox regclass, max_rows integer) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  running CONSTANT bigint[] := ARRAY(SELECT transactionid::text::bigint FROM pg_locks WHERE locktype = 'transactionid');
  fewest CONSTANT integer := (
    SELECT min(retries) FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox AND (transaction_id = ANY (running)) IS NOT TRUE);
  positions bigint[];
  ids uuid[];
  has_settled boolean;
BEGIN
  SELECT array_agg(position), array_agg(id) INTO positions, ids
  FROM (
    SELECT * FROM outbox_home.outbox_unsettled
    WHERE outbox_table = outbox AND retries = fewest AND (transaction_id = ANY (running)) IS NOT TRUE
    ORDER BY position LIMIT greatest(1, max_rows >> least(fewest, 30))) AS oldest;
  DELETE FROM outbox_home.outbox_unsettled
  WHERE outbox_table = outbox AND position = ANY (positions) AND ((position, id) IN (
    SELECT * FROM unnest(positions, ids)
    EXCEPT SELECT row_position, row_id FROM outbox_home.outbox_try_settling(outbox, positions, ids))) IS TRUE;
  has_settled := FOUND;
  UPDATE outbox_home.outbox_unsettled SET retries = retries + 1 WHERE outbox_table = outbox AND position = ANY (positions);
  RETURN has_settled;
END
$function$;

COMMENT ON FUNCTION outbox_retry_unsettled(regclass, integer) IS 'Private: part of outbox_cdc_tidy.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Takes the next step in marking the rows that the slot delivered before the relay began to settle rows, and returns
-- whether more of them can be marked at once. The comment of the table outbox_baselines describes the steps.
CREATE FUNCTION outbox_settle_history(slot text, outbox regclass, max_rows integer) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  state outbox_home.outbox_baselines;
  positions bigint[];
  ids uuid[];
  reached bigint;
BEGIN
  SELECT * INTO state FROM outbox_home.outbox_baselines
  WHERE slot_name = slot AND outbox_table = outbox AND history_until IS NOT NULL FOR UPDATE;
  IF NOT FOUND THEN
    RETURN false;
  ELSIF state.history_lsn IS NULL THEN
    IF NOT EXISTS (SELECT FROM outbox_home.outbox_open_writers(outbox) WHERE is_prepared OR writer = ANY (state.history_writers)) THEN
      UPDATE outbox_home.outbox_baselines SET history_lsn = pg_current_wal_insert_lsn() WHERE slot_name = slot AND outbox_table = outbox;
    END IF;
    RETURN false;
  ELSIF state.confirmed_lsn < state.history_lsn
        OR state.publication_entry IS DISTINCT FROM (
          SELECT outbox_home.outbox_publication_entry(served.outbox, served.publication::name, 1)
          FROM outbox_home.outbox_served_by(slot) AS served WHERE served.outbox = outbox_settle_history.outbox)
  THEN
    RETURN false;
  END IF;
  SELECT page.positions, page.ids, page.scanned_until INTO positions, ids, reached
  FROM outbox_home.outbox_cdc_pending(slot, outbox, state.history_after, state.history_until, '{}'::bigint[], max_rows) AS page;
  PERFORM outbox_home.outbox_settle_rows(outbox, positions, ids);
  UPDATE outbox_home.outbox_baselines SET history_after = reached, history_until = nullif(history_until, reached)
  WHERE slot_name = slot AND outbox_table = outbox;
  RETURN reached < state.history_until;
END
$function$;

COMMENT ON FUNCTION outbox_settle_history(text, regclass, integer) IS 'Private: part of outbox_cdc_tidy.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the last position that an outbox has handed out, and the transactions that can still commit a row up to that
-- position. The three arrays are parallel. A transaction locks the table before its row gets a position, so the position
-- is read first.
CREATE FUNCTION outbox_cdc_writers(
  slot text, outbox regclass, OUT last_position bigint, OUT writers text[], OUT transaction_ids bigint[], OUT are_prepared boolean[])
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  last_position := outbox_home.outbox_last_position(outbox);
  SELECT coalesce(array_agg(writer), '{}'), coalesce(array_agg(transaction_id), '{}'), coalesce(array_agg(is_prepared), '{}')
  INTO writers, transaction_ids, are_prepared FROM outbox_home.outbox_open_writers(outbox);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_writers(text, regclass) IS
  'Private: the last position of an outbox, and the open transactions that write to it.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the other transactions that hold the lock which an insert into the outbox takes. A transaction keeps that lock until
-- its commit is visible. transaction_id is the ID of the top-level transaction, which is older than the IDs of its
-- savepoints, or 0 if the transaction has none yet. No process holds the locks of a prepared transaction.
CREATE FUNCTION outbox_open_writers(outbox regclass) RETURNS TABLE (writer text, transaction_id bigint, is_prepared boolean)
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT virtualtransaction || CASE WHEN pid IS NULL THEN ' prepared' ELSE '' END,
         coalesce((array_agg(transactionid::text::bigint ORDER BY age(transactionid) DESC)
                   FILTER (WHERE locktype = 'transactionid' AND mode = 'ExclusiveLock'))[1], 0),
         pid IS NULL
  FROM pg_locks WHERE granted AND pid IS DISTINCT FROM pg_backend_pid()
  GROUP BY virtualtransaction, pid
  HAVING bool_or(locktype = 'relation' AND relation = outbox AND mode = 'RowExclusiveLock'
                 AND database = (SELECT oid FROM pg_database WHERE datname = current_database()))
$function$;

COMMENT ON FUNCTION outbox_open_writers(regclass) IS 'Private: the open transactions that write to an outbox.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the outboxes for which the connector of a slot reads pending rows from the table, and repairs the slot.
--
-- That is safe only if every event has a row that stays until Kafka has acknowledged it. The write functions do not
-- guarantee this, so the list is empty unless a test has turned on the setting outbox.test_healing. It is also empty while
-- the slot has fallback rows, lost safety copies or spilled events, and while an operator repairs or has retired the slot.
-- The publication must have the column "position", or the relay could not tell which changes the table has supplied.
CREATE FUNCTION outbox_healed_by(slot text, publication text)
RETURNS TABLE (outbox regclass, schema_name name, table_name name, row_filter text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF current_setting('outbox.test_healing', true) IS DISTINCT FROM 'on' THEN
    RETURN;
  ELSIF outbox_home.outbox_has_lost_copies(slot)
     OR EXISTS (SELECT FROM outbox_home.outbox_fallback JOIN outbox_home.outbox_shards USING (outbox_table) WHERE slot_name = slot)
     OR EXISTS (SELECT FROM outbox_home.outbox_held WHERE slot_name = slot AND place < 0)
     OR EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND in_repair)
     OR EXISTS (
       SELECT FROM outbox_home.outbox_served_by(slot) AS served
       WHERE served.relay = 'cdc' AND (
         served.publication <> outbox_healed_by.publication
         OR (outbox_home.outbox_entry(served.outbox)).retired_after IS NOT NULL
         OR EXISTS (SELECT FROM outbox_home.outbox_lacking_position(served.outbox))))
  THEN
    RETURN;
  END IF;
  RETURN QUERY
  SELECT served.outbox, served.schema_name, served.table_name, served.row_filter FROM outbox_home.outbox_served_by(slot) AS served
  WHERE served.relay = 'cdc';
END
$function$;

COMMENT ON FUNCTION outbox_healed_by(text, text) IS
  'Private: the outboxes whose pending rows the connector of a slot reads from the table when the slot cannot supply them.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns an SQL condition that is true if the event of a row is held for a registered slot. The row must have the alias
-- "event". A spilled event, which has a negative place, does not count. The condition lets the planner use only the index of
-- the event IDs.
CREATE FUNCTION outbox_held_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    'EXISTS (SELECT FROM %s AS held WHERE held.event_id = event.id
       AND (held.outbox_table::oid = %s::oid AND held.slot_name = ANY (%L::text[]) AND held.place > 0
            AND coalesce(held.row_position = event.position, true)) IS TRUE OFFSET 0)',
    $name$outbox_home.outbox_held$name$, outbox::oid, ARRAY(SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox))
$function$;

COMMENT ON FUNCTION outbox_held_condition(regclass) IS 'Private: an SQL condition for the rows whose events are held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Adds the column "position" to the column lists with which the registered publications publish an outbox. The CDC relay
-- settles a row by its position and ID. admin/2_publication.sql calls this function.
--
-- A table is dropped from a publication and added again in one transaction, so the slot misses no row. The identifiers in
-- the catalog change nevertheless. The function therefore updates the two stored copies of them, if they were current.
-- Otherwise the change would be reported as a possible gap, and the baseline in outbox_marks would be void.
CREATE FUNCTION outbox_publish_position(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry outbox_home.outbox_registry;
  lacking record;
  earlier text;
  later text;
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_lacking_position(outbox)) THEN
    RETURN;
  END IF;
  SELECT * INTO STRICT entry FROM outbox_home.outbox_registry WHERE outbox_table = outbox FOR UPDATE;
  earlier := outbox_home.outbox_publication_entry(outbox, entry.publication_name::name, entry.shards);
  FOR lacking IN SELECT * FROM outbox_home.outbox_lacking_position(outbox) LOOP
    EXECUTE format('ALTER PUBLICATION %I DROP TABLE %s', lacking.name, outbox);
    EXECUTE format('ALTER PUBLICATION %I ADD TABLE %s (%s, position)%s', lacking.name, outbox, lacking.columns, ' WHERE (' || lacking.filter || ')');
  END LOOP;
  later := outbox_home.outbox_publication_entry(outbox, entry.publication_name::name, entry.shards);
  UPDATE outbox_home.outbox_registry SET publication_entry = later WHERE outbox_table = outbox AND publication_entry = earlier;
  UPDATE outbox_home.outbox_marks SET publication_entry = later WHERE outbox_table = outbox AND publication_entry = earlier;
END
$function$;

COMMENT ON FUNCTION outbox_publish_position(regclass) IS 'Private: part of admin/2_publication.sql.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the registered publications of an outbox whose column list lacks "position", with that list and the row filter.
-- PostgreSQL 14 has no column lists. There, the names prattrs and prqual resolve to the subquery postgres_14.
CREATE FUNCTION outbox_lacking_position(outbox regclass) RETURNS TABLE (name text, columns text, filter text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT lacking.* FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14, LATERAL (
    SELECT publication_name,
           (SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) FROM pg_attribute
            WHERE attrelid = outbox AND attnum = ANY (prattrs::smallint[])),
           pg_get_expr(prqual, prrelid)
    FROM outbox_home.outbox_shards JOIN pg_publication AS p ON pubname = publication_name
    JOIN pg_publication_rel ON prpubid = p.oid AND prrelid = outbox
    WHERE outbox_table = outbox
      AND (SELECT attnum FROM pg_attribute WHERE attrelid = outbox AND attname = 'position') <> ALL (prattrs::smallint[])) AS lacking
$function$;

COMMENT ON FUNCTION outbox_lacking_position(regclass) IS 'Private: the publications that leave out the position of an outbox''s rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the outboxes whose rows the connector of a slot may settle and read. Only the registered slot may do that, because
-- a second slot on the same table delivers to another destination. The outbox must also belong to the calling function's
-- owner, because the table's triggers run with that role's privileges. A new outbox is listed before the connector has
-- registered for it, because the slot already delivers its rows. During a switch of relays, the polling relay marks the rows.
CREATE FUNCTION outbox_served_by(slot text)
RETURNS TABLE (outbox regclass, schema_name name, table_name name, relay text, publication text, row_filter text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_table, nspname, relname, shard.relay, publication_name, shard.row_filter
  FROM outbox_home.outbox_shards AS shard
  JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace
  WHERE slot_name = slot AND shard.relay IN ('cdc', 'unknown') AND pg_has_role(relowner, 'USAGE')
  ORDER BY outbox_table
$function$;

COMMENT ON FUNCTION outbox_served_by(text) IS 'Private: the outboxes whose rows the connector of a slot may settle.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the row filter of the shard that a slot carries, or "true" for an outbox without shards. It fails unless the slot
-- serves the outbox, so that the relay's functions cannot be used to read another table.
CREATE FUNCTION outbox_served_filter(slot text, outbox regclass) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  filter CONSTANT text := (
    SELECT coalesce(served.row_filter, 'true') FROM outbox_home.outbox_served_by(slot) AS served
    WHERE served.outbox = outbox_served_filter.outbox);
BEGIN
  IF filter IS NULL THEN
    RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state', MESSAGE = format('Slot "%s" does not serve %s.', slot, outbox);
  END IF;
  RETURN filter;
END
$function$;

COMMENT ON FUNCTION outbox_served_filter(text, regclass) IS 'Private: the row filter of a slot''s share of an outbox.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles the rows of held events that Kafka has acknowledged, or that an operator has discarded. The caller has deleted
-- the events from outbox_held. An event that was held without its position is settled by its ID.
--
-- Marking a row runs the triggers of its table with the privileges of the calling function's owner. This function therefore
-- does nothing unless the table is a registered outbox of that owner. It also does nothing for a second slot on the table,
-- because the registered slot may not have delivered the event.
CREATE FUNCTION outbox_settle_held(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  without_position CONSTANT uuid[] := ARRAY(SELECT id FROM unnest(positions, ids) AS given (position, id) WHERE position IS NULL);
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_shards WHERE outbox_table = outbox AND slot_name = slot)
     OR NOT outbox_home.outbox_is_owned(outbox)
  THEN
    RETURN;
  ELSIF cardinality(without_position) > 0 THEN
    EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND num_nulls(published_at) = 1', outbox)
    USING without_position;
  END IF;
  PERFORM outbox_home.outbox_settle_rows(outbox, array_agg(position), array_agg(id))
  FROM unnest(positions, ids) AS given (position, id) WHERE position IS NOT NULL HAVING count(*) > 0;
END
$function$;

COMMENT ON FUNCTION outbox_settle_held(text, regclass, bigint[], uuid[]) IS
  'Private: marks the rows of held events that were delivered or discarded.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles the rows of delivered events, which means that it marks them as published. "positions" and "ids" are parallel
-- arrays. A row must match both, because an event ID can be used again once the earlier row is gone. A row that cannot be
-- marked is recorded in outbox_unsettled.
CREATE FUNCTION outbox_settle_rows(outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  INSERT INTO outbox_home.outbox_unsettled (outbox_table, position, id, reason)
  SELECT outbox, row_position, row_id, reason FROM outbox_home.outbox_try_settling(outbox, positions, ids)
  ON CONFLICT DO NOTHING
$function$;

COMMENT ON FUNCTION outbox_settle_rows(regclass, bigint[], uuid[]) IS
  'Private: marks the given pending rows as published, and records those that stay pending.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Marks the given rows as published, and returns those that stay pending, with the reason. It leaves out the rows of held
-- events, because those events have not reached Kafka.
--
-- The function first looks for the rows, and runs the UPDATE only if it has found one. An UPDATE would run the user's
-- statement triggers even if it changed no row. If a statement fails, the rows count as kept, and the reason has only the
-- SQLSTATE, because a trigger's message could quote a payload.
--
-- The connector makes deferred triggers immediate before its call. This function must not do that, because the caller's own
-- deferred triggers would then run with the owner's privileges.
CREATE FUNCTION outbox_try_settling(outbox regclass, positions bigint[], ids uuid[])
RETURNS TABLE (row_position bigint, row_id uuid, reason text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  -- IS TRUE keeps the planner from choosing a join, whose plan could read all pending rows.
  is_given CONSTANT text :=
    'published_at IS NULL AND position = ANY ($1) AND ((position, id) IN (SELECT * FROM unnest($1, $2))) IS TRUE';
  find CONSTANT text := format(
    'SELECT array_agg(position), array_agg(id) FROM %s AS event WHERE %s AND NOT %s',
    outbox, is_given, outbox_home.outbox_held_condition(outbox));
BEGIN
  BEGIN
    EXECUTE find INTO positions, ids USING positions, ids;
    IF positions IS NULL THEN
      RETURN;
    END IF;
    PERFORM set_config('outbox.marking', 'on', true);
    EXECUTE format(
      'UPDATE %1$s SET published_at = clock_timestamp()
       WHERE published_at IS NULL AND position = ANY (ARRAY(SELECT position FROM %1$s WHERE %2$s FOR NO KEY UPDATE SKIP LOCKED))
         AND ((position, id) IN (SELECT * FROM unnest($1, $2))) IS TRUE', outbox, is_given)
    USING positions, ids;
    PERFORM set_config('outbox.marking', '', true);
    EXECUTE find INTO positions, ids USING positions, ids;
    reason := 'a trigger, a rule or a row lock has kept them';
  EXCEPTION WHEN OTHERS THEN
    reason := format('marking them has failed with SQLSTATE %s', SQLSTATE);
  END;
  RETURN QUERY SELECT kept.*, reason FROM unnest(positions, ids) AS kept;
END
$function$;

COMMENT ON FUNCTION outbox_try_settling(regclass, bigint[], uuid[]) IS 'Private: part of outbox_settle_rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns an SQL condition that is true if a row waits for the CDC relay. Such a row is pending, its event is not held, and
-- Kafka is not known to have acknowledged it. The row must have the alias "event".
CREATE FUNCTION outbox_waiting_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    '(event.published_at IS NULL AND NOT %s AND NOT EXISTS (
       SELECT FROM %s AS sent WHERE (sent.outbox_table, sent.position, sent.id) = (%s::oid::regclass, event.position, event.id) OFFSET 0))',
    outbox_home.outbox_held_condition(outbox), $name$outbox_home.outbox_unsettled$name$, outbox::oid)
$function$;

COMMENT ON FUNCTION outbox_waiting_condition(regclass) IS 'Private: an SQL condition for the rows that the CDC relay still has to send.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Discards parked events, so that the relay does not publish them and continues with the later events of their aggregates.
-- A parked event is one that the relay cannot send, and that waits for an operator. The function returns the number of
-- discarded events. Operators call it, directly or through outboxctl parked discard.
--
-- Each event must be parked, or must be waiting for its topic to become available. If any event is in another state, the
-- function fails and changes nothing, because that event may be in flight to Kafka at this moment.
--
-- A discarded event that has a row in the outbox could still be sent by a replay, which is an operator's request to send
-- stored events again. The table outbox_discarded prevents this. A replay omits the events in that table, unless the
-- operator names them by ID.
--
-- The function takes these steps:
--
-- 1. It deletes the events' entries from <outbox>_parked, which the polling relay uses, and from outbox_held, which the CDC
--    relay uses. A transient event has no row in the outbox, so the event is then gone.
-- 2. It marks the events that do have a row in the outbox as published. For held events, outbox_resolve_held does that.
-- 3. It prunes outbox_discarded. An entry is no longer needed once the cleanup of old events has deleted its event from the
--    outbox.
-- 4. It records the IDs of the discarded events in outbox_discarded.
--
-- The caller may lack the privilege for steps 3 and 4, because previously released versions of admin/1_roles.sql grant
-- nothing on outbox_discarded. The function then skips both steps, and raises a warning.
CREATE OR REPLACE FUNCTION outbox_discard(event_ids uuid[], outbox regclass DEFAULT 'outbox')
RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_need_parked_table('outbox_discard'::text, outbox);
  discarded uuid[] := '{}';
  unknown text;
BEGIN
  IF event_ids IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_discard: expected the ids of parked events, found NULL.',
      HINT = format('Pass the ID of each event to discard. They are listed in %s, and by outboxctl parked list.', coalesce(parked, $name$outbox_home.outbox_held$name$));
  END IF;

  IF parked IS NOT NULL THEN
    EXECUTE format(
      'WITH discarded AS (DELETE FROM %s WHERE event_id = ANY ($1) AND state = ''parked'' RETURNING event_id)
       SELECT ARRAY(TABLE discarded)', parked)
    INTO STRICT discarded USING event_ids;
    EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND published_at IS NULL', outbox) USING discarded;
  END IF;
  IF pg_relation_size($name$outbox_home.outbox_held$name$) > 0 THEN
    discarded := discarded || outbox_home.outbox_resolve_held(outbox, event_ids, true);
  END IF;
  SELECT coalesce(given.id::text, 'NULL') INTO unknown
  FROM unnest(event_ids) AS given (id) WHERE (given.id = ANY (discarded)) IS NOT TRUE LIMIT 1;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_discard: expected the ids of parked events, found %s, which is not parked.', unknown),
      HINT = format('Look for it in %s: only events in state parked can be discarded. Nothing has been changed.', coalesce(parked, $name$outbox_home.outbox_held$name$));
  END IF;

  -- Released versions of admin/1_roles.sql grant nothing on outbox_discarded.
  IF has_table_privilege($name$outbox_home.outbox_discarded$name$, 'INSERT') THEN
    -- Cleanup has deleted these events since.
    EXECUTE format(
      'DELETE FROM %s AS old WHERE outbox_table = $1 AND NOT EXISTS (SELECT FROM %s WHERE id = old.id)',
      $name$outbox_home.outbox_discarded$name$, outbox)
    USING outbox;
    INSERT INTO outbox_home.outbox_discarded SELECT outbox, unnest(discarded) ON CONFLICT DO NOTHING;
  ELSE
    RAISE WARNING USING
      MESSAGE = format('outbox_discard: %I may not record discarded events, so a replay can send these.', current_user),
      HINT = 'Run outboxctl install, or the current admin/1_roles.sql.';
  END IF;
  RETURN cardinality(discarded);
END
$function$;

COMMENT ON FUNCTION outbox_discard(uuid[], regclass) IS
  'Gives up parked events, so that later events of their aggregates follow. A retained row is marked as published, and a replay sends it only by its ID; a transient event is gone. Returns their number. It changes nothing if one of them neither is parked nor waits for its topic.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Sends the next batch of an outbox's running replay. A replay publishes retained events again, and outbox_replay_queue
-- lists the events that it still has to send (see outbox_replay_start). The function returns the number of events that it
-- took off that queue. The caller, usually "outboxctl replay", commits and calls the function again until it returns 0.
--
-- The function takes these steps:
-- 1. It locks the replay's row in outbox_replays. Concurrent callers therefore take turns, and the events stay in order.
-- 2. It takes up to "batch" events off the queue, in the order of the column "position", and checks that the relay can
--    publish them.
-- 3. It hands the events to the relay, by inserting them into the outbox again. Each event gets the header outboxReplayId.
--    If the replay is for one consumer, each event also gets the header outboxReplayFor.
-- 4. It checks that a replay is still possible, and fails if it is not. The check comes after step 3, because the slot can
--    be lost while that step inserts large rows.
-- 5. It updates the replay's count of sent events, and marks the replay as completed if the queue is empty.
CREATE OR REPLACE FUNCTION outbox_replay_step(batch integer DEFAULT 1000, outbox regclass DEFAULT 'outbox') RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $function$
DECLARE
  replay outbox_home.outbox_replays;
  added jsonb;
  ids uuid[];
  times timestamptz[];
  handed_over integer;
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_replay_step'::text, batch, outbox);
  -- Concurrent callers take turns, which keeps the order.
  SELECT * INTO replay FROM outbox_home.outbox_replays WHERE outbox_table = outbox AND state = 'running' FOR UPDATE;
  IF NOT FOUND THEN
    RETURN 0;
  END IF;
  WITH taken AS (
    DELETE FROM outbox_home.outbox_replay_queue WHERE ctid = ANY (ARRAY(
      SELECT ctid FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox ORDER BY outbox_table, position LIMIT batch))
    RETURNING *)
  SELECT array_agg(id ORDER BY position, id), array_agg(created_at ORDER BY position, id) INTO ids, times FROM taken;
  PERFORM outbox_home.outbox_replay_check_payloads(outbox, ids);

  added := jsonb_strip_nulls(jsonb_build_object('outboxReplayId', replay.id, 'outboxReplayFor', replay.for_consumer));
  -- A relay that heals would take a reinserted row for one that it has already read from the table.
  IF (outbox_home.outbox_entry(outbox)).relay = 'polling' OR current_setting('outbox.test_healing', true) = 'on' THEN
    handed_over := outbox_home.outbox_replay_as_copies(outbox, ids, times, added);
  ELSE
    handed_over := outbox_home.outbox_replay_through_slot(outbox, ids, times, added);
  END IF;
  -- Afterwards, because the slot can be lost while large rows are written.
  PERFORM outbox_home.outbox_replay_check(outbox);

  UPDATE outbox_home.outbox_replays SET sent = sent + handed_over WHERE id = replay.id;
  UPDATE outbox_home.outbox_replays SET state = 'completed', ended_at = clock_timestamp()
  WHERE id = replay.id AND NOT EXISTS (SELECT FROM outbox_home.outbox_replay_queue WHERE outbox_table = outbox);
  RETURN coalesce(cardinality(ids), 0);
END
$function$;

COMMENT ON FUNCTION outbox_replay_step(integer, regclass) IS
  'Hands up to `batch` queued events to the relay, in the order of `position`, and returns how many it took off the queue. Commit, and repeat until it returns 0.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Replays (publishes again) the outbox rows whose published_at this transaction has set to NULL. outbox_note_unmarked has
-- collected those rows in the table outbox_unmarked. That table has a deferred trigger, which calls this function at
-- commit, once for each collected row. The first call takes all collected rows of the outbox, and the later calls find
-- nothing to do.
--
-- If the slot works, the function deletes and reinserts the rows, so that the relay reads them from the slot again.
-- Afterwards, each row has to be marked, which means that its published_at is set again. Who marks a row depends on the
-- outbox's baseline. The baseline is a value of the column "position", which outbox_baseline returns.
-- - A row above the baseline was written after the slot was created. The housekeeping function outbox_mark_published marks
--   the row once the slot has confirmed this commit.
-- - A row at or below the baseline may be older than the slot, so outbox_mark_published never marks it. This function
--   therefore marks the row itself.
--
-- If the rows cannot be sent through the slot, the outcome depends on the kind of relay in outbox_registry:
-- - The kind "unknown" means that no relay has registered, or that Debezium's PostgresConnector reads the outbox. The
--   function then leaves the rows as they are.
-- - With any other kind, the function turns the rows into fallback rows, which the CDC relay reads from the outbox table
--   instead of from the slot.
CREATE OR REPLACE FUNCTION outbox_replay_unmarked() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  outbox CONSTANT regclass := NEW.outbox_table;
  entry outbox_home.outbox_registry;
  positions bigint[];
  ids uuid[];
  times timestamptz[];
  aggregate_ids text[];
BEGIN
  -- The first call of a transaction takes all rows.
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_unmarked WHERE outbox_table = outbox AND position = NEW.position AND id = NEW.id) THEN
    RETURN NULL;
  END IF;
  entry := outbox_home.outbox_entry(outbox);
  EXECUTE format(
    'WITH noted AS (DELETE FROM %s WHERE outbox_table = $1 RETURNING *)
     SELECT array_agg(position) AS positions, array_agg(id) AS ids, array_agg(created_at) AS times, array_agg(aggregate_id) AS aggregate_ids
     FROM noted, LATERAL (
       SELECT aggregate_id, published_at FROM %s WHERE (id, created_at, position) = (noted.id, noted.created_at, noted.position) OFFSET 0) AS event
     WHERE published_at IS NULL', $name$outbox_home.outbox_unmarked$name$, outbox)
  INTO positions, ids, times, aggregate_ids USING outbox;

  IF current_setting('outbox.test_healing', true) = 'on' THEN
    -- A relay that heals would take a reinserted row for one that it has already read from the table.
    PERFORM outbox_home.outbox_replay_as_copies(
      outbox, array_agg(id ORDER BY position), array_agg(created_at ORDER BY position),
      jsonb_build_object('outboxReplayId', outbox_home.outbox_uuidv7()))
    FROM unnest(positions, ids, times) AS given (position, id, created_at);
    EXECUTE format('UPDATE %s SET published_at = now() WHERE id = ANY ($1) AND published_at IS NULL', outbox) USING ids;
  ELSIF outbox_home.outbox_replay_obstacle(outbox) IS NULL THEN
    PERFORM outbox_home.outbox_replay_through_slot(
      outbox, ids, times, jsonb_build_object('outboxReplayId', outbox_home.outbox_uuidv7()));
    -- outbox_mark_published marks the others once the slot has confirmed this commit, but never a row that is older than the slot.
    EXECUTE format('UPDATE %s SET published_at = now() WHERE id = ANY ($1) AND published_at IS NULL AND position <= $2', outbox)
    USING ids, outbox_home.outbox_baseline(outbox, entry.slot_name::name, entry.publication_name::name, entry.shards);
  ELSIF entry.relay <> 'unknown' THEN
    PERFORM outbox_home.outbox_flag_fallback(outbox, positions, ids, aggregate_ids, true);
  END IF;
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_replay_unmarked() IS 'Private: replays the collected rows at commit.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code and the message of the first problem with an outbox, or NULLs if there is none. The view outbox_status
-- shows the result, and the relays log the message. The function checks, in this order:
--
-- 1. The outbox's adopted tables, which are application tables whose new rows a trigger forwards to the outbox.
-- 2. The state in the registry. It is a problem if a switch between relays is unfinished, if a polled outbox still has a
--    slot, or if the slot has been retired (given up on purpose).
-- 3. The slot and the publication of each shard. This takes two calls. First, outbox_slot_check returns a problem's code.
--    Then outbox_shard_obstacle checks the slot again, and returns the explanation. Slots are not transactional, so a slot
--    can change between the two calls. If the second call finds no problem, its newer result counts, and the code from the
--    first call is ignored.
-- 4. Whether the CDC relay's publications include the heartbeat table.
-- 5. Whether the CDC relay has been unable to mark a delivered row for more than a minute.
-- 6. Whether the outbox contains missed rows, which are unpublished rows that the relay never read from the slot.
--
-- A problem of step 3 is reported only if the outbox is in use, which means that it has unpublished rows, has a CDC relay
-- or is listed in a publication. The reason is that the migrations always create the table "outbox", even in a database
-- that uses only other outboxes. Such an unused outbox needs no slot and no publication.
CREATE OR REPLACE FUNCTION outbox_find_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  obstacle text;
  is_used boolean;
  examined record;
  unsettled outbox_home.outbox_unsettled;
BEGIN
  SELECT * INTO code, message FROM outbox_home.outbox_adoption_problem(outbox);
  IF code IS NOT NULL THEN
    RETURN;
  ELSIF entry.relay = 'switching' THEN
    code := 'relay_switching';
    message := format('%s is switching between relays, so writers keep every row. End the switch with outbox_set_relay (docs/operations/switching-relays.md).', outbox);
    RETURN;
  ELSIF entry.relay = 'polling' THEN
    SELECT 'polled_with_slot',
           format('%s is polled, but slot "%s" still retains WAL for it, and may hold events that polling cannot see. Follow docs/operations/switching-relays.md.', outbox, slot_name)
    INTO code, message
    FROM outbox_home.outbox_shards AS shard
    WHERE outbox_table = outbox AND outbox_home.outbox_is_published(outbox, publication_name)
      AND EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = shard.slot_name AND s.database = current_database())
    LIMIT 1;
    RETURN;
  ELSIF entry.retired_after IS NOT NULL THEN
    code := 'slot_retired';
    message := format('Events of %s stay in the table, because its slot has been retired. Run admin/2_publication.sql and admin/3_slot.sql for it to resume CDC.', outbox);
    RETURN;
  END IF;

  SELECT * INTO unsettled FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox ORDER BY position LIMIT 1;
  -- Slots are not transactional, so the two calls can disagree. The second one is the newer.
  SELECT checked, outbox_home.outbox_shard_obstacle(outbox, slot_name, publication_name, row_filter) INTO code, obstacle
  FROM outbox_home.outbox_shards, outbox_home.outbox_slot_check(outbox, slot_name, publication_name, row_filter) AS checked
  WHERE outbox_table = outbox AND checked IS NOT NULL ORDER BY shard LIMIT 1;
  IF obstacle IS NOT NULL THEN
    -- The migrations always create table outbox, also where only other outboxes are used.
    EXECUTE format('SELECT (SELECT min(position) FROM %s WHERE published_at IS NULL) IS NOT NULL', outbox) INTO is_used;
    IF is_used OR entry.relay = 'cdc' OR EXISTS (SELECT FROM pg_publication_rel WHERE prrelid = outbox) THEN
      message := format('Events of %s stay in the table, because %s. Follow docs/operations/slot-recovery.md.', outbox, obstacle);
    END IF;
  ELSIF entry.relay = 'cdc' AND EXISTS (
    SELECT FROM outbox_home.outbox_shards
    WHERE outbox_table = outbox AND NOT outbox_home.outbox_is_published($name$outbox_home.outbox_heartbeat$name$::regclass, publication_name))
  THEN
    code := 'heartbeat_unpublished';
    message := format('The connector of %s cannot run, because its publication lacks outbox_heartbeat. Run admin/2_publication.sql.', outbox);
  ELSIF unsettled.acknowledged_at < now() - interval '1 minute' THEN
    code := 'rows_unsettled';
    message := format(
      'Rows of %s stay unpublished although Kafka has their events, because %s. The connector does not send them again, and marks them once its UPDATE of published_at succeeds. Check the table''s triggers, rules and locks. Triggers run as the outbox''s owner, without a search path.',
      outbox, unsettled.reason);
  ELSE
    code := 'rows_missed';
    SELECT * INTO examined FROM outbox_home.outbox_check_missed(outbox, false);
    message := CASE WHEN examined.missed > 0 THEN format(
      '%s has %s%s unpublished rows that its slot may have missed. Resend them (docs/operations/slot-recovery.md).',
      outbox, CASE WHEN NOT examined.is_finished THEN 'at least ' END, examined.missed) END;
  END IF;
  code := CASE WHEN message IS NOT NULL THEN code END;
END
$function$;

COMMENT ON FUNCTION outbox_find_problem(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails if one of our new routines would make calls of a user's routine with the same name ambiguous. PostgreSQL lets you
-- create two routines that differ only in optional arguments, but then rejects a call that matches both.
--
-- scripts/migration copies this block into the installation scripts and into each migration that adds objects. It fills in
-- new_names with the names of those objects, and replaces the placeholder "part" with "outbox" or "inbox".
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_baselines, outbox_cdc_baselines, outbox_cdc_keep_baselines, outbox_cdc_pending, outbox_cdc_row_states, outbox_cdc_settle, outbox_cdc_slot_fault, outbox_cdc_sort_held, outbox_cdc_tidy, outbox_cdc_writers, outbox_healed_by, outbox_held_condition, outbox_lacking_position, outbox_open_writers, outbox_publish_position, outbox_renew_baseline, outbox_retry_unsettled, outbox_served_by, outbox_served_filter, outbox_settle_held, outbox_settle_history, outbox_settle_rows, outbox_try_settling, outbox_unsettled, outbox_waiting_condition}';
  ambiguous text;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT string_agg(other.oid::regprocedure::text, ', ' ORDER BY other.proname) INTO ambiguous
  FROM outbox_home.outbox_installed_objects() AS object
  JOIN pg_proc AS ours ON ours.oid = object.routine
  JOIN pg_proc AS other ON (other.pronamespace, other.proname) = (ours.pronamespace, ours.proname) AND other.oid <> ours.oid,
  greatest(ours.pronargs - ours.pronargdefaults, other.pronargs - other.pronargdefaults) AS required
  WHERE object.name = ANY (new_names) AND required <= least(ours.pronargs, other.pronargs)
    AND ours.proargtypes[0 : required - 1] = other.proargtypes[0 : required - 1];
  IF ambiguous IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_function',
      MESSAGE = format('Calls of your %s would become ambiguous, because the outbox has a routine with the same name.', ambiguous),
      HINT = 'Rename yours, or choose another schema for a new installation, such as outbox_connect.';
  END IF;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Sets the owner and the initial privileges of new outbox objects. This block is a template, which scripts/migration copies
-- into the installation script and into each migration that adds objects. In each copy, new_names is filled with the names
-- of the new objects, and routines_by_role with the new routines that each kind of role needs. The block has three steps:
--
-- 1. It gives each new object to the owner of the installation's functions. It also revokes the privileges of PUBLIC, with
--    two exceptions. The objects in keeps_default_privileges keep their privileges. And PUBLIC may execute
--    outbox_check_event, because a CHECK constraint calls that function whenever any role inserts or changes an outbox row.
-- 2. It lets the roles that make backups read the new tables, because pg_dump fails if it cannot read a table.
-- 3. It grants the new routines to the roles of existing relays, monitors and scheduled jobs. Normally, the script
--    admin/1_roles.sql grants these privileges, but the programs must keep working until an administrator reruns that
--    script. To find the roles, the block uses typical_routine, which names one routine for each kind of role. For example,
--    a role that may already call outbox_cleanup is taken to be a housekeeper, and gets the new routines for housekeepers.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_baselines, outbox_cdc_baselines, outbox_cdc_keep_baselines, outbox_cdc_pending, outbox_cdc_row_states, outbox_cdc_settle, outbox_cdc_slot_fault, outbox_cdc_sort_held, outbox_cdc_tidy, outbox_cdc_writers, outbox_healed_by, outbox_held_condition, outbox_lacking_position, outbox_open_writers, outbox_publish_position, outbox_renew_baseline, outbox_retry_unsettled, outbox_served_by, outbox_served_filter, outbox_settle_held, outbox_settle_history, outbox_settle_rows, outbox_try_settling, outbox_unsettled, outbox_waiting_condition}';
  routines_by_role CONSTANT jsonb := '{"relay": ["outbox_cdc_baselines", "outbox_cdc_keep_baselines", "outbox_cdc_pending", "outbox_cdc_row_states", "outbox_cdc_settle", "outbox_cdc_slot_fault", "outbox_cdc_sort_held", "outbox_cdc_tidy", "outbox_cdc_writers"]}';
  -- Whoever may call one of these does the work of that role.
  typical_routine CONSTANT jsonb := '{
    "relay": "outbox_cdc_delivered", "poller": "outbox_polling_register",
    "housekeeper": "outbox_cleanup", "monitor": "outbox_read_status"}';
  keeps_default_privileges CONSTANT name[] := '{outbox_marks, outbox_partition_ends}';
  owner regrole;
  object record;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT proowner INTO STRICT owner FROM pg_proc WHERE oid = $name$outbox_home.outbox_installed_version()$name$::regprocedure;
  FOR object IN
    SELECT name, coalesce('TABLE ' || relation, 'ROUTINE ' || routine) AS identity
    FROM outbox_home.outbox_installed_objects() WHERE name = ANY (new_names)
  LOOP
    IF object.name = 'outbox_check_event' THEN -- whoever changes a row calls it
      EXECUTE format('GRANT EXECUTE ON %s TO PUBLIC', object.identity);
    ELSIF object.name <> ALL (keeps_default_privileges) THEN
      EXECUTE format('REVOKE ALL ON %s FROM PUBLIC', object.identity);
    END IF;
    EXECUTE format('ALTER %s OWNER TO %s', object.identity, owner);
  END LOOP;

  -- Backups must keep working.
  PERFORM outbox_home.outbox_allow_dump(relation) FROM outbox_home.outbox_installed_objects() WHERE name = ANY (new_names) AND kind = 'table';

  -- Relays, monitors and scheduled jobs must keep working before admin/1_roles.sql has been run again.
  FOR object IN
    SELECT DISTINCT added.routine, privilege.grantee::regrole
    FROM jsonb_each(routines_by_role) AS wanted (role, names)
    JOIN outbox_home.outbox_installed_objects() AS added ON wanted.names ? added.name
    JOIN outbox_home.outbox_installed_objects() AS typical ON typical.name = typical_routine ->> wanted.role
    JOIN pg_proc ON pg_proc.oid = typical.routine, aclexplode(proacl) AS privilege
    WHERE privilege.grantee NOT IN (0, proowner) ORDER BY 1, 2
  LOOP
    EXECUTE format('GRANT EXECUTE ON ROUTINE %s TO %s', object.routine, object.grantee);
  END LOOP;

  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'outbox_home', home);

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.

-- A discarded fallback row stays discarded when the slot repeats it, and the slot's probe waits at most 100 ms for a lock.
--
-- Run it in one transaction, in the schema of V1. It does not block writers.

DROP FUNCTION outbox_cdc_discarded(text, pg_lsn, pg_lsn);

ALTER TABLE outbox_held ADD COLUMN stored_lsn pg_lsn;

ALTER TABLE outbox_held_discards ADD COLUMN fallback_of regclass;

CREATE INDEX outbox_held_discards_event ON outbox_held_discards (event_id);

COMMENT ON COLUMN outbox_held.stored_lsn IS
  'For a fallback row, the end of the WAL when it was stored here. The slot''s copy of the row lies before it.';
COMMENT ON COLUMN outbox_held_discards.fallback_of IS
  'The outbox, if the event was a fallback row. Then lsn is its stored_lsn, and the row covers every earlier change of that outbox with this ID.';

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
  IF outbox_home.outbox_installed_version() <> 29 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 29 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_cdc_probe(slot text, outbox regclass, OUT probe uuid, OUT refusal text)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '100ms'
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  served outbox_home.outbox_shards;
BEGIN
  SELECT * INTO served FROM outbox_home.outbox_shards
  WHERE outbox_table = outbox AND slot_name = slot AND relay IN ('cdc', 'switching') AND outbox_home.outbox_is_owned(outbox);
  IF NOT FOUND OR outbox_home.outbox_slot_check(outbox, slot, served.publication_name, served.row_filter) <> 'probe_lost' THEN
    RETURN;
  END IF;
  -- They would run for the probe, and could pass it on. 4 is INSERT, and 8 DELETE.
  SELECT format('it has the trigger or rule %I', name) INTO refusal
  FROM (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AS tree (relation),
  LATERAL (
    SELECT tgname FROM pg_trigger
    WHERE tgrelid = relation AND NOT tgisinternal AND tgenabled IN ('O', 'A') AND tgtype & 12 <> 0 AND tgname <> 'outbox_notify'
    UNION ALL SELECT rulename FROM pg_rewrite WHERE ev_class = relation) AS found (name)
  LIMIT 1;
  IF FOUND THEN
    RETURN;
  END IF;

  probe := outbox_home.outbox_uuidv7();
  -- It takes no position, because the connector probes when the sequence has moved.
  EXECUTE format(
    $sql$INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload, published_at, position) OVERRIDING SYSTEM VALUE
    SELECT $1, 'outbox-probe', number::text, 'org.outboxconnect.Probe', '{}', now(), 0 FROM generate_series(1, 2000) AS number
    WHERE mod(hashtextextended(number::text, 0) & 9223372036854775807, $2) = $3 LIMIT 1$sql$, outbox)
  USING probe, served.shards, served.shard;
  EXECUTE format('DELETE FROM %s WHERE id = $1', outbox) USING probe;
EXCEPTION
  WHEN lock_not_available OR deadlock_detected OR undefined_table THEN
    probe := NULL;
  WHEN OTHERS THEN
    probe := NULL;
    refusal := format('the insert failed: %s (SQLSTATE %s)', SQLERRM, SQLSTATE);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_probe(text, regclass) IS
  'Private: inserts and deletes a row that OutboxCdcSource drops. Returns its ID, or why the table accepts none, or neither if a later attempt may succeed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_cdc_discards_of(slot text, event_ids uuid[]) RETURNS TABLE (lsn bigint, event_id uuid, fallback_of text)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT (discard.lsn - '0/0')::bigint, discard.event_id, nspname || '.' || relname
  FROM outbox_home.outbox_held_discards AS discard
  LEFT JOIN pg_class AS class ON class.oid = discard.fallback_of LEFT JOIN pg_namespace AS home ON home.oid = relnamespace
  WHERE discard.event_id = ANY (event_ids) AND discard.slot_name || '' = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_discards_of(text, uuid[]) IS
  'Private: the remembered discards of these events in a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_cdc_held_begin(slot text, session uuid) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  passed_lsn pg_lsn;
BEGIN
  INSERT INTO outbox_home.outbox_held_slots AS known (slot_name, relay_session) VALUES (slot, session)
  ON CONFLICT (slot_name) DO UPDATE SET relay_session = session, session_place = known.last_place, is_served = true;

  -- Forgets the discards that nothing can repeat. The slot cannot repeat a change before its restart_lsn, but a spill
  -- may have stored that change. A spill commits before it advances the slot, so the slot is read first.
  SELECT restart_lsn INTO passed_lsn FROM pg_replication_slots WHERE slot_name = slot AND database = current_database();
  DELETE FROM outbox_home.outbox_held_discards
  WHERE slot_name = slot AND lsn < passed_lsn
    AND NOT EXISTS (SELECT FROM outbox_home.outbox_held WHERE slot_name = slot AND place < 0);
  -- A discard beyond the end of the WAL was restored from another server's dump, and could match a later event here.
  DELETE FROM outbox_home.outbox_held_discards WHERE slot_name = slot AND lsn > outbox_home.outbox_wal_end();
END
$function$;

COMMENT ON FUNCTION outbox_cdc_held_begin(text, uuid) IS
  'Private: makes a session of OutboxCdcSource the only one that may hold events of a slot, and forgets the discards that the slot has passed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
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
              AND CASE WHEN event.lsn IS NULL THEN held.outbox_table = named.outbox ELSE held.lsn = event.lsn END LIMIT 1) AS old_place
    FROM ROWS FROM (jsonb_to_recordset(events) AS (
      id uuid, table_name text, lsn pg_lsn, micros bigint, hash bigint, topic text, state text, reason text,
      names text[], types text[], texts text[], unless_discarded boolean)) WITH ORDINALITY AS event,
    LATERAL (SELECT coalesce(min(outbox_table)::regclass, default_outbox) FROM outboxes WHERE outboxes.table_name = event.table_name) AS named (outbox)),
  moved AS (
    UPDATE outbox_home.outbox_held AS held
    SET place = given.new_place, lsn = given.lsn, stored_lsn = CASE WHEN given.lsn IS NULL THEN outbox_home.outbox_wal_end() END FROM given
    WHERE given.old_place IS NOT NULL AND (held.slot_name, held.place) = (slot, given.old_place) AND held.lsn IS NOT NULL AND NOT EXISTS (
      SELECT FROM outbox_home.outbox_held AS later
      WHERE later.lsn IS NULL AND later.aggregate_hash = held.aggregate_hash AND later.slot_name || '' = slot
        AND later.place > held.place AND later.place <= inherited OFFSET 0))
  INSERT INTO outbox_home.outbox_held (
    slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts,
    column_names, column_types, column_texts, bytes, stored_lsn)
  SELECT slot, new_place, outbox, id, lsn, least(now(), to_timestamp(micros / 1e6)), hash, topic, state, reason, (state = 'parked')::integer,
         names, types, texts, (SELECT coalesce(sum(octet_length(value)), 0) FROM unnest(texts) AS value),
         CASE WHEN lsn IS NULL THEN outbox_home.outbox_wal_end() END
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
CREATE OR REPLACE FUNCTION outbox_correct(event_id uuid, corrections jsonb, outbox regclass DEFAULT 'outbox') RETURNS void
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
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_correct_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean,
  new_types text[], new_ids text[], new_event_types text[], new_payloads jsonb[], new_headers jsonb[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $function$
BEGIN
  -- An event keeps its place and aggregate_hash. IS TRUE leaves only the index on the ID, whatever the statistics say.
  -- It replaces the original, which the slot can repeat.
  WITH corrected AS (
    UPDATE outbox_home.outbox_held AS held
    SET state = 'queued', reason = NULL, attempts = 0, is_refused = (is_refused OR reason = 'dropped-after-probe') IS TRUE, holds_topic = false, column_texts = ARRAY(
      SELECT coalesce(CASE name WHEN 'aggregate_type' THEN aggregate_type WHEN 'aggregate_id' THEN aggregate_id WHEN 'event_type' THEN event_type
                                WHEN 'payload' THEN payload::text WHEN 'headers' THEN headers::text END, value)
      FROM unnest(column_names, column_texts) WITH ORDINALITY AS stored (name, value, number) ORDER BY number)
    FROM unnest(event_ids, lsns, new_types, new_ids, new_event_types, new_payloads, new_headers)
      AS given (id, lsn, aggregate_type, aggregate_id, event_type, payload, headers)
    WHERE held.event_id = given.id AND (coalesce(held.lsn - '0/0', 0) = given.lsn AND outbox_table = outbox AND state <> 'spilled') IS TRUE
    RETURNING held.slot_name, held.lsn, held.stored_lsn, held.event_id)
  INSERT INTO outbox_home.outbox_held_discards
  SELECT slot_name, coalesce(lsn, stored_lsn), event_id, CASE WHEN lsn IS NULL THEN outbox END FROM corrected
  WHERE coalesce(lsn, stored_lsn) IS NOT NULL ON CONFLICT DO NOTHING;
  EXECUTE format(
    'UPDATE %s AS event SET
       aggregate_type = coalesce(given.aggregate_type, event.aggregate_type), aggregate_id = coalesce(given.aggregate_id, event.aggregate_id),
       event_type = coalesce(given.event_type, event.event_type), payload = coalesce(given.payload, event.payload), headers = coalesce(given.headers, event.headers)
     FROM unnest($1, $2, $3, $4, $5, $6) AS given (id, aggregate_type, aggregate_id, event_type, payload, headers)
     WHERE event.id = given.id AND num_nulls(published_at) = 1', outbox)
  USING event_ids, new_types, new_ids, new_event_types, new_payloads, new_headers;
  PERFORM outbox_home.outbox_resume_repaired(outbox, event_ids, is_last);
END
$function$;

COMMENT ON FUNCTION outbox_correct_pending(regclass, uuid[], bigint[], boolean, text[], text[], text[], jsonb[], jsonb[]) IS
  'Private: corrects and releases a batch of outbox_pending_events. NULL keeps a column.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Deletes what would publish a discarded fallback row, or the original of a corrected one: the row's flag, and the slot's
-- copy of the row, which a restart can have queued behind it. The caller has locked outbox_held_slots, so that no relay
-- stores another copy meanwhile.
CREATE FUNCTION outbox_delete_repeats(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_held_discards WHERE fallback_of = outbox) THEN
    RETURN;
  END IF;
  DELETE FROM outbox_home.outbox_fallback AS flag USING outbox_home.outbox_held_discards AS remembered
  WHERE flag.outbox_table = outbox AND remembered.fallback_of = outbox AND remembered.event_id = flag.id AND flag.lsn <= remembered.lsn;
  -- A copy that was itself corrected stays.
  DELETE FROM outbox_home.outbox_held AS held USING outbox_home.outbox_held_discards AS remembered
  WHERE remembered.fallback_of = outbox AND held.event_id = remembered.event_id
    AND (held.outbox_table = outbox AND held.slot_name = remembered.slot_name AND held.lsn < remembered.lsn AND held.state = 'queued') IS TRUE
    AND NOT EXISTS (
      SELECT FROM outbox_home.outbox_held_discards AS own
      WHERE own.event_id = held.event_id AND (own.slot_name = held.slot_name AND own.lsn = held.lsn) IS TRUE);
END
$function$;

COMMENT ON FUNCTION outbox_delete_repeats(regclass) IS
  'Private: deletes the flags and the queued copies of the fallback rows that an operator has discarded or corrected.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_discard_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  held_ids uuid[];
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);
  WITH deleted AS (
    DELETE FROM outbox_home.outbox_held
    WHERE event_id = ANY (event_ids)
      AND ((event_id, coalesce(lsn - '0/0', 0)::bigint) IN (SELECT * FROM unnest(event_ids, lsns)) AND outbox_table = outbox AND state <> 'spilled') IS TRUE
    RETURNING slot_name, lsn, stored_lsn, event_id),
  remembered AS (
    INSERT INTO outbox_home.outbox_held_discards
    SELECT slot_name, coalesce(lsn, stored_lsn), event_id, CASE WHEN lsn IS NULL THEN outbox END FROM deleted
    WHERE coalesce(lsn, stored_lsn) IS NOT NULL ON CONFLICT DO NOTHING)
  SELECT ARRAY(SELECT event_id FROM deleted) INTO held_ids;
  EXECUTE format(
    'WITH marked AS (UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND num_nulls(published_at) = 1 RETURNING id)
     INSERT INTO %s SELECT $2, id FROM marked ON CONFLICT DO NOTHING', outbox, $name$outbox_home.outbox_discarded$name$)
  USING event_ids, outbox;
  PERFORM outbox_home.outbox_resume_repaired(outbox, held_ids, is_last);
END
$function$;

COMMENT ON FUNCTION outbox_discard_pending(regclass, uuid[], bigint[], boolean) IS
  'Private: outbox_discard for a batch of outbox_pending_events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Discards held events or releases them for a retry, and returns their IDs. It records a discard in outbox_held_discards,
-- so that the relay omits the event if the slot redelivers it.
CREATE OR REPLACE FUNCTION outbox_resolve_held(outbox regclass, event_ids uuid[], discard boolean) RETURNS uuid[]
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  stopped CONSTANT text[] := '{parked, topic_denied, topic_missing}';
  resolved uuid[];
BEGIN
  -- First, as in outbox_cdc_hold. The relay reads all its held events again when it sees the new number.
  UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1
  WHERE slot_name IN (SELECT slot_name FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped));
  -- An event that waits for its topic is resolved only by its ID.
  IF discard THEN
    WITH discarded AS (
      DELETE FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped) AND event_id = ANY (event_ids)
      RETURNING slot_name, lsn, stored_lsn, event_id),
    remembered AS (
      INSERT INTO outbox_home.outbox_held_discards
      SELECT slot_name, coalesce(lsn, stored_lsn), event_id, CASE WHEN lsn IS NULL THEN outbox END FROM discarded
      WHERE coalesce(lsn, stored_lsn) IS NOT NULL ON CONFLICT DO NOTHING)
    SELECT ARRAY(SELECT event_id FROM discarded) INTO resolved;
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
-- Finishes a batch of corrected or discarded events by deleting their safety copies. After the last batch, it also
-- makes the CDC relay read its held events again, and releases the changed events that the polling relay has parked.
CREATE OR REPLACE FUNCTION outbox_resume_repaired(outbox regclass, event_ids uuid[], is_last boolean) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
BEGIN
  -- Recovery would bring a discarded event back, or the original of a corrected one.
  DELETE FROM outbox_home.outbox_copies WHERE outbox_table = outbox AND (event_id IN (SELECT unnest(event_ids))) IS TRUE;
  -- The relays wait for the following locks, so only the last batch takes them.
  IF is_last THEN
    UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1;
    PERFORM outbox_home.outbox_delete_repeats(outbox);
  END IF;
  IF is_last AND parked IS NOT NULL THEN
    -- This includes the events that the relay has parked since this transaction changed them.
    EXECUTE format('LOCK TABLE %s IN SHARE ROW EXCLUSIVE MODE', parked);
    EXECUTE format(
      'DELETE FROM %s AS parked WHERE EXISTS (SELECT FROM %s WHERE id = parked.event_id AND xmin = pg_current_xact_id()::xid OFFSET 0)', parked, outbox);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_resume_repaired(regclass, uuid[], boolean) IS
  'Private: part of outbox_correct_pending and outbox_discard_pending. Their batches share one transaction, without savepoints.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- scripts/migration writes the list. It is not a table, because tests truncate tables and a dump can omit their rows.
-- A signature is the argument types of a routine, or the columns of a table or view.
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
    ('function', 'outbox_align_owners', ''),
    ('function', 'outbox_allow_binary', 'regclass'),
    ('function', 'outbox_allow_dump', 'regclass'),
    ('function', 'outbox_allow_topics', 'text[], regclass'),
    ('function', 'outbox_allow_untyped', 'regclass'),
    ('function', 'outbox_alter_each', 'regprocedure'),
    ('function', 'outbox_await_headroom', 'jsonb, jsonb'),
    ('function', 'outbox_await_slot', 'text'),
    ('function', 'outbox_await_transactions', 'text'),
    ('function', 'outbox_await_writers', 'regclass[]'),
    ('function', 'outbox_baseline', 'regclass, name, name, integer'),
    ('function', 'outbox_beat', 'text, timestamp with time zone'),
    ('function', 'outbox_begin_repair', 'text'),
    ('function', 'outbox_begin_retirement', 'text, text'),
    ('function', 'outbox_bookmark', 'text, text, text, boolean'),
    ('table', 'outbox_bookmarks', 'subject, scope, basis, start, noted_at, server_started'),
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
    ('function', 'outbox_cdc_keep_quarantined', 'text, uuid, jsonb, boolean'),
    ('function', 'outbox_cdc_messages_until', 'text, text, text'),
    ('function', 'outbox_cdc_parked_event', 'text, bigint'),
    ('function', 'outbox_cdc_precedes_retirement', 'text, pg_lsn, timestamp with time zone'),
    ('function', 'outbox_cdc_probe', 'text, regclass'),
    ('function', 'outbox_cdc_probe_lost', 'text, regclass, text'),
    ('function', 'outbox_cdc_register', 'text, text, boolean, boolean'),
    ('function', 'outbox_cdc_retried', 'text, bigint, bigint'),
    ('function', 'outbox_cdc_secured', 'text, pg_lsn, timestamp with time zone, boolean'),
    ('function', 'outbox_cdc_settle_copies', 'text, integer'),
    ('function', 'outbox_cdc_spill', 'text, bigint[], text[], bigint[], bigint[], bigint[], integer[], bytea[], bytea[]'),
    ('function', 'outbox_cdc_spill_confirm', 'text, integer, pg_lsn, bigint, bigint, bigint'),
    ('function', 'outbox_cdc_spill_reader', 'text, uuid, text, bigint'),
    ('function', 'outbox_cdc_spill_state', 'text, boolean'),
    ('function', 'outbox_cdc_spilled_delete', 'text, bigint, bigint'),
    ('function', 'outbox_cdc_spilled_page', 'text, uuid, bigint, integer, bigint'),
    ('function', 'outbox_cdc_spilled_place', 'text, bigint, bigint'),
    ('function', 'outbox_cdc_standby_behind', 'text, pg_lsn'),
    ('function', 'outbox_cdc_undecodable', 'text'),
    ('function', 'outbox_cdc_watch', 'text'),
    ('function', 'outbox_change_obstacle', 'integer, integer, regclass, name, name'),
    ('function', 'outbox_change_shards', 'integer, integer, regclass, name, name'),
    ('function', 'outbox_check_adoptions', ''),
    ('function', 'outbox_check_arguments', 'text, integer, regclass'),
    ('function', 'outbox_check_event', 'oid, text, text, text, jsonb, jsonb, timestamp with time zone'),
    ('function', 'outbox_check_missed', 'regclass, boolean'),
    ('function', 'outbox_check_names', 'text, text, text, integer'),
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
    ('table', 'outbox_heartbeat', 'slot_name, beat_at, lsn, system_identifier, acknowledged'),
    ('table', 'outbox_held', 'slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, column_names, column_types, column_texts, bytes, transaction_id, relation, change, stored_lsn'),
    ('function', 'outbox_held_basis', 'boolean'),
    ('table', 'outbox_held_discards', 'slot_name, lsn, event_id, fallback_of'),
    ('function', 'outbox_held_problem', 'regclass'),
    ('table', 'outbox_held_slots', 'slot_name, relay_session, is_served, last_place, session_place, operator_changes'),
    ('function', 'outbox_highest_position', 'regclass'),
    ('function', 'outbox_installed_objects', ''),
    ('function', 'outbox_installed_version', ''),
    ('function', 'outbox_is_forwarded', 'regclass'),
    ('function', 'outbox_is_outbox', 'regclass'),
    ('function', 'outbox_is_owned', 'regclass'),
    ('function', 'outbox_is_plain_name', 'text'),
    ('function', 'outbox_is_published', 'regclass, text'),
    ('function', 'outbox_is_replaying', 'regclass, bigint'),
    ('function', 'outbox_is_replaying_day', 'regclass, timestamp with time zone, timestamp with time zone'),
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
    ('function', 'outbox_object_names', ''),
    ('function', 'outbox_oldest_held', 'regclass, text'),
    ('function', 'outbox_open_transactions', ''),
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
    ('function', 'outbox_role', 'text'),
    ('function', 'outbox_rules', 'regclass'),
    ('function', 'outbox_save_adoption', 'outbox_adoptions'),
    ('function', 'outbox_secure_objects', 'text[]'),
    ('function', 'outbox_secured_until', 'text'),
    ('function', 'outbox_set_bookmark', 'text, text, text, numeric, boolean'),
    ('function', 'outbox_set_copy_after', 'text, regclass'),
    ('function', 'outbox_set_relay', 'text, boolean, regclass'),
    ('function', 'outbox_shard_filter', 'integer, integer'),
    ('function', 'outbox_shard_name', 'text, integer, integer'),
    ('function', 'outbox_shard_obstacle', 'regclass, text, text, text'),
    ('view', 'outbox_shards', 'outbox_table, relay, shards, shard, slot_name, publication_name, row_filter'),
    ('function', 'outbox_slot_behind_because', 'name, pg_lsn'),
    ('function', 'outbox_slot_check', 'regclass, text, text, text'),
    ('function', 'outbox_slot_gone', 'name, integer'),
    ('function', 'outbox_slot_made', 'name, name, boolean, integer'),
    ('function', 'outbox_slot_skip', 'text'),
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
    ('function', 'outbox_unadopted_tables', 'text'),
    ('table', 'outbox_unmarked', 'outbox_table, position, id, created_at'),
    ('function', 'outbox_uuidv7', ''),
    ('function', 'outbox_void_flag_bookmarks', 'regclass, integer, integer'),
    ('function', 'outbox_waiting_basis', 'regclass'),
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
-- scripts/migration sets the number. Roles without privileges read it from pg_proc, so that line must keep its form.
CREATE OR REPLACE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 30 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails if a new routine would make calls of a user's routine ambiguous. PostgreSQL accepts two routines that differ
-- only in optional arguments, but then rejects calls as ambiguous.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_cdc_discards_of, outbox_delete_repeats}';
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
-- Sets the owner and the first privileges of new objects. admin/1_roles.sql decides what each role may do.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_cdc_discards_of, outbox_delete_repeats}';
  routines_by_role CONSTANT jsonb := '{"relay": ["outbox_cdc_discards_of"]}';
  -- Whoever may call one of these does the work of that role.
  typical_routine CONSTANT jsonb := '{
    "relay": "outbox_cdc_delivered", "poller": "outbox_polling_register",
    "housekeeper": "outbox_cleanup", "monitor": "outbox_read_status"}';
  keeps_default_privileges CONSTANT name[] := '{outbox_marks, outbox_partition_ends}';
  owner regrole;
  object record;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT relowner INTO STRICT owner FROM pg_class WHERE oid = $name$outbox_home.outbox$name$::regclass;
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

  -- Released tools find our objects in this list.
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s RETURNS name[] LANGUAGE sql STABLE AS %L', $name$outbox_home.outbox_object_names()$name$,
    format('SELECT %L::pg_catalog.name[]', ARRAY(SELECT DISTINCT unnest(outbox_home.outbox_object_names() || new_names) ORDER BY 1)));
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'outbox_home', home);

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.

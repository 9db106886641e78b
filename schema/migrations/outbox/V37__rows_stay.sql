-- Every row stays until Kafka has acknowledged its event, so the slot check, fallback rows, safety copies, spilled events,
-- probes and marks go. The CDC connector of 0.8.0 does not work afterwards.
--
-- Run it in one transaction, in the schema of V1. Each attempt to lock the outboxes pauses writers for at most 200 ms, and
-- they then wait until it commits. It refuses while an outbox has a slot: outboxctl install converts that slot first.

DO $schema$
DECLARE
  home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
BEGIN
EXECUTE pg_catalog.replace($source$
-- Refuses while events exist in a form that only outboxctl install can convert. Otherwise, it turns the fallback rows into
-- transient rows, and connects each held event with its row.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  is_locked boolean;
  obstacle text;
  tables text;
  entry record;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  IF outbox_home.outbox_installed_version() <> 36 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 36 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;

  -- The check is repeated under the locks, because a writer that they wait for can commit a safety copy.
  FOREACH is_locked IN ARRAY ARRAY[false, true] LOOP
    SELECT * INTO obstacle FROM (
      SELECT CASE WHEN shard.relay = 'unknown' AND EXISTS (SELECT FROM pg_stat_activity WHERE pid = active_pid AND application_name ~ '^Debezium')
        THEN format('Debezium''s PostgresConnector reads %s, and would never delete its rows', outbox_table)
        ELSE format('slot "%s" may hold events of %s that have no row', shard.slot_name, outbox_table) END
      FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_registry AS registered USING (outbox_table)
      JOIN pg_replication_slots AS s ON s.slot_name = shard.slot_name AND database = current_database()
      WHERE shard.relay IN ('cdc', 'switching') OR (outbox_home.outbox_is_published(outbox_table, shard.publication_name)
          OR shard.relay = 'unknown' AND outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_marks))
        -- The slot of an ended adoption belongs to the user's own connector again.
        AND NOT (adopted_publication IS NOT NULL AND EXISTS (SELECT FROM outbox_home.outbox_unadopted_tables(shard.publication_name))
                 AND NOT EXISTS (SELECT FROM outbox_home.outbox_adoptions AS adoption WHERE adoption.slot_name = shard.slot_name))
      UNION ALL
      SELECT 'it has safety copies' WHERE EXISTS (SELECT FROM outbox_home.outbox_copies JOIN outbox_home.outbox_shards USING (outbox_table))
      UNION ALL
      SELECT 'it has spilled events' WHERE EXISTS (SELECT FROM outbox_home.outbox_held WHERE state = 'spilled')
      UNION ALL
      SELECT 'it has restored events that have to be put in order' FROM outbox_home.outbox_shards AS shard
      WHERE relay <> 'polling' AND EXISTS (SELECT FROM outbox_home.outbox_fallback WHERE outbox_table = shard.outbox_table AND position < 0)
    ) AS obstacles LIMIT 1;
    IF FOUND THEN
      RAISE object_not_in_prerequisite_state USING CONSTRAINT = 'outbox_needs_conversion',
        MESSAGE = format('The outbox has to be converted first, because %s. Nothing was changed.', obstacle),
        HINT = 'Run outboxctl install, which converts the events and finishes the upgrade. Services can keep writing.';
    END IF;
    EXIT WHEN is_locked;

    SELECT string_agg(locked::text, ', ' ORDER BY is_shared, locked) INTO tables FROM (
      SELECT outbox_table, false FROM outbox_home.outbox_registry WHERE outbox_home.outbox_is_outbox(outbox_table)
      UNION ALL
      SELECT relation, true FROM outbox_home.outbox_installed_objects() WHERE relation IS NOT NULL AND name = ANY ('{
        outbox_registry, outbox_slots, outbox_baselines, outbox_held, outbox_held_slots, outbox_held_discards, outbox_status,
        outbox_copies, outbox_copy_times, outbox_copying, outbox_fallback, outbox_gap_starts, outbox_marks,
        outbox_partition_ends, outbox_reads, outbox_retirements, outbox_spills}')) AS changed (locked, is_shared);
    -- The first lock lets writers pass while it waits for autovacuum to yield. They queue behind the second one.
    FOR attempts_left IN REVERSE 85 .. 0 LOOP
      BEGIN
        SET LOCAL lock_timeout = '3s';
        EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', tables);
        SET LOCAL lock_timeout = '200ms';
        EXECUTE format('LOCK TABLE %s', tables);
        EXIT;
      EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
        IF attempts_left = 0 THEN
          RAISE EXCEPTION USING
            ERRCODE = 'lock_not_available',
            MESSAGE = 'Cannot alter the outbox tables, because other transactions have kept one locked for a minute.',
            HINT = 'Run the migration again when no long transaction, such as pg_dump, uses an outbox.';
        END IF;
        PERFORM pg_sleep(0.5);
      END;
    END LOOP;
  END LOOP;

  FOR entry IN SELECT * FROM outbox_home.outbox_registry WHERE outbox_home.outbox_is_outbox(outbox_table) LOOP
    -- A slot that was lost before the upgrade may have taken events with it.
    PERFORM outbox_home.outbox_note_slot_gone(entry.slot_name::name, entry.shards) WHERE entry.relay = 'cdc';
    EXECUTE format('ALTER TABLE %s ALTER position SET GENERATED ALWAYS', entry.outbox_table);
    EXECUTE format($sql$COMMENT ON COLUMN %1$s.published_at IS 'NULL until the event is known to be published.';
      COMMENT ON COLUMN %1$s.transient IS 'True if the CDC relay deletes the row after its delivery. With NULL, the relay marks the row as published.'$sql$,
      entry.outbox_table);
    CONTINUE WHEN entry.relay = 'polling';
    IF EXISTS (SELECT FROM outbox_home.outbox_fallback WHERE outbox_table = entry.outbox_table) THEN
      EXECUTE format(
        'UPDATE %s AS event SET transient = true FROM %s AS flag
         WHERE flag.outbox_table = $1 AND (flag.position, flag.id) = (event.position, event.id) AND NOT retained AND published_at IS NULL',
        entry.outbox_table, $name$outbox_home.outbox_fallback$name$)
      USING entry.outbox_table;
    END IF;
    EXECUTE format(
      $sql$UPDATE %s AS held SET row_position = event.position FROM %s AS event
      WHERE held.outbox_table = $1 AND row_position IS NULL AND event.id = held.event_id AND published_at IS NULL
        AND event.payload::text = column_texts[array_position(column_names, 'payload')]$sql$,
      $name$outbox_home.outbox_held$name$, entry.outbox_table)
    USING entry.outbox_table;
  END LOOP;

  -- The period of a possible gap becomes part of its text.
  UPDATE outbox_home.outbox_registry AS registered
  SET possible_gap = possible_gap || format('; this affects every transaction that was open in that period (between %s and %s)',
    to_char(since AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"'),
    to_char((CASE WHEN noted_at = possible_gap_at THEN until ELSE possible_gap_at END + '1 s') AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"'))
  FROM outbox_home.outbox_gap_starts AS period WHERE period.outbox_table = registered.outbox_table;

  -- outboxctl install recognizes its grants for pg_dump by this one.
  FOR entry IN
    SELECT grantee::regrole FROM pg_attribute, aclexplode(attacl)
    WHERE attrelid = $name$outbox_home.outbox_copies$name$::regclass AND attname = 'event' AND grantee <> 0
  LOOP
    EXECUTE format('GRANT SELECT (event_id) ON %s TO %s', $name$outbox_home.outbox_held$name$, entry.grantee);
  END LOOP;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
ALTER TABLE outbox_home.outbox_slots
  DROP COLUMN decodable_with, DROP COLUMN in_repair, DROP COLUMN relay_lsn,
  ADD COLUMN is_dropped boolean NOT NULL DEFAULT false, ADD COLUMN dropped_lsn pg_lsn, ADD COLUMN dropped_at timestamptz,
  ADD COLUMN spill_checked_at timestamptz;
INSERT INTO outbox_home.outbox_slots (slot_name, dropped_lsn, dropped_at, relay_cluster)
SELECT slot_name, wal_end, retired_at,
       (SELECT min(outbox_home.outbox_cluster()) FROM outbox_home.outbox_shards AS shard WHERE shard.slot_name = retired.slot_name AND relay = 'cdc')
FROM outbox_home.outbox_retirements AS retired
ON CONFLICT (slot_name) DO UPDATE SET dropped_lsn = excluded.dropped_lsn, dropped_at = excluded.dropped_at;

DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  status CONSTANT pg_catalog.regclass := $name$outbox_home.outbox_status$name$;
  commands text[];
  command text;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  -- The status gets other columns, and keeps its owner and its privileges.
  commands := ARRAY(
    WITH kept (object, owner, acl) AS (
      SELECT 'TABLE ' || status, relowner, relacl FROM pg_class WHERE oid = status
      UNION ALL
      SELECT 'FUNCTION ' || oid::regprocedure, proowner, proacl FROM pg_proc WHERE oid = $name$outbox_home.outbox_read_status()$name$::regprocedure)
    SELECT format('ALTER %1$s OWNER TO %2$s; REVOKE ALL ON %1$s FROM PUBLIC', object, owner::regrole) FROM kept
    UNION ALL
    SELECT format('GRANT %s ON %s TO %s', privilege_type, object, grantee::regrole) FROM kept, aclexplode(acl) WHERE grantee NOT IN (0, owner)
    UNION ALL
    SELECT format('GRANT SELECT (slot_name, spill_checked_at) ON %s TO %s', $name$outbox_home.outbox_slots$name$, grantee::regrole)
    FROM pg_attribute, aclexplode(attacl) WHERE attrelid = $name$outbox_home.outbox_spills$name$::regclass AND attname = 'checked_at' AND grantee <> 0
    UNION ALL
    SELECT format('GRANT SELECT ON %1$s TO %2$s; GRANT EXECUTE ON FUNCTION %3$s TO %2$s', $name$outbox_home.outbox_shards$name$, grantee::regrole,
                  $name$outbox_home.outbox_shard_name, outbox_home.outbox_shard_filter, outbox_home.outbox_is_outbox$name$)
    FROM pg_proc, aclexplode(proacl) WHERE oid = $name$outbox_home.outbox_cdc_check(text, text)$name$::regprocedure AND grantee NOT IN (0, proowner));
  DROP VIEW outbox_home.outbox_status;
  DROP FUNCTION outbox_home.outbox_read_status();
  CREATE FUNCTION outbox_home.outbox_read_status() RETURNS TABLE(outbox_table text, relay text, slot_name text, publication_name text, shards integer, max_event_age interval, fallback_rows bigint, problem text, possible_gap text, possible_gap_at timestamptz, slots text[], relay_delay interval, heartbeat_age interval, fallback_age interval, parked_events bigint, parked_event_id uuid, parked_reason text, publish_errors bigint, last_publish_error text, last_publish_error_at timestamptz, quarantined_events bigint, problem_code text, parked_events_estimated boolean, pending_rows bigint, table_bytes bigint)
  LANGUAGE plpgsql AS 'BEGIN END'; -- the body follows below
  CREATE VIEW outbox_home.outbox_status AS SELECT * FROM outbox_home.outbox_read_status();
  FOREACH command IN ARRAY commands LOOP
    EXECUTE command;
  END LOOP;

  -- These routines are gone, or return below with other arguments.
  EXECUTE (SELECT 'DROP ROUTINE ' || string_agg(routine::text, ', ') FROM outbox_home.outbox_installed_objects() WHERE name = ANY ('{
    outbox_advance_flag_bookmark, outbox_advance_held_bookmark, outbox_await_headroom, outbox_await_slot,
    outbox_await_transactions, outbox_awaits_connector, outbox_baseline, outbox_begin_repair, outbox_begin_retirement,
    outbox_cdc_baselines, outbox_cdc_confirm_reads, outbox_cdc_copy, outbox_cdc_delivered, outbox_cdc_discards_of,
    outbox_cdc_fallback, outbox_cdc_keep_baselines, outbox_cdc_messages_until, outbox_cdc_precedes_retirement,
    outbox_cdc_probe, outbox_cdc_probe_lost, outbox_cdc_register, outbox_cdc_secured, outbox_cdc_settle_copies,
    outbox_cdc_spill, outbox_cdc_spill_confirm, outbox_cdc_spill_reader, outbox_cdc_spill_state,
    outbox_cdc_spilled_delete, outbox_cdc_spilled_page, outbox_cdc_spilled_place, outbox_cdc_watch,
    outbox_change_obstacle, outbox_change_shards, outbox_check_missed, outbox_confirmed, outbox_copies_since,
    outbox_copying_starts, outbox_count_fallback, outbox_delete_repeats, outbox_discard_stale_marks,
    outbox_drop_partition, outbox_end_copying, outbox_end_repair, outbox_end_retirement, outbox_estimate,
    outbox_event_of_message, outbox_event_of_row, outbox_first_flag, outbox_first_held, outbox_first_spilled,
    outbox_flag_basis, outbox_flag_fallback, outbox_forget_future_times, outbox_forget_slots, outbox_has_copies,
    outbox_has_future_times, outbox_has_lost_copies, outbox_healed_by, outbox_held_basis, outbox_is_copying_due,
    outbox_lacking_position, outbox_last_restored_position, outbox_mark_rows, outbox_marks_await_read,
    outbox_missed_rows, outbox_needs_bookmarks, outbox_needs_copies, outbox_next_copies, outbox_next_flags,
    outbox_note_acknowledged, outbox_note_new_rule, outbox_note_partition_ends, outbox_note_slot_gone,
    outbox_note_slot_skip, outbox_note_undecodable, outbox_open_transactions, outbox_partition_kept_because,
    outbox_partition_undelivered, outbox_prove_slot, outbox_prune_flags, outbox_prune_polled_flags,
    outbox_publication_entry, outbox_publish_position, outbox_record_gap, outbox_recovery_deadline,
    outbox_recovery_slots, outbox_refuse, outbox_refuse_null, outbox_replay_check, outbox_replay_obstacle,
    outbox_replay_through_slot, outbox_require_sequence_ahead, outbox_resend, outbox_resend_rows, outbox_restore_basis,
    outbox_restore_batch, outbox_restore_copies, outbox_restore_events, outbox_restore_shard, outbox_resume_repaired,
    outbox_secured_until, outbox_set_copy_after, outbox_set_relay, outbox_settle_history, outbox_slot_behind_because,
    outbox_slot_gone, outbox_slot_made, outbox_slot_skip, outbox_slot_state, outbox_start_marks, outbox_template_copy,
    outbox_template_copy_at, outbox_template_copy_decision, outbox_template_copy_setting, outbox_template_emit_refusal,
    outbox_template_message, outbox_template_refusal, outbox_template_retained, outbox_template_slot_check,
    outbox_track_copies, outbox_void_flag_bookmarks}'));
  PERFORM set_config('search_path', callers_path, true);
END
$block$;

DROP TABLE outbox_copies, outbox_copy_times, outbox_copying, outbox_fallback, outbox_gap_starts, outbox_marks,
  outbox_partition_ends, outbox_reads, outbox_retirements, outbox_spills;
ALTER TABLE outbox_registry DROP COLUMN messages_until, DROP COLUMN publication_entry, DROP COLUMN retired_after;
DELETE FROM outbox_baselines;
ALTER TABLE outbox_baselines DROP COLUMN history_after, DROP COLUMN history_until, DROP COLUMN history_writers, DROP COLUMN history_lsn;
ALTER TABLE outbox_baselines RENAME CONSTRAINT outbox_baselines_pkey TO outbox_marks;
DROP INDEX outbox_held_fallback;
ALTER TABLE outbox_held DROP COLUMN transaction_id, DROP COLUMN relation, DROP COLUMN change,
  DROP CONSTRAINT outbox_held_state_check,
  ADD CONSTRAINT outbox_held_state_check CHECK (state IN ('parked', 'queued', 'topic_denied', 'topic_missing'));
ALTER TABLE outbox_held_slots DROP COLUMN session_place;
ALTER TABLE outbox_held_discards RENAME COLUMN fallback_of TO table_of;

-- Replacing this function makes open sessions forget the former columns of its result.
DO $block$
BEGIN
  EXECUTE pg_catalog.pg_get_functiondef($name$outbox_home.outbox_entry(regclass)$name$::pg_catalog.regprocedure);
END
$block$;
$source$, 'outbox_home', home);
END
$schema$;

COMMENT ON COLUMN outbox_held.place IS
  'Rises in the order in which the relay has read the events.';
COMMENT ON COLUMN outbox_held.lsn IS
  'Recognizes the event when the slot repeats it. NULL for an event from the table.';
COMMENT ON COLUMN outbox_held.stored_lsn IS
  'For an event from the table, the end of the WAL when it was stored here. The slot''s copy of the row lies before it.';
COMMENT ON COLUMN outbox_held.aggregate_hash IS
  'Of the original aggregate type and ID. Events with the same hash leave in the order of place.';
COMMENT ON COLUMN outbox_held.state IS
  'parked waits for an operator; topic_denied and topic_missing wait for the topic; queued waits for an earlier event, or for the relay.';
COMMENT ON COLUMN outbox_held_discards.table_of IS
  'The outbox, if the event came from the table. Then lsn is its stored_lsn, and the row covers every earlier change of that outbox with this ID.';
COMMENT ON TABLE outbox_held_discards IS
  'Private: the events that an operator has discarded or replaced with a held event, and that a slot can still repeat. A replay of the same ID has another LSN.';
COMMENT ON COLUMN outbox_slots.spill_checked_at IS 'When outboxctl spill last looked at the slot.';
COMMENT ON VIEW outbox_status IS
  'One row per outbox. Query it on the primary, as a member of outbox_monitor, outbox_housekeeper, outbox_relay or outbox_poller.';
COMMENT ON COLUMN outbox_status.relay IS 'unknown, cdc, polling or switching.';
COMMENT ON COLUMN outbox_status.slot_name IS 'As registered, without the shard suffix.';
COMMENT ON COLUMN outbox_status.publication_name IS 'As registered, without the shard suffix.';
COMMENT ON COLUMN outbox_status.max_event_age IS
  'An upper bound on the age of undelivered events. Under CDC, the age of the newest heartbeat that the slowest shard has delivered, or of the oldest held event; up to two heartbeat intervals when idle. Otherwise, the age of the first pending row. NULL if the relay is unknown and no row is pending.';
COMMENT ON COLUMN outbox_status.fallback_rows IS
  'Always 0. Services of 0.8.0 read it.';
COMMENT ON COLUMN outbox_status.problem IS 'What needs an operator now, and what to do. NULL if nothing does.';
COMMENT ON COLUMN outbox_status.possible_gap IS
  'The latest reason why events may have been lost, such as a restore or failover that can undo commits. outbox_clear_gap resets it.';
COMMENT ON COLUMN outbox_status.slots IS 'The slot of each shard, in shard order.';
COMMENT ON COLUMN outbox_status.relay_delay IS
  'max_event_age without parked events. Events that wait behind a parked one or for their topic count. NULL if unknown.';
COMMENT ON COLUMN outbox_status.heartbeat_age IS
  'The age of the newest heartbeat, delivered or not, of the shard where that is oldest. NULL if a shard has none, or under polling.';
COMMENT ON COLUMN outbox_status.fallback_age IS
  'Always NULL. Services of 0.8.0 read it.';
COMMENT ON COLUMN outbox_status.parked_events IS
  'Events that the relay has parked. parked_event_id and parked_reason describe the oldest.';
COMMENT ON COLUMN outbox_status.publish_errors IS 'Publish errors that the relay has reported. It never decreases.';
COMMENT ON COLUMN outbox_status.last_publish_error IS 'The cause of the latest publish error. It contains no payload.';
COMMENT ON COLUMN outbox_status.quarantined_events IS
  'Events quarantined since outbox_clear_quarantine was last called. A redelivered event counts again.';
COMMENT ON COLUMN outbox_status.problem_code IS
  'The kind of problem, for programs; NULL if there is none. Later versions may add codes. One of not_owned, adoption_unfinished, adoption_trigger_missing, adoption_table_replaced, adoption_table_changed, adoption_updates_held, adoption_nothing_waiting, relay_switching, relay_unknown, polled_with_slot, slot_dropped, slot_missing, slot_temporary, slot_plugin, slot_invalidated, slot_incomplete, slot_undecodable, publication_missing, publication_name, publication_filter, publication_incomplete, publication_unread, heartbeat_unpublished, rows_unsettled, held_stranded, topic_held, topic_denied, topic_missing and topic_unavailable.';
COMMENT ON COLUMN outbox_status.parked_events_estimated IS 'Whether parked_events is an estimate, which it is above 10,000 under CDC.';
COMMENT ON COLUMN outbox_status.pending_rows IS 'Rows whose events Kafka is not known to have. A number above 10,000 is an estimate.';
COMMENT ON COLUMN outbox_status.table_bytes IS 'The size of the outbox on disk, with its indexes and partitions.';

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
  IF outbox_home.outbox_installed_version() <> 36 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 36 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates or replaces one overload of the write function <table><suffix>, such as outbox_write. That overload is either the
-- row form, which writes one event, or the array form, which writes several. outbox_generate_writers calls this function.
--
-- - entry is the outbox's row in outbox_registry.
-- - element_type is the result type of the row form. The array form returns an array of that type.
-- - settings holds further SET clauses for the write function.
-- - statements is the PL/pgSQL code that writes the events.
-- - purpose is the part of the write function's COMMENT that describes its write mode.
--
-- The source of each generated function contains the comment line in the constant made_here. A function counts as ours if
-- its source contains that line. The steps are:
--
-- 1. Fail if the schema has a function with this name that is not ours, even if it has other argument types. PostgreSQL
--    would call that function in place of ours whenever it fits a caller's arguments better. Also fail if our function
--    belongs to a role other than the table's owner. A write function runs with its owner's privileges, and CREATE OR
--    REPLACE would not change that owner.
-- 2. Build the signature and the body. The parameters of the row form have the names of the table's columns, so callers can
--    pass them by name.
-- 3. Return if the existing function would not change. This avoids needless DDL, because a relay also runs this code, and a
--    PostgreSQL event trigger may refuse DDL from the relay's role.
-- 4. Create or replace the function. An existing function keeps its privileges. A new function gets the same owner as the
--    table, and PUBLIC may not call it.
CREATE OR REPLACE FUNCTION outbox_create_writer(
  entry outbox_registry, suffix text, is_row_form boolean, element_type regtype, settings text, statements text, purpose text
) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  class CONSTANT pg_class := (SELECT pg_class FROM pg_class WHERE oid = entry.outbox_table);
  plain_name CONSTANT text := class.relname || suffix;
  name CONSTANT text := format('%s.%I', class.relnamespace::regnamespace, plain_name);
  parts CONSTANT jsonb := outbox_home.outbox_template_parts(entry.outbox_table, is_row_form)
    || jsonb_build_object('function', name, 'function_literal', quote_literal(plain_name));
  stranger regprocedure;
  signature text;
  parameters text;
  result text;
  body text;
  is_new boolean;
BEGIN
  -- Also one of other types would be called in place of ours, if it fits a caller's arguments better. And
  -- one of ours that belongs to somebody else would stay theirs.
  SELECT oid::regprocedure INTO stranger
  FROM pg_proc
  WHERE pronamespace = class.relnamespace AND proname = plain_name AND (position(made_here IN prosrc) = 0 OR proowner <> class.relowner)
  LIMIT 1;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_function',
      MESSAGE = format('Function %s exists, and was not created by outbox_create or does not belong to %s.', stranger, class.relowner::regrole),
      HINT = format('Outbox %s needs that name: choose another name for the table, or rename that function.', entry.outbox_table);
  END IF;

  IF is_row_form THEN
    signature := name || '(text, text, text, jsonb, jsonb, uuid)';
    -- They are named as the columns, so that they can be given by name.
    parameters := $sql$aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$;
    result := element_type::text;
    body := outbox_home.outbox_template_row_form(entry, parts, statements);
    purpose := 'Writes one event. ' || purpose;
  ELSE
    signature := name || '(uuid[], text[], text[], text[], text[], text[])';
    parameters := 'ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[]';
    result := element_type::text || '[]';
    body := outbox_home.outbox_template_array_form(entry, parts, statements);
    purpose := 'Writes events in array order. ' || purpose;
  END IF;

  IF EXISTS (
    SELECT FROM pg_proc
    WHERE oid = to_regprocedure(signature) AND prosrc = made_here || body AND prosecdef AND provolatile = 'v'
      AND proconfig = ARRAY['search_path=pg_catalog, pg_temp']
        || ARRAY(SELECT setting[1] || '=' || setting[2] FROM regexp_matches(settings, 'SET ([a-z_]+) = ([a-z_]+)', 'g') AS setting))
  THEN
    RETURN;
  END IF;

  is_new := to_regprocedure(signature) IS NULL;
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s(%s) RETURNS %s LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp %s AS %L',
    name, parameters, result, settings, made_here || body);
  EXECUTE format('COMMENT ON FUNCTION %s IS %L', signature, purpose || ' A NULL ID becomes a UUIDv7, and NULL headers become {}.');
  IF is_new THEN
    IF class.relowner NOT IN (SELECT oid FROM pg_roles WHERE rolname = current_user) THEN
      EXECUTE format('ALTER FUNCTION %s OWNER TO %s', signature, class.relowner::regrole);
    END IF;
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', signature);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_create_writer(outbox_registry, text, boolean, regtype, text, text, text) IS
  'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates all write functions of an outbox. "entry" is the outbox's row in outbox_registry. outbox_regenerate calls this
-- function. The steps are:
--
-- 1. Relax the table's constraints, so that they allow binary payloads, and add the column "transient" if it is missing.
-- 2. Generate <table>_write, <table>_append and <table>_emit. Each has a row form, which writes one event, and an array
--    form, which writes several. Also generate <table>_names.
-- 3. Create the trigger that publishes a row again when its published_at is set to NULL.
-- 4. Create the wrappers, such as <table>_write_bytes. They write a binary payload, a tombstone (a record with a null
--    value), or an event for a topic that the writer names.
-- 5. Create overloads of the row form that take the aggregate ID as a bigint or a uuid.
-- 6. Create an overload of the array form that takes the event IDs as text[] instead of uuid[].
--
-- The overload of step 6 must not make calls of the original array form ambiguous. Suppose that a call passes the IDs
-- without a type, and the other arrays as text[]. The original takes those other arrays as text[]. If the overload did too,
-- both functions would fit the call equally well. The overload therefore takes them as varchar[], so that the original fits
-- better and PostgreSQL chooses it.
CREATE OR REPLACE FUNCTION outbox_generate_functions(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mode text;
  id_type text;
  routed CONSTANT text :=
    $sql$coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, ''))$sql$;
BEGIN
  PERFORM outbox_home.outbox_relax_constraints(entry.outbox_table);
  PERFORM outbox_home.outbox_generate_writers(entry);
  PERFORM outbox_home.outbox_generate_names(entry);
  PERFORM outbox_home.outbox_create_replay_trigger(entry.outbox_table);
  FOREACH mode IN ARRAY '{_write, _append, _emit}'::text[] LOOP
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_bytes'::text,
      $sql$payload bytea, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL, content_type text DEFAULT NULL$sql$::text,
      $sql$to_jsonb(replace(encode(payload, 'base64'), chr(10), '')),
    '{"content-type": "application/octet-stream"}' || coalesce(headers, '{}')
      || jsonb_strip_nulls(jsonb_build_object('content-type', content_type, '__connect.outbox.payload', 'bytes'))$sql$::text,
      'Writes one event whose record value is exactly these bytes, with the header content-type: the argument, else the member of headers, else application/octet-stream.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_tombstone'::text,
      $sql$headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$'null'::jsonb, coalesce(headers, '{}') || '{"__connect.outbox.payload": "tombstone"}'$sql$::text,
      'Writes one event whose record value is null.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_to'::text,
      $sql$payload jsonb, topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'json', payload) END, $sql$ || routed,
      'Writes one event for a topic in the relay''s explicit.topics.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_bytes_to'::text,
      $sql$payload bytea, topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL, content_type text DEFAULT NULL$sql$::text,
      $sql$CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'value', replace(encode(payload, 'base64'), chr(10), '')) END,
    '{"content-type": "application/octet-stream"}' || $sql$ || routed || $sql$ || jsonb_strip_nulls(jsonb_build_object('content-type', content_type))$sql$,
      'Writes one event with exact bytes for a topic in the relay''s explicit.topics.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_tombstone_to'::text,
      $sql$topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$jsonb_build_object('topic', topic, 'value', NULL), $sql$ || routed,
      'Writes one event with a null value for a topic in the relay''s explicit.topics.'::text);
    FOREACH id_type IN ARRAY '{bigint, uuid}'::text[] LOOP
      PERFORM outbox_home.outbox_create_overload(
        entry.outbox_table, mode, 'text, text, text, jsonb, jsonb, uuid'::text,
        format($sql$aggregate_type text, aggregate_id %s, event_type text, payload jsonb, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$, id_type),
        format('text, %s, text, jsonb, jsonb, uuid', id_type),
        'aggregate_type, aggregate_id::text, event_type, payload, headers, id'::text,
        'The same with an aggregate ID that is converted to text.'::text);
    END LOOP;
    -- With varchar, a call that leaves only the IDs untyped still fits the form with uuid[] better.
    PERFORM outbox_home.outbox_create_overload(
      entry.outbox_table, mode, 'uuid[], text[], text[], text[], text[], text[]'::text,
      'ids text[], aggregate_types varchar[], aggregate_ids varchar[], event_types varchar[], payloads varchar[], headers varchar[]'::text,
      'text[], varchar[], varchar[], varchar[], varchar[], varchar[]'::text,
      'ids::uuid[], aggregate_types::text[], aggregate_ids::text[], event_types::text[], payloads::text[], headers::text[]'::text,
      'The array form with IDs as text.'::text);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_generate_functions(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Changes an outbox's constraints on the headers and the payload's size, so that they allow binary payloads and tombstones.
-- outbox_generate_functions calls this function. The function edits the existing conditions, so a size limit that the user
-- has changed is kept. Every existing row meets the relaxed conditions. The new constraints are therefore added as NOT
-- VALID, which avoids a needless scan of the table. The exception is an empty table that is not partitioned, which gets
-- valid constraints. A table from an older installation, such as a restored one, also gets the column "transient".
--
-- ALTER TABLE needs an exclusive lock, and writers queue behind a request for that lock. To keep their wait short, the
-- function takes two locks, one after the other:
--
-- 1. It first requests SHARE UPDATE EXCLUSIVE. If an autovacuum of the table is running, this request waits until
--    PostgreSQL has canceled the autovacuum. Neither the request nor the lock blocks writers.
-- 2. ALTER TABLE then requests the exclusive lock, and no autovacuum can delay it. This request does block writers, so it
--    times out after 200 ms.
CREATE OR REPLACE FUNCTION outbox_relax_constraints(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  no_scan CONSTANT text := (SELECT ' NOT VALID' FROM pg_class WHERE oid = outbox AND (relkind = 'p' OR pg_relation_size(oid) > 0));
  new_column CONSTANT text := CASE WHEN NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = outbox AND attname = 'transient')
    THEN 'ADD COLUMN transient boolean' END;
  changes CONSTANT text := (
    SELECT string_agg(format('DROP CONSTRAINT %1$I, ADD CONSTRAINT %1$I CHECK (%2$s)%3$s', conname, relaxed, no_scan), ', ' ORDER BY conname)
    FROM pg_constraint, pg_get_expr(conbin, conrelid) AS condition,
    LATERAL (SELECT substring(condition FROM '^\(octet_length\(\(payload\)::text\) <= (\d{1,9})\)$')::integer) AS size (bytes),
    LATERAL (SELECT CASE conname
      WHEN 'outbox_headers_not_reserved' THEN replace(condition, '|^__connect")', '|^__connect" && @ != "__connect.outbox.payload")')
      WHEN 'outbox_payload_size' THEN
        'octet_length(payload::text) <= CASE WHEN headers ? ''__connect.outbox.payload'' THEN ' || bytes / 3 * 4 + 2 || ' ELSE ' || bytes || ' END'
    END) AS new (relaxed)
    WHERE conrelid = outbox AND contype = 'c' AND relaxed <> condition);
BEGIN
  IF num_nonnulls(new_column, changes) > 0 THEN
    -- This lock lets writers pass while it waits for autovacuum to yield. They queue behind the next one.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);
    SET LOCAL lock_timeout = '200ms';
    EXECUTE format('ALTER TABLE %s %s', outbox, concat_ws(', ', new_column, changes));
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_relax_constraints(regclass) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates the function <table>_names, whose source has the names of an outbox's slot and publication. If a test or an
-- operator truncates outbox_registry, outboxctl restores the outbox's entry from that source. outbox_generate_functions
-- calls this function. It creates nothing if a user's function has that name.
CREATE FUNCTION outbox_generate_names(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  class CONSTANT pg_class := (SELECT pg_class FROM pg_class WHERE oid = entry.outbox_table);
  signature CONSTANT text := format('%s.%I()', class.relnamespace::regnamespace, class.relname || '_names');
  existing CONSTANT pg_proc := (SELECT pg_proc FROM pg_proc WHERE oid = to_regprocedure(signature));
  body CONSTANT text := format(E'%s\nSELECT %L::jsonb\n', made_here, jsonb_build_object(
    'slot', entry.slot_name, 'publication', entry.publication_name, 'shards', entry.shards, 'is_polled', entry.relay = 'polling'));
BEGIN
  IF existing.prosrc = body OR NOT starts_with(existing.prosrc, made_here) OR existing.proowner <> class.relowner THEN
    RETURN;
  END IF;
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s RETURNS jsonb LANGUAGE sql IMMUTABLE SET search_path = pg_catalog, pg_temp AS %L', signature, body);
  IF existing.oid IS NULL THEN
    EXECUTE format('COMMENT ON FUNCTION %s IS %L', signature, 'Private: the names from which outboxctl restores a truncated registry.');
    EXECUTE format('ALTER FUNCTION %s OWNER TO %s', signature, class.relowner::regrole);
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', signature);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_generate_names(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates an outbox's write functions <table>_append, <table>_write and <table>_emit. Each gets two overloads: the row
-- form writes one event, and the array form writes several. "entry" is the outbox's row in outbox_registry.
-- outbox_generate_functions calls this function.
--
-- Every function inserts pending rows. <table>_append implements the write mode RETAINED, whose rows the relay marks as
-- published. <table>_write implements TRANSIENT, whose rows the CDC relay deletes. <table>_emit does the same.
--
-- With a polling relay, all three functions write retained rows. A partitioned outbox keeps its rows until their partition
-- is dropped, so it has no <table>_write, and the rows of its <table>_emit are marked.
CREATE OR REPLACE FUNCTION outbox_generate_writers(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox CONSTANT regclass := entry.outbox_table;
  is_partitioned CONSTANT boolean := (SELECT relkind = 'p' FROM pg_class WHERE oid = outbox);
  generic_plans CONSTANT text := 'SET plan_cache_mode = force_generic_plan';
  is_row_form boolean;
  parts jsonb;
  settings text;
  write text;
BEGIN
  FOREACH is_row_form IN ARRAY ARRAY[false, true] LOOP
    parts := outbox_home.outbox_template_parts(outbox, is_row_form);
    -- The array form looks its IDs up, and the planner would scan a table that it considers empty.
    settings := CASE WHEN is_row_form THEN generic_plans ELSE 'SET enable_seqscan = off ' || generic_plans END;
    write := CASE entry.relay
      WHEN 'polling' THEN outbox_home.outbox_fill(E'\n  PERFORM {{append}}{{arguments}};\n  RETURN {{id_result}};'::text, parts)
      ELSE outbox_home.outbox_template_transient(outbox, parts) END;
    PERFORM outbox_home.outbox_create_writer(
      entry, '_append'::text, is_row_form, 'bigint'::regtype, generic_plans, outbox_home.outbox_template_retained(parts),
      'RETAINED: the row stays. Returns the position, or an array of positions.'::text);
    IF NOT is_partitioned THEN
      PERFORM outbox_home.outbox_create_writer(
        entry, '_write'::text, is_row_form, 'uuid'::regtype, settings, write,
        'TRANSIENT: the CDC relay deletes the row when Kafka has the event, and the polling relay marks it. Returns the event ID, or an array of IDs.'::text);
    END IF;
    PERFORM outbox_home.outbox_create_writer(
      entry, '_emit'::text, is_row_form, 'uuid'::regtype, settings, write,
      'WAL_MESSAGE: the same as TRANSIENT, but the row stays if the outbox is partitioned. Returns the event ID, or an array of IDs.'::text);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_generate_writers(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Raises the error for a write that has affected fewer rows than it was given events. That happens if a user's trigger or
-- rule on the outbox table skips rows. "given" is the number of events, and "seen" is the number of affected rows. The
-- write functions call this function when the two numbers differ.
CREATE OR REPLACE FUNCTION outbox_refuse_trigger(outbox text, given bigint, seen bigint) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'triggered_data_change_violation',
    MESSAGE = format('Outbox %s was given %s events, but only %s were inserted.', outbox, given, seen),
    HINT = 'Look for a trigger or rule on the table that skips or changes rows.';
END
$function$;

COMMENT ON FUNCTION outbox_refuse_trigger(text, bigint, bigint) IS 'Private: part of the write functions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates the write functions of an outbox again, and returns the number of outboxes that it has processed. The source of
-- the write functions depends on the registry and on the table's constraints. Functions that change the
-- relay or other settings of an outbox therefore call this function, and so do migrations. Users call it after changing a
-- constraint.
--
-- If "outbox" is NULL, the function processes all outboxes. It then skips, with a warning, each outbox whose owner's
-- privileges the caller lacks.
--
-- The function first deletes the registry entries of dropped tables, together with their baselines and their rows in
-- outbox_unsettled. These rows identify a table by its OID, which PostgreSQL could reuse for a new table.
CREATE OR REPLACE FUNCTION outbox_regenerate(outbox regclass DEFAULT NULL) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry outbox_home.outbox_registry;
  regenerated integer := 0;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  IF outbox IS NOT NULL AND outbox_home.outbox_entry(outbox) IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a registered outbox.', outbox),
      HINT = 'outbox_create registers an outbox. outbox_status lists the registered ones.';
  END IF;
  -- The OID of a dropped table could be reused.
  WITH dropped AS (
    DELETE FROM outbox_home.outbox_registry WHERE NOT EXISTS (SELECT FROM pg_class WHERE oid = outbox_table)
    RETURNING outbox_table),
  baselines AS (DELETE FROM outbox_home.outbox_baselines WHERE outbox_table IN (SELECT outbox_table FROM dropped))
  DELETE FROM outbox_home.outbox_unsettled WHERE outbox_table IN (SELECT outbox_table FROM dropped);
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry
    WHERE outbox_table = outbox OR outbox IS NULL AND outbox_home.outbox_is_outbox(outbox_table)
  LOOP
    IF outbox IS NULL AND NOT (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = entry.outbox_table) THEN
      RAISE WARNING 'The functions of % were not regenerated, because it belongs to another role.', entry.outbox_table
        USING HINT = format('Run SELECT %s() as its owner.', $name$outbox_home.outbox_regenerate$name$);
    ELSE
      PERFORM outbox_home.outbox_generate_functions(entry);
      regenerated := regenerated + 1;
    END IF;
  END LOOP;
  RETURN regenerated;
END
$function$;

COMMENT ON FUNCTION outbox_regenerate(regclass) IS
  'Generates the write functions of an outbox, or of all outboxes, from the registry. Call it after changing the constraints of an outbox. Returns the number of outboxes.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the body of a write function's array form, which is the overload that writes several events. outbox_create_writer
-- calls this function. "entry" is the outbox's row in outbox_registry, "parts" has the values for the {{placeholders}}, and
-- "statements" is the code that writes the events.
--
-- The generated body looks for two reserved headers:
--
-- - __connect.outbox.topic names an explicit topic, which is a topic that the writer has chosen for the event. The relay's
--   setting explicit.topics must list that topic. For an event with an explicit topic, the column "payload" holds an
--   "envelope". An envelope is a JSON object with the topic and the actual payload. The header repeats the topic only so
--   that the write function can check it.
-- - __connect.outbox.payload marks a binary payload or a tombstone. An event with an envelope is always marked as binary,
--   even if its actual payload is JSON.
--
-- The function first prepares three fragments of the body:
--
-- - has_escape is a condition that finds a Unicode escape in the text of the headers. Searching that text is cheaper than
--   parsing it as JSON. So the body first searches the text for the name of a reserved header, and parses the JSON if it
--   finds the name. However, JSON can spell any character of a name as an escape, and the search would miss such a name.
--   The body therefore also parses the headers if has_escape is true.
-- - check_size checks the size of an envelope that contains a JSON payload. The table's default constraint on the size is
--   not enough for such a row. The row is marked as binary, so the constraint would apply the higher limit that is meant
--   for binary payloads in Base64. The fragment is empty if the table does not have the default constraint.
-- - refuse_binary refuses each event that has the header __connect.outbox.payload. The fragment is empty if the outbox
--   accepts binary payloads and tombstones.
--
-- The generated body takes these steps:
--
-- 1. It checks that its six array arguments have the same length, and replaces each NULL among the IDs with a new ID.
-- 2. For each event with an explicit topic, it checks that the relay lists the topic, and runs check_size. It then removes
--    the header __connect.outbox.topic, so that the header is not stored.
-- 3. It runs refuse_binary.
-- 4. It runs the code in "statements". That code can rely on six arrays of the same length, no NULL among the IDs, and no
--    header that names a topic.
--
-- outboxctl and admin/1_roles.sql find the installation of an outbox by searching the source of its write functions for the
-- following text, so the generated body must keep it: "coalesce(given.id, SCHEMA.outbox_uuidv7()".
CREATE OR REPLACE FUNCTION outbox_template_array_form(entry outbox_registry, parts jsonb, statements text) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  check_size text := '';
  refuse_binary text := '';
BEGIN
  -- Searching the text is cheaper than parsing it, but JSON can spell any character of a name as an escape.
  parts := parts || jsonb_build_object('has_escape', $sql$strpos(headers::text, chr(92) || 'u00') > 0$sql$);

  -- The default constraint would allow such a row the size of Base64.
  IF EXISTS (SELECT FROM outbox_home.outbox_rules(entry.outbox_table) WHERE condition ~ 'THEN 1200002\s+ELSE 900000\s') THEN
    check_size := outbox_home.outbox_fill($template$
      IF octet_length(payloads[i]) > {{max_json_record_bytes}} AND payloads[i]::jsonb ? 'json' THEN
        RAISE EXCEPTION USING ERRCODE = 'check_violation', CONSTRAINT = 'outbox_payload_size', MESSAGE = 'The payload exceeds 900000 bytes.';
      END IF;$template$::text, parts);
  END IF;

  IF NOT outbox_home.outbox_accepts_binary(entry) THEN
    refuse_binary := outbox_home.outbox_fill($template$
  IF strpos(headers::text, '__connect.outbox.payload') > 0 OR {{has_escape}} THEN
    IF EXISTS (SELECT FROM unnest(headers) AS given (members) WHERE members::jsonb ? '__connect.outbox.payload') THEN
      RAISE EXCEPTION USING
        ERRCODE = 'feature_not_supported',
        MESSAGE = concat({{table_literal}}, ' does not accept binary payloads or tombstones, because its relay has not declared that it carries them.'),
        HINT = 'Start OutboxCdcSource or PollingOutboxSource with value.converter=org.outboxconnect.connect.OutboxConverter, on every shard. Before its first start, you can call outbox_allow_binary.';
    END IF;
  END IF;
$template$::text, parts);
  END IF;

  RETURN outbox_home.outbox_fill($template$
#variable_conflict use_column
BEGIN
  IF (cardinality(ids) = ALL (ARRAY[
    cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)])) IS NOT TRUE
  THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = concat(
        {{function_literal}}, ': expected six arrays of the same length, found ids ', coalesce(cardinality(ids)::text, 'NULL'),
        ', aggregate_types ', coalesce(cardinality(aggregate_types)::text, 'NULL'),
        ', aggregate_ids ', coalesce(cardinality(aggregate_ids)::text, 'NULL'),
        ', event_types ', coalesce(cardinality(event_types)::text, 'NULL'),
        ', payloads ', coalesce(cardinality(payloads)::text, 'NULL'),
        ', headers ', coalesce(cardinality(headers)::text, 'NULL')),
      HINT = 'Give each array one element per event; a NULL element in ids or headers stands for the default.';
  END IF;

  IF array_position(ids, NULL) IS NOT NULL THEN
    ids := ARRAY(SELECT coalesce(given.id, {{new_id}}) FROM unnest(ids) AS given (id));
  END IF;

  -- This header only says which topic to check, and is not stored.
  IF strpos(headers::text, '__connect.outbox.topic') > 0 OR {{has_escape}} THEN DECLARE
    members jsonb;
    topic text;
  BEGIN
    FOR i IN array_lower(headers, 1) .. array_upper(headers, 1) LOOP
      members := headers[i]::jsonb;
      topic := members ->> '__connect.outbox.topic';
      CONTINUE WHEN topic IS NULL;
      IF NOT ({{topic_is_accepted}}) THEN
        RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state',
          MESSAGE = concat({{table_literal}}, ' does not accept topic "', left(topic, 250), '", because its relay does not list it.'),
          HINT = 'Add it to the relay''s explicit.topics, for example with outboxctl install --explicit-topics.';
      END IF;{{check_size}}
      headers[i] := (members - '__connect.outbox.topic')::text;
    END LOOP;
  END; END IF;
{{refuse_binary}}{{statements}}
END
$template$::text, parts || jsonb_build_object('check_size', check_size, 'refuse_binary', refuse_binary, 'statements', statements));
END
$function$;

COMMENT ON FUNCTION outbox_template_array_form(outbox_registry, jsonb, text) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a JSON object with the values for the {{placeholders}} in the templates of a write function.
-- outbox_generate_writers and outbox_create_writer call this function. Each write function has two overloads: the "row
-- form" writes one event, and the "array form" writes several.
--
-- The less obvious values are:
--
-- - events is a query that yields the events of the array form in array order, each with its number. Its calls of
--   unnest are in the SELECT list, where they step through their arrays together. Calling unnest in FROM would cost more.
-- - refuse_trigger is the beginning of a statement that fails because a user's trigger or rule has skipped a row.
-- - arguments lists the function's own parameters, and as_arrays the arguments with which the row form calls the array form.
-- - topic_is_accepted is the condition that an explicit topic must meet. An explicit topic is one that the writer names for
--   an event, instead of the topic that follows from the aggregate type.
-- - max_json_record_bytes is the size limit of the column "payload" for a JSON event that has an explicit topic.
CREATE OR REPLACE FUNCTION outbox_template_parts(outbox regclass, is_row_form boolean) RETURNS jsonb
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT jsonb_build_object(
    'is_row_form', is_row_form,
    'table', outbox::text,
    'table_literal', quote_literal(outbox::text),
    'append', format('%s.%I', relnamespace::regnamespace, relname || '_append'),
    'columns', 'id, aggregate_type, aggregate_id, event_type, payload, headers',
    'new_id', $name$outbox_home.outbox_uuidv7()$name$,
    'refuse_trigger', format('PERFORM %s(%L::text', $name$outbox_home.outbox_refuse_trigger$name$, outbox),
    'topic_is_accepted', format(
      $sql$%s AND topic COLLATE "C" ~ '^[a-zA-Z0-9._-]+$' AND length(topic) <= 249$sql$, outbox_home.outbox_topic_condition(outbox)),
    'max_json_record_bytes', 900300)
  || CASE WHEN is_row_form THEN jsonb_build_object(
    'arguments', '(aggregate_type, aggregate_id, event_type, payload, headers, id)',
    'as_arrays', 'ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]',
    'id_result', 'id')
  ELSE jsonb_build_object(
    'arguments', '(ids, aggregate_types, aggregate_ids, event_types, payloads, headers)',
    'events', $sql$
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers, given.number
        FROM (
          SELECT unnest($1) AS id, unnest($2) AS aggregate_type, unnest($3) AS aggregate_id,
                 unnest($4) AS event_type, unnest($5) AS payload, unnest($6) AS headers,
                 generate_series(1, cardinality($1)) AS number
        ) AS given$sql$,
    'id_result', 'ids') END
  FROM pg_class WHERE oid = outbox
$function$;

COMMENT ON FUNCTION outbox_template_parts(regclass, boolean) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the statements of <table>_append for the mode RETAINED, whose rows stay until housekeeping removes them.
-- outbox_generate_writers calls this function, and "parts" has the values for the {{placeholders}}.
--
-- The statements insert the rows and return their values of the column "position". They fail if a user's trigger or rule on
-- the table has skipped a row.
CREATE FUNCTION outbox_template_retained(parts jsonb) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill(CASE WHEN (parts -> 'is_row_form')::boolean THEN $template$
  DECLARE
    row_position bigint;
  BEGIN
    INSERT INTO {{table}} AS outbox ({{columns}}) VALUES ($6, $1, $2, $3, $4, $5) RETURNING outbox.position INTO row_position;
    -- A trigger or a rule can skip a row.
    IF NOT FOUND THEN
      {{refuse_trigger}}, 1::bigint, 0::bigint);
    END IF;
    RETURN row_position;
  END;$template$ ELSE $template$
  DECLARE
    positions bigint[];
  BEGIN
    WITH inserted AS (
      INSERT INTO {{table}} AS outbox ({{columns}}) SELECT {{columns}} FROM ({{events}}) AS listed
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;
    -- A trigger or a rule can skip a row.
    IF cardinality(positions) <> cardinality(ids) THEN
      {{refuse_trigger}}, cardinality(ids)::bigint, cardinality(positions)::bigint);
    END IF;
    RETURN positions;
  END;$template$ END::text, parts)
$function$;

COMMENT ON FUNCTION outbox_template_retained(jsonb) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the body of a write function's row form, which is the overload that writes one event. The other overload, the
-- array form, writes several events. outbox_create_writer calls this function. "entry" is the outbox's row in
-- outbox_registry, "parts" has the values for the {{placeholders}}, and "statements" is the code that writes the event.
--
-- Nearly every call writes one event, so for speed the row form builds no arrays. Each PL/pgSQL statement costs
-- microseconds, so a single IF tests for all special cases, and an ordinary call goes straight on to the code in
-- "statements". The body handles the special cases in this order:
--
-- 1. If the ID or the headers are NULL, the body replaces them with their defaults.
-- 2. A writer can name an event's topic itself, provided that the relay's setting explicit.topics lists that topic. The
--    topic is stored with the payload. The writer also passes the topic in the header __connect.outbox.topic, which only
--    tells the body which topic to check. If the topic is accepted and the payload is not too large, the body removes that
--    header, so that the header is not stored. If either check fails, the header stays, and step 3 applies.
-- 3. Some calls may have to be refused. The body passes such a call to the array form, which decides whether to refuse it,
--    and reports the reason. The condition is_for_array_form selects these calls. It is true if the topic's header is
--    still there after step 2. It is also true for a binary payload or a tombstone, if the outbox does not accept them.
CREATE OR REPLACE FUNCTION outbox_template_row_form(entry outbox_registry, parts jsonb, statements text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill($template$
#variable_conflict use_column
BEGIN
  -- Each statement costs microseconds, so an ordinary call makes only this test.
  IF id IS NULL OR headers IS NULL OR {{is_for_array_form}} THEN
    id := coalesce(id, {{new_id}});
    headers := coalesce(headers, '{}');

    -- This header only says which topic to check, and is not stored.
    IF headers ? '__connect.outbox.topic' THEN DECLARE
      topic CONSTANT text := headers ->> '__connect.outbox.topic';
    BEGIN
      IF {{topic_is_accepted}}
         AND NOT (payload ? 'json' AND octet_length(payload::text) > {{max_json_record_bytes}}) THEN
        headers := headers - '__connect.outbox.topic';
      END IF;
    END; END IF;

    -- The array form decides these cases, and says why it refuses one.
    IF {{is_for_array_form}} THEN
      RETURN ({{function}}({{as_arrays}}))[1];
    END IF;
  END IF;
{{statements}}
END
$template$::text,
    parts || jsonb_build_object(
      'statements', statements,
      'is_for_array_form', format(
        $sql$headers ?| %L::text[]$sql$,
        CASE WHEN outbox_home.outbox_accepts_binary(entry)
        THEN '{__connect.outbox.topic}' ELSE '{__connect.outbox.topic, __connect.outbox.payload}' END)))
$function$;

COMMENT ON FUNCTION outbox_template_row_form(outbox_registry, jsonb, text) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the statements that write transient events, whose rows the CDC relay deletes once Kafka has acknowledged them.
-- outbox_generate_writers calls this function, and "parts" has the values for the {{placeholders}}.
--
-- A transient event may reuse the ID of an earlier event, whose row may or may not be gone. A write must not depend on how
-- far the relay has got. If the ID is taken, the row therefore gets a new ID, and two headers keep the event's own.
--
-- Under READ COMMITTED, ON CONFLICT finds a taken ID without a subtransaction. At the other isolation levels, ON CONFLICT
-- would fail if the other row is newer than the snapshot, so the statements catch the unique violation instead.
--
-- The array form has to keep the order of its events, so it stops at the first taken ID and writes the rest one by one.
-- ON CONFLICT alone would go on with the next event. The statement therefore counts its inserted rows in a setting, and
-- takes an event only if all earlier ones were inserted. A trigger that writes events counts in a setting of its own.
CREATE OR REPLACE FUNCTION outbox_template_transient(outbox regclass, parts jsonb) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill(CASE WHEN (parts -> 'is_row_form')::boolean THEN $template$
  IF current_setting('transaction_isolation') = 'read committed' THEN
    {{insert}} VALUES ($6, $1, $2, $3, $4, $5, {{transient}}) {{unless_taken}};
    IF FOUND THEN
      RETURN id;
    END IF;
  ELSE
    BEGIN
      {{insert}} VALUES ($6, $1, $2, $3, $4, $5, {{transient}});
      IF FOUND THEN
        RETURN id;
      END IF;
    EXCEPTION WHEN unique_violation THEN
      NULL;
    END;
  END IF;
  -- The ID is taken, so the row gets another one.
  {{insert}} VALUES (
    {{new_id}}, $1, $2, $3, $4, jsonb_build_object('__outbox.id', $6, '__outbox.eventId', $6) || $5, {{transient}});
  -- A trigger or a rule can skip a row.
  IF NOT FOUND THEN
    {{refuse_trigger}}, 1::bigint, 0::bigint);
  END IF;
  RETURN id;$template$ ELSE $template$
  <<outbox_batch>>
  DECLARE
    counter CONSTANT text := 'outbox.written_' || pg_trigger_depth()::text;
    written bigint := 0;
    event record;
  BEGIN
    IF current_setting('transaction_isolation') = 'read committed' THEN
      written := set_config(counter, '0', true)::bigint;
      WITH inserted AS (
        {{insert}} SELECT {{columns}}, {{transient}} FROM ({{events}}) AS listed
        WHERE listed.number = current_setting(counter)::integer + 1
        {{unless_taken}}
        RETURNING set_config(outbox_batch.counter, (current_setting(outbox_batch.counter)::integer + 1)::text, true))
      SELECT count(*) INTO written FROM inserted;
    ELSE
      BEGIN
        {{insert}} SELECT {{columns}}, {{transient}} FROM ({{events}}) AS listed;
        GET DIAGNOSTICS written = ROW_COUNT;
        IF written <> cardinality(ids) THEN
          {{refuse_trigger}}, cardinality(ids)::bigint, written);
        END IF;
      EXCEPTION WHEN unique_violation THEN
        NULL;
      END;
    END IF;
    -- The row form handles a taken ID, and reports a row that a trigger skips.
    IF written < cardinality(ids) THEN
      FOR event IN SELECT * FROM ({{events}}) AS listed WHERE listed.number > written LOOP
        PERFORM {{row_form}}(event.aggregate_type, event.aggregate_id, event.event_type, event.payload, event.headers, event.id);
      END LOOP;
    END IF;
    RETURN ids;
  END;$template$ END::text,
    parts || jsonb_build_object(
      'insert', format('INSERT INTO %s AS outbox (%s, transient)', outbox, parts ->> 'columns'),
      'transient', CASE relkind WHEN 'p' THEN 'NULL::boolean' ELSE 'true' END,
      -- The owner can have changed the primary key, and a partitioned table need not have one.
      'unless_taken', coalesce((
        SELECT format('ON CONFLICT (%s) DO NOTHING', string_agg(quote_ident(attname), ', ' ORDER BY attnum))
        FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey[0:indnkeyatts - 1])
        WHERE indrelid = outbox AND indisunique AND indimmediate AND indisvalid AND indpred IS NULL AND indexprs IS NULL
        GROUP BY indexrelid, indisprimary HAVING bool_or(attname = 'id') ORDER BY indisprimary DESC, indexrelid LIMIT 1), ''),
      'row_form', format('%s.%I', relnamespace::regnamespace, relname || CASE relkind WHEN 'p' THEN '_emit' ELSE '_write' END)))
  FROM pg_class WHERE oid = outbox
$function$;

COMMENT ON FUNCTION outbox_template_transient(regclass, jsonb) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Makes the outbox use the previous relay's slot and publication, and adds the outbox and outbox_heartbeat to that
-- publication. The function does nothing if the outbox is sharded, is read by a polling relay, or already uses another
-- slot.
CREATE OR REPLACE FUNCTION outbox_take_slot(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(adoption.outbox_table);
  published regclass;
  added regclass[];
BEGIN
  IF entry.shards > 1 OR entry.relay IN ('polling', 'switching') OR entry.slot_name <> adoption.slot_name AND (
    entry.relay = 'cdc' OR EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = entry.slot_name AND database = current_database()))
  THEN
    RETURN;
  END IF;
  FOREACH published IN ARRAY ARRAY[adoption.outbox_table, $name$outbox_home.outbox_heartbeat$name$::regclass] LOOP
    IF NOT outbox_home.outbox_is_published(published, adoption.publication_name) THEN
      EXECUTE format('ALTER PUBLICATION %I ADD TABLE %s', adoption.publication_name, published);
      added := added || published;
    END IF;
  END LOOP;
  PERFORM outbox_home.outbox_await_writers(added);
  PERFORM outbox_home.outbox_create(nspname::text, relname::text, adoption.slot_name, adoption.publication_name, 1)
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = adoption.outbox_table;
  UPDATE outbox_home.outbox_registry SET adopted_publication = adoption.publication_name WHERE outbox_table = adoption.outbox_table;
  PERFORM outbox_home.outbox_start_baselines(adoption.outbox_table);
END
$function$;

COMMENT ON FUNCTION outbox_take_slot(outbox_adoptions) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the changes that a slot holds up to the LSN "upto": the inserts into "tables", and all transactional logical
-- decoding messages. The function only peeks at the changes, so the slot does not advance. outbox_adopt and outboxctl use
-- it to read undelivered events.
--
-- For an insert, the result has table_oid and column_texts, which maps each column's name to its value as text. For a
-- logical decoding message, the result has prefix and content.
--
-- "reader" is a role with the REPLICATION privilege. PostgreSQL decodes all the changes during the first FETCH from the
-- cursor, so the function switches to that role only until that FETCH has finished.
--
-- The function parses the output of pgoutput, in version 1 of the logical replication protocol. The first byte of a
-- protocol message gives its type: B is the beginning of a transaction, R describes a table, I is an insert, and M is a
-- logical decoding message. The comment on each WHEN branch lists the fields of that type in their order. The ELSE branch
-- ignores the other types.
CREATE OR REPLACE FUNCTION outbox_read_slot(slot text, publication text, upto pg_lsn, reader name, tables oid[])
RETURNS TABLE(change_lsn pg_lsn, committed_at timestamptz, table_oid oid, column_texts jsonb, prefix text, content bytea)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET client_encoding = 'UTF8'
AS $function$
DECLARE
  callers_role CONSTANT name := current_user;
  changes NO SCROLL CURSOR FOR
    SELECT lsn, data FROM pg_logical_slot_peek_binary_changes(
      slot::name, upto, NULL, 'proto_version', '1', 'publication_names', quote_ident(publication), 'messages', 'true');
  columns_of jsonb := '{}'; -- column names by table OID
  columns text[];
  message bytea;
  rest bytea;
  size integer;
BEGIN
  -- The first FETCH decodes everything.
  EXECUTE format('SET LOCAL ROLE %I', reader);
  OPEN changes;
  FETCH changes INTO change_lsn, message;
  EXECUTE format('SET LOCAL ROLE %I', callers_role);

  WHILE message IS NOT NULL LOOP
    table_oid := NULL;
    prefix := NULL;
    content := NULL;
    CASE chr(get_byte(message, 0))
      WHEN 'B' THEN -- final LSN, commit time in microseconds since 2000
        committed_at := to_timestamp(946684800 + outbox_home.outbox_read_integer(message, 10, 8) / 1e6);
      WHEN 'R' THEN -- OID, schema, table, replica identity, column count; per column: flags, name, type, modifier
        rest := substr((outbox_home.outbox_read_string((outbox_home.outbox_read_string(substr(message, 6))).rest)).rest, 4);
        columns := '{}';
        WHILE rest <> '' LOOP
          SELECT substr(field.rest, 9), columns || field.value INTO rest, columns
          FROM outbox_home.outbox_read_string(substr(rest, 2)) AS field;
        END LOOP;
        columns_of := columns_of || jsonb_build_object(outbox_home.outbox_read_integer(message, 2, 4), columns);
      WHEN 'I' THEN -- OID, 'N', column count; per column: 'n' for NULL, or 't', length, text
        table_oid := outbox_home.outbox_read_integer(message, 2, 4);
        IF table_oid = ANY (tables) THEN
          columns := ARRAY(SELECT jsonb_array_elements_text(columns_of -> table_oid::text));
          rest := substr(message, 9);
          column_texts := '{}';
          FOR i IN 1 .. cardinality(columns) LOOP
            size := CASE chr(get_byte(rest, 0)) WHEN 't' THEN outbox_home.outbox_read_integer(rest, 2, 4) END;
            column_texts := column_texts || jsonb_build_object(columns[i], convert_from(substr(rest, 6, size), 'UTF8'));
            rest := substr(rest, coalesce(6 + size, 2));
          END LOOP;
          RETURN NEXT;
        END IF;
      WHEN 'M' THEN -- flags, LSN, prefix, length, content
        IF get_byte(message, 1) = 1 THEN
          SELECT field.value, substr(field.rest, 5) INTO prefix, content FROM outbox_home.outbox_read_string(substr(message, 11)) AS field;
          column_texts := NULL;
          RETURN NEXT;
        END IF;
      ELSE -- commit, type, origin, and changes other than inserts
    END CASE;
    FETCH changes INTO change_lsn, message;
  END LOOP;
  CLOSE changes;
END
$function$;

COMMENT ON FUNCTION outbox_read_slot(text, text, pg_lsn, name, oid[]) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Reads a big-endian integer from a pgoutput message, for outbox_read_slot. The integer has the length "bytes", and starts
-- at the byte "first", counted from 1. It is unsigned unless it has 8 bytes.
CREATE OR REPLACE FUNCTION outbox_read_integer(data bytea, first integer, bytes integer) RETURNS bigint
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT ('x' || lpad(encode(substr(data, first, bytes), 'hex'), 16, '0'))::bit(64)::bigint
$function$;

COMMENT ON FUNCTION outbox_read_integer(bytea, integer, integer) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Reads a string that ends with a zero byte from the start of "rest", which is the unread part of a pgoutput message.
-- Returns the string as "value", and the bytes after the zero byte as "rest". outbox_read_slot calls it.
CREATE OR REPLACE FUNCTION outbox_read_string(INOUT rest bytea, OUT value text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT substr(rest, terminator + 1), convert_from(substr(rest, 1, terminator - 1), 'UTF8')
  FROM position('\x00'::bytea IN rest) AS terminator
$function$;

COMMENT ON FUNCTION outbox_read_string(bytea) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Moves the bookmarks of a slot's outboxes forward. A "bookmark" is a stored point at which a repeated index search can
-- start (see the table outbox_bookmarks). Without it, each query of outbox_status would have to step over the dead index
-- entries of delivered events. The connector OutboxCdcSource calls this function with each heartbeat, through
-- outbox_cdc_register.
--
-- Each outbox has one bookmark for its pending rows, and one for its held events. A bookmark is moved only if its table is
-- large, because a small table is cheap to search from the beginning. The connectors of all shards share the bookmarks, so
-- a connector skips an outbox while another one holds its advisory lock.
CREATE OR REPLACE FUNCTION outbox_advance_bookmarks(slot text) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  small_bytes CONSTANT bigint := 128 * 1024;
  outbox regclass;
BEGIN
  FOR outbox IN SELECT served.outbox FROM outbox_home.outbox_served_by(slot) AS served LOOP
    CONTINUE WHEN NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', outbox::oid::bigint));
    IF outbox_home.outbox_table_bytes(outbox) > small_bytes THEN
      PERFORM outbox_home.outbox_advance_waiting_bookmark(outbox);
    END IF;
    IF pg_relation_size($name$outbox_home.outbox_held$name$) > small_bytes THEN
      PERFORM outbox_home.outbox_advance_held_bookmark(outbox);
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_advance_bookmarks(text) IS
  'Private: moves the bookmarks of a slot. OutboxCdcSource does that with each heartbeat.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Moves an outbox's bookmark for the table outbox_held. The function searches for the outbox's oldest held event, and
-- stores that event's commit time. If there is no such event, it stores infinity. outbox_advance_bookmarks calls it.
--
-- The time is stored as a number of seconds, and to_timestamp rounds that number when it is converted back. The function
-- subtracts a margin of 1 ms, so that the rounded bookmark cannot be later than the event.
--
-- An event that is added to outbox_held can be older than the bookmark, so readers ignore the bookmark once any event has
-- been added (see outbox_held_basis). While events keep being added, a search would therefore be wasted. The function
-- avoids such searches as follows:
--
-- 1. If the bookmark is missing, or an event has been added since it was stored, the function does not search. It only
--    stores the bookmark -infinity, which stands for the beginning.
-- 2. If no event is added before the next call, that call can use the bookmark, and searches from there.
CREATE FUNCTION outbox_advance_held_bookmark(outbox regclass) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  basis CONSTANT text := outbox_home.outbox_held_basis();
  start numeric := outbox_home.outbox_bookmark('held'::text, outbox::oid::text, basis, false);
BEGIN
  IF start IS NULL THEN
    start := '-infinity'; -- while events are still being added, a scan would be wasted
  ELSE
    -- The margin covers the rounding of to_timestamp.
    SELECT coalesce(extract(epoch FROM min(committed_at)) - 0.001, 'infinity') INTO start
    FROM unnest('{parked, queued, topic_denied, topic_missing}'::text[]) AS kind, LATERAL (
      SELECT committed_at FROM outbox_home.outbox_held
      WHERE outbox_table = outbox AND state = kind AND committed_at >= to_timestamp(start) ORDER BY committed_at LIMIT 1) AS oldest;
  END IF;
  PERFORM outbox_home.outbox_set_bookmark('held'::text, outbox::oid::text, basis, start, false);
END
$function$;

COMMENT ON FUNCTION outbox_advance_held_bookmark(regclass) IS
  'Private: part of outbox_advance_bookmarks.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Moves the bookmark of an outbox past its published rows. The bookmark is the value of the column "position" at
-- which the search for unpublished rows starts. Both relays call this function when they renew their registration.
--
-- Rows can commit out of the order of their positions. Suppose that row 11 has been published while row 10 is still
-- uncommitted. If the bookmark moved past row 11, the search would miss row 10. The bookmark therefore moves only past
-- "settled" positions. A position is settled when no further row can appear at or below it.
--
-- A writer locks the outbox before it gets a position, and keeps the lock until its commit is visible. The function uses
-- these locks to find a settled position:
-- 1. It reads the last position that was handed out, and then lists the transactions that have a writer's lock.
-- 2. It returns if the database has a transaction that is prepared for two-phase commit. When a transaction is prepared,
--    its locks change their holder. A listed writer could thus seem to have ended, although it has not committed.
-- 3. If the list is empty, the last position is settled. Otherwise, the function stores the last position together with the
--    list. Later calls keep that stored position and list until all listed transactions have ended. The stored position is
--    then settled.
-- 4. If a position is settled, the function scans for the first unpublished row. It moves the bookmark to that row, or to
--    just after the settled position, whichever is lower.
--
-- The scan of step 4 normally starts at the bookmark, so it misses an earlier row that someone has marked as unpublished
-- again. To find such a row, the relay treats the bookmark as expired every 10 minutes (see outbox_bookmark). The scan then
-- starts at the beginning of the outbox.
--
-- The function does nothing unless the isolation level is READ COMMITTED.
CREATE OR REPLACE FUNCTION outbox_advance_waiting_bookmark(outbox regclass) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
DECLARE
  of_outbox CONSTANT text := outbox::oid;
  current_basis CONSTANT text := outbox_home.outbox_waiting_basis(outbox);
  last_position CONSTANT bigint := outbox_home.outbox_last_position(outbox);
  writers CONSTANT text[] := ARRAY(
    SELECT virtualtransaction FROM pg_locks
    WHERE relation = outbox AND mode = 'RowExclusiveLock' AND granted AND pid IS DISTINCT FROM pg_backend_pid()
      AND database = (SELECT oid FROM pg_database WHERE datname = current_database()));
  noted outbox_home.outbox_bookmarks;
  settled bigint;
  resumed bigint;
  first_waiting bigint;
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed'
    OR EXISTS (SELECT FROM pg_prepared_xacts WHERE database = current_database()) -- its locks change their holder
  THEN
    RETURN;
  END IF;

  SELECT * INTO noted FROM outbox_home.outbox_bookmarks
  WHERE subject = 'waiting writers' AND scope = of_outbox AND server_started = pg_postmaster_start_time()
    AND starts_with(basis, current_basis || ':') AND start <= last_position;
  IF writers = '{}' THEN
    settled := last_position;
  ELSIF writers && string_to_array(split_part(noted.basis, ':', 2), ' ') THEN
    RETURN;
  ELSE
    settled := noted.start;
    PERFORM outbox_home.outbox_set_bookmark(
      'waiting writers'::text, of_outbox, current_basis || ':' || array_to_string(writers, ' '), last_position::numeric, true);
  END IF;
  IF settled IS NULL THEN
    RETURN;
  END IF;

  -- Once the bookmark has expired for the relay, this scan also finds a row that someone has marked as unpublished.
  IF outbox_home.outbox_bookmark('waiting'::text, of_outbox, current_basis, true) IS NOT NULL THEN
    resumed := outbox_home.outbox_first_waiting(outbox);
  END IF;
  EXECUTE format('SELECT position FROM %s WHERE published_at IS NULL AND position >= $1 ORDER BY position LIMIT 1', outbox)
  INTO first_waiting USING coalesce(resumed, -9223372036854775807);
  PERFORM outbox_home.outbox_set_bookmark('waiting'::text, of_outbox, current_basis, least(first_waiting, settled + 1)::numeric, false);
END
$function$;

COMMENT ON FUNCTION outbox_advance_waiting_bookmark(regclass) IS
  'Private: moves the bookmark of an outbox past its published rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the commit time at which a search for an outbox's held events can start. None of those events was committed
-- before the returned time. By starting there, the search skips the dead index entries of delivered events.
--
-- The time comes from the bookmark that outbox_advance_held_bookmark has stored. The result is -infinity if there is no
-- valid bookmark, for example because events have been added since, which may have earlier commit times.
CREATE FUNCTION outbox_first_held(outbox regclass) RETURNS timestamptz
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(to_timestamp(outbox_home.outbox_bookmark('held'::text, outbox::oid::text, outbox_home.outbox_held_basis(), false)), '-infinity');
END
$function$;

COMMENT ON FUNCTION outbox_first_held(regclass) IS 'Private: a time before which no held event was committed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the value of the column "position" at which a search for the unpublished rows of an outbox can start.
-- outbox_advance_waiting_bookmark, outbox_polled_until, and the status queries of outboxctl and the monitor call it.
--
-- The result is normally the outbox's bookmark. The bookmark is a stored position below which all rows have been published,
-- and outbox_advance_waiting_bookmark maintains it. In the following cases, the result is a position before all rows, so
-- that the search starts at the beginning:
-- - The owner of this function does not have the privileges of the outbox's owner.
-- - outbox_bookmark returns no bookmark, for example because the bookmark has expired, or because unpublished rows may have
--   appeared before it (see outbox_waiting_basis below).
-- - The bookmark is higher than the position that the next row will get. Someone has then set the sequence for "position"
--   back, so new rows would appear before the bookmark.
CREATE OR REPLACE FUNCTION outbox_first_waiting(outbox regclass) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  beginning CONSTANT bigint := -9223372036854775807;
  start bigint;
BEGIN
  IF outbox_home.outbox_entry(outbox) IS NULL OR NOT outbox_home.outbox_is_owned(outbox) THEN
    RETURN beginning;
  END IF;
  start := outbox_home.outbox_bookmark('waiting'::text, outbox::oid::text, outbox_home.outbox_waiting_basis(outbox), false);
  IF start IS NULL OR start > outbox_home.outbox_last_position(outbox) + 1 THEN -- the sequence can be set back
    RETURN beginning;
  END IF;
  RETURN start;
END
$function$;

COMMENT ON FUNCTION outbox_first_waiting(regclass) IS
  'Private: a position below which an outbox has no unpublished row.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the basis of an outbox's bookmark, for outbox_first_waiting and outbox_advance_waiting_bookmark. The basis
-- is a value that changes whenever unpublished rows may appear before the bookmark. It is stored with the bookmark, and the
-- bookmark is ignored if the current basis differs from the stored one. The basis has two parts:
-- - The file node of the outbox, which changes when the table is truncated or rewritten.
-- - The file node of the sequence for "position", which changes when the sequence is restarted.
CREATE OR REPLACE FUNCTION outbox_waiting_basis(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat_ws(' ', pg_relation_filenode(outbox), pg_relation_filenode(pg_get_serial_sequence(outbox::text, 'position')::regclass))
$function$;

COMMENT ON FUNCTION outbox_waiting_basis(regclass) IS 'Private: the basis of the bookmark in an outbox.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a text that changes whenever events may have been added to the table outbox_held. This text is called the
-- "basis". An added event can lie before a bookmark, so a bookmark is ignored once its basis has changed.
--
-- The basis consists of the table's file node, which changes when the table is truncated or rewritten, and the sum of the
-- last places that the slots have given out. An event that only gets another state keeps its commit time, and so cannot
-- move before a bookmark.
CREATE FUNCTION outbox_held_basis() RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat(pg_relation_filenode($name$outbox_home.outbox_held$name$), ' ', (SELECT sum(last_place) FROM outbox_home.outbox_held_slots))
$function$;

COMMENT ON FUNCTION outbox_held_basis() IS 'Private: the basis of the bookmarks in outbox_held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Waits until the open transactions that have written to the tables in "added" have ended. To do so, it locks those tables
-- against writers. admin/2_publication.sql and outbox_queue_backlog call it in the transaction in which they have added the
-- tables to a publication. The locks last until the caller commits.
--
-- The wait avoids a fault of PostgreSQL before 14.18, 15.13, 16.9 and 17.5. Suppose that a transaction has written to a
-- table, and is still open when the table joins a slot's publication. On those older versions, the slot then never decodes
-- that table. On newer versions, the function does nothing.
--
-- If one table cannot be locked, the function releases its locks on the other tables, so that their writers can continue.
-- It releases the locks by raising and catching an error. It then starts again with the first table. It fails when the time
-- in the setting outbox.recovery_timeout has passed.
CREATE OR REPLACE FUNCTION outbox_await_writers(added regclass[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  version CONSTANT integer := current_setting('server_version_num');
  deadline CONSTANT timestamptz := clock_timestamp() + coalesce(nullif(current_setting('outbox.recovery_timeout', true), ''), '60s')::interval;
  busy regclass;
BEGIN
  IF added IS NULL OR mod(version, 10000) >= (CASE version / 10000 WHEN 14 THEN 18 WHEN 15 THEN 13 WHEN 16 THEN 9 WHEN 17 THEN 5 ELSE 0 END) THEN
    RETURN;
  END IF;
  LOOP
    BEGIN
      FOREACH busy IN ARRAY added LOOP
        IF NOT outbox_home.outbox_pause_writers(busy, '0.5s'::interval, 'infinity'::timestamptz) THEN
          RAISE lock_not_available; -- releases the other tables
        END IF;
      END LOOP;
      RETURN;
    EXCEPTION WHEN lock_not_available THEN
      IF clock_timestamp() > deadline THEN
        RAISE EXCEPTION USING
          ERRCODE = 'lock_not_available',
          MESSAGE = format('Cannot add %s to the publication, because a transaction that has written to it is still open. PostgreSQL %s would then skip its events.',
                           busy, current_setting('server_version')),
          HINT = 'Repeat this step when that transaction has ended (see pg_locks), or update PostgreSQL to the latest minor version.';
      END IF;
      PERFORM pg_sleep(0.5);
    END;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_await_writers(regclass[]) IS
  'Private: call it after adding tables to a publication, in the same transaction.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Writes a heartbeat for a slot. OutboxCdcSource calls this function at each heartbeat interval, also while it has no slot
-- and reads the outboxes from their tables. "acknowledged" is the time up to which Kafka has acknowledged every record.
--
-- The setting outbox.parks of the caller's transaction says whether the connector sends held events. The function records
-- that in outbox_held_slots.
--
-- It also deletes the heartbeats that the connector has passed, and those that lie in the future because the server's
-- clock was set back. After such a change, "acknowledged" can still be a time from the old clock, and is then ignored.
CREATE OR REPLACE FUNCTION outbox_beat(slot text DEFAULT 'outbox', acknowledged timestamptz DEFAULT NULL) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  beats_at CONSTANT timestamptz := clock_timestamp();
  reached CONSTANT timestamptz := CASE WHEN acknowledged <= beats_at THEN acknowledged END;
  read_until CONSTANT timestamptz := outbox_home.outbox_read_until(slot);
BEGIN
  IF NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot AND database = current_database())
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_baselines WHERE slot_name = slot) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_object',
      MESSAGE = format('outbox_beat: slot "%s" does not exist in database %I.', slot, current_database()),
      HINT = 'Pass the value of the connector''s slot.name.';
  END IF;
  UPDATE outbox_home.outbox_held_slots SET is_served = NOT is_served
  WHERE slot_name = slot AND is_served <> (current_setting('outbox.parks', true) IS NOT DISTINCT FROM 'true');
  DELETE FROM outbox_home.outbox_heartbeat
  WHERE slot_name = slot AND (beat_at < greatest(read_until, reached) OR beat_at > beats_at);
  INSERT INTO outbox_home.outbox_heartbeat (slot_name, beat_at, lsn, system_identifier, acknowledged)
  SELECT slot, beats_at, outbox_home.outbox_wal_end() - '0/0', system_identifier, reached FROM pg_control_system()
  ON CONFLICT DO NOTHING;
END
$function$;

COMMENT ON FUNCTION outbox_beat(text, timestamp with time zone) IS
  'Writes a heartbeat for a slot and prunes the older delivered ones. OutboxCdcSource calls it, and passes as `acknowledged` the time up to which Kafka has acknowledged every record. outbox_status uses that time.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks a slot and a publication for the connector OutboxCdcSource, and returns one row for each result. The column "kind"
-- says what the column "detail" contains:
-- - slot.name or publication.name: a problem that prevents streaming. The kind is the connector setting that is at fault.
-- - heartbeat: the name of the table outbox_heartbeat, if that table is in the publication.
-- - outbox: the name of an outbox that is in the publication.
-- - warning: a message for the connector's log about a problem of an outbox.
-- - gap: a message for the connector's log about a possible gap, which means that some events may never reach Kafka.
CREATE OR REPLACE FUNCTION outbox_cdc_check(slot text, publication text, OUT kind text, OUT detail text) RETURNS SETOF record
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  heartbeat CONSTANT regclass := $name$outbox_home.outbox_heartbeat$name$;
  code CONSTANT text := outbox_home.outbox_slot_check(heartbeat, slot, publication, NULL::text);
BEGIN
  IF code NOT IN ('publication_incomplete', 'publication_unread') THEN
    RETURN QUERY SELECT split_part(code, '_', 1) || '.name', outbox_home.outbox_shard_obstacle(heartbeat, slot, publication, NULL::text);
  ELSE
    RETURN QUERY
    SELECT 'slot.name', problem FROM outbox_home.outbox_takeover_problem(slot, publication) AS problem WHERE problem IS NOT NULL
    UNION ALL
    SELECT 'heartbeat', heartbeat::text WHERE outbox_home.outbox_is_published(heartbeat, publication)
    UNION ALL
    SELECT 'outbox', home.nspname || '.' || class.relname
    FROM outbox_home.outbox_registry
    JOIN pg_class AS class ON class.oid = outbox_table
    JOIN pg_namespace AS home ON home.oid = class.relnamespace
    WHERE outbox_home.outbox_is_published(outbox_table, publication);
  END IF;

  RETURN QUERY
  SELECT finding.*
  FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_registry AS entry USING (outbox_table),
  LATERAL (VALUES
    ('publication.name', CASE WHEN shard.publication_name <> publication
      THEN format('%s is registered for slot "%s" with publication "%s", not "%s"', outbox_table, slot, shard.publication_name, publication) END),
    ('warning', CASE WHEN NOT outbox_home.outbox_is_owned(outbox_table)
      THEN format('The delivered rows of %s cannot be deleted or marked, because it does not belong to %I. Run admin/1_roles.sql for it.', outbox_table, current_user)
      ELSE outbox_home.outbox_relay_problem(outbox_table) END),
    ('gap', format('%s at %s: ', outbox_table, entry.possible_gap_at) || entry.possible_gap)) AS finding (kind, detail)
  WHERE shard.slot_name = slot AND finding.detail IS NOT NULL
    AND (shard.relay = 'cdc' OR outbox_home.outbox_is_published(outbox_table, shard.publication_name));
END
$function$;

COMMENT ON FUNCTION outbox_cdc_check(text, text) IS
  'Private: what OutboxCdcSource needs to know about its slot and publication. Changes nothing.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that the relay is about to confirm an LSN to its slot, so that the baselines stay valid. A baseline that the slot
-- has already passed is left as it is, because another program has moved the slot.
--
-- The commit is flushed, and so are all earlier commits. The relay therefore also calls this function with NULL, before it
-- sends rows that it has read from a table. A writer may have committed those rows asynchronously.
CREATE OR REPLACE FUNCTION outbox_cdc_confirm(slot text, lsn pg_lsn) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_baselines
  SET confirmed_lsn = CASE
    WHEN confirmed_lsn >= (SELECT confirmed_flush_lsn FROM pg_replication_slots AS s WHERE s.slot_name = slot) THEN greatest(confirmed_lsn, lsn)
    ELSE confirmed_lsn END
  WHERE slot_name = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_confirm(text, pg_lsn) IS
  'Private: OutboxCdcSource calls it before it confirms an LSN, and before it sends rows from a table.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether a connector's stored offset dates from before its slot was last dropped for good.
--
-- OutboxCdcSource calls this function when the current slot does not contain the transaction of the stored offset. The
-- connector has to find out whether the database has lost that transaction, for example in a restore. A database that has
-- the record of the drop also has every earlier commit. If the result is true, the transaction was therefore not lost, and
-- the connector ignores the offset.
--
-- The database may have moved to another server, and "commit_lsn" could then belong to the WAL of either server. The
-- function therefore compares the time as well as the LSN.
CREATE FUNCTION outbox_cdc_precedes_drop(slot text, commit_lsn pg_lsn, committed_at timestamptz) RETURNS boolean
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND commit_lsn <= dropped_lsn AND committed_at <= dropped_at)
$function$;

COMMENT ON FUNCTION outbox_cdc_precedes_drop(text, pg_lsn, timestamptz) IS
  'Private: whether a stored offset belongs to a slot that was dropped for good.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Registers OutboxCdcSource as the relay of a slot's outboxes. The connector calls this function at startup, and again at
-- its periodic checks. "carries_bytes" says whether the connector can publish binary payloads and tombstones. If it is
-- NULL, the value that an earlier call has recorded stays unchanged.
--
-- The function takes these steps:
--
-- 1. It assigns the given slot and publication to each outbox that was never given a slot, provided that the given slot can
--    deliver the outbox's rows. An outbox was never given a slot if it has no registered relay, its slot name is still the
--    default "outbox", and no slot of that name exists or is recorded in outbox_slots.
-- 2. It records a possible gap if the server has been promoted, restored or upgraded since the previous call, because each
--    of those can undo commits. It then stores the connector's publication and the server's identity in outbox_slots.
-- 3. It records each outbox's kind of relay, and the payloads that the connector supports.
-- 4. It moves the bookmarks of repeated scans forward.
CREATE FUNCTION outbox_cdc_register(slot text, publication text, carries_bytes boolean DEFAULT NULL) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  cluster CONSTANT text := outbox_home.outbox_cluster();
  outbox regclass;
BEGIN
  -- An outbox that was never given a slot takes the one that reads it.
  FOR outbox IN
    UPDATE outbox_home.outbox_registry SET slot_name = slot, publication_name = publication
    WHERE relay = 'unknown' AND slot_name = 'outbox' AND shards = 1 AND slot <> 'outbox'
      AND NOT EXISTS (SELECT FROM outbox_home.outbox_slots AS known WHERE known.slot_name = 'outbox')
      AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = 'outbox' AND s.database = current_database())
      AND outbox_home.outbox_is_owned(outbox_table)
      AND outbox_home.outbox_slot_check(outbox_table, slot, publication, NULL::text) IS NULL
    RETURNING outbox_table
  LOOP
    PERFORM outbox_home.outbox_regenerate(outbox);
  END LOOP;
  IF EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_cluster <> cluster) THEN
    PERFORM outbox_home.outbox_note_gap(slot, 'the server was promoted, restored or upgraded, which can undo commits'::text);
  END IF;
  INSERT INTO outbox_home.outbox_slots AS known (slot_name, relay_publication, relay_cluster)
  SELECT slot, publication, cluster
  WHERE NOT EXISTS (SELECT FROM outbox_home.outbox_slots WHERE (slot_name, relay_publication, relay_cluster) = (slot, publication, cluster))
  ON CONFLICT (slot_name) DO UPDATE SET relay_publication = publication, relay_cluster = cluster WHERE NOT known.is_dropped;
  FOR outbox IN
    SELECT outbox_table FROM outbox_home.outbox_shards
    WHERE slot_name = slot AND outbox_home.outbox_is_owned(outbox_table) AND outbox_home.outbox_is_published(outbox_table, publication)
    ORDER BY outbox_table
  LOOP
    IF (outbox_home.outbox_entry(outbox)).relay IN ('unknown', 'polling') THEN
      -- The other kind of relay may be registering at the same time.
      PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
      PERFORM outbox_home.outbox_set_relay(
        CASE WHEN (outbox_home.outbox_entry(outbox)).relay IN ('unknown', 'cdc') THEN 'cdc' ELSE 'switching' END::text, outbox);
    END IF;
    PERFORM outbox_home.outbox_note_payloads(outbox, slot, carries_bytes);
  END LOOP;
  PERFORM outbox_home.outbox_advance_bookmarks(slot);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_register(text, text, boolean) IS
  'Private: registers OutboxCdcSource for the outboxes of its slot, and notices a promotion or restore of the server.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that PostgreSQL has failed to decode a slot from its current position, confirmed_flush_lsn. OutboxCdcSource calls
-- it after such a failure. While the slot stays at that position, outbox_slot_check reports slot_undecodable, so the
-- connector reads the outboxes from their tables and replaces the slot.
CREATE OR REPLACE FUNCTION outbox_cdc_undecodable(slot text) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots AS known SET undecodable_at = s.confirmed_flush_lsn
  FROM pg_replication_slots AS s WHERE s.slot_name = slot AND known.slot_name = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_undecodable(text) IS
  'Private: records that decoding from the slot''s position has failed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the server's system identifier and timeline as one string. outbox_cdc_register stores the string, and later
-- compares it to notice that the server has been promoted, restored or upgraded.
--
-- The timeline could be taken from the result of pg_walfile_name, but Aurora does not support that function, so the
-- timeline is read from the control file. After a promotion, the new timeline appears in two places in turn:
-- 1. Until the next checkpoint, only pg_control_recovery() shows it.
-- 2. After that checkpoint, only pg_control_checkpoint() shows it, because the checkpoint clears the value in
--    pg_control_recovery().
--
-- This function reads the two values in the same order. In the opposite order, a checkpoint between the two reads would
-- hide the new timeline from both.
CREATE OR REPLACE FUNCTION outbox_cluster() RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  promoted_to CONSTANT integer := (pg_control_recovery()).min_recovery_end_timeline;
  timeline CONSTANT integer := greatest(promoted_to, (pg_control_checkpoint()).timeline_id);
BEGIN
  RETURN concat((pg_control_system()).system_identifier, '/', upper(lpad(to_hex(timeline), 8, '0')));
END
$function$;

COMMENT ON FUNCTION outbox_cluster() IS 'Private: the server''s system identifier and timeline.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that the slots of an outbox are dropped for good, and returns the names of those that still exist. The caller
-- then drops them. Operators call this function, directly or through "outboxctl drop-slot".
--
-- A running connector releases such a slot, reads the outboxes from their tables, and creates no new slot until
-- admin/3_slot.sql has run. The function also forgets the server's identity. A planned move to another server, such as
-- pg_upgrade, undoes no commit, and is then not reported as a possible gap.
CREATE FUNCTION outbox_give_up_slots(outbox regclass DEFAULT 'outbox') RETURNS SETOF text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  slot text;
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);
  FOR slot IN SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox ORDER BY shard LOOP
    IF EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND relay_cluster <> outbox_home.outbox_cluster()) THEN
      PERFORM outbox_home.outbox_note_gap(slot, 'the server was promoted, restored or upgraded, which can undo commits'::text);
    END IF;
    INSERT INTO outbox_home.outbox_slots (slot_name, is_dropped, dropped_lsn, dropped_at)
    VALUES (slot, true, outbox_home.outbox_wal_end(), clock_timestamp())
    ON CONFLICT (slot_name) DO UPDATE
    SET is_dropped = true, dropped_lsn = excluded.dropped_lsn, dropped_at = excluded.dropped_at, relay_cluster = NULL, undecodable_at = NULL;
    RETURN QUERY SELECT slot FROM pg_replication_slots WHERE slot_name = slot AND database = current_database();
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_give_up_slots(regclass) IS
  'Makes the connector release the slots of an outbox, continue from the table, and create no slot until admin/3_slot.sql has run. Returns the slots that still exist; drop them with pg_drop_replication_slot, and call it once more. It needs the owner role.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns a string that identifies how an outbox is included in a publication. The string consists of the OIDs and versions
-- (xmin) of the rows in pg_publication and pg_publication_rel. It changes if the publication is altered, or if the table is
-- removed from it and added again. The slot can then have missed rows, so a baseline applies only while the string stays
-- the same.
CREATE FUNCTION outbox_publication_entry(outbox regclass, publication text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat_ws(' ', p.oid, p.xmin, entry.oid, entry.xmin)
  FROM pg_publication AS p LEFT JOIN pg_publication_rel AS entry ON entry.prpubid = p.oid AND entry.prrelid = outbox
  WHERE p.pubname = publication::name
$function$;

COMMENT ON FUNCTION outbox_publication_entry(regclass, text) IS 'Private: part of outbox_cdc_baselines.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks the slot and the publication of each shard of an outbox. It returns a message about the first problem that would
-- keep a new event from arriving through its slot, or NULL if there is none. Operators and outboxctl call it.
CREATE OR REPLACE FUNCTION outbox_relay_obstacle(
  outbox regclass DEFAULT 'outbox', slot name DEFAULT NULL, publication name DEFAULT NULL, shards integer DEFAULT NULL
) RETURNS text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  obstacle text;
BEGIN
  shards := coalesce(shards, entry.shards, 1);
  IF shards < 1 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Outbox %s: expected 1 or more shards, found %s.', outbox, shards);
  END IF;
  FOR shard IN 0 .. shards - 1 LOOP
    obstacle := outbox_home.outbox_shard_obstacle(
      outbox,
      outbox_home.outbox_shard_name(coalesce(slot::text, entry.slot_name, 'outbox'), shards, shard),
      outbox_home.outbox_shard_name(coalesce(publication::text, entry.publication_name, 'outbox'), shards, shard),
      outbox_home.outbox_shard_filter(shards, shard));
    EXIT WHEN obstacle IS NOT NULL;
  END LOOP;
  RETURN obstacle;
END
$function$;

COMMENT ON FUNCTION outbox_relay_obstacle(regclass, name, name, integer) IS
  'Returns why the slot would not deliver an event that is written now, or NULL. The CDC relay then reads the event from the table. Slot, publication and shards default to the registered ones.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns why the slot of one shard would not deliver a row that is inserted now, or NULL if it would deliver the row. The
-- function turns the code from outbox_slot_check into a message, for callers such as outbox_relay_obstacle and
-- outbox_cdc_check. "filter" is the row filter that the shard's publication must have, or NULL for an outbox without
-- shards.
CREATE OR REPLACE FUNCTION outbox_shard_obstacle(outbox regclass, slot text, publication text, filter text) RETURNS text
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(CASE outbox_home.outbox_slot_check(outbox, slot, publication, filter)
    WHEN 'slot_dropped' THEN 'slot "%1$s" has been dropped for good'
    WHEN 'slot_missing' THEN 'slot "%1$s" does not exist in database %4$I'
    WHEN 'slot_temporary' THEN 'slot "%1$s" is temporary'
    WHEN 'slot_plugin' THEN 'slot "%1$s" does not use the plugin pgoutput'
    WHEN 'slot_invalidated' THEN 'slot "%1$s" is lost: PostgreSQL has invalidated it'
    WHEN 'slot_incomplete' THEN 'slot "%1$s" is still being created'
    WHEN 'slot_undecodable' THEN 'slot "%1$s" is undecodable: it holds changes that were written while publication "%2$s" did not exist'
    WHEN 'publication_missing' THEN 'publication "%2$s" does not exist in database %4$I'
    WHEN 'publication_filter' THEN 'publication "%2$s" does not publish exactly the inserts of %3$s with %5$s'
    WHEN 'publication_incomplete' THEN 'publication "%2$s" does not publish all inserts of %3$s with all event columns, position and transient'
    WHEN 'publication_unread' THEN 'the connector reads slot "%1$s" with a publication other than "%2$s"'
    WHEN 'publication_name' THEN 'Debezium cannot read publication "%2$s", whose name has capitals, whitespace, commas, quotes or backslashes'
  END, slot, publication, outbox, current_database(), filter)
$function$;

COMMENT ON FUNCTION outbox_shard_obstacle(regclass, text, text, text) IS 'Part of outbox_relay_obstacle.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks whether a slot would deliver a row that is inserted into the given table now. It returns NULL if so, and otherwise
-- a code such as slot_missing, which outbox_shard_obstacle turns into a message. "filter" is the row filter that the
-- publication of a shard must have, or NULL for an outbox without shards.
--
-- The query reads the columns prqual and prattrs of pg_publication_rel, which PostgreSQL 14 lacks. There, these names
-- resolve to the subquery postgres_14.
CREATE OR REPLACE FUNCTION outbox_slot_check(outbox regclass, slot text, publication text, filter text) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN (
    SELECT CASE
      WHEN known.is_dropped THEN 'slot_dropped'
      WHEN s.slot_name IS NULL THEN 'slot_missing'
      WHEN s.temporary THEN 'slot_temporary'
      WHEN s.plugin <> 'pgoutput' THEN 'slot_plugin'
      WHEN s.wal_status = 'lost' THEN 'slot_invalidated'
      WHEN s.confirmed_flush_lsn IS NULL THEN 'slot_incomplete'
      WHEN p.oid IS NULL THEN 'publication_missing'
      WHEN known.undecodable_at = s.confirmed_flush_lsn THEN 'slot_undecodable'
      WHEN NOT outbox_home.outbox_is_plain_name(publication) THEN 'publication_name'
      WHEN filter IS NOT NULL AND outbox_home.outbox_filter_obstacle(outbox, publication, filter) IS NOT NULL
        THEN 'publication_filter'
      WHEN NOT p.pubinsert OR NOT p.puballtables AND NOT EXISTS (
        SELECT FROM pg_publication_rel
        WHERE prpubid = p.oid AND prrelid = outbox AND (filter IS NOT NULL OR prqual IS NULL)
          AND (prattrs IS NULL OR prattrs::smallint[] @> ARRAY(
            SELECT attnum FROM pg_attribute
            WHERE attrelid = outbox
              AND attname IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'position', 'transient'))))
        THEN 'publication_incomplete'
      WHEN known.relay_publication <> publication THEN 'publication_unread'
    END
    FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14
    LEFT JOIN pg_replication_slots AS s ON s.slot_name = slot::name AND s.database = current_database()
    LEFT JOIN pg_publication AS p ON p.pubname = publication::name
    LEFT JOIN outbox_home.outbox_slots AS known ON known.slot_name = slot);
END
$function$;

COMMENT ON FUNCTION outbox_slot_check(regclass, text, text, text) IS
  'Private: NULL if the slot would deliver a row that is inserted now, otherwise a code that outbox_shard_obstacle explains.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the reason why "outboxctl spill" must not drop a slot, or NULL if every event in the slot also has a row that
-- OutboxCdcSource will read. That command and "outboxctl doctor" call it.
CREATE OR REPLACE FUNCTION outbox_spill_obstacle(slot text) RETURNS text
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE
    WHEN count(*) FILTER (WHERE relay IN ('cdc', 'switching')) = 0
      THEN 'it is not the registered slot of an outbox that OutboxCdcSource reads, so nothing would create it again'
    ELSE coalesce(
      outbox_home.outbox_takeover_problem(slot, min(publication)),
      min(format('events of %s may exist only in the slot, because these roles can insert and delete its rows: ', outbox)
          || outbox_home.outbox_direct_writers(outbox))) END
  FROM outbox_home.outbox_served_by(slot)
$function$;

COMMENT ON FUNCTION outbox_spill_obstacle(text) IS 'Returns why outboxctl spill would refuse a slot, or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records that "outboxctl spill" has checked a slot, so that "outboxctl doctor" can tell whether the command is scheduled.
-- It does not wait for a lock on the slot's row.
CREATE FUNCTION outbox_note_spill_check(slot text) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots SET spill_checked_at = now()
  WHERE slot_name = (SELECT slot_name FROM outbox_home.outbox_slots WHERE slot_name = slot FOR UPDATE SKIP LOCKED)
$function$;

COMMENT ON FUNCTION outbox_note_spill_check(text) IS 'Private: records when outboxctl spill last looked at a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the entries that outbox_held_discards has for a slot and the given event IDs. Such an entry, a "discard", records
-- that an operator has discarded or corrected an event. The slot can still deliver the original version of that event
-- again. The CDC relay calls this function to recognize the original, so that it does not publish it.
--
-- The result columns tell the relay which of the changes that the slot delivers an entry applies to:
-- - Normally, lsn is the event's LSN as a number, and table_of is NULL. The entry applies only to the change with that
--   event ID and that LSN.
-- - The relay may have read the event from the outbox table instead of the slot. In that case, the relay
--   does not know the LSN of such a row's insert. lsn is then only an upper bound, and table_of names the event's outbox
--   as schema.table. The entry applies to every change of that outbox that has the event's ID and an LSN below the bound.
CREATE FUNCTION outbox_cdc_discards_of(slot text, event_ids uuid[]) RETURNS TABLE (lsn bigint, event_id uuid, table_of text)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT (discard.lsn - '0/0')::bigint, discard.event_id, nspname || '.' || relname
  FROM outbox_home.outbox_held_discards AS discard
  LEFT JOIN pg_class AS class ON class.oid = discard.table_of LEFT JOIN pg_namespace AS home ON home.oid = relnamespace
  WHERE discard.event_id = ANY (event_ids) AND discard.slot_name || '' = slot
$function$;

COMMENT ON FUNCTION outbox_cdc_discards_of(text, uuid[]) IS
  'Private: the remembered discards of these events in a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Starts a session of the CDC relay. A session is one connection of the relay to the slot, and is identified by a UUID.
-- From this call on, outbox_cdc_hold lets only this session store ("hold") events for the slot in outbox_held, the table of
-- events that the relay cannot send yet.
--
-- The function also prunes outbox_held_discards, which lets the relay recognize a discarded or corrected event if the slot
-- sends it again. It deletes the entries before the slot's restart_lsn, because the slot cannot repeat those events. It
-- also deletes those beyond the end of the WAL, which come from another server's dump and could match a later event here.
CREATE OR REPLACE FUNCTION outbox_cdc_held_begin(slot text, session uuid) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  INSERT INTO outbox_home.outbox_held_slots (slot_name, relay_session) VALUES (slot, session)
  ON CONFLICT (slot_name) DO UPDATE SET relay_session = session, is_served = true;
  DELETE FROM outbox_home.outbox_held_discards
  WHERE slot_name = slot AND (
    lsn < (SELECT restart_lsn FROM pg_replication_slots AS s WHERE s.slot_name = slot AND database = current_database())
    OR lsn > (SELECT outbox_home.outbox_wal_end()));
$function$;

COMMENT ON FUNCTION outbox_cdc_held_begin(text, uuid) IS
  'Private: makes a session of OutboxCdcSource the only one that may hold events of a slot, and forgets the discards that the slot has passed.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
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
  'Private: deletes the held events that Kafka has acknowledged and settles their rows, and records why others stay.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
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
CREATE OR REPLACE FUNCTION outbox_cdc_hold(slot text, session uuid, events jsonb) RETURNS bigint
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
           (SELECT place FROM outbox_home.outbox_held AS held
            WHERE held.event_id = event.id AND held.slot_name || '' = slot AND (held.aggregate_hash = event.hash) IS TRUE
              AND CASE WHEN event.lsn IS NULL THEN held.outbox_table = named.outbox AND held.row_position = event.position
                       ELSE held.lsn = event.lsn AND coalesce(held.row_position = event.position, true) END LIMIT 1) AS old_place
    FROM ROWS FROM (jsonb_to_recordset(events) AS (
      id uuid, table_name text, lsn pg_lsn, micros bigint, hash bigint, topic text, state text, reason text,
      names text[], types text[], texts text[], position bigint)) WITH ORDINALITY AS event,
    LATERAL (SELECT coalesce(min(outbox_table)::regclass, default_outbox) FROM outboxes WHERE outboxes.table_name = event.table_name) AS named (outbox)),
  moved AS (
    UPDATE outbox_home.outbox_held AS held
    SET place = given.new_place, lsn = given.lsn, row_position = given.position,
        stored_lsn = CASE WHEN given.lsn IS NULL THEN outbox_home.outbox_wal_end() END FROM given
    WHERE given.old_place IS NOT NULL AND (held.slot_name, held.place) = (slot, given.old_place) AND held.lsn IS NOT NULL)
  INSERT INTO outbox_home.outbox_held (
    slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts,
    column_names, column_types, column_texts, bytes, stored_lsn, row_position)
  SELECT slot, new_place, outbox, id, lsn, least(now(), to_timestamp(micros / 1e6)), hash, topic, state, reason, (state = 'parked')::integer,
         names, types, texts, (SELECT coalesce(sum(octet_length(value)), 0) FROM unnest(texts) AS value),
         CASE WHEN lsn IS NULL THEN outbox_home.outbox_wal_end() END, position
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
CREATE OR REPLACE FUNCTION outbox_cdc_sort_held(slot text, session uuid, outbox regclass, baseline bigint) RETURNS void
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
    FROM outbox_home.outbox_held WHERE slot_name = slot AND outbox_table = outbox),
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
-- Corrects a batch of undelivered events, and releases them to be sent. outboxctl selects the events from the result of
-- outbox_pending_events, and calls this function once for each batch. All calls share one transaction, and is_last is true
-- in the last call.
--
-- The arrays have one element for each event. event_ids and lsns identify the events. The arrays whose names start with
-- new_ hold the corrected values. In particular, new_types has the aggregate types, and new_ids has the aggregate IDs. A
-- NULL element leaves that column of the event unchanged.
--
-- The function works in four steps:
--
-- 1. It corrects the events in outbox_held, the table in which the CDC relay stores the events that it cannot send yet. It
--    releases them by changing their state to 'queued'. The relay groups the events of that table by the column
--    aggregate_hash, and sends each group in the order of the column "place". The UPDATE changes neither column. An event
--    therefore stays in order with the events of its original aggregate, even if its aggregate type or ID is corrected. The
--    UPDATE wraps all its conditions in IS TRUE, except the one on event_id. The planner cannot use an index for a wrapped
--    condition, so it can choose only the index on event_id, whatever the statistics say.
-- 2. It adds an entry to outbox_held_discards for each event from step 1. The slot can deliver ("repeat") the original,
--    uncorrected event again, for example after a restart of the relay. The entry makes the relay skip the original, so
--    that the corrected event replaces it.
-- 3. It corrects the events that are unpublished rows of the outbox table.
-- 4. After the last batch, it calls outbox_resume_repaired, which makes the relays pick up the corrected events.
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
    WHERE held.event_id = given.id AND (coalesce(held.lsn - '0/0', 0) = given.lsn AND outbox_table = outbox) IS TRUE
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
  PERFORM outbox_home.outbox_resume_repaired(outbox) WHERE is_last;
END
$function$;

COMMENT ON FUNCTION outbox_correct_pending(regclass, uuid[], bigint[], boolean, text[], text[], text[], jsonb[], jsonb[]) IS
  'Private: corrects and releases a batch of outbox_pending_events. NULL keeps a column.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Discards a batch of undelivered events. outboxctl selects the events from the result of outbox_pending_events, and passes
-- all batches in one transaction. event_ids and lsns identify the events, and is_last is true for the last batch.
--
-- 1. The function deletes the events from outbox_held, where the CDC relay stores the events that it cannot send yet.
-- 2. It records the deleted events in outbox_held_discards, so that the CDC relay omits them if the slot sends them again.
-- 3. It settles the rows of those events, and marks the rows that wait for the polling relay, which have -1 as their LSN.
-- 4. It records in outbox_discarded the IDs of the rows that stay. "outboxctl replay" omits those events, unless the
--    operator names them by ID.
-- 5. After the last batch, it calls outbox_resume_repaired, which makes the relays notice the changes.
CREATE OR REPLACE FUNCTION outbox_discard_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  of_slot record;
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);

  FOR of_slot IN
    WITH deleted AS (
      DELETE FROM outbox_home.outbox_held
      WHERE event_id = ANY (event_ids)
        AND ((event_id, coalesce(lsn - '0/0', 0)::bigint) IN (SELECT * FROM unnest(event_ids, lsns)) AND outbox_table = outbox) IS TRUE
      RETURNING slot_name, lsn, stored_lsn, event_id, row_position),
    remembered AS (
      INSERT INTO outbox_home.outbox_held_discards
      SELECT slot_name, coalesce(lsn, stored_lsn), event_id, CASE WHEN lsn IS NULL THEN outbox END FROM deleted
      WHERE coalesce(lsn, stored_lsn) IS NOT NULL ON CONFLICT DO NOTHING)
    SELECT slot_name, array_agg(row_position) AS positions, array_agg(event_id) AS ids FROM deleted GROUP BY slot_name
  LOOP
    PERFORM outbox_home.outbox_settle_held(of_slot.slot_name, outbox, of_slot.positions, of_slot.ids);
  END LOOP;
  EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND num_nulls(published_at) = 1', outbox)
  USING ARRAY(SELECT id FROM unnest(event_ids, lsns) AS given (id, lsn) WHERE lsn = -1);
  EXECUTE format(
    'INSERT INTO %s SELECT $2, id FROM %s WHERE id = ANY ($1) AND published_at >= now() ON CONFLICT DO NOTHING',
    $name$outbox_home.outbox_discarded$name$, outbox)
  USING event_ids, outbox;
  PERFORM outbox_home.outbox_resume_repaired(outbox) WHERE is_last;
END
$function$;

COMMENT ON FUNCTION outbox_discard_pending(regclass, uuid[], bigint[], boolean) IS
  'Private: outbox_discard for a batch of outbox_pending_events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code and the message of the first problem with an outbox's held events, for the view outbox_status. Both are
-- NULL if there is no problem. A held event is one that the CDC relay has read but cannot send yet.
--
-- The problems are checked in this order:
--
-- 1. held_stranded: there are held events, but no connector sends them.
-- 2. topic_denied or topic_missing: the connector may not write to the events' topic, or the topic does not exist.
-- 3. topic_held: several events of a topic have failed, so all events of that topic wait behind a parked event.
-- 4. topic_unavailable: a partition of the topic has no leader, or too few in-sync replicas.
CREATE OR REPLACE FUNCTION outbox_held_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $function$
  SELECT 'held_stranded', format(
    'Events of %s are held for slot "%s", but no connector releases them, and later events of their aggregates can pass them. Run OutboxCdcSource with on.violation=park on that slot until they are delivered (docs/operations/undeliverable-events.md).',
    outbox, known.slot_name)
  FROM (
    SELECT slot_name FROM outbox_home.outbox_held_slots
    WHERE NOT is_served OR slot_name NOT IN (SELECT slot_name FROM outbox_home.outbox_shards WHERE relay IN ('cdc', 'switching')) OFFSET 0) AS known,
  LATERAL (SELECT FROM outbox_home.outbox_held WHERE slot_name = known.slot_name AND outbox_table = outbox LIMIT 1) AS held
  UNION ALL
  SELECT waiting.state, format(waiting.text || ' If the topic is a mistake, correct or discard them by ID; the oldest is %s.', outbox, held.topic, held.event_id)
  FROM (VALUES
    ('topic_denied', 'Events of %s are held, because the connector may not write to topic "%s". Grant its producer Write on that topic; they then follow in order.'),
    ('topic_missing', 'Events of %s are held, because topic "%s" does not exist and nothing creates it. Create it; they then follow in order.')
  ) AS waiting (state, text),
  outbox_home.outbox_oldest_held(outbox, waiting.state) AS held
  UNION ALL
  SELECT 'topic_held', format(
    'All events of %s for topic "%s" are held, because several have failed with %s. They follow when event %s is delivered or discarded.',
    outbox, topic, reason, event_id)
  FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = 'parked' AND holds_topic
  UNION ALL
  SELECT reason, format(
    'Events of %s are held, because a partition of topic "%s" has no leader, or fewer in-sync replicas than min.insync.replicas. They follow in order when it is available.',
    outbox, topic)
  FROM (
    SELECT topic, reason FROM outbox_home.outbox_held
    WHERE outbox_table = outbox AND state = 'queued' AND committed_at >= (SELECT outbox_home.outbox_first_held(outbox))
    ORDER BY committed_at LIMIT 1000) AS oldest
  WHERE reason = 'topic_unavailable'
  LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_held_problem(regclass) IS 'Private: part of outbox_status.';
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
--    contains its ID. If "discard" is true, the function deletes the events, and settles their rows. It records them in
--    outbox_held_discards, so that the relay omits them if the slot redelivers them.
--    If "discard" is false, the function changes the events' state
--    to 'queued'. In that case, event_ids can be NULL to release all parked events.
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
  RETURN resolved;
END
$function$;

COMMENT ON FUNCTION outbox_resolve_held(regclass, uuid[], boolean) IS
  'Private: part of outbox_release and outbox_discard.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Makes the relays pick up the events that an operator has corrected or discarded. outboxctl passes such events in batches
-- to outbox_correct_pending or outbox_discard_pending, and both call this function after the last batch, because it takes
-- locks that block the relays.
--
-- 1. For the CDC relay, the function increments the counter outbox_held_slots.operator_changes. When the relay sees the new
--    number, it rereads outbox_held, the table of the events that it could not send yet.
-- 2. The polling relay "parks" an event that it cannot send, by listing the event in the table <outbox>_parked. The
--    function deletes the entries of the corrected and discarded events, so that those events are not parked any more. This
--    cannot be done batch by batch. Until this transaction commits, the relay sees the events unchanged, so it may park an
--    event whose batch has already run. The function therefore locks <outbox>_parked, and then deletes the entries for all
--    batches.
--
-- Step 2 has to find the changed rows of all batches. It recognizes them by their xmin, which equals the ID of the current
-- transaction. All batches must therefore share one transaction. They must not use savepoints either, because a row that is
-- changed after a savepoint gets the ID of a subtransaction as its xmin.
CREATE FUNCTION outbox_resume_repaired(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
BEGIN
  UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1;

  IF parked IS NOT NULL THEN
    -- This includes the events that the relay has parked since this transaction changed them.
    EXECUTE format('LOCK TABLE %s IN SHARE ROW EXCLUSIVE MODE', parked);
    EXECUTE format(
      'DELETE FROM %s AS parked WHERE EXISTS (SELECT FROM %s WHERE id = parked.event_id AND xmin = pg_current_xact_id()::xid OFFSET 0)', parked, outbox);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_resume_repaired(regclass) IS
  'Private: part of outbox_correct_pending and outbox_discard_pending. Their batches share one transaction, without savepoints.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the last value that the sequence of the outbox's column "position" has handed out. The status and the
-- CDC relay's checks use it to find out how far writers have got. The function does not use max(position), because that
-- would miss the positions of rows that are not committed yet.
CREATE OR REPLACE FUNCTION outbox_last_position(outbox regclass) RETURNS bigint
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  last_position bigint;
BEGIN
  EXECUTE pg_catalog.format(
    'SELECT CASE WHEN is_called THEN last_value ELSE last_value - 1 END FROM %s',
    pg_catalog.pg_get_serial_sequence(outbox::text, 'position'))
  INTO STRICT last_position;
  RETURN last_position;
END
$function$;

COMMENT ON FUNCTION outbox_last_position(regclass) IS 'Private: the last position that an outbox has handed out.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns 0, because both relays mark their rows themselves. Scheduled jobs of services call this function before they
-- delete old rows and create partitions, and would not get that far if it were missing.
CREATE OR REPLACE FUNCTION outbox_mark_published(
  batch integer DEFAULT 10000, outbox regclass DEFAULT 'outbox',
  slot name DEFAULT NULL, publication name DEFAULT NULL, shards integer DEFAULT NULL) RETURNS integer
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 0
$function$;

COMMENT ON FUNCTION outbox_mark_published(integer, regclass, name, name, integer) IS
  'Returns 0. The relay marks a retained row when Kafka has acknowledged its event, so you need not call it.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the roles that back up the installation. outbox_allow_dump and outbox_report_grants call this function. A role is
-- returned if it has been granted SELECT on all three of these objects: the table outbox, its sequence, and the table
-- outbox_held. PUBLIC and the owner are never returned.
--
-- None of our roles has all three grants. And outbox_held can contain the payloads of every outbox, so a role that may read
-- it can safely be allowed to read a new outbox too.
CREATE OR REPLACE FUNCTION outbox_dump_roles() RETURNS SETOF regrole
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT grantee::regrole FROM pg_class, aclexplode(relacl)
  WHERE oid IN (
      $name$outbox_home.outbox$name$::regclass, $name$outbox_home.outbox_held$name$::regclass,
      pg_get_serial_sequence($name$outbox_home.outbox$name$, 'position')::regclass)
    AND privilege_type = 'SELECT' AND grantee NOT IN (0, relowner)
  GROUP BY grantee HAVING count(DISTINCT oid) = 3
$function$;

COMMENT ON FUNCTION outbox_dump_roles() IS
  'Private: the roles that were granted SELECT on the tables and sequences of the installation, as pg_dump needs.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists who has privileges on the objects of one outbox, and on the objects that all outboxes share. The objects of one
-- outbox are its table, sequence, partitions, table of parked events and write functions. admin/1_roles.sql uses the list
-- to revoke privileges, and outbox_report_grants uses it to warn about them.
--
-- Each row has the kind of object (TABLE or ROUTINE), the object's name, and the grantee, which is 0 for PUBLIC. The list
-- omits each object's owner, and two kinds of expected grants:
--
-- - Grants on outbox_check_event. A CHECK constraint of the outbox table calls that function, so every role that inserts or
--   changes a row must be able to execute it.
-- - Grants on a trigger function outbox_forward_* to the owner of an adopted table. outbox_adopt generates that function to
--   forward the table's new rows to an outbox. If the table is partitioned, its owner needs this grant whenever it creates
--   a partition, which gets the trigger too.
CREATE OR REPLACE FUNCTION outbox_grants(outbox regclass, OUT kind text, OUT name text, OUT grantee oid) RETURNS SETOF record
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH own AS (SELECT relnamespace AS schema, relname AS name, relowner AS owner FROM pg_class WHERE oid = outbox),
  home AS (SELECT relowner AS owner FROM pg_class WHERE oid = $name$outbox_home.outbox$name$::regclass),
  shared AS (SELECT relation, routine FROM outbox_home.outbox_installed_objects())
  SELECT 'TABLE', class.oid::regclass::text, privilege.grantee
  FROM own, home, pg_class AS class,
  LATERAL (SELECT class.relacl UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = class.oid AND NOT attisdropped) AS granted (acl),
  aclexplode(granted.acl) AS privilege
  WHERE privilege.grantee <> class.relowner AND class.relowner IN (own.owner, home.owner)
    AND (class.oid = outbox OR class.oid = to_regclass(pg_get_serial_sequence(outbox::text, 'position'))
         OR class.oid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = outbox)
         OR class.oid = (SELECT outbox_home.outbox_parked_table(outbox))
         OR class.oid IN (SELECT shared.relation FROM shared))
  UNION
  SELECT 'ROUTINE', routine.oid::regprocedure::text, privilege.grantee
  FROM own, home, pg_proc AS routine, aclexplode(coalesce(routine.proacl, acldefault('f', routine.proowner))) AS privilege
  WHERE privilege.grantee <> routine.proowner AND routine.proowner IN (own.owner, home.owner)
    AND CASE WHEN starts_with(routine.prosrc, '-- Made by outbox_create')
      THEN routine.pronamespace = own.schema AND own.name::text = substring(routine.proname FROM '^(.*)_(?:write|append|emit|names)(?:_bytes|_tombstone)?(?:_to)?$')
      ELSE routine.oid IN (SELECT shared.routine FROM shared) END
    AND routine.proname <> 'outbox_check_event' -- whoever changes a row calls it
    -- The owner of a partitioned adopted table needs its trigger function to create partitions.
    AND NOT (starts_with(routine.proname, 'outbox_forward_')
             AND privilege.grantee IN (SELECT relowner FROM pg_class JOIN outbox_home.outbox_adoptions ON source_table = pg_class.oid))
$function$;

COMMENT ON FUNCTION outbox_grants(regclass) IS
  'Private: who has privileges on the objects of an outbox, apart from their owner. Grantee 0 is PUBLIC.';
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
    ('function', 'outbox_advance_held_bookmark', 'regclass'),
    ('function', 'outbox_advance_waiting_bookmark', 'regclass'),
    ('function', 'outbox_age', 'timestamp with time zone'),
    ('function', 'outbox_allow_binary', 'regclass'),
    ('function', 'outbox_allow_dump', 'regclass'),
    ('function', 'outbox_allow_topics', 'text[], regclass'),
    ('function', 'outbox_allow_untyped', 'regclass'),
    ('function', 'outbox_alter_each', 'regprocedure'),
    ('function', 'outbox_await_writers', 'regclass[]'),
    ('table', 'outbox_baselines', 'slot_name, outbox_table, baseline, system_identifier, publication_entry, confirmed_lsn'),
    ('function', 'outbox_beat', 'text, timestamp with time zone'),
    ('function', 'outbox_bookmark', 'text, text, text, boolean'),
    ('table', 'outbox_bookmarks', 'subject, scope, basis, start, noted_at, server_started'),
    ('function', 'outbox_cdc_baselines', 'text, text, boolean'),
    ('function', 'outbox_cdc_check', 'text, text'),
    ('function', 'outbox_cdc_confirm', 'text, pg_lsn'),
    ('function', 'outbox_cdc_discards_of', 'text, uuid[]'),
    ('function', 'outbox_cdc_failed_events', 'text'),
    ('function', 'outbox_cdc_held_aggregates', 'text, bigint, integer'),
    ('function', 'outbox_cdc_held_among', 'text, bigint[]'),
    ('function', 'outbox_cdc_held_begin', 'text, uuid'),
    ('function', 'outbox_cdc_held_changes', 'text, bigint'),
    ('function', 'outbox_cdc_held_outcomes', 'text, bigint[], text[], text[], text[]'),
    ('function', 'outbox_cdc_held_page', 'text, bigint, integer, bigint'),
    ('function', 'outbox_cdc_hold', 'text, uuid, jsonb'),
    ('function', 'outbox_cdc_keep_quarantined', 'text, uuid, jsonb, boolean'),
    ('function', 'outbox_cdc_parked_event', 'text, bigint'),
    ('function', 'outbox_cdc_pending', 'text, regclass, bigint, bigint, bigint[], integer'),
    ('function', 'outbox_cdc_precedes_drop', 'text, pg_lsn, timestamp with time zone'),
    ('function', 'outbox_cdc_register', 'text, text, boolean'),
    ('function', 'outbox_cdc_retried', 'text, bigint, bigint'),
    ('function', 'outbox_cdc_row_states', 'text, regclass, bigint[], uuid[]'),
    ('function', 'outbox_cdc_settle', 'text, text, bigint[], uuid[], bigint[]'),
    ('function', 'outbox_cdc_slot_fault', 'text, text'),
    ('function', 'outbox_cdc_sort_held', 'text, uuid, regclass, bigint'),
    ('function', 'outbox_cdc_standby_behind', 'text, pg_lsn'),
    ('function', 'outbox_cdc_tidy', 'text, integer'),
    ('function', 'outbox_cdc_undecodable', 'text'),
    ('function', 'outbox_cdc_writers', 'text, regclass'),
    ('function', 'outbox_check_adoptions', ''),
    ('function', 'outbox_check_arguments', 'text, integer, regclass'),
    ('function', 'outbox_check_event', 'oid, text, text, text, jsonb, jsonb, timestamp with time zone'),
    ('function', 'outbox_check_names', 'text, text, text, integer'),
    ('function', 'outbox_check_one_table', 'outbox_adoptions'),
    ('function', 'outbox_cleanup', 'interval, integer, regclass'),
    ('function', 'outbox_cleanup_adopted', 'regclass, timestamp with time zone, integer'),
    ('function', 'outbox_clear_gap', 'regclass'),
    ('function', 'outbox_clear_quarantine', 'regclass'),
    ('function', 'outbox_cluster', ''),
    ('function', 'outbox_column_type', 'regclass, text'),
    ('function', 'outbox_complete_publication', 'regclass'),
    ('function', 'outbox_correct', 'uuid, jsonb, regclass'),
    ('function', 'outbox_correct_pending', 'regclass, uuid[], bigint[], boolean, text[], text[], text[], jsonb[], jsonb[]'),
    ('function', 'outbox_count_held', 'regclass, text[]'),
    ('function', 'outbox_count_pending', 'regclass'),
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
    ('function', 'outbox_describe_adoption', 'outbox_adoptions'),
    ('function', 'outbox_direct_writers', 'regclass'),
    ('function', 'outbox_discard', 'uuid[], regclass'),
    ('function', 'outbox_discard_pending', 'regclass, uuid[], bigint[], boolean'),
    ('table', 'outbox_discarded', 'outbox_table, id'),
    ('function', 'outbox_drain_queue', 'outbox_adoptions'),
    ('function', 'outbox_drop_partition', 'regclass, regclass'),
    ('procedure', 'outbox_drop_partitions', 'regclass, interval, name[], integer'),
    ('function', 'outbox_dump_roles', ''),
    ('function', 'outbox_end_adoption', 'regclass, text'),
    ('function', 'outbox_entry', 'regclass'),
    ('function', 'outbox_event_id', 'uuid, text'),
    ('function', 'outbox_expired_partitions', 'regclass, interval, name[]'),
    ('function', 'outbox_explicit_topics', 'regclass'),
    ('function', 'outbox_fill', 'text, jsonb'),
    ('function', 'outbox_filter_obstacle', 'regclass, text, text'),
    ('function', 'outbox_find_problem', 'regclass'),
    ('function', 'outbox_first_held', 'regclass'),
    ('function', 'outbox_first_waiting', 'regclass'),
    ('function', 'outbox_function_name', 'regclass, text'),
    ('function', 'outbox_generate_functions', 'outbox_registry'),
    ('function', 'outbox_generate_names', 'outbox_registry'),
    ('function', 'outbox_generate_writers', 'outbox_registry'),
    ('function', 'outbox_give_up_slots', 'regclass'),
    ('function', 'outbox_grants', 'regclass'),
    ('table', 'outbox_heartbeat', 'slot_name, beat_at, lsn, system_identifier, acknowledged'),
    ('table', 'outbox_held', 'slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, column_names, column_types, column_texts, bytes, stored_lsn, row_position'),
    ('function', 'outbox_held_basis', ''),
    ('function', 'outbox_held_condition', 'regclass'),
    ('table', 'outbox_held_discards', 'slot_name, lsn, event_id, table_of'),
    ('function', 'outbox_held_problem', 'regclass'),
    ('table', 'outbox_held_slots', 'slot_name, relay_session, is_served, last_place, operator_changes'),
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
    ('function', 'outbox_keep_pages', 'regclass'),
    ('function', 'outbox_last_position', 'regclass'),
    ('function', 'outbox_list_adopted', 'outbox_adoptions, text, text[]'),
    ('function', 'outbox_map_adoption', 'regclass, regclass, jsonb, jsonb, text[], text, text'),
    ('function', 'outbox_map_columns', 'regclass, jsonb, jsonb'),
    ('function', 'outbox_map_headers', 'regclass, text[]'),
    ('function', 'outbox_mark_published', 'integer, regclass, name, name, integer'),
    ('function', 'outbox_marker_obstacle', 'outbox_adoptions'),
    ('function', 'outbox_merge_constraints', ''),
    ('function', 'outbox_merge_headers', 'text, jsonb'),
    ('function', 'outbox_need_owned', 'regclass'),
    ('function', 'outbox_need_parked_table', 'text, regclass'),
    ('function', 'outbox_note_gap', 'text, text'),
    ('function', 'outbox_note_payloads', 'regclass, text, boolean'),
    ('function', 'outbox_note_spill_check', 'text'),
    ('function', 'outbox_note_topics', 'regclass, text, text[]'),
    ('function', 'outbox_note_unmarked', ''),
    ('function', 'outbox_notify', 'boolean, regclass'),
    ('function', 'outbox_notify_relay', ''),
    ('function', 'outbox_oldest_held', 'regclass, text'),
    ('function', 'outbox_open_writers', 'regclass'),
    ('function', 'outbox_parked_table', 'regclass'),
    ('function', 'outbox_partition_kept_because', 'regclass, regclass'),
    ('function', 'outbox_partition_open_because', 'regclass, timestamp with time zone'),
    ('function', 'outbox_partitions', 'regclass'),
    ('function', 'outbox_pause_writers', 'regclass, interval, timestamp with time zone, text'),
    ('function', 'outbox_pending_events', 'regclass'),
    ('function', 'outbox_plan_adoption', 'outbox_adoptions, text, text, boolean'),
    ('function', 'outbox_plan_backlog', 'outbox_adoptions, boolean'),
    ('function', 'outbox_polled_until', 'regclass'),
    ('function', 'outbox_polling_register', 'regclass, boolean'),
    ('function', 'outbox_properties', 'text'),
    ('function', 'outbox_publication_entry', 'regclass, text'),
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
    ('function', 'outbox_refuse_adoption', 'regclass, text, text'),
    ('function', 'outbox_refuse_trigger', 'text, bigint, bigint'),
    ('function', 'outbox_regenerate', 'regclass'),
    ('table', 'outbox_registry', 'outbox_table, slot_name, publication_name, shards, relay, relay_since, possible_gap, possible_gap_at, adopted_publication, publish_errors, publish_error, publish_error_at, quarantined_events, binary_payloads, text_only_relays'),
    ('function', 'outbox_relax_constraints', 'regclass'),
    ('function', 'outbox_relay_obstacle', 'regclass, name, name, integer'),
    ('function', 'outbox_relay_problem', 'regclass'),
    ('function', 'outbox_relay_report', 'regclass, text, integer, text, integer'),
    ('table', 'outbox_relay_topics', 'outbox_table, relay_name, topics, declared_at'),
    ('function', 'outbox_release', 'uuid[], regclass'),
    ('function', 'outbox_renew_baseline', 'text, text, regclass, text, boolean'),
    ('function', 'outbox_replay_as_copies', 'regclass, uuid[], timestamp with time zone[], jsonb'),
    ('function', 'outbox_replay_cancel', 'regclass'),
    ('function', 'outbox_replay_check_payloads', 'regclass, uuid[]'),
    ('function', 'outbox_replay_events', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass'),
    ('function', 'outbox_replay_fits', 'text, text, jsonb'),
    ('table', 'outbox_replay_queue', 'outbox_table, position, id, created_at'),
    ('function', 'outbox_replay_start', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass, text, text'),
    ('function', 'outbox_replay_step', 'integer, regclass'),
    ('function', 'outbox_replay_unmarked', ''),
    ('table', 'outbox_replays', 'id, outbox_table, label, for_consumer, events, sent, state, started_by, started_at, ended_at, rate'),
    ('function', 'outbox_report_adoption', 'outbox_adoptions'),
    ('function', 'outbox_report_grants', 'regclass'),
    ('function', 'outbox_resolve_held', 'regclass, uuid[], boolean'),
    ('function', 'outbox_resume_repaired', 'regclass'),
    ('function', 'outbox_retry_unsettled', 'regclass, integer'),
    ('function', 'outbox_role', 'text'),
    ('function', 'outbox_rules', 'regclass'),
    ('function', 'outbox_save_adoption', 'outbox_adoptions'),
    ('function', 'outbox_served_by', 'text'),
    ('function', 'outbox_served_filter', 'text, regclass'),
    ('function', 'outbox_set_bookmark', 'text, text, text, numeric, boolean'),
    ('function', 'outbox_set_relay', 'text, regclass'),
    ('function', 'outbox_settle_held', 'text, regclass, bigint[], uuid[]'),
    ('function', 'outbox_settle_rows', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_shard_filter', 'integer, integer'),
    ('function', 'outbox_shard_name', 'text, integer, integer'),
    ('function', 'outbox_shard_obstacle', 'regclass, text, text, text'),
    ('view', 'outbox_shards', 'outbox_table, relay, shards, shard, slot_name, publication_name, row_filter'),
    ('function', 'outbox_slot_check', 'regclass, text, text, text'),
    ('table', 'outbox_slots', 'slot_name, undecodable_at, relay_publication, relay_cluster, is_dropped, dropped_lsn, dropped_at, spill_checked_at'),
    ('function', 'outbox_spill_obstacle', 'text'),
    ('function', 'outbox_start_baselines', 'regclass'),
    ('view', 'outbox_status', 'outbox_table, relay, slot_name, publication_name, shards, max_event_age, fallback_rows, problem, possible_gap, possible_gap_at, slots, relay_delay, heartbeat_age, fallback_age, parked_events, parked_event_id, parked_reason, publish_errors, last_publish_error, last_publish_error_at, quarantined_events, problem_code, parked_events_estimated, pending_rows, table_bytes'),
    ('function', 'outbox_table_bytes', 'regclass'),
    ('function', 'outbox_take_slot', 'outbox_adoptions'),
    ('function', 'outbox_takeover_problem', 'text, text'),
    ('function', 'outbox_template_array_form', 'outbox_registry, jsonb, text'),
    ('function', 'outbox_template_backlog', 'outbox_adoptions'),
    ('function', 'outbox_template_backlog_order', 'outbox_adoptions'),
    ('function', 'outbox_template_fingerprint', 'outbox_adoptions'),
    ('function', 'outbox_template_forwarder', 'outbox_adoptions'),
    ('function', 'outbox_template_mapping', 'outbox_adoptions, text'),
    ('function', 'outbox_template_marker', 'outbox_adoptions'),
    ('function', 'outbox_template_order', 'outbox_adoptions'),
    ('function', 'outbox_template_parts', 'regclass, boolean'),
    ('function', 'outbox_template_retained', 'jsonb'),
    ('function', 'outbox_template_row_form', 'outbox_registry, jsonb, text'),
    ('function', 'outbox_template_transient', 'regclass, jsonb'),
    ('function', 'outbox_template_unsent', 'outbox_adoptions'),
    ('function', 'outbox_template_waiting', 'outbox_adoptions'),
    ('function', 'outbox_topic_condition', 'regclass'),
    ('function', 'outbox_try_adoption', 'outbox_adoptions, integer, interval, interval'),
    ('function', 'outbox_try_settling', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_unadopted_tables', 'text'),
    ('table', 'outbox_unmarked', 'outbox_table, position, id, created_at'),
    ('table', 'outbox_unsettled', 'outbox_table, position, id, transaction_id, reason, acknowledged_at, retries'),
    ('function', 'outbox_uuidv7', ''),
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
  SELECT 37 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Drops the expired partitions of an outbox, provided that their events have been delivered. A scheduled housekeeping job
-- calls this procedure. The procedure raises a warning for each expired partition that it keeps.
--
-- - keep is the retention period. A partition expires that long after its upper bound.
-- - slots is ignored, because the relay marks each row that Kafka has. Scheduled jobs still pass it.
-- - attempts limits how often the procedure tries to drop a partition while other transactions are using the outbox. The
--   limit is a total for all partitions, but each partition gets at least one attempt. The procedure commits before it
--   sleeps between attempts, so it holds no lock while it sleeps.
--
-- The procedure commits after each step, and PostgreSQL does not allow that in a procedure with a SET clause. It therefore
-- does not set search_path.
CREATE OR REPLACE PROCEDURE outbox_drop_partitions(outbox regclass, keep interval, slots name[], attempts integer DEFAULT 20)
LANGUAGE plpgsql
AS $procedure$
DECLARE
  expired CONSTANT regclass[] := ARRAY(SELECT partition FROM outbox_home.outbox_expired_partitions(outbox, keep, slots));
  names CONSTANT text[] := expired;
  attempts_left integer := attempts;
  attempt record;
BEGIN
  IF (attempts >= 1) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = pg_catalog.format('Partitions of %s: expected 1 or more attempts, found %s.', outbox, coalesce(attempts::text, 'NULL'));
  END IF;

  FOR nr IN 1 .. pg_catalog.cardinality(expired) LOOP
    LOOP
      COMMIT;
      SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
      attempt := outbox_home.outbox_drop_partition(outbox, expired[nr]);
      COMMIT;
      attempts_left := attempts_left - 1;
      EXIT WHEN attempt.kept_because IS NULL OR NOT attempt.try_again OR attempts_left < 1;
      PERFORM pg_catalog.pg_sleep(0.5); -- holds no lock
    END LOOP;
    IF attempt.kept_because IS NULL THEN
      RAISE NOTICE 'Dropped partition %.', names[nr];
    ELSE
      RAISE WARNING 'Kept partition %: %.', names[nr], attempt.kept_because;
    END IF;
  END LOOP;
END
$procedure$;

COMMENT ON PROCEDURE outbox_drop_partitions(regclass, interval, name[], integer) IS
  'Drops the partitions that ended at least `keep` ago and hold only published rows. `slots` is ignored. A warning explains each expired partition that stays. Attempts to lock the table are half a second apart. It commits after each step, so CALL it outside a transaction block.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Makes one attempt, in one transaction, to drop the partition "candidate". outbox_drop_partitions calls it.
-- The result kept_because says why the partition was kept, and is NULL
-- if it was dropped. The result try_again says whether another attempt could succeed soon.
--
-- Dropping a partition needs an exclusive lock on the outbox, and all writers queue behind a request for that lock. The
-- function therefore never waits long for a lock.
--
-- 1. It checks whether the partition has to be kept, for example because its events are not known to be delivered.
-- 2. It checks whether a transaction that began more than a second ago is using the table. If so, the function returns
--    without requesting the lock. Such a transaction may go on for much longer, so the request would probably only delay
--    the writers.
-- 3. It locks the parent table first and then the partition. Other statements lock them in that order too, so the opposite
--    order could deadlock.
-- 4. Once it has both locks, nobody can write to the partition any more. It repeats the check of step 1, and drops the
--    partition if there is no reason to keep it.
CREATE FUNCTION outbox_drop_partition(
  outbox regclass, candidate regclass, OUT kept_because text, OUT try_again boolean
)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '100ms'
AS $function$
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'active_sql_transaction',
      MESSAGE = 'outbox_drop_partition: expected READ COMMITTED, because it checks the rows after taking the lock.',
      HINT = 'CALL outbox_drop_partitions.';
  END IF;

  try_again := true;
  IF NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_drop_partition', outbox::oid::bigint)) THEN
    kept_because := 'another outbox_drop_partitions is running';
    RETURN;
  END IF;
  kept_because := outbox_home.outbox_partition_kept_because(outbox, candidate);
  IF kept_because IS NOT NULL THEN
    try_again := false;
    RETURN;
  END IF;

  -- Whoever has used the table for a second may go on for an hour.
  SELECT format('%s uses it%s',
                coalesce('process ' || pid, 'a prepared transaction (see pg_prepared_xacts)'),
                CASE WHEN xact_start IS NOT NULL THEN ' and has been in a transaction for longer than a second' END)
  INTO kept_because
  FROM pg_locks LEFT JOIN pg_stat_activity AS activity USING (pid)
  WHERE locktype = 'relation' AND granted AND relation IN (outbox, candidate)
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
    AND pid IS DISTINCT FROM pg_backend_pid()
    AND (xact_start < clock_timestamp() - interval '1 second') IS NOT FALSE
  LIMIT 1;
  IF FOUND THEN
    RETURN;
  END IF;

  -- The parent first, as everybody does: the other way round there would be deadlocks.
  BEGIN
    EXECUTE format('LOCK TABLE ONLY %s IN ACCESS EXCLUSIVE MODE', outbox);
    IF NOT EXISTS (SELECT FROM pg_inherits WHERE inhrelid = candidate AND inhparent = outbox) THEN
      kept_because := format('it is no longer a partition of %s', outbox);
      try_again := false;
      RETURN;
    END IF;
    EXECUTE format('LOCK TABLE %s IN ACCESS EXCLUSIVE MODE', candidate);
    kept_because := outbox_home.outbox_partition_kept_because(outbox, candidate); -- nobody writes any more
    IF kept_because IS NULL THEN
      EXECUTE format('DROP TABLE %s', candidate);
    END IF;
    try_again := false;
  EXCEPTION
    WHEN lock_not_available THEN
      kept_because := 'other transactions are using it continuously';
    WHEN dependent_objects_still_exist THEN
      kept_because := 'other objects depend on it: ' || SQLERRM;
      try_again := false;
  END;
END
$function$;

COMMENT ON FUNCTION outbox_drop_partition(regclass, regclass) IS 'Part of outbox_drop_partitions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the expired partitions of an outbox that is partitioned by created_at. A partition has expired if its upper bound,
-- "ends", lies at least the retention period "keep" in the past. The procedure outbox_drop_partitions calls this function
-- to find the partitions to drop. Operators can call it to see what that procedure would do.
--
-- "slots" is ignored. The result column kept_because says why a partition must not be dropped yet, and is NULL if the
-- partition may be dropped.
CREATE OR REPLACE FUNCTION outbox_expired_partitions(
  outbox regclass, keep interval, slots name[],
  OUT partition regclass, OUT ends timestamptz, OUT kept_because text
) RETURNS SETOF record
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET timezone = 'UTC' -- so that each day in the argument "keep" has exactly 24 hours
AS $function$
#variable_conflict use_column
BEGIN
  IF (keep >= interval '0' AND isfinite(keep)) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Partitions of %s: expected a retention period of 0 or more, found %s.', outbox, coalesce(keep::text, 'NULL'));
  END IF;
  RETURN QUERY
  SELECT partition, ends, outbox_home.outbox_partition_kept_because(outbox, partition)
  FROM outbox_home.outbox_partitions(outbox)
  WHERE ends + keep <= now();
END
$function$;

COMMENT ON FUNCTION outbox_expired_partitions(regclass, interval, name[]) IS
  'Lists the partitions that ended at least `keep` ago. kept_because is the reason why outbox_drop_partitions would keep one, or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns all reasons why the partition "candidate" of an outbox must not be dropped yet, as one text, or NULL if there is
-- no reason. A partition is kept while a transaction can still add a row to it, while it has a pending row, and while its
-- rows wait for a replay. outbox_drop_partitions and outbox_expired_partitions use this function.
--
-- Another session may drop the partition while this function runs. The regclass of a dropped table is printed as a number,
-- which would cause a syntax error in the query for pending rows. The function therefore looks up the partition's name
-- first, and builds that query from the name.
CREATE FUNCTION outbox_partition_kept_because(outbox regclass, candidate regclass) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  day record;
  open_because text;
  pending bigint;
BEGIN
  SELECT starts, ends, format('%s.%I', relnamespace::regnamespace, relname) AS name INTO day
  FROM outbox_home.outbox_partitions(outbox) JOIN pg_class ON oid = partition
  WHERE partition = candidate;
  IF NOT FOUND THEN
    RETURN format('it is no longer a partition of %s', outbox);
  END IF;

  open_because := outbox_home.outbox_partition_open_because(candidate, day.ends);
  EXECUTE format('SELECT min(position) FROM %s WHERE published_at IS NULL', day.name) INTO pending;
  RETURN nullif(concat_ws('; ',
    open_because,
    'it holds rows that are not known to be published, the first at position ' || pending,
    CASE WHEN outbox_home.outbox_is_replaying_day(outbox, day.starts, day.ends) THEN 'it holds rows that wait for a replay' END), '');
EXCEPTION WHEN undefined_table THEN
  RETURN format('it is no longer a partition of %s', outbox);
END
$function$;

COMMENT ON FUNCTION outbox_partition_kept_because(regclass, regclass) IS 'Part of outbox_drop_partitions.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the baseline of each outbox that a slot serves, and stores a new one where the stored one no longer applies. The
-- comment of the table outbox_baselines explains the values. A caller that does not stream the slot, or that has found a
-- row which the slot has missed, passes false for trusts_slot. All baselines then become NULL.
--
-- The result is one row of NULLs if the connector's publication is not the registered one, or if an adoption has yet to
-- read the slot. The relay then reads no table and repairs no slot, also in other installations.
--
-- The function takes an advisory lock that lasts until the caller disconnects, so that only one relay reads the tables.
CREATE FUNCTION outbox_cdc_baselines(slot text, publication text, trusts_slot boolean)
RETURNS TABLE (schema_name text, table_name text, last_from_table bigint)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  served record;
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS own WHERE own.publication <> outbox_cdc_baselines.publication)
     OR NOT trusts_slot AND outbox_home.outbox_takeover_problem(slot, publication) IS NOT NULL THEN
    RETURN NEXT;
    RETURN;
  END IF;
  FOR served IN SELECT * FROM outbox_home.outbox_served_by(slot) LOOP
    IF NOT pg_try_advisory_lock(hashtextextended('org.outboxconnect.cdc.' || slot, 0)) THEN
      RAISE EXCEPTION USING ERRCODE = 'object_in_use', MESSAGE = format('Another task reads the outboxes of slot "%s".', slot);
    END IF;
    PERFORM outbox_home.outbox_renew_baseline(slot, publication, served.outbox, served.row_filter, trusts_slot);
    RETURN QUERY
    SELECT served.schema_name::text, served.table_name::text, baseline FROM outbox_home.outbox_baselines
    WHERE slot_name = slot AND outbox_table = served.outbox;
  END LOOP;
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
-- A baseline is replaced because the slot may have missed changes. That loses an event only if its row did not stay, so
-- the function records a possible gap if a role can delete the rows that it inserts.
CREATE OR REPLACE FUNCTION outbox_renew_baseline(slot text, publication text, outbox regclass, filter text, trusts_slot boolean) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  this_system CONSTANT bigint := (pg_control_system()).system_identifier;
  published_by CONSTANT text := outbox_home.outbox_publication_entry(outbox, publication);
  confirmed CONSTANT pg_lsn := (
    SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot AND database = current_database());
  is_usable CONSTANT boolean :=
    trusts_slot AND confirmed IS NOT NULL AND outbox_home.outbox_slot_check(outbox, slot, publication, filter) IS NULL;
  stored outbox_home.outbox_baselines;
BEGIN
  SELECT * INTO stored FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox;
  IF FOUND AND (CASE WHEN is_usable
    THEN stored.baseline IS NOT NULL AND stored.confirmed_lsn >= confirmed
         AND (stored.system_identifier, stored.publication_entry) = (this_system, published_by)
    ELSE stored.baseline IS NULL END)
  THEN
    RETURN;
  END IF;
  IF stored.baseline IS NOT NULL THEN
    UPDATE outbox_home.outbox_registry
    SET possible_gap_at = clock_timestamp(), possible_gap = format(
      'slot "%s" may have missed changes, which loses the events that were written with INSERT and DELETE, as these roles can: %s', slot, writers)
    FROM outbox_home.outbox_direct_writers(outbox) AS writers WHERE outbox_table = outbox AND writers IS NOT NULL;
  END IF;
  DELETE FROM outbox_home.outbox_baselines WHERE slot_name = slot AND outbox_table = outbox;
  INSERT INTO outbox_home.outbox_baselines (slot_name, outbox_table, baseline, system_identifier, publication_entry, confirmed_lsn)
  VALUES (slot, outbox, CASE WHEN is_usable THEN outbox_home.outbox_highest_position(outbox) END, this_system, published_by, confirmed);
END
$function$;

COMMENT ON FUNCTION outbox_renew_baseline(text, text, regclass, text, boolean) IS 'Private: part of outbox_cdc_baselines.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles the rows whose events Kafka has acknowledged. "table_name" is the outbox as schema.table, and the three arrays
-- are parallel. The function does nothing unless the slot is the registered one.
--
-- The slot can deliver a transaction before other sessions see it, for example while its commit waits for a synchronous
-- standby. Its rows cannot be found yet, so they are recorded in outbox_unsettled, together with the transaction's ID. The
-- slot delivers only the lower 32 bits of that ID. The snapshot is taken before the rows are looked up, so a transaction
-- that is visible in it is also visible to the lookup.
CREATE OR REPLACE FUNCTION outbox_cdc_settle(slot text, table_name text, positions bigint[], ids uuid[], transaction_ids bigint[]) RETURNS void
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
  'Private: deletes or marks the rows whose events Kafka has acknowledged, if the slot is the registered one.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code of a slot's fault if the connector may repair it by creating the slot again, and otherwise NULL. The
-- publication must work first. Up to PostgreSQL 17, a slot that is older than its publication cannot be decoded, and
-- without the heartbeats the new slot would only retain WAL.
CREATE OR REPLACE FUNCTION outbox_cdc_slot_fault(slot text, publication text) RETURNS text
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT fault
  FROM CAST($name$outbox_home.outbox_heartbeat$name$ AS regclass) AS heartbeat,
       outbox_home.outbox_slot_check(heartbeat, slot, publication, NULL::text) AS fault
  WHERE fault IN ('slot_missing', 'slot_invalidated', 'slot_undecodable') AND outbox_home.outbox_is_published(heartbeat, publication)
    AND EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS served
                WHERE outbox_home.outbox_is_published(served.outbox, outbox_cdc_slot_fault.publication))
$function$;

COMMENT ON FUNCTION outbox_cdc_slot_fault(text, text) IS 'Private: why OutboxCdcSource may create its slot again, or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Tries again to settle up to max_rows rows of each outbox that are listed in outbox_unsettled, and returns whether another
-- call should follow at once.
CREATE OR REPLACE FUNCTION outbox_cdc_tidy(slot text, max_rows integer) RETURNS boolean
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT coalesce(bool_or(outbox_home.outbox_retry_unsettled(served.outbox, max_rows)), false)
  FROM outbox_home.outbox_served_by(slot) AS served
  WHERE EXISTS (SELECT FROM outbox_home.outbox_unsettled WHERE outbox_table = served.outbox)
$function$;

COMMENT ON FUNCTION outbox_cdc_tidy(text, integer) IS 'Private: retries the rows that could not be settled.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Adds the columns that the CDC relay needs to the column lists with which the registered publications publish an outbox.
-- admin/2_publication.sql calls this function. A table is dropped from a publication and added again in one transaction,
-- so the slot misses no row.
--
-- PostgreSQL 14 has no column lists. There, the names prattrs and prqual resolve to the subquery postgres_14.
CREATE FUNCTION outbox_complete_publication(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  lacking record;
BEGIN
  FOR lacking IN
    SELECT listed.* FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14, LATERAL (
      SELECT publication_name, string_agg(quote_ident(attname), ', ' ORDER BY attnum), min(pg_get_expr(prqual, prrelid))
      FROM outbox_home.outbox_shards JOIN pg_publication AS p ON pubname = publication_name
      JOIN pg_publication_rel ON prpubid = p.oid AND prrelid = outbox
      JOIN pg_attribute ON attrelid = outbox AND (attnum = ANY (prattrs::smallint[]) OR attname IN (
        'id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'position', 'transient'))
      WHERE outbox_table = outbox
      GROUP BY publication_name HAVING bool_or(attnum <> ALL (prattrs::smallint[]))) AS listed (name, columns, filter)
  LOOP
    EXECUTE format('ALTER PUBLICATION %I DROP TABLE %s', lacking.name, outbox);
    EXECUTE format('ALTER PUBLICATION %I ADD TABLE %s (%s)%s', lacking.name, outbox, lacking.columns, ' WHERE (' || lacking.filter || ')');
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_complete_publication(regclass) IS 'Private: part of admin/2_publication.sql.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the names of the login roles that may insert and delete an outbox's rows directly, or NULL if there are none.
-- Such a role can write an event that exists only in the WAL, and that is lost together with the slot.
--
-- A login role counts as having the privileges of every role of which it is a member. This applies even without
-- inheritance, because the login role can use SET ROLE. The exception is a membership that allows neither inheritance nor
-- SET ROLE. From PostgreSQL 16 on, the creator of a role gets such a membership.
--
-- Administrators are not listed. These are the superusers and the roles with CREATEROLE, which managed services give out
-- instead of a superuser.
CREATE OR REPLACE FUNCTION outbox_direct_writers(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH RECURSIVE acting (login, role) AS (
    SELECT oid, oid FROM pg_roles WHERE rolcanlogin AND NOT rolsuper AND NOT rolcreaterole
    UNION
    SELECT login, roleid FROM acting JOIN pg_auth_members AS membership ON member = role
    WHERE NOT to_jsonb(membership) @> '{"inherit_option": false, "set_option": false}'),
  writers (name) AS (
    SELECT login::regrole::text FROM acting JOIN pg_roles ON pg_roles.oid = role WHERE NOT rolsuper
    GROUP BY login HAVING bool_or(has_any_column_privilege(role, outbox, 'INSERT')) AND bool_or(has_table_privilege(role, outbox, 'DELETE')))
  SELECT string_agg(name, ', ' ORDER BY name) FROM writers
$function$;

COMMENT ON FUNCTION outbox_direct_writers(regclass) IS
  'Private: the roles that can write events whose rows do not stay. NULL if there is none.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns an SQL condition that is true if the event of a row is held for a registered slot. The row must have the alias
-- "event". The condition lets the planner use only the index of the event IDs.
CREATE OR REPLACE FUNCTION outbox_held_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    'EXISTS (SELECT FROM %s AS held WHERE held.event_id = event.id
       AND (held.outbox_table::oid = %s::oid AND held.slot_name = ANY (%L::text[])
            AND held.row_position = event.position) IS TRUE OFFSET 0)',
    $name$outbox_home.outbox_held$name$, outbox::oid, ARRAY(SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox))
$function$;

COMMENT ON FUNCTION outbox_held_condition(regclass) IS 'Private: an SQL condition for the rows whose events are held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the outboxes whose rows the connector of a slot may settle and read. Only the registered slot may do that, because
-- a second slot on the same table delivers to another destination. The outbox must also belong to the calling function's
-- owner, because the table's triggers run with that role's privileges. An outbox without a relay is listed if it is in its
-- publication. Otherwise it merely has the default slot name, and may be meant for another relay.
CREATE OR REPLACE FUNCTION outbox_served_by(slot text)
RETURNS TABLE (outbox regclass, schema_name name, table_name name, relay text, publication text, row_filter text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_table, nspname, relname, shard.relay, publication_name, shard.row_filter
  FROM outbox_home.outbox_shards AS shard
  JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace
  WHERE slot_name = slot AND pg_has_role(relowner, 'USAGE')
    AND (shard.relay IN ('cdc', 'switching') OR shard.relay = 'unknown' AND outbox_home.outbox_is_published(outbox_table, publication_name))
  ORDER BY outbox_table
$function$;

COMMENT ON FUNCTION outbox_served_by(text) IS 'Private: the outboxes whose rows the connector of a slot may settle.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles the rows of held events that Kafka has acknowledged, or that an operator has discarded. The caller has deleted
-- the events from outbox_held. An event without a position has no row.
--
-- Settling a row runs the triggers of its table with the privileges of the calling function's owner. This function
-- therefore does nothing unless the table is a registered outbox of that owner. It also does nothing for a second slot on
-- the table, because the registered slot may not have delivered the event.
CREATE OR REPLACE FUNCTION outbox_settle_held(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_settle_rows(outbox, array_agg(position), array_agg(id))
  FROM unnest(positions, ids) AS given (position, id)
  WHERE position IS NOT NULL AND outbox_home.outbox_is_owned(outbox)
    AND EXISTS (SELECT FROM outbox_home.outbox_shards WHERE outbox_table = outbox AND slot_name = slot)
  HAVING count(*) > 0
$function$;

COMMENT ON FUNCTION outbox_settle_held(text, regclass, bigint[], uuid[]) IS
  'Private: settles the rows of held events that were delivered or discarded.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Settles the rows of delivered events: it deletes the transient rows, and marks the others as published. "positions" and
-- "ids" are parallel arrays. A row must match both, because an event ID can be used again once the earlier row is gone. A
-- row that cannot be settled is recorded in outbox_unsettled.
CREATE OR REPLACE FUNCTION outbox_settle_rows(outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  INSERT INTO outbox_home.outbox_unsettled (outbox_table, position, id, reason)
  SELECT outbox, row_position, row_id, reason FROM outbox_home.outbox_try_settling(outbox, positions, ids)
  ON CONFLICT DO NOTHING
$function$;

COMMENT ON FUNCTION outbox_settle_rows(regclass, bigint[], uuid[]) IS
  'Private: deletes or marks the given pending rows, and records those that stay pending.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Deletes or marks the given rows, and returns those that stay pending, with the reason. It leaves out the rows of held
-- events, because those events have not reached Kafka.
--
-- Usually all rows are transient and free, so the function first tries a plain DELETE if the first row is transient. For
-- the remaining rows, it runs a DELETE or UPDATE only if it has found a row of that kind. Such a statement would run the
-- user's statement triggers even if it changed no row. If a statement fails, the rows count as kept, and the reason has
-- only the SQLSTATE, because a trigger's message could quote a payload.
--
-- The connector makes deferred triggers immediate before its call. This function must not do that, because the caller's own
-- deferred triggers would then run with the owner's privileges.
CREATE OR REPLACE FUNCTION outbox_try_settling(outbox regclass, positions bigint[], ids uuid[])
RETURNS TABLE (row_position bigint, row_id uuid, reason text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  -- IS TRUE keeps the planner from choosing a join, whose plan could read all pending rows.
  has_key CONSTANT text := '((position, id) IN (SELECT * FROM unnest($1, $2))) IS TRUE';
  is_given CONSTANT text := 'published_at IS NULL AND position = ANY ($1) AND ' || has_key
    || CASE WHEN pg_relation_size($name$outbox_home.outbox_held$name$) > 0 THEN ' AND NOT ' || outbox_home.outbox_held_condition(outbox) ELSE '' END;
  find CONSTANT text := format(
    'SELECT array_agg(position), array_agg(id), bool_or(transient), bool_or(transient IS NOT TRUE) FROM %s AS event WHERE %s', outbox, is_given);
  is_free CONSTANT text := format(
    'published_at IS NULL AND position = ANY (ARRAY(SELECT position FROM %s AS event WHERE %s FOR NO KEY UPDATE SKIP LOCKED)) AND %s',
    outbox, is_given, has_key);
  has_transient boolean;
  has_retained boolean;
  deleted bigint;
BEGIN
  BEGIN
    EXECUTE format('SELECT transient FROM %s WHERE id = $1', outbox) INTO has_transient USING ids[1];
    IF has_transient THEN
      EXECUTE format('DELETE FROM %s AS event WHERE transient AND %s', outbox, is_given) USING positions, ids;
      GET DIAGNOSTICS deleted = ROW_COUNT;
      IF deleted = cardinality(ids) THEN
        RETURN;
      END IF;
    END IF;
  EXCEPTION WHEN OTHERS THEN
    NULL; -- The following statements skip locked rows, and report any other error.
  END;
  BEGIN
    EXECUTE find INTO positions, ids, has_transient, has_retained USING positions, ids;
    IF positions IS NULL THEN
      RETURN;
    END IF;
    IF has_transient THEN
      EXECUTE format('DELETE FROM %s WHERE transient AND %s', outbox, is_free) USING positions, ids;
    END IF;
    IF has_retained THEN
      PERFORM set_config('outbox.marking', 'on', true);
      EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE transient IS NOT TRUE AND %s', outbox, is_free) USING positions, ids;
      PERFORM set_config('outbox.marking', '', true);
    END IF;
    EXECUTE find INTO positions, ids, has_transient, has_retained USING positions, ids;
    reason := 'a trigger, a rule or a row lock has kept them';
  EXCEPTION WHEN OTHERS THEN
    reason := format('deleting or marking them has failed with SQLSTATE %s', SQLSTATE);
  END;
  RETURN QUERY SELECT kept.*, reason FROM unnest(positions, ids) AS kept;
END
$function$;

COMMENT ON FUNCTION outbox_try_settling(regclass, bigint[], uuid[]) IS 'Private: part of outbox_settle_rows.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Puts the slots of an outbox into use, also after they were dropped for good. admin/3_slot.sql calls this function when
-- the slots exist.
--
-- It records the baselines of all outboxes of these slots, so that the events from now on come through the slots in commit
-- order, even if the connector starts later. If a connector is already the reader of a slot, that connector records them.
CREATE FUNCTION outbox_start_baselines(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  slot text;
BEGIN
  FOR slot IN
    SELECT slot_name FROM outbox_home.outbox_shards AS own
    WHERE outbox_table = outbox AND EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = own.slot_name)
    ORDER BY shard
  LOOP
    UPDATE outbox_home.outbox_slots SET is_dropped = false WHERE slot_name = slot AND is_dropped;
    CONTINUE WHEN NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.cdc.' || slot, 0));
    PERFORM outbox_home.outbox_renew_baseline(slot, served.publication, served.outbox, served.row_filter, true)
    FROM outbox_home.outbox_served_by(slot) AS served;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_start_baselines(regclass) IS 'Private: part of admin/3_slot.sql.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records in outbox_registry that a polling relay reads an outbox, so that the write functions write rows that it
-- marks. Returns a warning for the relay's log, or NULL. The polling relay calls the function when it starts, and then
-- every ten seconds. "carries_bytes" says whether the relay can publish binary payloads and tombstones. If it is NULL, the
-- recorded value stays unchanged.
--
-- If the outbox is not in the registry, the function does nothing. If a CDC relay is already registered, the function sets
-- the outbox's kind of relay to "switching", which means that both kinds of relay have registered.
--
-- If the outbox was already registered as polled, the function also advances the bookmark at which the scan for unpublished
-- rows can start.
CREATE OR REPLACE FUNCTION outbox_polling_register(outbox regclass, carries_bytes boolean DEFAULT NULL) RETURNS text
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  registered CONSTANT text := (outbox_home.outbox_entry(outbox)).relay;
BEGIN
  IF registered IS NULL THEN
    RETURN NULL;
  ELSIF NOT outbox_home.outbox_is_owned(outbox) THEN
    RETURN format('%s does not belong to %I, so its relay cannot be registered. Run admin/1_roles.sql for it.', outbox, current_user);
  ELSIF registered IN ('unknown', 'cdc') THEN
    PERFORM outbox_home.outbox_set_relay(CASE registered WHEN 'cdc' THEN 'switching' ELSE 'polling' END::text, outbox);
  END IF;
  PERFORM outbox_home.outbox_note_payloads(outbox, 'polling relay'::text, carries_bytes);
  IF registered = 'polling' AND pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_bookmarks', outbox::oid::bigint)) THEN
    PERFORM outbox_home.outbox_advance_waiting_bookmark(outbox);
  END IF;
  RETURN outbox_home.outbox_relay_problem(outbox);
END
$function$;

COMMENT ON FUNCTION outbox_polling_register(regclass, boolean) IS
  'Private: registers the polling relay, and returns a warning for its log or NULL.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates an outbox table with its write functions, adds it to outbox_registry, and returns the table. For an outbox that
-- is already registered, it changes the slot, the publication or the number of shards. Administrators call it, as do
-- functions such as outbox_create_partitioned. It does not create the slot or the publication.
--
-- 1. It takes an advisory lock. Without the lock, two concurrent calls would both find no table, and both would try to
--    create it.
-- 2. It replaces omitted arguments with the registered values. For a new outbox, the slot and the publication are both
--    named "outbox" by default, and there is one shard.
-- 3. It checks the names, and creates the table unless the table exists.
-- 4. It inserts or updates the registry's row.
-- 5. It generates the write functions. For a new outbox, it also warns about unexpected privileges.
--
-- After a change of the slot, the publication or the number of shards, the pending rows come from the table, so no event
-- stays behind in the former slot. Held events belong to their slot, however, so the function refuses while there are any.
CREATE OR REPLACE FUNCTION outbox_create(
  schema_name text, table_name text, slot_name text DEFAULT NULL, publication_name text DEFAULT NULL,
  shards integer DEFAULT NULL
) RETURNS regclass
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  registered outbox_home.outbox_registry;
  outbox regclass;
BEGIN
  -- Two concurrent calls would both find no table.
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  registered := outbox_home.outbox_entry((
    SELECT class.oid::regclass FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = class.relnamespace
    WHERE home.nspname = schema_name AND class.relname = table_name));
  slot_name := coalesce(slot_name, registered.slot_name, 'outbox');
  publication_name := coalesce(publication_name, registered.publication_name, 'outbox');
  shards := coalesce(shards, registered.shards, 1);
  PERFORM outbox_home.outbox_check_names(table_name, slot_name, publication_name, shards);
  outbox := outbox_home.outbox_create_table($name$outbox_home.outbox$name$::regclass, schema_name, table_name);

  IF registered IS NULL THEN
    INSERT INTO outbox_home.outbox_registry (outbox_table, slot_name, publication_name, shards)
    VALUES (outbox, slot_name, publication_name, shards);
  ELSIF (slot_name, publication_name, shards) <> (registered.slot_name, registered.publication_name, registered.shards) THEN
    IF (slot_name, shards) <> (registered.slot_name, registered.shards) AND EXISTS (
      SELECT FROM outbox_home.outbox_held AS held JOIN outbox_home.outbox_shards AS shard USING (outbox_table, slot_name)
      WHERE outbox_table = outbox)
    THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('%s has held events, which the connector of another slot would not send. Nothing was changed.', outbox),
        HINT = 'Let the connector deliver them, and retry or discard parked ones (docs/operations/undeliverable-events.md).';
    END IF;
    UPDATE outbox_home.outbox_registry AS entry
    SET slot_name = slot_name, publication_name = publication_name, shards = shards,
        relay = CASE entry.relay WHEN 'cdc' THEN 'unknown' ELSE entry.relay END, relay_since = now()
    WHERE entry.outbox_table = outbox;
    DELETE FROM outbox_home.outbox_baselines WHERE outbox_table = outbox;
  END IF;
  PERFORM outbox_home.outbox_regenerate(outbox);
  IF registered IS NULL THEN
    PERFORM outbox_home.outbox_report_grants(outbox);
  END IF;
  RETURN outbox;
END
$function$;

COMMENT ON FUNCTION outbox_create(text, text, text, text, integer) IS
  'Creates and registers an outbox with its write functions, or changes the slot, publication or shard count of an existing one. Names are unquoted, and the table name has at most 56 bytes. Omitted arguments keep their registered values; for a new outbox they are `outbox`, `outbox` and 1. Owner and privileges stay. It refuses to change the slot or the shards while events are held.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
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
-- The polling relay marks rows that the slot still has. A change from or to polling therefore deletes the baselines, so
-- that the connector does not send those rows again. The function also forgets the heartbeats of each slot that
-- OutboxCdcSource has left, because they would make the slot look stalled.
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
  IF previous <> relay AND ARRAY[previous, relay] && '{polling, switching}' THEN
    DELETE FROM outbox_home.outbox_baselines WHERE outbox_table = outbox;
  END IF;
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
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Selects the events for a replay, which publishes retained events again. outbox_replay_start queues the selected events,
-- and "outboxctl replay" also calls this function directly. A replay adds headers to each event. The result column "fits"
-- is false if the event is so large that the outbox's size limit leaves no room for those headers.
--
-- The function leaves out these rows:
-- - Pending rows, which the relay has yet to send.
-- - Copies that an earlier replay has made. Such a copy has the header __outbox.eventId.
-- - Events that an operator has discarded, unless the argument "ids" names them.
CREATE OR REPLACE FUNCTION outbox_replay_events(
  ids uuid[] DEFAULT NULL, aggregate_type text DEFAULT NULL, aggregate_id text DEFAULT NULL, event_type text DEFAULT NULL,
  since timestamptz DEFAULT NULL, until timestamptz DEFAULT NULL, outbox regclass DEFAULT 'outbox')
RETURNS TABLE (event_position bigint, event_id uuid, event_time timestamptz, event_aggregate_type text, fits boolean)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_replay_events'::text, 1, outbox);
  RETURN QUERY EXECUTE format(
    'SELECT position, id, created_at, aggregate_type, %s(aggregate_id, event_type, headers) FROM %s AS event
     WHERE ($1 IS NULL OR id = ANY ($1)) AND ($2 IS NULL OR aggregate_type = $2) AND ($3 IS NULL OR aggregate_id = $3)
       AND ($4 IS NULL OR event_type = $4) AND ($5 IS NULL OR created_at >= $5) AND ($6 IS NULL OR created_at < $6)
       AND NOT headers ? ''__outbox.eventId''
       AND published_at IS NOT NULL
       AND ($1 IS NOT NULL OR NOT EXISTS (SELECT FROM %s AS discarded WHERE (discarded.outbox_table, discarded.id) = ($7, event.id)))',
    $name$outbox_home.outbox_replay_fits$name$, outbox, $name$outbox_home.outbox_discarded$name$)
  USING ids, aggregate_type, aggregate_id, event_type, since, until, outbox;
END
$function$;

COMMENT ON FUNCTION outbox_replay_events(uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass) IS
  'Lists the retained events that outbox_replay_start would queue. NULL matches everything; `since` is inclusive and `until` exclusive. It omits pending rows, and discarded events unless `ids` names them.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Starts a replay, and returns the replay's ID. A replay takes events that are still in the outbox table, and publishes
-- them again. Operators call this function, directly or with "outboxctl replay". The function only adds the selected events
-- to outbox_replay_queue. The caller must then call outbox_replay_step repeatedly to send them.
--
-- The arguments from "ids" to "until" select the events, as in outbox_replay_events. "label" is only stored in
-- outbox_replays. A consumer's inbox normally skips a replayed event as a duplicate. If "for_consumer" names a consumer,
-- that consumer applies the events once more, and all other consumers still skip them.
--
-- outbox_cleanup does not delete rows that are in the queue, but it cannot see the new entries before this transaction
-- commits. The function therefore takes an advisory lock that makes outbox_cleanup wait until then.
CREATE OR REPLACE FUNCTION outbox_replay_start(
  ids uuid[] DEFAULT NULL, aggregate_type text DEFAULT NULL, aggregate_id text DEFAULT NULL, event_type text DEFAULT NULL,
  since timestamptz DEFAULT NULL, until timestamptz DEFAULT NULL, outbox regclass DEFAULT 'outbox',
  for_consumer text DEFAULT NULL, label text DEFAULT NULL
) RETURNS uuid
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  replay CONSTANT uuid := outbox_home.outbox_uuidv7();
  queued bigint;
  too_large text;
BEGIN
  IF outbox_home.outbox_entry(outbox) IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('Cannot replay events of %s, because it is not a registered outbox.', outbox),
      HINT = 'outbox_status lists the registered ones.';
  END IF;
  IF for_consumer !~ '^\S(.*\S)?$' OR length(for_consumer) > 200 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'Expected a consumer name of 1 to 200 characters, without surrounding whitespace.',
      HINT = 'Use the name in column consumer of its inbox.';
  END IF;
  -- outbox_cleanup cannot see the queue before this transaction commits.
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_replay', outbox::oid::bigint));
  INSERT INTO outbox_home.outbox_replays (id, outbox_table, label, for_consumer) VALUES (replay, outbox, label, for_consumer)
  ON CONFLICT DO NOTHING;
  IF NOT FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_in_use',
      MESSAGE = format('Another replay of %s has not finished.', outbox),
      HINT = 'Finish it with outbox_replay_step, or end it with outbox_replay_cancel.';
  END IF;

  WITH event AS (SELECT * FROM outbox_home.outbox_replay_events(ids, aggregate_type, aggregate_id, event_type, since, until, outbox)),
  inserted AS (INSERT INTO outbox_home.outbox_replay_queue SELECT outbox, event_position, event_id, event_time FROM event)
  SELECT count(*), min(event_id::text) FILTER (WHERE NOT fits) INTO queued, too_large FROM event;
  IF too_large IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'program_limit_exceeded',
      MESSAGE = format('Event %s is too large for the replay headers: its aggregate ID, event type and headers exceed 64,000 bytes.', too_large),
      HINT = 'Leave it out of the selection, or shorten its headers.';
  END IF;
  UPDATE outbox_home.outbox_replays SET events = queued WHERE id = replay;
  RETURN replay;
END
$function$;

COMMENT ON FUNCTION outbox_replay_start(uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass, text, text) IS
  'Queues the matching retained events for outbox_replay_step, and returns the ID of the replay. Only the inbox of for_consumer applies them again. An outbox has at most one unfinished replay. Cleanup keeps queued rows and their partitions.';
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
-- 3. It hands the events to the relay, by inserting copies of them. Each event gets the header outboxReplayId.
--    If the replay is for one consumer, each event also gets the header outboxReplayFor.
-- 4. It updates the replay's count of sent events, and marks the replay as completed if the queue is empty.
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
  handed_over := outbox_home.outbox_replay_as_copies(outbox, ids, times, added);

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
-- Replays rows by inserting pending copies of them, and returns the number of copies.
-- outbox_replay_step calls it. "ids" and "times" hold the ID and the created_at of each row, and "added" holds the headers
-- to add.
--
-- The CDC relay deletes a copy after its delivery, and the polling relay marks it. Reinserting the original row instead
-- would not work, because the acknowledgment of its first delivery could settle it.
--
-- Each copy gets a new row ID. The function generates one UUIDv7, and replaces its last eight hexadecimal digits with a
-- counter. Such consecutive IDs are cheaper to generate and to index than random IDs.
--
-- The relay still publishes the event with the original's IDs and creation time. It reads them from the copy's headers:
-- - __outbox.eventId holds the original's row ID, for the Kafka header eventId.
-- - __outbox.id holds the value for the Kafka header "id". That is also the original's row ID, unless the original has its
--   own header __outbox.id.
-- - __outbox.createdAt holds the original's creation time.
CREATE OR REPLACE FUNCTION outbox_replay_as_copies(outbox regclass, ids uuid[], times timestamptz[], added jsonb) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_hashjoin = off
SET enable_mergejoin = off
SET jit = off
AS $function$
DECLARE
  columns text;
  copied integer;
  existing bigint;
BEGIN
  SELECT string_agg(quote_ident(attname), ', ') INTO columns FROM pg_attribute
  WHERE attrelid = outbox AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attidentity = ''
    AND attname NOT IN ('id', 'headers', 'created_at', 'published_at', 'transient');
  -- Consecutive UUIDv7 values, which are cheaper than random ones to generate and to index.
  EXECUTE format(
    $sql$INSERT INTO %1$s (%2$s, transient, id, headers)
     SELECT %2$s, $5, ($4 || lpad(to_hex(outbox_number), 8, '0'))::uuid,
            jsonb_build_object('__outbox.id', id) || (headers - 'outboxReplayFor') || $3 || jsonb_build_object(
              '__outbox.eventId', id, '__outbox.createdAt', to_char(created_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"'))
     FROM unnest($1, $2) WITH ORDINALITY AS given (id, created_at, outbox_number) JOIN %1$s USING (id, created_at)
     ORDER BY outbox_number$sql$, outbox, columns)
  USING ids, times, added, left(outbox_home.outbox_uuidv7()::text, 28), nullif((outbox_home.outbox_entry(outbox)).relay <> 'polling', false);
  GET DIAGNOSTICS copied = ROW_COUNT;
  -- An original can have been deleted, or a trigger or a rule can have skipped its copy.
  IF copied < cardinality(ids) THEN
    EXECUTE format('SELECT count(*) FROM unnest($1, $2) AS given (id, created_at) JOIN %s USING (id, created_at)', outbox)
    INTO existing USING ids, times;
    IF copied < existing THEN
      PERFORM outbox_home.outbox_refuse_trigger(outbox::text, existing, copied::bigint);
    END IF;
  END IF;
  RETURN copied;
END
$function$;

COMMENT ON FUNCTION outbox_replay_as_copies(regclass, uuid[], timestamp with time zone[], jsonb) IS
  'Private: replays rows by inserting copies of them.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Replays (publishes again) the outbox rows whose published_at this transaction has set to NULL. outbox_note_unmarked has
-- collected those rows in the table outbox_unmarked. That table has a deferred trigger, which calls this function at
-- commit, once for each collected row. The first call takes all collected rows of the outbox, and the later calls find
-- nothing to do.
--
-- The CDC relay would not notice such a row, so the function inserts a copy of it, and marks the row again.
CREATE OR REPLACE FUNCTION outbox_replay_unmarked() RETURNS trigger
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  outbox CONSTANT regclass := NEW.outbox_table;
  ids uuid[];
  times timestamptz[];
BEGIN
  -- The first call of a transaction takes all rows.
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_unmarked WHERE outbox_table = outbox AND position = NEW.position AND id = NEW.id) THEN
    RETURN NULL;
  END IF;
  EXECUTE format(
    'WITH noted AS (DELETE FROM %s WHERE outbox_table = $1 RETURNING *)
     SELECT array_agg(id ORDER BY position) AS ids, array_agg(created_at ORDER BY position) AS times
     FROM noted, LATERAL (
       SELECT published_at FROM %s WHERE (id, created_at, position) = (noted.id, noted.created_at, noted.position) OFFSET 0) AS event
     WHERE published_at IS NULL', $name$outbox_home.outbox_unmarked$name$, outbox)
  INTO ids, times USING outbox;
  PERFORM outbox_home.outbox_replay_as_copies(outbox, ids, times, jsonb_build_object('outboxReplayId', outbox_home.outbox_uuidv7()));
  -- In a partitioned outbox, another pending row can have the same ID.
  EXECUTE format(
    'UPDATE %s SET published_at = clock_timestamp()
     WHERE id = ANY ($1) AND published_at IS NULL AND ((id, created_at) IN (SELECT * FROM unnest($1, $2))) IS TRUE', outbox)
  USING ids, times;
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_replay_unmarked() IS 'Private: replays the collected rows at commit.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Clears the warning of a possible gap that the view outbox_status shows, and returns whether there was such a warning. If
-- "outbox" is NULL, it clears the warnings of all outboxes. An operator calls it after checking the events that may not
-- have reached Kafka.
CREATE OR REPLACE FUNCTION outbox_clear_gap(outbox regclass DEFAULT NULL) RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  UPDATE outbox_home.outbox_registry SET possible_gap = NULL, possible_gap_at = NULL
  WHERE (outbox_table = outbox OR outbox IS NULL) AND possible_gap IS NOT NULL;
  RETURN FOUND;
END
$function$;

COMMENT ON FUNCTION outbox_clear_gap(regclass) IS
  'Acknowledges the possible gap that outbox_status shows for an outbox, or for all outboxes. Returns whether there was one.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the number of an outbox's events in outbox_held whose column "state" has one of the given values, such as
-- "parked". The view outbox_status uses this function to count the parked events.
--
-- Above 10,000 events, the function estimates the number from a sample of evenly spaced pages. It does not use the
-- planner's statistics, because they lag behind a growing backlog, and describe the whole table instead of one outbox.
CREATE OR REPLACE FUNCTION outbox_count_held(outbox regclass, states text[]) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  counted CONSTANT bigint := (
    SELECT count(*) FROM (
      SELECT FROM unnest(states) AS kind, outbox_home.outbox_first_held(outbox) AS start, LATERAL (
        SELECT FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = kind AND committed_at >= start OFFSET 0) AS held
      LIMIT 10001) AS found);
  pages CONSTANT bigint := pg_relation_size($name$outbox_home.outbox_held$name$) / current_setting('block_size')::integer;
  step CONSTANT bigint := pages / 200 + 1;
BEGIN
  IF counted <= 10000 THEN
    RETURN counted;
  END IF;
  RETURN greatest(counted, step * (
    SELECT sum(matches) FROM generate_series(step / 2, pages, step) AS page, LATERAL (
      SELECT count(*) FILTER (WHERE outbox_table = outbox AND state = ANY (states)) FROM outbox_home.outbox_held
      WHERE ctid > concat('(', page, ',0)')::tid AND ctid < concat('(', page + 1, ',0)')::tid) AS on_page (matches)));
END
$function$;

COMMENT ON FUNCTION outbox_count_held(regclass, text[]) IS
  'Private: the held events in these states. A number above 10,000 is an estimate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the number of an outbox's pending rows, for the view outbox_status. Above 10,000 rows, it assumes that every
-- later position belongs to a pending row, so that a call takes about the same time with any backlog.
CREATE FUNCTION outbox_count_pending(outbox regclass) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  max_counted CONSTANT integer := 10000;
  counted bigint;
  last_counted bigint;
BEGIN
  EXECUTE format(
    'SELECT count(*), max(position) FROM (SELECT position FROM %s WHERE published_at IS NULL AND position >= $1 ORDER BY position LIMIT $2) AS oldest',
    outbox)
  INTO counted, last_counted USING outbox_home.outbox_first_waiting(outbox), max_counted;
  IF counted < max_counted THEN
    RETURN counted;
  END IF;
  RETURN counted + greatest(0, outbox_home.outbox_last_position(outbox) - greatest(last_counted, 0));
END
$function$;

COMMENT ON FUNCTION outbox_count_pending(regclass) IS 'Private: part of outbox_status. A number above 10,000 is an estimate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the size of an outbox on disk, including its indexes, TOAST tables and partitions.
CREATE FUNCTION outbox_table_bytes(outbox regclass) RETURNS bigint
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT sum(pg_total_relation_size(part))::bigint FROM (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AS parts (part)
$function$;

COMMENT ON FUNCTION outbox_table_bytes(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code and the message of the first problem with an outbox, or NULLs if there is none. The view outbox_status
-- shows the result, and the relays log the message. The function checks, in this order:
--
-- 1. The outbox's adopted tables, which are application tables whose new rows a trigger forwards to the outbox.
-- 2. The state in the registry. It is a problem if a switch between relays is unfinished, or if a polled outbox still has
--    a slot.
-- 3. The slot and the publication of each shard. This takes two calls. First, outbox_slot_check returns a problem's code.
--    Then outbox_shard_obstacle checks the slot again, and returns the explanation. Slots are not transactional, so a slot
--    can change between the two calls. If the second call finds no problem, its newer result counts, and the code from the
--    first call is ignored.
-- 4. Whether the CDC relay's publications include the heartbeat table.
-- 5. Whether the CDC relay has been unable to settle a delivered row for more than a minute.
-- 6. Whether rows have waited for ten minutes although no relay has registered.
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
  unsettled outbox_home.outbox_unsettled;
BEGIN
  SELECT * INTO code, message FROM outbox_home.outbox_adoption_problem(outbox);
  IF code IS NOT NULL THEN
    RETURN;
  ELSIF entry.relay = 'switching' THEN
    code := 'relay_switching';
    message := format('%s is switching between relays. Stop one of them, and end the switch with outbox_set_relay (docs/operations/switching-relays.md).', outbox);
    RETURN;
  ELSIF entry.relay = 'polling' THEN
    SELECT 'polled_with_slot',
           format('%s is polled, but slot "%s" still retains WAL for it. Run outboxctl drop-slot (docs/operations/switching-relays.md).', outbox, slot_name)
    INTO code, message
    FROM outbox_home.outbox_shards AS shard
    WHERE outbox_table = outbox AND outbox_home.outbox_is_published(outbox, publication_name)
      AND EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = shard.slot_name AND s.database = current_database())
    LIMIT 1;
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
      message := format('Events of %s do not arrive through a slot, because %s. They stay in the table, from which a running connector sends them. See docs/operations/slot-recovery.md.', outbox, obstacle);
    END IF;
  ELSIF entry.relay = 'cdc' AND EXISTS (
    SELECT FROM outbox_home.outbox_shards
    WHERE outbox_table = outbox AND NOT outbox_home.outbox_is_published($name$outbox_home.outbox_heartbeat$name$::regclass, publication_name))
  THEN
    code := 'heartbeat_unpublished';
    message := format('The connector of %s cannot use its slot, because its publication lacks outbox_heartbeat. Run admin/2_publication.sql.', outbox);
  ELSIF unsettled.acknowledged_at < now() - interval '1 minute' THEN
    code := 'rows_unsettled';
    message := format(
      'Rows of %s stay pending although Kafka has their events, because %s. The connector does not send them again, and keeps trying to delete or mark them. Check the table''s triggers, rules and locks. Triggers run as the outbox''s owner, without a search path.',
      outbox, unsettled.reason);
  ELSIF entry.relay = 'unknown' AND (outbox_home.outbox_polled_until(outbox)).oldest < now() - interval '10 minutes' THEN
    code := 'relay_unknown';
    message := format(
      'Rows of %s are pending, but no relay has registered. Start OutboxCdcSource. If Debezium''s PostgresConnector reads the slot, it deletes no rows, so replace it with outboxctl install.',
      outbox);
  END IF;
  code := CASE WHEN message IS NOT NULL THEN code END;
END
$function$;

COMMENT ON FUNCTION outbox_find_problem(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Records a possible gap for the outboxes of a slot. A possible gap is a warning that events may be missing from the
-- database or from Kafka. The view outbox_status shows "reason" to the operator, until outbox_clear_gap is called.
CREATE OR REPLACE FUNCTION outbox_note_gap(slot text, reason text) RETURNS void
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_registry SET possible_gap = reason, possible_gap_at = clock_timestamp()
  WHERE outbox_table IN (SELECT outbox FROM outbox_home.outbox_served_by(slot))
$function$;

COMMENT ON FUNCTION outbox_note_gap(text, text) IS 'Private: records a possible gap for the outboxes of a slot.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the oldest of an outbox's events in outbox_held that have the state "of_state". It returns no row if there is no
-- such event. The view outbox_status uses the result to report how long events have waited, and why.
--
-- outbox_held stores events that still have to be sent to Kafka. For example, an event has the state "parked" if the relay
-- cannot send it.
CREATE OR REPLACE FUNCTION outbox_oldest_held(outbox regclass, of_state text)
RETURNS TABLE (committed_at timestamptz, event_id uuid, topic text, reason text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
  SELECT committed_at, event_id, topic, reason FROM outbox_home.outbox_held
  WHERE outbox_table = outbox AND state = of_state AND committed_at >= (SELECT outbox_home.outbox_first_held(outbox))
  ORDER BY committed_at LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_oldest_held(regclass, text) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Computes the rows of the view outbox_status, one for each registered outbox. The comments on that view describe the
-- columns. For each outbox, the function does the following:
--
-- 1. It looks for problems, such as a missing slot, and reports the first one that it finds. It also counts the pending
--    rows.
-- 2. It counts the events that the polling relay has parked, that is, has stopped trying to send. Unless the CDC relay has
--    registered, it also finds the oldest pending row that is not parked. Its age shows whether the relay is late.
-- 3. For the CDC relay, it uses the heartbeats to find the time up to which the slowest shard has delivered events.
-- 4. It includes the CDC relay's events in the table outbox_held. These events are parked, or are waiting behind a parked
--    event or for their topic.
--
-- Step 2 uses a single statement, so that both of its results come from one snapshot. Suppose that an operator is releasing
-- a parked event for a retry at that moment. With two statements, the first could count the event as parked, and the second
-- could then report the same event as late.
--
-- Steps 2 to 4 store the times that they find in two variables:
-- - waiting_since is the time since which the oldest undelivered event may have been waiting. Parked events count.
-- - relayed_until is the time since which the oldest undelivered event that is not parked may have been waiting.
CREATE OR REPLACE FUNCTION outbox_read_status() RETURNS TABLE(outbox_table text, relay text, slot_name text, publication_name text, shards integer, max_event_age interval, fallback_rows bigint, problem text, possible_gap text, possible_gap_at timestamptz, slots text[], relay_delay interval, heartbeat_age interval, fallback_age interval, parked_events bigint, parked_event_id uuid, parked_reason text, publish_errors bigint, last_publish_error text, last_publish_error_at timestamptz, quarantined_events bigint, problem_code text, parked_events_estimated boolean, pending_rows bigint, table_bytes bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET jit = off
AS $function$
#variable_conflict use_column
DECLARE
  entry outbox_home.outbox_registry;
  parked regclass;
  waiting_since timestamptz;
  relayed_until timestamptz;
  last_beat timestamptz;
  first_pending timestamptz;
  held record;
BEGIN
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry WHERE outbox_home.outbox_is_outbox(outbox_table) ORDER BY outbox_table::text
  LOOP
    SELECT NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL
    INTO waiting_since, relayed_until, last_beat, pending_rows, table_bytes, parked_events, parked_event_id, parked_reason;

    IF NOT outbox_home.outbox_is_owned(entry.outbox_table) THEN
      problem_code := 'not_owned';
      problem := format('%s does not belong to %I. Run admin/1_roles.sql for it.', entry.outbox_table, current_user);
    ELSE
      SELECT * INTO problem_code, problem FROM outbox_home.outbox_find_problem(entry.outbox_table);
      pending_rows := outbox_home.outbox_count_pending(entry.outbox_table);
      table_bytes := outbox_home.outbox_table_bytes(entry.outbox_table);

      parked := outbox_home.outbox_parked_table(entry.outbox_table);
      IF parked IS NOT NULL THEN
        -- One statement has one snapshot: an event that is being released counts as parked or as late, never as both.
        EXECUTE format(
          'SELECT * FROM (
             SELECT count(*), (array_agg(event_id ORDER BY first_at, event_id))[1], (array_agg(reason ORDER BY first_at, event_id))[1]
             FROM %s WHERE state = ''parked'') AS parked (events, event_id, reason)
           LEFT JOIN %s($1) ON $2', parked, $name$outbox_home.outbox_polled_until$name$)
        INTO parked_events, parked_event_id, parked_reason, waiting_since, relayed_until
        USING entry.outbox_table, entry.relay IN ('polling', 'unknown');
      ELSIF entry.relay IN ('polling', 'unknown') THEN
        SELECT * INTO waiting_since, relayed_until FROM outbox_home.outbox_polled_until(entry.outbox_table);
      END IF;
    END IF;

    IF entry.relay <> 'polling' THEN
      first_pending := nullif(waiting_since, 'infinity');
      SELECT CASE WHEN count(read_until) = count(*) THEN min(read_until) END,
             CASE WHEN count(beats.newest) = count(*) THEN min(beats.newest) END
      INTO relayed_until, last_beat
      FROM outbox_home.outbox_shards AS shard,
      LATERAL (
        SELECT min(beat_at), max(beat_at), max(acknowledged)
        FROM outbox_home.outbox_heartbeat AS beat
        WHERE beat.slot_name = shard.slot_name AND beat_at <= clock_timestamp()) AS beats (oldest, newest, acknowledged),
      LATERAL (SELECT coalesce(
        greatest(outbox_home.outbox_read_until(shard.slot_name), beats.acknowledged), beats.oldest,
        CASE WHEN entry.relay <> 'unknown' AND entry.relay_since <= clock_timestamp() THEN entry.relay_since END)) AS progress (read_until)
      WHERE shard.outbox_table = entry.outbox_table;
      waiting_since := least(relayed_until, first_pending);
    END IF;

    SELECT min(oldest.committed_at) AS since, min(oldest.committed_at) FILTER (WHERE kind <> 'parked') AS sendable_since,
           max(oldest.event_id::text) FILTER (WHERE kind = 'parked') AS event_id, max(oldest.reason) FILTER (WHERE kind = 'parked') AS reason,
           outbox_home.outbox_count_held(entry.outbox_table, '{parked}'::text[]) AS parked
    INTO held
    FROM unnest('{parked, queued, topic_denied, topic_missing}'::text[]) AS kind, outbox_home.outbox_oldest_held(entry.outbox_table, kind) AS oldest;
    IF held.since IS NOT NULL THEN
      waiting_since := least(waiting_since, held.since);
      relayed_until := least(relayed_until, held.sendable_since);
      parked_events := parked_events + held.parked;
      parked_event_id := coalesce(parked_event_id, held.event_id::uuid);
      parked_reason := coalesce(parked_reason, held.reason);
      IF problem IS NULL THEN
        SELECT * INTO problem_code, problem FROM outbox_home.outbox_held_problem(entry.outbox_table);
      END IF;
    END IF;

    outbox_table := entry.outbox_table::text;
    relay := entry.relay;
    slot_name := entry.slot_name;
    publication_name := entry.publication_name;
    shards := entry.shards;
    slots := ARRAY(SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = entry.outbox_table ORDER BY shard);
    relay_delay := outbox_home.outbox_age(relayed_until);
    heartbeat_age := outbox_home.outbox_age(last_beat);
    fallback_rows := 0;
    max_event_age := outbox_home.outbox_age(waiting_since);
    possible_gap := entry.possible_gap;
    possible_gap_at := entry.possible_gap_at;
    parked_events_estimated := held.parked > 10000;
    publish_errors := entry.publish_errors;
    last_publish_error := entry.publish_error;
    last_publish_error_at := entry.publish_error_at;
    quarantined_events := entry.quarantined_events;
    RETURN NEXT;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_read_status() IS 'Private: part of outbox_status.';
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
  new_names CONSTANT name[] := '{outbox_advance_held_bookmark, outbox_cdc_baselines, outbox_cdc_discards_of, outbox_cdc_precedes_drop, outbox_cdc_register, outbox_complete_publication, outbox_count_pending, outbox_drop_partition, outbox_first_held, outbox_generate_names, outbox_give_up_slots, outbox_held_basis, outbox_note_spill_check, outbox_partition_kept_because, outbox_publication_entry, outbox_resume_repaired, outbox_set_relay, outbox_start_baselines, outbox_table_bytes, outbox_template_retained}';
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
-- 1. It gives each new object to the owner of the installation's functions. It also revokes the privileges of PUBLIC. Only
--    outbox_check_event stays open to PUBLIC, because a CHECK constraint calls that function whenever any role inserts or changes an outbox row.
-- 2. It lets the roles that make backups read the new tables, because pg_dump fails if it cannot read a table.
-- 3. It grants the new routines to the roles of existing relays, monitors and scheduled jobs. Normally, the script
--    admin/1_roles.sql grants these privileges, but the programs must keep working until an administrator reruns that
--    script. To find the roles, the block uses typical_routine, which names one routine for each kind of role. For example,
--    a role that may already call outbox_cleanup is taken to be a housekeeper, and gets the new routines for housekeepers.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_advance_held_bookmark, outbox_cdc_baselines, outbox_cdc_discards_of, outbox_cdc_precedes_drop, outbox_cdc_register, outbox_complete_publication, outbox_count_pending, outbox_drop_partition, outbox_first_held, outbox_generate_names, outbox_give_up_slots, outbox_held_basis, outbox_note_spill_check, outbox_partition_kept_because, outbox_publication_entry, outbox_resume_repaired, outbox_set_relay, outbox_start_baselines, outbox_table_bytes, outbox_template_retained}';
  routines_by_role CONSTANT jsonb := '{"relay": ["outbox_cdc_baselines", "outbox_cdc_discards_of", "outbox_cdc_precedes_drop", "outbox_cdc_register", "outbox_note_spill_check"]}';
  -- Whoever may call one of these does the work of that role.
  typical_routine CONSTANT jsonb := '{
    "relay": "outbox_cdc_check", "poller": "outbox_polling_register",
    "housekeeper": "outbox_cleanup", "monitor": "outbox_read_status"}';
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
    ELSE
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

EXECUTE pg_catalog.replace($source$
DO $block$
BEGIN
  PERFORM outbox_alter_each('outbox_regenerate(regclass)'::pg_catalog.regprocedure);
EXCEPTION WHEN duplicate_function THEN -- a function of the user's has the name of a write function
  RAISE WARNING 'The write functions were not regenerated: %', SQLERRM USING HINT = 'Correct that, then run SELECT outbox_regenerate().';
END
$block$;
$source$, 'outbox_home', home);

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.

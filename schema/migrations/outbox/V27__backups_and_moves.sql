-- A role that can dump the installation can also dump its later tables, and a move to another server after a
-- retirement is not reported as a gap.
--
-- Run it in one transaction, in the schema of V1. It does not block writers.

CREATE TABLE outbox_retirements (
  slot_name  text PRIMARY KEY,
  wal_end    pg_lsn NOT NULL,
  retired_at timestamptz NOT NULL
);

COMMENT ON TABLE outbox_retirements IS
  'Private: when each slot was last retired, by the WAL and the clock of the server that had it. A database with this row has every earlier commit of that server.';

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
  IF outbox_home.outbox_installed_version() <> 26 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 26 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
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
  copies AS (DELETE FROM outbox_home.outbox_copies WHERE outbox_table = ANY (ARRAY(SELECT outbox_table FROM dropped))),
  times AS (DELETE FROM outbox_home.outbox_copy_times WHERE outbox_table IN (SELECT outbox_table FROM dropped))
  DELETE FROM outbox_home.outbox_fallback WHERE outbox_table IN (SELECT outbox_table FROM dropped);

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
  'Generates the write functions of an outbox, or of all outboxes, from the registry. Call it after a major upgrade of PostgreSQL and after changing the constraints of an outbox. Returns the number of outboxes.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_adoption_fault(adoption outbox_adoptions, OUT code text, OUT message text)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  named CONSTANT regclass := outbox_home.outbox_adoption_named(adoption);
  source regclass := adoption.source_table;
  has_only_updates CONSTANT boolean := (
    SELECT bool_and(is_update) FROM (SELECT is_update FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id LIMIT 1000) AS held);
  reason text;
  arguments text := '';
  choice text := '';
BEGIN
  IF named <> source AND NOT EXISTS (SELECT FROM outbox_home.outbox_adoptions WHERE source_table = named) THEN
    SELECT 'adoption_table_replaced', 'the adopted table was replaced by another one', named INTO code, reason, source;
  ELSIF NOT EXISTS (SELECT FROM pg_class WHERE oid = source) THEN
    IF adoption.state <> 'done' OR has_only_updates IS NOT NULL THEN
      code := 'adoption_unfinished';
      message := format('Events of a dropped table, %I, are still queued. Run `SELECT %s(%L)` (docs/guides/existing-tables.md).',
                        coalesce(adoption.source_name, source::text), $name$outbox_home.outbox_end_adoption$name$, source);
    END IF;
    RETURN;
  ELSIF adoption.state <> 'done' THEN
    SELECT 'adoption_unfinished', 'its adoption has not finished' INTO code, reason;
  ELSIF NOT outbox_home.outbox_adoption_has_triggers(adoption) THEN
    code := 'adoption_trigger_missing';
    reason := CASE WHEN outbox_home.outbox_is_forwarded(source) THEN 'its trigger was disabled for a while' ELSE 'its trigger is missing or disabled' END;
  ELSE
    code := 'adoption_table_changed';
    reason := coalesce(
      (SELECT format('its column "%s" was renamed or dropped', name) FROM unnest(outbox_home.outbox_adoption_columns(adoption)) AS name
       WHERE outbox_home.outbox_column_type(source, name) IS NULL LIMIT 1),
      CASE WHEN NOT has_only_updates THEN 'inserted rows no longer fit its column mapping, and are held' END,
      outbox_home.outbox_adoption_bypass(source),
      CASE WHEN adoption.tracking = 'marker' AND adoption.trigger_version > 1
           THEN 'marking a row can now fail: ' || outbox_home.outbox_marker_obstacle(adoption) END,
      CASE WHEN adoption.send_updates IS NOT TRUE
           THEN 'forwarded rows stay in unique index ' || outbox_home.outbox_adoption_waiting_index(adoption) END);
    IF reason IS NOT NULL THEN
      arguments := CASE WHEN starts_with(reason, 'its column') OR NOT has_only_updates THEN ' with the new columns or waiting' ELSE '' END;
    ELSIF has_only_updates THEN
      code := 'adoption_updates_held';
      reason := 'updates have changed events that were already forwarded';
      arguments := ' with send_updates => true to send updates, or send_updates => false to ignore them';
    ELSIF (
      SELECT bool_and(fingerprint IS NULL) FROM (
        SELECT fingerprint FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption.id ORDER BY listed_at DESC LIMIT 50) AS newest)
    THEN
      code := 'adoption_nothing_waiting';
      reason := format('none of the latest inserts has met the condition %s', adoption.waiting);
      arguments := ' with a corrected argument waiting, or without arguments if the condition is right';
    END IF;
  END IF;
  -- As in outbox_plan_adoption: unless forwarded rows are tracked, nothing shows which ones were inserted without the trigger.
  IF code IN ('adoption_table_replaced', 'adoption_trigger_missing') AND adoption.state = 'done'
     AND (adoption.tracking = 'list' OR adoption.tracking = 'marker' AND adoption.backlog = 'table' AND adoption.columns ? 'published_at') IS NOT TRUE THEN
    choice := ', send_unpublished => true';
    arguments := ' to send all rows that the table has, or the same with false to send none of them';
  END IF;
  message := 'Events of ' || source || CASE code WHEN 'adoption_unfinished' THEN ' are not being published' ELSE ' may not be published' END
    || ', because ' || reason || format('. Run `CALL %s(%L%s)`%s (docs/guides/existing-tables.md).', $name$outbox_home.outbox_adopt$name$, source, choice, arguments);
  code := CASE WHEN message IS NOT NULL THEN code END;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_fault(outbox_adoptions) IS
  'Private: the problem of one adoption, as outbox_status shows it.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- After a move to another server, the LSN alone could belong to either WAL.
CREATE FUNCTION outbox_cdc_precedes_retirement(slot text, commit_lsn pg_lsn, committed_at timestamptz) RETURNS boolean
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM outbox_home.outbox_retirements WHERE slot_name = slot AND commit_lsn <= wal_end AND committed_at <= retired_at)
$function$;

COMMENT ON FUNCTION outbox_cdc_precedes_retirement(text, pg_lsn, timestamptz) IS
  'Private: whether a stored offset belongs to a slot that has been retired, whose undelivered events are in the tables.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Default privileges cannot do this, because a table is created by an administrator and only then given to its owner.
CREATE FUNCTION outbox_allow_dump(new_table regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  command text;
BEGIN
  FOR command IN
    SELECT format('GRANT SELECT ON %s TO %s', oid::regclass, reader)
    FROM pg_class, outbox_home.outbox_dump_roles() AS reader
    WHERE relkind IN ('r', 'p', 'S') AND (oid = new_table OR relkind = 'S' AND oid IN (
      SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_class'::regclass AND refobjid = new_table))
  LOOP
    EXECUTE command;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_allow_dump(regclass) IS
  'Private: lets the roles that can dump the installation read a new table and its sequences.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- These three stand for all. outbox_copies has the payloads of every outbox, and only a dump reads that sequence.
CREATE FUNCTION outbox_dump_roles() RETURNS SETOF regrole
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT grantee::regrole FROM pg_class, aclexplode(relacl)
  WHERE oid IN (
      $name$outbox_home.outbox$name$::regclass, $name$outbox_home.outbox_copies$name$::regclass,
      $name$outbox_home.outbox_separator$name$::regclass)
    AND privilege_type = 'SELECT' AND grantee NOT IN (0, relowner)
  GROUP BY grantee HAVING count(DISTINCT oid) = 3
$function$;

COMMENT ON FUNCTION outbox_dump_roles() IS
  'Private: the roles that were granted SELECT on the tables and sequences of the installation, as pg_dump needs.';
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
    ('function', 'outbox_create_function', 'regclass, text, regtype, text, text, text, text, regprocedure, text'),
    ('function', 'outbox_create_overload', 'regclass, text, text, text, text, text, text'),
    ('function', 'outbox_create_partitioned', 'text, text, integer, text, text, integer'),
    ('function', 'outbox_create_partitions', 'regclass, integer, date'),
    ('function', 'outbox_create_polling', 'regclass'),
    ('function', 'outbox_create_replay_trigger', 'regclass'),
    ('function', 'outbox_create_table', 'regclass, text, text'),
    ('function', 'outbox_create_wrapper', 'regclass, text, text, text, text, text'),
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
    ('table', 'outbox_held', 'slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, column_names, column_types, column_texts, bytes, transaction_id, relation, change'),
    ('function', 'outbox_held_basis', 'boolean'),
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
    ('function', 'outbox_template_append', 'regclass, text, regproc'),
    ('function', 'outbox_template_backlog', 'outbox_adoptions'),
    ('function', 'outbox_template_backlog_order', 'outbox_adoptions'),
    ('function', 'outbox_template_call', 'regclass, text'),
    ('function', 'outbox_template_copy', 'regclass, text'),
    ('function', 'outbox_template_copy_setting', 'regclass'),
    ('function', 'outbox_template_emit', 'regclass, text, regproc, regproc'),
    ('function', 'outbox_template_emit_refusal', 'regclass'),
    ('function', 'outbox_template_events', ''),
    ('function', 'outbox_template_fallback', 'regclass'),
    ('function', 'outbox_template_fingerprint', 'outbox_adoptions'),
    ('function', 'outbox_template_forwarder', 'outbox_adoptions'),
    ('function', 'outbox_template_mapping', 'outbox_adoptions, text'),
    ('function', 'outbox_template_marker', 'outbox_adoptions'),
    ('function', 'outbox_template_order', 'outbox_adoptions'),
    ('function', 'outbox_template_refusal', 'regclass, regproc, text'),
    ('function', 'outbox_template_relay', 'regclass, text[], text[], text[]'),
    ('function', 'outbox_template_topics', 'regclass'),
    ('function', 'outbox_template_unsent', 'outbox_adoptions'),
    ('function', 'outbox_template_waiting', 'outbox_adoptions'),
    ('function', 'outbox_template_write', 'regclass, text, regproc'),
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
  SELECT 27 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- It only warns, because a service may depend on such a grant.
CREATE OR REPLACE FUNCTION outbox_report_grants(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  other record;
  displaced regrole;
  backup_roles oid[];
BEGIN
  -- Released versions of admin/1_roles.sql end with this call, and know only the tables of their time. A caller that has
  -- written nothing only wants the report.
  IF pg_current_xact_id_if_assigned() IS NOT NULL THEN
    displaced := outbox_home.outbox_align_owners();
  END IF;
  IF displaced IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('The installation of %s has its own roles, such as %s, and cannot belong to the shared role outbox_owner. Nothing was changed.', outbox, displaced),
      HINT = 'Use outboxctl install or admin/1_roles.sql of the current release.';
  END IF;

  -- A role that backs the database up has to read everything. Any other privilege that it has is still reported.
  backup_roles := ARRAY(
    SELECT reader::oid FROM outbox_home.outbox_dump_roles() AS reader
    WHERE reader = (SELECT datdba FROM pg_database WHERE datname = current_database()) OR NOT EXISTS (
      SELECT FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
      WHERE relkind = 'r' AND nspname !~ '^(pg_|information_schema$)' AND NOT has_table_privilege(reader, pg_class.oid, 'SELECT')
        AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = pg_class.oid AND deptype = 'e')));

  FOR other IN
    SELECT role, string_agg(format('REVOKE ALL ON %s %s FROM %s CASCADE;', kind, names, role), ' ' ORDER BY kind) AS commands
    FROM (
      SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, kind, string_agg(name, ', ' ORDER BY name)
      FROM outbox_home.outbox_grants(outbox) AS held
      WHERE CASE WHEN kind = 'TABLE' AND grantee = ANY (backup_roles) THEN EXISTS (
          SELECT FROM (
            SELECT relacl FROM pg_class WHERE oid = held.name::regclass
            UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = held.name::regclass) AS lists (acl), aclexplode(acl) AS privilege
          WHERE privilege.grantee = held.grantee AND privilege_type <> 'SELECT')
        ELSE true END
      GROUP BY grantee, kind) AS granted (role, kind, names)
    WHERE role NOT IN (
      SELECT outbox_home.outbox_role(purpose)::text
      FROM unnest('{owner, writer, inserter, relay, poller, monitor, housekeeper}'::text[]) AS purpose)
    GROUP BY role ORDER BY role
  LOOP
    RAISE WARNING 'Role % has privileges on the tables or functions of %, from GRANT or ALTER DEFAULT PRIVILEGES. It may be able to write or read events.', other.role, outbox
      USING HINT = 'Unless that is intended, run: ' || other.commands;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_report_grants(regclass) IS
  'Private: completes a change of owner, and warns about each grantee that is neither a role of admin/1_roles.sql nor a backup role.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_create_partitioned(
  schema_name text, table_name text, days_ahead integer DEFAULT 7,
  slot_name text DEFAULT NULL, publication_name text DEFAULT NULL, shards integer DEFAULT NULL
) RETURNS regclass
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  name text;
BEGIN
  IF table_name ~ '[^[:space:]]' IS NOT TRUE
     OR NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = schema_name AND nspname !~ '^pg_') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Partitioned outbox: expected a schema of database %I and a name for the table, found schema %L and table %L.',
                       current_database(), schema_name, table_name),
      HINT = 'Create the schema first, and give the names as they appear in the catalog, without quotes.';
  END IF;
  name := format('%I.%I', schema_name, table_name);

  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  IF to_regclass(name) IS NULL THEN
    EXECUTE format(
      'CREATE TABLE %s (LIKE %s INCLUDING CONSTRAINTS INCLUDING DEFAULTS INCLUDING IDENTITY INCLUDING STORAGE INCLUDING COMPRESSION INCLUDING COMMENTS, PRIMARY KEY (id, created_at)) PARTITION BY RANGE (created_at)',
      name, $name$outbox_home.outbox$name$);
    EXECUTE format('CREATE INDEX ON %s (position) WHERE published_at IS NULL', name);
    EXECUTE format('COMMENT ON TABLE %s IS %L', name,
      'Events to publish on Kafka, partitioned by day. Write through the function with suffix _append, and run outbox_create_partitions every day.');
    PERFORM outbox_home.outbox_allow_dump(name::regclass);
  END IF;
  PERFORM outbox_home.outbox_create_partitions(name::regclass, days_ahead, (now() AT TIME ZONE 'UTC')::date);
  RETURN outbox_home.outbox_create(schema_name, table_name, slot_name, publication_name, shards);
END
$function$;

COMMENT ON FUNCTION outbox_create_partitioned(text, text, integer, text, text, integer) IS
  'Like outbox_create, for an outbox of retained events that is partitioned by day. It also creates the first partitions. The table name has at most 50 bytes.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- A new table that is attached, and not CREATE TABLE ... PARTITION OF: that would lock out all writers.
-- It is empty, so there is nothing to scan and no CHECK is needed to spare the scan.
CREATE OR REPLACE FUNCTION outbox_create_partitions(
  outbox regclass, days_ahead integer DEFAULT 7, first_day date DEFAULT (now() AT TIME ZONE 'UTC')::date
) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET timezone = 'UTC'
SET datestyle = 'ISO'
AS $function$
DECLARE
  default_partition regclass;
  home regnamespace;
  outbox_name name;
  outbox_owner regrole;
  gap tstzrange;
  partition_name text;
  made integer := 0;
BEGIN
  SELECT partition INTO default_partition FROM outbox_home.outbox_partitions(outbox) WHERE starts IS NULL;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('%s has a default partition: each new partition would lock and scan %s.', outbox, default_partition),
      HINT = 'Detach it, create the partitions, then move its rows.';
  END IF;
  IF (days_ahead BETWEEN 0 AND 366 AND isfinite(first_day)) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Partitions of %s: expected 0 to 366 days ahead of a day, found %s days ahead of %s.',
                       outbox, coalesce(days_ahead::text, 'NULL'), coalesce(first_day::text, 'NULL'));
  END IF;
  SELECT relnamespace, relname, relowner INTO STRICT home, outbox_name, outbox_owner FROM pg_class WHERE oid = outbox;
  IF octet_length(outbox_name) > 50 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Partitioned outbox %s: expected a name of at most 50 bytes, found %s bytes.',
                       outbox, octet_length(outbox_name)),
      HINT = 'PostgreSQL truncates names to 63 bytes, and partitions are named <table>_p<yyyymmdd>.';
  END IF;

  -- Two calls at once would make the same partitions. Writers wait neither for this lock nor behind it.
  EXECUTE format('LOCK TABLE ONLY %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);

  -- What counts is the bounds, not the names: somebody may have made partitions of other lengths.
  FOR gap IN
    SELECT unnest(tstzmultirange(tstzrange(day, day + interval '1 day')) - taken)
    FROM generate_series(first_day::timestamptz, first_day::timestamptz + make_interval(days => days_ahead), interval '1 day') AS day,
         (SELECT coalesce(range_agg(tstzrange(starts, ends)), '{}') FROM outbox_home.outbox_partitions(outbox)) AS partitions (taken)
    ORDER BY 1
  LOOP
    SELECT format('%s.%I', home, candidate) INTO STRICT partition_name
    FROM generate_series(0, 99) AS nr,
         concat(outbox_name, to_char(lower(gap), '"_p"YYYYMMDD'), '_' || nullif(nr, 0)) AS candidate
    WHERE to_regclass(format('%s.%I', home, candidate)) IS NULL
    ORDER BY nr
    LIMIT 1;
    -- No INCLUDING IDENTITY: positions come from the parent.
    EXECUTE format('CREATE TABLE %s (LIKE %s INCLUDING CONSTRAINTS INCLUDING DEFAULTS INCLUDING STORAGE INCLUDING COMPRESSION)', partition_name, outbox);
    PERFORM outbox_home.outbox_allow_dump(partition_name::regclass);
    EXECUTE format('ALTER TABLE %s OWNER TO %s', partition_name, outbox_owner);
    EXECUTE format('ALTER TABLE %s ATTACH PARTITION %s FOR VALUES FROM (%L) TO (%L)', outbox, partition_name, lower(gap), upper(gap));
    made := made + 1;
  END LOOP;
  RETURN made;
END
$function$;

COMMENT ON FUNCTION outbox_create_partitions(regclass, integer, date) IS
  'Creates the missing daily (UTC) partitions from first_day to days_ahead days later, and returns their number. It blocks neither readers nor writers, and fills only the gaps between partitions of your own. A name that is taken gets a number. Run it daily: an event is rejected if its day has no partition.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_create_polling(outbox regclass DEFAULT 'outbox') RETURNS regclass
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  home text;
  plain_name text;
  owner regrole;
  name text;
BEGIN
  PERFORM outbox_check_arguments('outbox_create_polling', 1, outbox);
  SELECT c.relnamespace::regnamespace, c.relname::text || '_parked'::text, c.relowner::regrole INTO STRICT home, plain_name, owner
  FROM pg_catalog.pg_class AS c WHERE c.oid OPERATOR(pg_catalog.=) outbox;
  IF pg_catalog.octet_length(plain_name) > 63 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = pg_catalog.format('outbox_create_polling: expected an outbox with a name of at most 56 bytes, found %s.', outbox),
      HINT = 'PostgreSQL truncates names to 63 bytes, and the table of its parked events is named <table>_parked.';
  END IF;

  -- Two calls at once would both find no table.
  PERFORM pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended('org.outboxconnect.outbox_create', 0));
  IF outbox_parked_table(outbox) IS NOT NULL THEN
    RETURN outbox_parked_table(outbox);
  END IF;
  name := pg_catalog.format('%s.%I', home, plain_name);
  IF pg_catalog.to_regclass(name) IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_table',
      MESSAGE = pg_catalog.format('%s exists, and is not a table of parked events that belongs to %s.', name, owner),
      HINT = pg_catalog.format('Outbox %s needs that name: rename the existing object, or change its owner with ALTER TABLE.', outbox);
  END IF;

  EXECUTE pg_catalog.format($sql$
    CREATE TABLE %1$s (
      event_id       uuid        PRIMARY KEY,
      aggregate_type text        NOT NULL,
      aggregate_id   text        NOT NULL,
      reason         text        NOT NULL,
      attempts       integer     NOT NULL DEFAULT 0,
      first_at       timestamptz NOT NULL DEFAULT now(),
      last_at        timestamptz NOT NULL DEFAULT now(),
      state          text        NOT NULL CHECK (state IN ('retrying', 'parked', 'released'))
    );
    COMMENT ON TABLE %1$s IS
      'Events that the polling relay could not publish. The relay maintains the rows; operators call outbox_release or outbox_discard.';
    COMMENT ON COLUMN %1$s.event_id IS 'The ID of the event, whose row in the outbox is unchanged.';
    COMMENT ON COLUMN %1$s.reason IS 'The violated rule or the class of the error. It contains no event data.';
    COMMENT ON COLUMN %1$s.attempts IS 'Attempts to publish it. Each is counted when it starts, so a crash counts too.';
    COMMENT ON COLUMN %1$s.first_at IS 'When the relay first failed to publish it.';
    COMMENT ON COLUMN %1$s.last_at IS 'When the relay last tried.';
    COMMENT ON COLUMN %1$s.state IS
      'retrying, parked (the relay has stopped retrying) or released (an operator has requested a retry).';
    $sql$, name);
  PERFORM outbox_allow_dump(name::regclass);
  EXECUTE pg_catalog.format('ALTER TABLE %s OWNER TO %s', name, owner);
  RETURN name::regclass;
END
$function$;

COMMENT ON FUNCTION outbox_create_polling(regclass) IS
  'Creates and returns the table <table>_parked, which the polling relay needs, unless it exists. Run admin/1_roles.sql afterwards.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Called when the undelivered events of the slots are in the tables, in the transaction that drops the slots.
CREATE OR REPLACE FUNCTION outbox_forget_slots(slots text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry outbox_home.outbox_registry;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry
    WHERE outbox_table IN (
      SELECT outbox_table FROM outbox_home.outbox_shards
      WHERE slot_name = ANY (slots) AND outbox_home.outbox_is_published(outbox_table, publication_name))
  LOOP
    IF entry.retired_after IS NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('The writers of %s rely on slot "%s" again. The slot was not changed.', entry.outbox_table, entry.slot_name),
        HINT = 'Another session ran admin/3_slot.sql or added an outbox. Run this file again.';
    END IF;
    -- The slots have delivered the retained rows that they saw and no longer hold.
    IF entry.relay = 'cdc' THEN
      EXECUTE format(
        'UPDATE %s AS event SET published_at = now()
         WHERE published_at IS NULL AND position > $1 AND position <= $2
           AND NOT EXISTS (SELECT FROM %s WHERE (outbox_table, position, id) = ($3, event.position, event.id))
           AND NOT EXISTS (SELECT FROM %s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $3))',
        entry.outbox_table, $name$outbox_home.outbox_fallback$name$, $name$outbox_home.outbox_held$name$)
      USING outbox_home.outbox_baseline(entry.outbox_table, entry.slot_name::name, entry.publication_name::name, entry.shards),
            entry.retired_after, entry.outbox_table;
    END IF;
    DELETE FROM outbox_home.outbox_marks WHERE outbox_table = entry.outbox_table;
  END LOOP;
  PERFORM outbox_home.outbox_end_copying(slot) FROM unnest(slots) AS slot;
  DELETE FROM outbox_home.outbox_slots WHERE slot_name = ANY (slots);
  INSERT INTO outbox_home.outbox_retirements (slot_name, wal_end, retired_at)
  SELECT slot, pg_current_wal_insert_lsn(), clock_timestamp() FROM unnest(slots) AS slot
  ON CONFLICT (slot_name) DO UPDATE SET wal_end = excluded.wal_end, retired_at = excluded.retired_at;
END
$function$;

COMMENT ON FUNCTION outbox_forget_slots(text[]) IS 'Private: part of the files in recovery/.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Makes an empty copy of a table, unless there is an outbox of that name.
CREATE OR REPLACE FUNCTION outbox_create_table(original regclass, schema_name text, table_name text) RETURNS regclass
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  name text;
  copy regclass;
  unlike text;
  options text;
  owner regrole;
BEGIN
  IF schema_name ~ '^pg_|^information_schema$' OR NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = schema_name) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_schema_name',
      MESSAGE = format('Cannot use schema %L for an outbox in database %I.', schema_name, current_database()),
      HINT = 'Give the name as it appears in the catalog, without quotes, and create the schema first.';
  END IF;
  name := format('%I.%I', schema_name, table_name);
  copy := to_regclass(name);

  IF copy IS NULL THEN
    EXECUTE format('CREATE TABLE %s (LIKE %s INCLUDING ALL)', name, original);
    copy := name::regclass;
    SELECT string_agg(option, ', ') INTO options
    FROM (
      SELECT unnest(reloptions) FROM pg_class WHERE oid = original
      UNION ALL
      SELECT 'toast.' || unnest(toast.reloptions)
      FROM pg_class AS class JOIN pg_class AS toast ON toast.oid = class.reltoastrelid
      WHERE class.oid = original
    ) AS of_original (option);
    IF options IS NOT NULL THEN
      EXECUTE format('ALTER TABLE %s SET (%s)', copy, options);
    END IF;
    EXECUTE format('COMMENT ON TABLE %s IS %L', copy, obj_description(original, 'pg_class'));
    PERFORM outbox_home.outbox_allow_dump(copy);
    RETURN copy;
  END IF;

  -- One of ours, perhaps with more columns or partitioned, or somebody's own table. The functions run with
  -- the rights of its owner, so it must be one of us.
  SELECT relowner::regrole INTO STRICT owner FROM pg_class WHERE oid = copy;
  IF owner NOT IN (SELECT relowner FROM pg_class WHERE oid = original
                   UNION ALL SELECT oid FROM pg_roles WHERE rolname = current_user) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'insufficient_privilege',
      MESSAGE = format('%s exists and belongs to %s; expected %I or the owner of %s.', copy, owner, current_user, original),
      HINT = 'Choose another name, or change its owner with ALTER TABLE.';
  END IF;
  SELECT string_agg(format('column %I %s', attname, format_type(atttypid, atttypmod)), ', ' ORDER BY attnum) INTO unlike
  FROM pg_attribute AS expected
  WHERE attrelid = original AND attnum BETWEEN 1 AND 9 AND NOT EXISTS ( -- later ones are the service's
    SELECT FROM pg_attribute AS found
    WHERE found.attrelid = copy AND NOT found.attisdropped
      AND found.attname = expected.attname AND found.atttypid = expected.atttypid);
  SELECT concat_ws(', ', unlike, string_agg(format('constraint %I', conname), ', ' ORDER BY conname)) INTO unlike
  FROM pg_constraint AS expected
  WHERE conrelid = original AND contype = 'c' AND starts_with(conname, 'outbox_') AND NOT EXISTS (
    SELECT FROM pg_constraint AS found
    WHERE found.conrelid = copy AND found.contype = 'c' AND found.conname = expected.conname);
  IF unlike <> '' OR NOT EXISTS (SELECT FROM pg_class WHERE oid = copy AND relkind IN ('r', 'p') AND relpersistence = 'p') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s exists and is not an outbox%s.', copy,
                       coalesce(': it lacks ' || nullif(unlike, ''), ', but must be an ordinary logged table')),
      HINT = 'Choose another name: outbox_create creates the table itself.';
  END IF;
  RETURN copy;
END
$function$;

COMMENT ON FUNCTION outbox_create_table(regclass, text, text) IS 'Part of outbox_create.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- PostgreSQL accepts two routines that differ only in optional arguments, but then rejects calls as ambiguous.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_allow_dump, outbox_cdc_precedes_retirement, outbox_dump_roles, outbox_retirements}';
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
-- The owner and the first privileges of new objects. admin/1_roles.sql decides what each role may do.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_allow_dump, outbox_cdc_precedes_retirement, outbox_dump_roles, outbox_retirements}';
  routines_by_role CONSTANT jsonb := '{"relay": ["outbox_cdc_precedes_retirement"]}';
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

-- V25 created this table without the privilege, so a backup that worked before it would fail.
SELECT outbox_allow_dump('outbox_bookmarks'::pg_catalog.regclass);

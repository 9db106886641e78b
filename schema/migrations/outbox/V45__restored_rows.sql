-- Adds the functions with which V46 and the connector give a row to each stored event that lacks one.
--
-- Run it in one transaction, in the schema of V1. It does not pause writers.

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
  IF outbox_home.outbox_installed_version() <> 44 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 44 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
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
-- The result also includes the trigger functions outbox_forward_*, which outbox_adopt generates for adopted tables. An
-- upgraded installation has outbox_mark_published until outboxctl install drops it, and the result includes it until then.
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
    ('function', 'outbox_advance_held_until', 'text, regclass, bigint'),
    ('function', 'outbox_advance_waiting_bookmark', 'regclass'),
    ('function', 'outbox_age', 'timestamp with time zone'),
    ('function', 'outbox_allow_binary', 'regclass'),
    ('function', 'outbox_allow_dump', 'regclass'),
    ('function', 'outbox_allow_topics', 'text[], regclass'),
    ('function', 'outbox_allow_untyped', 'regclass'),
    ('function', 'outbox_alter_each', 'regprocedure'),
    ('function', 'outbox_await_writers', 'regclass[]'),
    ('table', 'outbox_baselines', 'slot_name, outbox_table, baseline, system_identifier, publication_entry, confirmed_lsn, taken_at, taken_by, order_basis, doubted_until, held_basis, held_until, trusted_until'),
    ('function', 'outbox_beat', 'text, timestamp with time zone'),
    ('function', 'outbox_bookmark', 'text, text, text, boolean'),
    ('table', 'outbox_bookmarks', 'subject, scope, basis, start, noted_at, server_started'),
    ('function', 'outbox_cdc_baselines', 'text, text, boolean'),
    ('function', 'outbox_cdc_bypass', 'text, boolean'),
    ('function', 'outbox_cdc_check', 'text, text'),
    ('function', 'outbox_cdc_confirm', 'text, pg_lsn'),
    ('function', 'outbox_cdc_discards_of', 'text, uuid[]'),
    ('function', 'outbox_cdc_excluded', 'text, regclass, bigint, bigint, integer'),
    ('function', 'outbox_cdc_failed_events', 'text'),
    ('function', 'outbox_cdc_has_backlog', 'text'),
    ('function', 'outbox_cdc_held_aggregates', 'text, bigint, integer'),
    ('function', 'outbox_cdc_held_among', 'text, bigint[]'),
    ('function', 'outbox_cdc_held_begin', 'text, uuid'),
    ('function', 'outbox_cdc_held_changes', 'text, bigint'),
    ('function', 'outbox_cdc_held_outcomes', 'text, bigint[], text[], text[], text[]'),
    ('function', 'outbox_cdc_held_page', 'text, bigint, integer, bigint'),
    ('function', 'outbox_cdc_held_until', 'text, regclass'),
    ('function', 'outbox_cdc_hold', 'text, uuid, jsonb'),
    ('function', 'outbox_cdc_keep_quarantined', 'text, uuid, jsonb, boolean'),
    ('function', 'outbox_cdc_may_advance', 'text'),
    ('function', 'outbox_cdc_may_bypass', 'text'),
    ('function', 'outbox_cdc_obstacle', 'text, text'),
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
    ('function', 'outbox_cdc_states', 'text, regclass, bigint[], uuid[]'),
    ('function', 'outbox_cdc_tidy', 'text, integer'),
    ('function', 'outbox_cdc_undecodable', 'text'),
    ('function', 'outbox_cdc_waiting', 'text, regclass, bigint, bigint, bigint[], integer'),
    ('function', 'outbox_cdc_wal_end', ''),
    ('function', 'outbox_cdc_writers', 'text, regclass'),
    ('function', 'outbox_check_adoptions', ''),
    ('function', 'outbox_check_arguments', 'text, integer, regclass'),
    ('function', 'outbox_check_doubt', 'text, regclass'),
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
    ('function', 'outbox_create_removal_triggers', 'regclass'),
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
    ('function', 'outbox_generate_order', 'outbox_registry'),
    ('function', 'outbox_generate_writers', 'outbox_registry'),
    ('function', 'outbox_give_up_slots', 'regclass'),
    ('function', 'outbox_grants', 'regclass'),
    ('table', 'outbox_heartbeat', 'slot_name, beat_at, lsn, system_identifier, acknowledged'),
    ('table', 'outbox_held', 'slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, column_names, column_types, column_texts, bytes, stored_lsn, row_position, is_first'),
    ('function', 'outbox_held_basis', ''),
    ('function', 'outbox_held_condition', 'regclass'),
    ('table', 'outbox_held_discards', 'slot_name, lsn, event_id, table_of'),
    ('function', 'outbox_held_problem', 'regclass'),
    ('table', 'outbox_held_slots', 'slot_name, relay_session, is_served, last_place, operator_changes, sorted_places'),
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
    ('function', 'outbox_lists_removed', 'text, regclass'),
    ('function', 'outbox_map_adoption', 'regclass, regclass, jsonb, jsonb, text[], text, text'),
    ('function', 'outbox_map_columns', 'regclass, jsonb, jsonb'),
    ('function', 'outbox_map_headers', 'regclass, text[]'),
    ('function', 'outbox_marker_obstacle', 'outbox_adoptions'),
    ('function', 'outbox_merge_constraints', ''),
    ('function', 'outbox_merge_headers', 'text, jsonb'),
    ('function', 'outbox_need_owned', 'regclass'),
    ('function', 'outbox_need_parked_table', 'text, regclass'),
    ('function', 'outbox_note_gap', 'text, text'),
    ('function', 'outbox_note_payloads', 'regclass, text, boolean'),
    ('function', 'outbox_note_published_files', 'text'),
    ('function', 'outbox_note_removed', ''),
    ('function', 'outbox_note_spill_check', 'text'),
    ('function', 'outbox_note_topics', 'regclass, text, text[]'),
    ('function', 'outbox_note_unmarked', ''),
    ('function', 'outbox_notify', 'boolean, regclass'),
    ('function', 'outbox_notify_relay', ''),
    ('function', 'outbox_oldest_held', 'regclass, text'),
    ('function', 'outbox_open_writers', 'regclass'),
    ('function', 'outbox_order_basis', 'regclass'),
    ('function', 'outbox_order_problem', 'regclass'),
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
    ('function', 'outbox_prune_unmoved', 'regclass'),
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
    ('function', 'outbox_reinsert', 'regclass, uuid, bigint, bigint'),
    ('function', 'outbox_relax_constraints', 'regclass'),
    ('function', 'outbox_relay_obstacle', 'regclass, name, name, integer'),
    ('function', 'outbox_relay_problem', 'regclass'),
    ('function', 'outbox_relay_report', 'regclass, text, integer, text, integer'),
    ('table', 'outbox_relay_topics', 'outbox_table, relay_name, topics, declared_at'),
    ('function', 'outbox_release', 'uuid[], regclass'),
    ('table', 'outbox_removed', 'outbox_table, position, id, lsn, last_position'),
    ('function', 'outbox_renew_baseline', 'text, text, regclass, text, boolean'),
    ('function', 'outbox_replay_as_copies', 'regclass, uuid[], timestamp with time zone[], jsonb'),
    ('function', 'outbox_replay_cancel', 'regclass'),
    ('function', 'outbox_replay_check_payloads', 'regclass, uuid[]'),
    ('function', 'outbox_replay_events', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass'),
    ('function', 'outbox_replay_fits', 'text, text, jsonb'),
    ('table', 'outbox_replay_queue', 'outbox_table, position, id, created_at'),
    ('function', 'outbox_replay_start', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass, text, text, text'),
    ('function', 'outbox_replay_step', 'integer, regclass'),
    ('function', 'outbox_replay_unmarked', ''),
    ('table', 'outbox_replays', 'id, outbox_table, label, for_consumer, events, sent, state, started_by, started_at, ended_at, rate, follow_ups'),
    ('function', 'outbox_report_adoption', 'outbox_adoptions'),
    ('function', 'outbox_report_grants', 'regclass'),
    ('function', 'outbox_resolve_held', 'regclass, uuid[], boolean'),
    ('function', 'outbox_restore_events', 'regclass, jsonb[]'),
    ('function', 'outbox_resume_repaired', 'regclass'),
    ('function', 'outbox_retry_unsettled', 'regclass, integer'),
    ('function', 'outbox_role', 'text'),
    ('function', 'outbox_rules', 'regclass'),
    ('function', 'outbox_save_adoption', 'outbox_adoptions'),
    ('function', 'outbox_sequence_fault', 'regclass'),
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
    ('table', 'outbox_slots', 'slot_name, undecodable_at, relay_publication, relay_cluster, is_dropped, dropped_lsn, dropped_at, spill_checked_at, knows_moves, obstacle, published_files, file_lost_at'),
    ('function', 'outbox_spill_obstacle', 'text'),
    ('function', 'outbox_start_baselines', 'regclass'),
    ('view', 'outbox_status', 'outbox_table, relay, slot_name, publication_name, shards, max_event_age, problem, possible_gap, possible_gap_at, slots, relay_delay, heartbeat_age, parked_events, parked_event_id, parked_reason, publish_errors, last_publish_error, last_publish_error_at, quarantined_events, problem_code, parked_events_estimated, pending_rows, table_bytes'),
    ('function', 'outbox_stored_held_until', 'text, regclass'),
    ('function', 'outbox_table_bytes', 'regclass'),
    ('function', 'outbox_table_condition', 'text, regclass'),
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
    ('function', 'outbox_template_order_trigger', 'outbox_registry'),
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
    ('table', 'outbox_unmoved', 'outbox_table, failed_at, position, error_code'),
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
  UNION ALL
  SELECT 'function', proname, oidvectortypes(proargtypes), NULL, pg_proc.oid::regprocedure FROM pg_proc JOIN home ON pronamespace = schema
  WHERE proname = 'outbox_mark_published' AND proargnames = '{batch, outbox, slot, publication, shards}'
    AND prosrc ~ '^[[:space:]]*SELECT 0[[:space:]]*$'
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
  SELECT 45 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Gives a row to each of an aggregate's events that an earlier release has stored without one. "events" has the texts of each
-- event's columns, in the order of delivery, and "position" is the position that the event has or once had.
--
-- The trigger outbox_order could not see an event without a row, and did not exist before V40, so the positions can have the
-- wrong order. The function therefore deals them out again. An event whose ID belongs to another row gets a
-- new row ID, and keeps its own in the header __outbox.id.
CREATE FUNCTION outbox_restore_events(outbox regclass, events jsonb[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  event jsonb;
  row_id uuid;
  row_position bigint;
  is_id_taken boolean;
  stored_position bigint;
  is_pending boolean;
  names text;
  casts text;
  ids uuid[] := '{}';
  positions bigint[] := '{}';
BEGIN
  FOREACH event IN ARRAY events LOOP
    row_id := event ->> 'id';
    row_position := event ->> 'position';
    EXECUTE format(
      'SELECT count(*) > 0, min(position) FILTER (WHERE is_same), bool_or(is_same AND published_at IS NULL)
       FROM %s, LATERAL (SELECT ($2 IN (position, first_position)) IS TRUE) AS test (is_same) WHERE id = $1', outbox)
    INTO is_id_taken, stored_position, is_pending USING row_id, row_position;
    IF stored_position IS NOT NULL THEN
      CONTINUE WHEN NOT is_pending;
      row_position := stored_position;
    ELSE
      IF is_id_taken THEN
        event := event || jsonb_build_object(
          'id', gen_random_uuid(), 'headers', (jsonb_build_object('__outbox.id', row_id) || coalesce(event ->> 'headers', '{}')::jsonb)::text);
        UPDATE outbox_home.outbox_held AS held SET event_id = (event ->> 'id')::uuid
        WHERE held.event_id = row_id AND held.outbox_table = outbox AND held.row_position = (event ->> 'position')::bigint;
        row_id := event ->> 'id';
      END IF;
      event := (event - 'published_at') || '{"transient": "true"}';
      SELECT string_agg(quote_ident(attname), ', '), string_agg(format('($1 ->> %L)::%s', attname, format_type(atttypid, atttypmod)), ', ')
      INTO names, casts FROM pg_attribute WHERE attrelid = outbox AND attnum > 0 AND attgenerated = '' AND event ? attname;
      EXECUTE format('INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE SELECT %s', outbox, names, casts) USING event;
    END IF;
    CONTINUE WHEN row_position = ANY (positions) AND row_id = ANY (ids);
    ids := ids || row_id;
    positions := positions || row_position;
  END LOOP;
  PERFORM outbox_home.outbox_reinsert(outbox, id, position, new_position)
  FROM unnest(ids, positions, ARRAY(SELECT unnest(positions) ORDER BY 1)) AS dealt (id, position, new_position)
  WHERE position <> new_position;
EXCEPTION WHEN not_null_violation THEN
  GET STACKED DIAGNOSTICS names = COLUMN_NAME;
  RAISE not_null_violation USING
    MESSAGE = format('A stored event of %s cannot get a row, because it has no value for column %I. No event is lost.', outbox, names),
    HINT = 'Give that column a default. Then repeat the upgrade, or restart the connector''s task.';
END
$function$;

COMMENT ON FUNCTION outbox_restore_events(regclass, jsonb[]) IS 'Private: gives rows to the events that an earlier release has stored without one.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Makes a row pending at a given position. It deletes the row and inserts it again, because an update can only draw the
-- next position.
CREATE FUNCTION outbox_reinsert(outbox regclass, row_id uuid, old_position bigint, new_position bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  others CONSTANT text := (
    SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
    WHERE attrelid = outbox AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attname NOT IN ('position', 'first_position', 'published_at'));
BEGIN
  PERFORM set_config('outbox.marking', 'on', true);
  EXECUTE format(
    'WITH gone AS (DELETE FROM %1$s WHERE id = $1 AND position = $2 RETURNING *)
     INSERT INTO %1$s (position, first_position, %2$s) OVERRIDING SYSTEM VALUE SELECT $3, nullif(coalesce(first_position, position), $3), %2$s FROM gone',
    outbox, others)
  USING row_id, old_position, new_position;
  PERFORM set_config('outbox.marking', '', true);
  UPDATE outbox_home.outbox_held SET row_position = new_position WHERE event_id = row_id AND outbox_table = outbox AND row_position = old_position;
  UPDATE outbox_home.outbox_unsettled SET position = new_position WHERE (outbox_table, position, id) = (outbox, old_position, row_id);
END
$function$;

COMMENT ON FUNCTION outbox_reinsert(regclass, uuid, bigint, bigint) IS 'Private: part of outbox_restore_events.';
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
  new_names CONSTANT name[] := '{outbox_reinsert, outbox_restore_events}';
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
  new_names CONSTANT name[] := '{outbox_reinsert, outbox_restore_events}';
  routines_by_role CONSTANT jsonb := '{}';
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

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.

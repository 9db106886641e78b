-- Lets a replay for one consumer say whether that consumer's follow-up events are published again.
--
-- Run it in one transaction, in the schema of V1. It does not block writers.
ALTER TABLE outbox_replays ADD COLUMN follow_ups text CHECK (follow_ups IN ('publish', 'drop'));
DROP FUNCTION outbox_replay_start(uuid[], text, text, text, timestamptz, timestamptz, regclass, text, text);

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
  IF outbox_home.outbox_installed_version() <> 42 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 42 of the outbox.',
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
  SELECT 43 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Starts a replay, and returns the replay's ID. A replay takes events that are still in the outbox table, and publishes
-- them again. Operators call this function, directly or with "outboxctl replay". The function only adds the selected events
-- to outbox_replay_queue. The caller must then call outbox_replay_step repeatedly to send them.
--
-- The arguments from "ids" to "until" select the events, as in outbox_replay_events. "label" is only stored in
-- outbox_replays. A consumer's inbox normally skips a replayed event as a duplicate. If "for_consumer" names a consumer,
-- that consumer applies the events once more, and all other consumers skip them. "follow_ups" then says whether the events
-- that it writes meanwhile are published or dropped. Such a replay must not include a discarded event, because the other
-- consumers have never received it.
--
-- outbox_cleanup does not delete rows that are in the queue, but it cannot see the new entries before this transaction
-- commits. The function therefore takes an advisory lock that makes outbox_cleanup wait until then.
CREATE FUNCTION outbox_replay_start(
  ids uuid[] DEFAULT NULL, aggregate_type text DEFAULT NULL, aggregate_id text DEFAULT NULL, event_type text DEFAULT NULL,
  since timestamptz DEFAULT NULL, until timestamptz DEFAULT NULL, outbox regclass DEFAULT 'outbox',
  for_consumer text DEFAULT NULL, label text DEFAULT NULL, follow_ups text DEFAULT NULL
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
  IF (for_consumer IS NULL) <> (follow_ups IS NULL) OR follow_ups NOT IN ('publish', 'drop') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'Expected for_consumer together with follow_ups, which is publish or drop.',
      HINT = 'If the consumer has already published the events that it writes while it applies these, use drop.';
  END IF;
  -- outbox_cleanup cannot see the queue before this transaction commits.
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_replay', outbox::oid::bigint));
  INSERT INTO outbox_home.outbox_replays (id, outbox_table, label, for_consumer, follow_ups)
  VALUES (replay, outbox, label, for_consumer, follow_ups) ON CONFLICT DO NOTHING;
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
  IF for_consumer IS NOT NULL AND EXISTS (
    SELECT FROM outbox_home.outbox_replay_queue JOIN outbox_home.outbox_discarded USING (outbox_table, id) WHERE outbox_table = outbox)
  THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = 'Cannot replay a discarded event for one consumer, because no other consumer has received it.',
      HINT = 'Replay it without for_consumer.';
  END IF;
  UPDATE outbox_home.outbox_replays SET events = queued WHERE id = replay;
  RETURN replay;
END
$function$;

COMMENT ON FUNCTION outbox_replay_start(uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass, text, text, text) IS
  'Queues the matching retained events for outbox_replay_step, and returns the ID of the replay. Only the inbox of for_consumer applies them again, and follow_ups must then be `publish` or `drop`. It cannot check whether a topic is compacted. An outbox has at most one unfinished replay. Cleanup keeps queued rows and their partitions.';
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
--    If the replay is for one consumer, each event also gets the headers outboxReplayFor and outboxReplayFollowUps.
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

  added := jsonb_strip_nulls(jsonb_build_object(
    'outboxReplayId', replay.id, 'outboxReplayFor', replay.for_consumer, 'outboxReplayFollowUps', replay.follow_ups));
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
    AND attname NOT IN ('id', 'headers', 'created_at', 'published_at', 'transient', 'first_position');
  -- Consecutive UUIDv7 values, which are cheaper than random ones to generate and to index.
  EXECUTE format(
    $sql$INSERT INTO %1$s (%2$s, transient, id, headers)
     SELECT %2$s, $5, ($4 || lpad(to_hex(outbox_number), 8, '0'))::uuid,
            jsonb_build_object('__outbox.id', id) || (headers - 'outboxReplayFor' - 'outboxReplayFollowUps') || $3 || jsonb_build_object(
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
-- Fails if one of our new routines would make calls of a user's routine with the same name ambiguous. PostgreSQL lets you
-- create two routines that differ only in optional arguments, but then rejects a call that matches both.
--
-- scripts/migration copies this block into the installation scripts and into each migration that adds objects. It fills in
-- new_names with the names of those objects, and replaces the placeholder "part" with "outbox" or "inbox".
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_replay_start}';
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
  new_names CONSTANT name[] := '{outbox_replay_start}';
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

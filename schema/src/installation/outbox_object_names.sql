-- Returns the names of the tables, views and routines that the migrations have created. The function has to stay, because
-- the tools of earlier releases read these names from the array literal in its body. The class PostgresAdmin also reads
-- that literal.
--
-- To identify the objects of Outbox Connect, use outbox_installed_objects instead. A name alone is not enough, because a
-- user's object can have the same name as an object of Outbox Connect. outbox_installed_objects therefore also compares
-- argument types and columns.
--
-- Do not add the names of new objects to this file. They are added when a migration runs: the script privileges.sql and the
-- function outbox_secure_objects replace the installed function with a version that has a longer list.
CREATE FUNCTION outbox_object_names() RETURNS name[]
LANGUAGE sql STABLE
AS $function$
  SELECT '{
    outbox_accepts_binary, outbox_adopt, outbox_adopt_must_be_called_outside_a_transaction_block,
    outbox_adoption_attempt, outbox_adoption_bypass, outbox_adoption_columns, outbox_adoption_condition,
    outbox_adoption_fault, outbox_adoption_findings, outbox_adoption_flags, outbox_adoption_forward,
    outbox_adoption_hand_back, outbox_adoption_has_marker, outbox_adoption_has_triggers, outbox_adoption_held,
    outbox_adoption_id_problem, outbox_adoption_is_schedule, outbox_adoption_mentions, outbox_adoption_named,
    outbox_adoption_of, outbox_adoption_order, outbox_adoption_order_columns, outbox_adoption_other_columns,
    outbox_adoption_problem, outbox_adoption_queue, outbox_adoption_rows, outbox_adoption_state_columns,
    outbox_adoption_step, outbox_adoption_tables, outbox_adoption_trial, outbox_adoption_trial_rows,
    outbox_adoption_unique_keys, outbox_adoption_unmarked, outbox_adoption_waiting_index, outbox_adoption_warn_order,
    outbox_adoptions, outbox_age, outbox_align_owners, outbox_allow_binary, outbox_allow_topics, outbox_allow_untyped,
    outbox_alter_each, outbox_await_slot, outbox_await_transactions, outbox_await_writers, outbox_baseline, outbox_beat,
    outbox_begin_repair, outbox_begin_retirement, outbox_cdc_check, outbox_cdc_confirm, outbox_cdc_confirm_reads,
    outbox_cdc_copy, outbox_cdc_delivered, outbox_cdc_discarded, outbox_cdc_fallback, outbox_cdc_held_aggregates, outbox_cdc_held_among,
    outbox_cdc_held_begin, outbox_cdc_held_changes, outbox_cdc_held_outcomes, outbox_cdc_held_page, outbox_cdc_hold,
    outbox_cdc_keep_quarantined, outbox_cdc_messages_until, outbox_cdc_probe, outbox_cdc_probe_lost,
    outbox_cdc_register, outbox_cdc_secured, outbox_cdc_settle_copies, outbox_cdc_spill, outbox_cdc_spill_confirm,
    outbox_cdc_spill_reader, outbox_cdc_spill_state, outbox_cdc_spilled_delete, outbox_cdc_spilled_page,
    outbox_cdc_spilled_place, outbox_cdc_standby_behind, outbox_cdc_undecodable, outbox_cdc_watch,
    outbox_change_obstacle, outbox_change_shards, outbox_check_adoptions, outbox_check_arguments, outbox_check_event,
    outbox_check_names, outbox_cleanup, outbox_cleanup_adopted, outbox_clear_gap, outbox_clear_quarantine,
    outbox_cluster, outbox_column_type, outbox_confirmed, outbox_copies, outbox_copies_since, outbox_copy_times,
    outbox_copying, outbox_copying_starts, outbox_correct, outbox_correct_pending, outbox_count_unsent, outbox_create,
    outbox_create_aliases, outbox_create_function, outbox_create_overload, outbox_create_partitioned,
    outbox_create_partitions, outbox_create_polling, outbox_create_replay_trigger, outbox_create_table,
    outbox_create_wrapper, outbox_describe_adoption, outbox_discard, outbox_discard_pending, outbox_discard_stale_marks,
    outbox_discarded, outbox_drain_queue, outbox_drop_partition, outbox_drop_partitions, outbox_end_adoption,
    outbox_end_copying, outbox_end_repair, outbox_end_retirement, outbox_entry, outbox_event_id,
    outbox_event_of_message, outbox_event_of_row, outbox_expired_partitions, outbox_explicit_topics, outbox_fallback,
    outbox_filter_obstacle, outbox_find_problem, outbox_flag_fallback, outbox_forget_slots, outbox_function_name,
    outbox_gap_starts, outbox_generate_functions, outbox_generate_writers, outbox_grants, outbox_has_copies,
    outbox_heartbeat, outbox_held, outbox_held_problem, outbox_held_slots, outbox_highest_position, outbox_is_forwarded,
    outbox_is_outbox, outbox_is_owned, outbox_is_plain_name, outbox_is_published, outbox_is_replaying,
    outbox_is_replaying_day, outbox_last_position, outbox_list_adopted, outbox_map_adoption, outbox_map_columns,
    outbox_map_headers, outbox_mark_published, outbox_mark_rows, outbox_marker_obstacle, outbox_marks,
    outbox_marks_await_read, outbox_merge_constraints, outbox_merge_headers, outbox_missed_rows, outbox_need_owned,
    outbox_need_parked_table, outbox_needs_copies, outbox_note_gap, outbox_note_partition_ends, outbox_note_payloads,
    outbox_note_slot_skip, outbox_note_topics, outbox_note_undecodable, outbox_note_unmarked, outbox_notify,
    outbox_notify_relay, outbox_object_names, outbox_parked_table, outbox_partition_ends, outbox_partition_kept_because,
    outbox_partition_open_because, outbox_partition_undelivered, outbox_partitions, outbox_pause_writers,
    outbox_pending_events, outbox_plan_adoption, outbox_plan_backlog, outbox_polled_until, outbox_polling_register,
    outbox_properties, outbox_prove_slot, outbox_prune_flags, outbox_publication_entry, outbox_quarantine_resolved,
    outbox_quarantined, outbox_queue_backlog, outbox_queue_held, outbox_queue_rows, outbox_read_integer,
    outbox_read_slot, outbox_read_status, outbox_read_string, outbox_read_until, outbox_reads, outbox_record_gap,
    outbox_recovery_deadline, outbox_recovery_slots, outbox_refuse, outbox_refuse_adoption, outbox_refuse_null,
    outbox_refuse_trigger, outbox_regenerate, outbox_registry, outbox_relax_constraints, outbox_relay_obstacle,
    outbox_relay_problem, outbox_relay_report, outbox_relay_topics, outbox_release, outbox_replay_as_copies,
    outbox_replay_cancel, outbox_replay_check, outbox_replay_check_payloads, outbox_replay_events, outbox_replay_fits,
    outbox_replay_obstacle, outbox_replay_queue, outbox_replay_start, outbox_replay_step, outbox_replay_through_slot,
    outbox_replay_unmarked, outbox_replays, outbox_report_adoption, outbox_report_grants, outbox_require_sequence_ahead,
    outbox_resend, outbox_resend_rows, outbox_resolve_held, outbox_restore_batch, outbox_restore_copies,
    outbox_restore_event, outbox_restore_events, outbox_restore_shard, outbox_resume_repaired, outbox_role,
    outbox_rules, outbox_save_adoption, outbox_secure_objects, outbox_secured_until, outbox_set_copy_after,
    outbox_set_relay, outbox_shard_filter, outbox_shard_name, outbox_shard_obstacle, outbox_shards,
    outbox_slot_behind_because, outbox_slot_check, outbox_slot_gone, outbox_slot_made, outbox_slot_skip, outbox_slots,
    outbox_spill_obstacle, outbox_spills, outbox_start_marks, outbox_status, outbox_take_slot, outbox_takeover_problem,
    outbox_template_append, outbox_template_backlog, outbox_template_backlog_order, outbox_template_call,
    outbox_template_copy, outbox_template_copy_setting, outbox_template_emit, outbox_template_emit_refusal,
    outbox_template_events, outbox_template_fallback, outbox_template_fingerprint, outbox_template_forwarder,
    outbox_template_mapping, outbox_template_marker, outbox_template_order, outbox_template_refusal,
    outbox_template_relay, outbox_template_topics, outbox_template_unsent, outbox_template_waiting,
    outbox_template_write, outbox_topic_condition, outbox_track_copies, outbox_try_adoption, outbox_unadopted_tables,
    outbox_unmarked, outbox_uuidv7, outbox_wal_end}'::pg_catalog.name[]
$function$;

COMMENT ON FUNCTION outbox_object_names() IS 'Private: the tables, views and routines that the migrations created for all outboxes.';

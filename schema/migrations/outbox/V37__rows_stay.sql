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
  obstacle text;
  tables text;
  entry record;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  IF outbox_home.outbox_installed_version() <> 36 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 36 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;

  SELECT * INTO obstacle FROM (
    SELECT CASE WHEN shard.relay = 'unknown' AND EXISTS (SELECT FROM pg_stat_activity WHERE pid = active_pid AND application_name ~ '^Debezium')
      THEN format('Debezium''s PostgresConnector reads %s, and would never delete its rows', outbox_table)
      ELSE format('slot "%s" may hold events of %s that have no row', shard.slot_name, outbox_table) END
    FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_registry AS registered USING (outbox_table)
    JOIN pg_replication_slots AS s ON s.slot_name = shard.slot_name AND database = current_database()
    WHERE shard.relay IN ('cdc', 'switching') OR outbox_home.outbox_is_published(outbox_table, shard.publication_name)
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
    FROM pg_attribute, aclexplode(attacl) WHERE attrelid = $name$outbox_home.outbox_spills$name$::regclass AND attname = 'checked_at' AND grantee <> 0);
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

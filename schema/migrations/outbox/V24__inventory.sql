-- The schema states its version and lists its objects, and no routine recognizes an object by its name alone.
--
-- It does not block writers. Run it in one transaction, in the schema of V1.

DO $block$
BEGIN
  IF pg_catalog.to_regprocedure(pg_catalog.concat(pg_catalog.quote_ident(pg_catalog.current_schema()), '.outbox_merge_constraints()')) IS NULL THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 23 of the outbox.',
      HINT = 'Put its schema first on the search_path, and apply the migrations in order.';
  END IF;
END
$block$;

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
CREATE OR REPLACE FUNCTION outbox_check_adoptions() RETURNS TABLE(source_table regclass, rule text, problem text, hint text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  adoption outbox_home.outbox_adoptions;
  again text;
  reads_rows boolean;
  unsent bigint;
BEGIN
  FOR adoption IN SELECT * FROM outbox_home.outbox_adoptions AS a WHERE (outbox_home.outbox_adoption_fault(a)).code IS NULL ORDER BY source_schema, source_name LOOP
    source_table := adoption.source_table;
    again := format('Run CALL %s(%L)', $name$outbox_home.outbox_adopt$name$, source_table);
    IF NOT EXISTS (SELECT FROM pg_class WHERE oid = source_table) THEN
      RETURN QUERY
      SELECT oid::regclass, 'replaced', 'it has the columns of an adopted table that was dropped, and is not adopted',
             format('Adopt it if services write events to it. Then run SELECT %s(%L).', $name$outbox_home.outbox_end_adoption$name$, source_table)
      FROM pg_class WHERE relkind IN ('r', 'p') AND NOT relispartition
        AND oid NOT IN (SELECT relation FROM outbox_home.outbox_installed_objects() WHERE relation IS NOT NULL)
        AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = pg_class.oid) @> outbox_home.outbox_adoption_columns(adoption)
        AND NOT outbox_home.outbox_is_outbox(oid::regclass) AND (outbox_home.outbox_adoption_of(oid::regclass)).id IS NULL;
      CONTINUE;
    END IF;
    reads_rows := has_table_privilege(source_table, 'SELECT') AND NOT row_security_active(source_table)
      AND has_schema_privilege((SELECT relnamespace FROM pg_class WHERE oid = source_table), 'USAGE');
    IF NOT reads_rows THEN
      RETURN QUERY SELECT source_table, 'unchecked', 'this role cannot read all of its rows', 'Connect as a member of its owner.';
      CONTINUE WHEN NOT has_schema_privilege((SELECT relnamespace FROM pg_class WHERE oid = source_table), 'USAGE');
    END IF;
    RETURN QUERY
    SELECT source_table, 'renamed', 'it was renamed, so a replacement would not be noticed', again || '.'
    WHERE outbox_home.outbox_adoption_named(adoption) IS DISTINCT FROM source_table
    UNION ALL
    SELECT source_table, 'old-trigger', 'its trigger misses inserts under session_replication_role = replica, and fails when a mapped column changes', again || '.'
    WHERE adoption.trigger_version = 1
    UNION ALL
    SELECT source_table, 'marker', 'marking a row can fail, because ' || reason, again || ', which stops marking.'
    FROM outbox_home.outbox_marker_obstacle(adoption) AS reason WHERE adoption.tracking = 'marker' AND reason IS NOT NULL;
    IF adoption.tracking = 'marker' AND NOT outbox_home.outbox_adoption_has_marker(adoption) THEN
      adoption.columns := adoption.columns || '{"published_at": null}';
      adoption.tracking := 'none';
    END IF;
    RETURN QUERY
    SELECT source_table, found.rule, found.problem, format('%s again. %s', again, found.hint)
    FROM outbox_home.outbox_adoption_findings(adoption, reads_rows) AS found WHERE found.rule <> 'order'; -- the backlog has been sent
    unsent := CASE WHEN reads_rows AND adoption.tracking <> 'none' THEN (outbox_home.outbox_count_unsent(adoption)).unsent END;
    RETURN QUERY
    SELECT source_table, 'unsent', format('%s of its rows are waiting, but were not forwarded', unsent),
           again || ' with send_unpublished => true to send them, or send_unpublished => false to skip them, as after a migration of their IDs.'
    WHERE unsent > 0;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_check_adoptions() IS
  'Examines each adopted table by the rules of outbox_adopt, and looks for rows that were not forwarded. It changes nothing, and omits what outbox_status reports. It scans the tables that the caller may read.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_is_forwarded(source_table regclass) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT bool_and(tgenabled IN ('O', 'A')) IS TRUE AND bool_or(tgname = 'outbox_forward')
  FROM pg_trigger
  WHERE (tgrelid = source_table OR tgrelid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = source_table))
    AND tgname IN ('outbox_forward', 'outbox_forward_mark') AND tgfoid::regproc::text ~ 'outbox_forward_[0-9a-f]{8}$'
$function$;

COMMENT ON FUNCTION outbox_is_forwarded(regclass) IS
  'Private: whether the triggers of outbox_adopt are active on a table.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- It also accepts an adopted table, and keeps the rows that wait for a replay.
CREATE OR REPLACE FUNCTION outbox_cleanup(
  keep interval, batch integer DEFAULT 10000, outbox regclass DEFAULT 'outbox'
) RETURNS integer
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
AS $function$
DECLARE
  cutoff CONSTANT timestamptz := now() - keep;
  is_adopted CONSTANT boolean := EXISTS (
    SELECT FROM pg_trigger WHERE tgrelid = outbox AND tgname = 'outbox_forward' AND tgfoid::regproc::text ~ 'outbox_forward_[0-9a-f]{8}$');
  deleted integer;
BEGIN
  PERFORM outbox_home.outbox_check_arguments(
    'outbox_cleanup'::text, batch, CASE WHEN is_adopted THEN $name$outbox_home.outbox$name$::regclass ELSE outbox END);
  -- Not keep itself: '1 month -29 days' is positive, but can end in the future.
  IF (cutoff <= now()) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_cleanup: expected a retention period for published rows, found %s.', coalesce(keep::text, 'NULL')),
      HINT = 'For example outbox_cleanup(''7 days'').';
  ELSIF is_adopted THEN
    RETURN outbox_home.outbox_cleanup_adopted(outbox, cutoff, batch);
  END IF;

  PERFORM pg_advisory_xact_lock_shared(hashtextextended('org.outboxconnect.outbox_replay', outbox::oid::bigint));
  EXECUTE format(
    'DELETE FROM %1$s WHERE id = ANY (ARRAY(
       SELECT id FROM %1$s AS event
       WHERE published_at < $1 AND published_at <> created_at %2$s
       ORDER BY published_at LIMIT $2
       FOR UPDATE SKIP LOCKED))
     AND published_at < $1 AND published_at <> created_at', -- partitions may have an id twice
    outbox, CASE WHEN outbox_home.outbox_is_replaying(outbox) THEN format(
      'AND NOT %s($3, position)', $name$outbox_home.outbox_is_replaying$name$) END)
  USING cutoff, batch, outbox;
  GET DIAGNOSTICS deleted = ROW_COUNT;
  RETURN deleted;
END
$function$;

COMMENT ON FUNCTION outbox_cleanup(interval, integer, regclass) IS
  'Deletes up to `batch` rows that were published more than `keep` ago, oldest first, and returns their number. It never deletes an unpublished row. The argument `outbox` can also be an adopted table. Repeat while it returns `batch`.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_align_owners() RETURNS regrole
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  shared CONSTANT regrole := to_regrole('outbox_owner');
  blocker CONSTANT text := $name$outbox_home.outbox_emit()$name$;
  owner regrole;
  stray record;
BEGIN
  SELECT proowner INTO STRICT owner FROM pg_proc WHERE oid = $name$outbox_home.outbox_object_names()$name$::regprocedure;
  IF NOT pg_has_role(owner, 'USAGE') THEN
    RETURN NULL;
  END IF;
  FOR stray IN
    SELECT oid::regclass AS name, relowner::regrole AS owner FROM pg_class
    WHERE relowner <> owner AND oid IN (SELECT relation FROM outbox_home.outbox_installed_objects())
  LOOP
    IF owner = shared AND stray.owner::text ~ '^outbox_owner_[a-z0-9_]+$' THEN
      RETURN stray.owner;
    ELSIF pg_has_role(stray.owner, 'USAGE') THEN
      EXECUTE format('ALTER TABLE %s OWNER TO %s', stray.name, owner);
    END IF;
  END LOOP;

  -- The first release's admin/1_roles.sql calls none of our functions, and would leave most tables with their previous
  -- owner. It grants everything named outbox_emit as a function, so a procedure with that name makes it fail.
  SELECT relowner INTO owner FROM pg_class WHERE oid = to_regclass($name$outbox_home.outbox$name$) AND pg_has_role(relowner, 'USAGE');
  IF NOT FOUND THEN
    RETURN NULL;
  ELSIF EXISTS (SELECT FROM pg_proc WHERE oid = to_regprocedure(blocker) AND strpos(prosrc, '-- Made by outbox_create') = 0) THEN
    RETURN NULL; -- that routine is the user's
  ELSIF owner = shared THEN
    IF to_regprocedure(blocker) IS NOT NULL THEN
      EXECUTE 'DROP PROCEDURE ' || blocker;
    END IF;
    RETURN NULL;
  ELSIF to_regprocedure(blocker) IS NULL THEN
    -- outbox_regenerate tolerates a routine with the second line. At the start, that line would mark a write function.
    EXECUTE format('CREATE PROCEDURE %s LANGUAGE sql AS %L', blocker,
                   E'-- Does nothing.\n-- Made by outbox_create; a change is lost when it is called again.');
    EXECUTE format('REVOKE ALL ON PROCEDURE %s FROM PUBLIC', blocker);
    EXECUTE format('COMMENT ON PROCEDURE %s IS %L', blocker, 'Private: stops an outdated admin/1_roles.sql. Run the current one.');
  END IF;
  IF (SELECT proowner <> owner FROM pg_proc WHERE oid = blocker::regprocedure) THEN
    EXECUTE format('ALTER PROCEDURE %s OWNER TO %s', blocker, owner);
  END IF;
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_align_owners() IS
  'Private: gives the tables of the migrations to the owner of their functions. If they belong to an installation with its own roles, it returns that owner instead.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Covers the objects of one outbox, and those that all outboxes share.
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
      THEN routine.pronamespace = own.schema AND own.name::text = substring(routine.proname FROM '^(.*)_(?:write|append|emit)(?:_bytes|_tombstone)?(?:_to)?$')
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
-- scripts/migration writes the list. It is not a table, because tests truncate tables and a dump can omit their rows.
-- A signature is the argument types of a routine, or the columns of a table or view.
CREATE FUNCTION outbox_installed_objects()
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
    ('function', 'outbox_age', 'timestamp with time zone'),
    ('function', 'outbox_align_owners', ''),
    ('function', 'outbox_allow_binary', 'regclass'),
    ('function', 'outbox_allow_topics', 'text[], regclass'),
    ('function', 'outbox_allow_untyped', 'regclass'),
    ('function', 'outbox_alter_each', 'regprocedure'),
    ('function', 'outbox_await_slot', 'text'),
    ('function', 'outbox_await_transactions', 'text'),
    ('function', 'outbox_await_writers', 'regclass[]'),
    ('function', 'outbox_baseline', 'regclass, name, name, integer'),
    ('function', 'outbox_beat', 'text, timestamp with time zone'),
    ('function', 'outbox_begin_repair', 'text'),
    ('function', 'outbox_begin_retirement', 'text, text'),
    ('function', 'outbox_cdc_check', 'text, text'),
    ('function', 'outbox_cdc_confirm', 'text, pg_lsn'),
    ('function', 'outbox_cdc_confirm_reads', 'text, pg_lsn, oid[], pg_lsn[]'),
    ('function', 'outbox_cdc_copy', 'text, text, bigint, bigint[], bigint[], bigint, boolean[], bytea[]'),
    ('function', 'outbox_cdc_delivered', 'regclass, pg_lsn[], bigint[], uuid[]'),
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
    ('function', 'outbox_discard', 'uuid[], regclass'),
    ('function', 'outbox_discard_pending', 'regclass, uuid[], bigint[], boolean'),
    ('function', 'outbox_discard_stale_marks', 'regclass'),
    ('table', 'outbox_discarded', 'outbox_table, id'),
    ('function', 'outbox_drain_queue', 'outbox_adoptions'),
    ('function', 'outbox_drop_partition', 'regclass, regclass, name[]'),
    ('procedure', 'outbox_drop_partitions', 'regclass, interval, name[], integer'),
    ('function', 'outbox_end_adoption', 'regclass, text'),
    ('function', 'outbox_end_copying', 'text'),
    ('function', 'outbox_end_repair', 'text, text'),
    ('function', 'outbox_end_retirement', 'text, integer'),
    ('function', 'outbox_entry', 'regclass'),
    ('function', 'outbox_event_id', 'uuid, text'),
    ('function', 'outbox_event_of_message', 'regclass, bytea, timestamp with time zone'),
    ('function', 'outbox_event_of_row', 'regclass, jsonb'),
    ('function', 'outbox_expired_partitions', 'regclass, interval, name[]'),
    ('function', 'outbox_explicit_topics', 'regclass'),
    ('table', 'outbox_fallback', 'outbox_table, lsn, position, id, shard_hash, system_identifier, retained'),
    ('function', 'outbox_filter_obstacle', 'regclass, text, text'),
    ('function', 'outbox_find_problem', 'regclass'),
    ('function', 'outbox_flag_fallback', 'regclass, bigint[], uuid[], text[], boolean'),
    ('function', 'outbox_forget_slots', 'text[]'),
    ('function', 'outbox_function_name', 'regclass, text'),
    ('table', 'outbox_gap_starts', 'outbox_table, since, until, noted_at'),
    ('function', 'outbox_generate_functions', 'outbox_registry'),
    ('function', 'outbox_generate_writers', 'outbox_registry'),
    ('function', 'outbox_grants', 'regclass'),
    ('function', 'outbox_has_copies', 'text'),
    ('table', 'outbox_heartbeat', 'slot_name, beat_at, lsn, system_identifier, acknowledged'),
    ('table', 'outbox_held', 'slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, column_names, column_types, column_texts, bytes, transaction_id, relation, change'),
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
    ('function', 'outbox_needs_copies', 'text[], interval'),
    ('function', 'outbox_note_gap', 'text, text'),
    ('function', 'outbox_note_partition_ends', 'regclass'),
    ('function', 'outbox_note_payloads', 'regclass, text, boolean'),
    ('function', 'outbox_note_slot_skip', 'text'),
    ('function', 'outbox_note_topics', 'regclass, text, text[]'),
    ('function', 'outbox_note_undecodable', 'text'),
    ('function', 'outbox_note_unmarked', ''),
    ('function', 'outbox_notify', 'boolean, regclass'),
    ('function', 'outbox_notify_relay', ''),
    ('function', 'outbox_object_names', ''),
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
    ('function', 'outbox_restore_batch', 'outbox_registry, tid[], pg_lsn'),
    ('function', 'outbox_restore_copies', 'text, integer'),
    ('function', 'outbox_restore_events', 'text, text, pg_lsn, name'),
    ('function', 'outbox_restore_shard', 'text, regclass, integer, integer, pg_lsn, integer, pg_lsn'),
    ('function', 'outbox_resume_repaired', 'regclass, uuid[], boolean'),
    ('function', 'outbox_role', 'text'),
    ('function', 'outbox_rules', 'regclass'),
    ('function', 'outbox_save_adoption', 'outbox_adoptions'),
    ('function', 'outbox_secure_objects', 'text[]'),
    ('function', 'outbox_secured_until', 'text'),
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
    ('view', 'outbox_status', 'outbox_table, relay, slot_name, publication_name, shards, messages, max_event_age, fallback_rows, problem, possible_gap, possible_gap_at, slots, relay_delay, heartbeat_age, fallback_age, parked_events, parked_event_id, parked_reason, publish_errors, last_publish_error, last_publish_error_at, quarantined_events, problem_code'),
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
CREATE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 24 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Writers queue behind a lock that waits, so it gives up; but not before the server has sent an autovacuum
-- away that is in its way (deadlock_timeout, 1 s).
CREATE OR REPLACE FUNCTION outbox_notify(enabled boolean, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql VOLATILE
SET lock_timeout = '2s'
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  is_enabled CONSTANT boolean := EXISTS (
    SELECT FROM pg_catalog.pg_trigger AS t
    WHERE t.tgrelid OPERATOR(pg_catalog.=) outbox AND t.tgname = 'outbox_notify'::name
      AND t.tgfoid IN (SELECT oid FROM pg_catalog.pg_proc WHERE proname = 'outbox_notify_relay'::name));
BEGIN
  PERFORM outbox_check_arguments('outbox_notify', 1, outbox);
  IF enabled IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_notify: expected enabled to be true or false, found NULL.',
      HINT = 'Pass true to make writers notify the polling relay, or false to rely on polling alone.';
  END IF;

  IF enabled AND NOT is_enabled THEN
    EXECUTE pg_catalog.format(
      'CREATE TRIGGER outbox_notify AFTER INSERT ON %s FOR EACH STATEMENT EXECUTE FUNCTION outbox_notify_relay()', outbox);
  ELSIF is_enabled AND NOT enabled THEN
    EXECUTE pg_catalog.format('DROP TRIGGER outbox_notify ON %s', outbox);
  END IF;
EXCEPTION
  WHEN lock_not_available THEN
    RAISE EXCEPTION USING
      ERRCODE = 'lock_not_available',
      MESSAGE = pg_catalog.format('outbox_notify: nothing was changed, because other transactions have locked %s for 2 seconds.', outbox),
      HINT = 'Call it again when no long transaction writes to the table.';
END
$function$;

COMMENT ON FUNCTION outbox_notify(boolean, regclass) IS
  'Creates or drops the trigger that wakes the polling relay at each commit with new events, on channel outbox.<oid>. It waits at most 2 seconds for its lock. PostgreSQL serializes notifying commits across the server, and PREPARE TRANSACTION rejects them. Transient events notify too, so use it only with polling.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Only one of the outbox's owner: in a schema where others may create, they could have put one there.
CREATE OR REPLACE FUNCTION outbox_parked_table(outbox regclass) RETURNS regclass
LANGUAGE sql STABLE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
  SELECT parked.oid::regclass
  FROM pg_catalog.pg_class AS owned
  JOIN pg_catalog.pg_class AS parked
    ON parked.relnamespace = owned.relnamespace AND parked.relowner = owned.relowner AND parked.relkind = 'r'
       AND parked.relname::text = owned.relname::text || '_parked'::text
  JOIN pg_catalog.pg_attribute AS attribute
    ON attribute.attrelid = parked.oid AND NOT attribute.attisdropped
       AND attribute.attname = ANY ('{event_id, aggregate_type, aggregate_id, reason, attempts, first_at, last_at, state}'::name[])
  WHERE owned.oid OPERATOR(pg_catalog.=) outbox
  GROUP BY parked.oid HAVING pg_catalog.count(*) = 8
$function$;

COMMENT ON FUNCTION outbox_parked_table(regclass) IS
  'Returns the table of parked events of an outbox, or NULL if it has none.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- The slots of an outbox, or those that the settings name, after checking that they are safe to work on.
CREATE OR REPLACE FUNCTION outbox_recovery_slots(outbox regclass) RETURNS SETOF jsonb
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  base_slot CONSTANT text := coalesce(nullif(current_setting('outbox.slot_name', true), ''), entry.slot_name);
  base_publication CONSTANT text := coalesce(nullif(current_setting('outbox.publication_name', true), ''), entry.publication_name);
  shard_count CONSTANT integer := coalesce(nullif(current_setting('outbox.shards', true), '')::integer, entry.shards);
  registered regclass[] := '{}';
  home regnamespace;
  slot text;
  publication text;
  refusal text;
BEGIN
  IF entry IS NULL THEN
    RETURN;
  END IF;
  FOR home IN
    SELECT pronamespace FROM pg_proc WHERE proname = 'outbox_recovery_slots' AND proargnames = '{outbox}' AND pg_get_userbyid(proowner) = current_user
  LOOP
    EXECUTE format('SELECT $1 || array_agg(outbox_table) FROM %s.outbox_registry', home) INTO registered USING registered;
  END LOOP;

  FOR shard IN 0 .. shard_count - 1 LOOP
    slot := outbox_home.outbox_shard_name(base_slot, shard_count, shard);
    publication := outbox_home.outbox_shard_name(base_publication, shard_count, shard);
    refusal := CASE
      -- With a wrong publication, a slot would look undecodable or empty. An outbox can have left a slot, though.
      WHEN NOT EXISTS (
             SELECT FROM outbox_home.outbox_shards WHERE outbox_table = outbox AND slot_name = slot AND publication_name = publication)
           AND (EXISTS (SELECT FROM outbox_home.outbox_shards WHERE slot_name = slot AND publication_name <> publication)
                OR NOT outbox_home.outbox_is_published(outbox, publication)
                OR NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot))
        THEN format('Outbox %s does not write to slot "%s" and publication "%s".', outbox, slot, publication)
      WHEN EXISTS (
        SELECT FROM pg_replication_slots
        WHERE slot_name = slot AND (database = current_database() AND plugin = 'pgoutput' AND NOT temporary) IS NOT TRUE)
        THEN format('Slot "%s" is not a permanent pgoutput slot of database %I.', slot, current_database())
    END;
    IF refusal IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'invalid_parameter_value',
        MESSAGE = refusal || ' Nothing was changed.',
        HINT = 'Check the database. Unset outbox.slot_name, outbox.publication_name and outbox.shards to use the registered values.';
    END IF;

    SELECT string_agg(class.oid::regclass::text, ', ') INTO refusal
    FROM pg_class AS class
    WHERE class.relkind IN ('r', 'p') AND class.oid::regclass <> ALL (registered)
      AND outbox_home.outbox_is_published(class.oid::regclass, publication) AND outbox_home.outbox_is_outbox(class.oid::regclass);
    IF refusal IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('Publication "%s" contains unregistered outboxes, whose events would be lost: %s. Nothing was changed.', publication, refusal),
        HINT = 'Run all migrations and admin/1_roles.sql in their schemas, or register them with outbox_create.';
    END IF;
    RETURN NEXT jsonb_build_object('slot_name', slot, 'publication', publication, 'relay', entry.relay);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_recovery_slots(regclass) IS 'Private: part of the files in recovery/.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- PostgreSQL accepts two routines that differ only in optional arguments, but then rejects calls as ambiguous.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_installed_objects, outbox_installed_version}';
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
  new_names CONSTANT name[] := '{outbox_installed_objects, outbox_installed_version}';
  routines_by_role CONSTANT jsonb := '{"relay": ["outbox_installed_objects", "outbox_installed_version"], "poller": ["outbox_installed_objects", "outbox_installed_version"], "monitor": ["outbox_installed_objects", "outbox_installed_version"], "housekeeper": ["outbox_installed_objects", "outbox_installed_version"]}';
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

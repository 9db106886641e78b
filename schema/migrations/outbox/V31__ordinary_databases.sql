-- Vacuum no longer truncates the tables that empty themselves, a write no longer fails when a system view is revoked,
-- and generating unchanged write functions runs no DDL. A new slot that is lost or recreated before its connector starts
-- leaves a possible gap.
--
-- Run it in one transaction, in the schema of V1. It does not block writers.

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
  IF outbox_home.outbox_installed_version() <> 30 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 30 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates or replaces one form of <table><suffix>. A function that exists keeps its privileges. One that would not change
-- is left alone, because an event trigger may refuse DDL to the relay that calls this.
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
    -- They are named as the columns, so that they can be given by name, and the table's constraints can refer to them.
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
-- Creates a function that calls <table><mode>. It starts with the owner and the privileges of that function.
CREATE OR REPLACE FUNCTION outbox_create_wrapper(outbox regclass, mode text, suffix text, parameters text, arguments text, purpose text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  wrapped CONSTANT pg_proc := (
    SELECT pg_proc FROM pg_proc JOIN pg_class AS class ON pronamespace = relnamespace AND proname = relname || mode
    WHERE class.oid = outbox AND oidvectortypes(proargtypes) = 'text, text, text, jsonb, jsonb, uuid');
  plain_name CONSTANT text := wrapped.proname || suffix;
  name text;
  body text;
  is_ours boolean;
  grantee text;
BEGIN
  IF wrapped.oid IS NULL THEN
    RETURN;
  END IF;
  name := format('%s.%I', wrapped.pronamespace::regnamespace, plain_name);
  SELECT bool_and(starts_with(prosrc, made_here) AND proowner = wrapped.proowner) INTO is_ours
  FROM pg_proc WHERE pronamespace = wrapped.pronamespace AND proname = plain_name;
  IF octet_length(plain_name) > 63 OR NOT is_ours THEN
    RAISE NOTICE 'Function % is not created, because its name is taken or longer than 63 bytes.', name
      USING HINT = 'OutboxWriter does not need it.';
    RETURN;
  END IF;

  body := format(E'%s\nBEGIN\n  RETURN %s.%I(aggregate_type, aggregate_id, event_type,\n    %s, id);\nEND\n',
                 made_here, wrapped.pronamespace::regnamespace, wrapped.proname, arguments);
  IF EXISTS (SELECT FROM pg_proc WHERE pronamespace = wrapped.pronamespace AND proname = plain_name AND prosrc = body) THEN
    RETURN; -- as in outbox_create_writer
  END IF;

  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s(aggregate_type text, aggregate_id text, event_type text, %s) RETURNS %s
     LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS %L',
    name, parameters, wrapped.prorettype::regtype, body);
  IF is_ours IS NULL THEN
    EXECUTE format('COMMENT ON FUNCTION %s IS %L', name, format('%s Otherwise it is the same as %s.', purpose, wrapped.proname));
    EXECUTE format('ALTER FUNCTION %s OWNER TO %s', name, wrapped.proowner::regrole);
    FOR grantee IN
      SELECT CASE privilege.grantee WHEN 0 THEN 'PUBLIC' ELSE privilege.grantee::regrole::text END
      FROM pg_proc, aclexplode(coalesce(proacl, acldefault('f', proowner))) AS privilege
      WHERE pronamespace = wrapped.pronamespace AND proname = plain_name AND privilege.grantee <> proowner
    LOOP
      EXECUTE format('REVOKE ALL ON FUNCTION %s FROM %s', name, grantee);
    END LOOP;
    FOR grantee IN
      SELECT CASE privilege.grantee WHEN 0 THEN 'PUBLIC' ELSE privilege.grantee::regrole::text END FROM aclexplode(wrapped.proacl) AS privilege
    LOOP
      EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO %s', name, grantee);
    END LOOP;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_create_wrapper(regclass, text, text, text, text, text) IS
  'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the body of a write function's array form, which checks the arguments and then runs the given statements.
-- These see six arrays of one length, no NULL among the IDs, and no header that names a topic.
--
-- Released tools find an outbox by the text "coalesce(given.id, SCHEMA.outbox_uuidv7()".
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
  -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
  IF current_setting('transaction_read_only') = 'on' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'read_only_sql_transaction',
      MESSAGE = concat('cannot execute ', {{function_literal}}, ' in a read-only transaction'),
      HINT = 'Use the primary, and a transaction that may write.';
  END IF;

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
-- Returns the statements that write fallback rows unless every slot works. A session caches a successful check: see
-- docs/development/rationale.md#why-is-the-check-of-the-slot-remembered-for-a-second. PostgreSQL 14 reads the slot's
-- statistics from a file, so functions generated there cache nothing.
--
-- After the registry was truncated, outboxctl finds the names of slots and publications in the calls of outbox_slot_check.
CREATE OR REPLACE FUNCTION outbox_template_slot_check(outbox regclass, parts jsonb) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  copy_setting CONSTANT text := outbox_home.outbox_template_copy_setting(outbox);
  check_slots text;
BEGIN
  SELECT parts || jsonb_build_object(
    'slots', quote_literal(array_agg(slot_name ORDER BY shard)),
    'cache', quote_literal('outbox.relay_' || to_hex(hashtextextended(concat_ws(
      ' ', outbox, array_to_string(array_agg(slot_name ORDER BY shard) || array_agg(publication_name ORDER BY shard), ' '), copy_setting), 0))),
    'slots_are_read', string_agg(format('(pg_stat_get_replication_slot(%L)).total_txns > 0', slot_name), ' AND ' ORDER BY shard),
    'a_slot_fails', string_agg(
      format('%s(%L::regclass, %L::text, %L::text, %L::text) IS NOT NULL',
             $name$outbox_home.outbox_slot_check$name$, outbox, slot_name, publication_name, row_filter),
      E'\n         OR ' ORDER BY shard),
    -- The first 5 bytes of an LSN change every 16 MB, and the first 6 every 64 kB: at least once per WAL segment.
    'lsn_bytes', CASE WHEN pg_size_bytes(current_setting('wal_segment_size')) >= pg_size_bytes('16MB') THEN 5 ELSE 6 END)
  INTO STRICT parts
  FROM outbox_home.outbox_shards WHERE outbox_table = outbox;

  check_slots := outbox_home.outbox_fill($template$
      IF NOT has_table_privilege('pg_catalog.pg_replication_slots'::regclass, 'SELECT')
         OR {{a_slot_fails}} THEN
        -- No relay would find the event in the WAL, so it stays in the table.
        {{write_fallback}}
        RETURN {{id_result}};
      END IF;$template$::text, parts);
  IF copy_setting IS NOT NULL THEN
    check_slots := check_slots || outbox_home.outbox_fill($template$
      PERFORM set_config({{copy_setting}}, {{needs_copies}}({{slots}}::text[], make_interval(secs => {{seconds}}))::text, false);$template$::text,
      parts || jsonb_build_object(
        'copy_setting', quote_literal(copy_setting),
        'needs_copies', $name$outbox_home.outbox_needs_copies$name$,
        'seconds', quote_nullable((SELECT extract(epoch FROM copy_after)::float8 FROM outbox_home.outbox_copy_times WHERE outbox_table = outbox))));
  END IF;
  IF current_setting('server_version_num')::integer < 150000 THEN
    RETURN check_slots || E'\n';
  END IF;

  -- Aurora has no current LSN without logical replication. A slot that has decoded a transaction proves that it is on.
  RETURN outbox_home.outbox_fill($template$
  -- A successful check of the slots is trusted until the second or the WAL segment ends.
  DECLARE
    moment CONSTANT text := CASE WHEN {{slots_are_read}} THEN
      concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, {{lsn_bytes}})) END;
  BEGIN
    IF (current_setting({{cache}}, true) = moment) IS NOT TRUE THEN{{check_slots}}
      IF moment IS NOT NULL AND {{slots_are_read}}
         AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0' THEN
        PERFORM set_config({{cache}}, moment, false) FROM pg_replication_slots
        WHERE slot_name = ANY ({{slots}}) HAVING bool_and(wal_status IN ('reserved', 'extended'));
      END IF;
    END IF;
  END;
$template$::text, parts || jsonb_build_object('check_slots', check_slots));
END
$function$;

COMMENT ON FUNCTION outbox_template_slot_check(regclass, jsonb) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_needs_copies(slots text[], copy_after interval) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET jit = off
AS $function$
DECLARE
  state outbox_home.outbox_copying;
BEGIN
  FOR state IN SELECT * FROM outbox_home.outbox_copying WHERE slot_name = ANY (slots) LOOP
    CONTINUE WHEN state.healthy_age IS NULL;
    -- A writer keeps the answer for a second.
    CONTINUE WHEN NOT outbox_home.outbox_has_future_times(state)
      AND (clock_timestamp() + interval '1 second' >= outbox_home.outbox_copying_starts(state, copy_after)) IS NOT TRUE;
    BEGIN
      CONTINUE WHEN state.system_identifier <> (pg_control_system()).system_identifier;
      -- Debezium's own class has taken the slot. Without a heartbeat query, it would never end the copying.
      CONTINUE WHEN EXISTS (
        SELECT FROM pg_replication_slots AS s JOIN outbox_home.outbox_slots AS known ON known.slot_name = s.slot_name
        WHERE s.slot_name = state.slot_name AND CASE WHEN s.active AND (s.confirmed_flush_lsn <= known.relay_lsn) IS NOT TRUE
          THEN EXISTS (SELECT FROM pg_stat_activity WHERE pid = s.active_pid AND application_name ~ '^Debezium') END);
    EXCEPTION WHEN insufficient_privilege THEN
      NULL; -- a needless copy is safe, and a failed write is not
    END;
    RETURN true;
  END LOOP;
  RETURN false;
END
$function$;

COMMENT ON FUNCTION outbox_needs_copies(text[], interval) IS
  'Private: whether the relay of one of these slots is behind.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_open_transactions() RETURNS text[]
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN ARRAY(
    SELECT backend_xid::text FROM pg_stat_activity
    WHERE datname = current_database() AND backend_xid IS NOT NULL AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
    UNION ALL
    SELECT transaction::text FROM pg_prepared_xacts WHERE database = current_database());
EXCEPTION WHEN insufficient_privilege THEN
  -- The safe answer includes the transactions of other databases.
  RETURN ARRAY(
    SELECT transactionid::text FROM pg_locks
    WHERE locktype = 'transactionid' AND mode = 'ExclusiveLock' AND granted AND pid IS DISTINCT FROM pg_backend_pid());
END
$function$;

COMMENT ON FUNCTION outbox_open_transactions() IS
  'Private: the other transactions of this database that have written something.';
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
    ('function', 'outbox_awaits_connector', 'text'),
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
    ('function', 'outbox_keep_pages', 'regclass'),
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
  SELECT 31 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Stops vacuum from truncating a table, its TOAST table, its partitions and its table of parked events. Truncation takes
-- an exclusive lock, for which a standby cancels queries such as those of pg_dump. An explicit setting stays.
--
-- The lock that this function takes blocks neither readers nor writers. Its timeout lets an autovacuum yield.
CREATE FUNCTION outbox_keep_pages(kept regclass) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  command text;
BEGIN
  FOR command IN
    SELECT format('ALTER TABLE %s SET (%s)', class.oid::regclass, string_agg(option, ', '))
    FROM pg_class AS class LEFT JOIN pg_class AS toast ON toast.oid = class.reltoastrelid, LATERAL (
      SELECT class.oid, 'vacuum_truncate = off'
      UNION ALL
      SELECT toast.oid, 'toast.vacuum_truncate = off'
      UNION ALL
      -- Autovacuum applies the table's settings to its TOAST table only while that has none of its own.
      SELECT toast.oid, 'toast.' || inherited FROM unnest(class.reloptions) AS inherited
      WHERE toast.reloptions IS NULL AND inherited ~ '^(log_)?autovacuum_(?!analyze)') AS part (relation, option)
      JOIN pg_class AS stored ON stored.oid = part.relation
    WHERE class.oid IN (SELECT kept UNION SELECT outbox_home.outbox_parked_table(kept) UNION SELECT relid FROM pg_partition_tree(kept))
      AND class.relkind = 'r' AND pg_has_role(class.relowner, 'USAGE')
      AND NOT EXISTS (SELECT FROM pg_options_to_table(stored.reloptions) WHERE option_name = 'vacuum_truncate')
    GROUP BY class.oid ORDER BY class.oid
  LOOP
    EXECUTE command;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_keep_pages(regclass) IS 'Private: sets vacuum_truncate = off, unless the table has that option.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates each partition as a new table, and then attaches it. CREATE TABLE ... PARTITION OF would lock out all
-- writers. The new table is empty, so attaching it scans nothing and needs no CHECK constraint.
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
    PERFORM outbox_home.outbox_keep_pages(partition_name::regclass);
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
  PERFORM outbox_keep_pages(name::regclass);
  EXECUTE pg_catalog.format('ALTER TABLE %s OWNER TO %s', name, owner);
  RETURN name::regclass;
END
$function$;

COMMENT ON FUNCTION outbox_create_polling(regclass) IS
  'Creates and returns the table <table>_parked, which the polling relay needs, unless it exists. Run admin/1_roles.sql afterwards.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE FUNCTION outbox_awaits_connector(slot text) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM outbox_home.outbox_copying WHERE slot_name = slot AND relay_cluster IS NOT NULL)
    AND (SELECT bool_and(shard.relay = 'cdc' AND entry.retired_after IS NULL)
         FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_registry AS entry USING (outbox_table)
         WHERE shard.slot_name = slot) IS TRUE
$function$;

COMMENT ON FUNCTION outbox_awaits_connector(text) IS
  'Private: whether OutboxCdcSource has read a slot of this name, and is still the relay of its outboxes.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_note_slot_gone(slot name, shards integer) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  reason CONSTANT text := 'slot "%s" was dropped or invalidated, with any events that it had not delivered';
  gone text;
  was_known boolean := false;
BEGIN
  -- An earlier call has removed the record of the slot. Since then, a new slot may have been created, trusted by writers
  -- and lost, all before outbox_slot_made. Nothing would show that, so the gap extends to the present.
  PERFORM outbox_home.outbox_record_gap(slot_name, format(reason, slot_name), true)
  FROM outbox_home.outbox_copying AS state
  WHERE slot_name IN (SELECT outbox_home.outbox_shard_name(slot::text, shards, shard) FROM generate_series(0, shards - 1) AS shard)
    AND outbox_home.outbox_awaits_connector(state.slot_name)
    AND NOT EXISTS (SELECT FROM outbox_home.outbox_slots AS known WHERE known.slot_name = state.slot_name)
    AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = state.slot_name AND s.wal_status <> 'lost');
  was_known := FOUND; -- the caller has to commit before it creates a slot

  FOR gone IN
    DELETE FROM outbox_home.outbox_slots AS known
    WHERE known.slot_name IN (SELECT outbox_home.outbox_shard_name(slot::text, shards, shard) FROM generate_series(0, shards - 1) AS shard)
      AND NOT EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = known.slot_name AND s.wal_status <> 'lost')
    RETURNING known.slot_name
  LOOP
    PERFORM outbox_home.outbox_record_gap(gone, format(reason, gone), true);
    was_known := true;
  END LOOP;
  DELETE FROM outbox_home.outbox_marks AS mark WHERE mark.slot_name = slot AND mark.shards = outbox_note_slot_gone.shards;
  RETURN FOUND OR was_known;
END
$function$;

COMMENT ON FUNCTION outbox_note_slot_gone(name, integer) IS
  'Private: outbox_slot_gone without restoring, so that the gap can be committed first.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_slot_made(slot name DEFAULT 'outbox', publication name DEFAULT 'outbox', only_without_marks boolean DEFAULT false, shards integer DEFAULT 1) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox regclass;
  obstacle text;
  outboxes integer := 0;
BEGIN
  PERFORM outbox_home.outbox_prove_slot(
    outbox_home.outbox_shard_name(slot::text, shards, shard), outbox_home.outbox_shard_name(publication::text, shards, shard),
    NOT only_without_marks)
  FROM generate_series(0, shards - 1) AS shard;
  -- Before outbox_marks, which is the order in which a connector locks them.
  PERFORM outbox_home.outbox_end_retirement(slot::text, shards);
  -- The copies of transactions that were open while the slot was missing.
  PERFORM outbox_home.outbox_restore_copies(made, NULL::integer)
  FROM generate_series(0, shards - 1) AS shard, outbox_home.outbox_shard_name(slot::text, shards, shard) AS made WHERE outbox_home.outbox_has_copies(made);
  -- Records where a replacement begins, so that its connector notices if it is recreated or advanced in the meantime.
  UPDATE outbox_home.outbox_slots AS known SET relay_lsn = s.confirmed_flush_lsn
  FROM generate_series(0, shards - 1) AS shard JOIN pg_replication_slots AS s ON s.slot_name = outbox_home.outbox_shard_name(slot::text, shards, shard)
  WHERE known.slot_name = s.slot_name AND known.relay_lsn IS NULL AND outbox_home.outbox_awaits_connector(known.slot_name);

  FOR outbox IN
    SELECT class.oid
    FROM pg_publication_tables AS published
    JOIN pg_namespace AS home ON home.nspname = published.schemaname
    JOIN pg_class AS class ON class.relnamespace = home.oid AND class.relname = published.tablename
    WHERE published.pubname = outbox_home.outbox_shard_name(publication::text, shards, 0)
      AND outbox_home.outbox_is_outbox(class.oid::regclass) AND pg_has_role(class.relowner, 'USAGE')
  LOOP
    CONTINUE WHEN only_without_marks AND outbox_home.outbox_baseline(outbox, slot, publication, shards) IS NOT NULL;
    -- Another set of shards is still being read. outbox_change_shards takes over its marks.
    CONTINUE WHEN EXISTS (
      SELECT FROM outbox_home.outbox_marks AS mark
      WHERE mark.outbox_table = outbox AND mark.slot_name = slot AND mark.shards <> outbox_slot_made.shards);
    obstacle := outbox_home.outbox_relay_obstacle(outbox, slot, publication, shards);
    CONTINUE WHEN only_without_marks AND obstacle IS NOT NULL;
    IF obstacle IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('outbox_slot_made: expected a slot that a relay can read, but %s.', obstacle),
        HINT = 'Run admin/3_slot.sql, which creates the slot and then calls this function.';
    END IF;
    PERFORM outbox_home.outbox_start_marks(outbox, slot, publication, shards);
    outboxes := outboxes + 1;
  END LOOP;
  RETURN outboxes;
END
$function$;

COMMENT ON FUNCTION outbox_slot_made(name, name, boolean, integer) IS
  'Records which rows precede a new slot, so that they are not marked as published when it advances. If you create a slot without admin/3_slot.sql, call it right afterwards. For an existing slot, only_without_marks starts marking for outboxes that have joined it. Returns the number of outboxes.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_set_relay(relay text, messages boolean DEFAULT NULL, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  previous outbox_home.outbox_registry;
  abandoned text[];
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_set_relay'::text, 1, outbox);
  IF relay IN ('cdc', 'polling', 'switching', 'unknown') IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_set_relay: expected cdc, polling, switching or unknown, found %L.', relay),
      HINT = 'cdc is OutboxCdcSource. For Debezium''s own connector class, use unknown.';
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  previous := outbox_home.outbox_entry(outbox);
  IF previous.relay <> 'polling' AND (relay = 'polling' OR relay = 'switching' AND previous.relay = 'cdc' AND previous.retired_after IS NOT NULL)
     AND EXISTS (SELECT FROM outbox_home.outbox_held AS held WHERE held.outbox_table = outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('%s has held or spilled events, which the polling relay would never send. Its relay was not changed.', outbox),
      HINT = 'Let OutboxCdcSource deliver them, and retry or discard parked ones. If its slot is retired, run outboxctl recover first.';
  END IF;
  UPDATE outbox_home.outbox_registry AS entry
  SET relay = relay,
      relay_since = CASE WHEN entry.relay = relay THEN entry.relay_since ELSE now() END,
      publication_entry = CASE WHEN relay IN ('cdc', 'switching') THEN entry.publication_entry END,
      binary_payloads = entry.binary_payloads AND relay <> 'unknown',
      -- Open transactions can still commit messages after the function has changed.
      messages_until = CASE
        WHEN messages THEN 'infinity'
        WHEN messages IS NULL AND entry.relay = relay THEN entry.messages_until
        ELSE least(entry.messages_until, now() + interval '1 day') END
  WHERE entry.outbox_table = outbox;
  PERFORM outbox_home.outbox_regenerate(outbox);

  -- Once OutboxCdcSource has left a slot, its records would make the slot look skipped or stalled.
  abandoned := ARRAY(
    SELECT shard.slot_name FROM outbox_home.outbox_shards AS shard JOIN outbox_home.outbox_slots AS known USING (slot_name)
    WHERE known.relay_cluster IS NOT NULL OR known.relay_lsn IS NOT NULL
    GROUP BY shard.slot_name
    HAVING bool_or(shard.outbox_table = outbox) AND bool_and(shard.relay IN ('polling', 'unknown')));
  PERFORM outbox_home.outbox_end_copying(slot) FROM unnest(abandoned) AS slot;
  UPDATE outbox_home.outbox_slots SET relay_publication = NULL, relay_cluster = NULL, relay_lsn = NULL WHERE slot_name = ANY (abandoned);
  DELETE FROM outbox_home.outbox_heartbeat WHERE slot_name = ANY (abandoned);
END
$function$;

COMMENT ON FUNCTION outbox_set_relay(text, boolean, regclass) IS
  'Declares the relay of an outbox and regenerates its write functions. With `polling` or `switching`, every event stays in the table. `messages => true` declares that the relay reads logical decoding messages. The connectors of this project register themselves, but only this call ends `switching`.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails if a new routine would make calls of a user's routine ambiguous. PostgreSQL accepts two routines that differ
-- only in optional arguments, but then rejects calls as ambiguous.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_awaits_connector, outbox_keep_pages}';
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
  new_names CONSTANT name[] := '{outbox_awaits_connector, outbox_keep_pages}';
  routines_by_role CONSTANT jsonb := '{}';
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

SELECT outbox_alter_each('outbox_keep_pages(regclass)'::pg_catalog.regprocedure);
SELECT outbox_keep_pages(kept::pg_catalog.regclass) FROM pg_catalog.unnest(ARRAY[
  'outbox_copies', 'outbox_heartbeat', 'outbox_bookmarks', 'outbox_held_discards', 'outbox_unmarked', 'outbox_copying',
  'outbox_slots', 'outbox_reads', 'outbox_marks', 'outbox_relay_topics', 'outbox_spills']) AS kept;

-- The row form of each write function writes its event itself, without building arrays.
--
-- Run it in one transaction, in the schema of V1. It replaces routines, which does not block writers.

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
  IF outbox_home.outbox_installed_version() <> 27 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 27 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates or replaces one form of <table><suffix>. A function that exists keeps its privileges.
CREATE FUNCTION outbox_create_writer(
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
-- It reads only the template for placeholders, so a part can contain any text of the user's.
CREATE FUNCTION outbox_fill(template text, parts jsonb) RETURNS text
LANGUAGE plpgsql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  pieces text[] := regexp_split_to_array(template, '[{][{]|[}][}]');
BEGIN
  FOR i IN 2 .. cardinality(pieces) BY 2 LOOP
    IF parts ->> pieces[i] IS NULL THEN
      RAISE internal_error USING MESSAGE = format('A template of the write functions has no value for "%s".', pieces[i]);
    END IF;
    pieces[i] := parts ->> pieces[i];
  END LOOP;
  RETURN array_to_string(pieces, '');
END
$function$;

COMMENT ON FUNCTION outbox_fill(text, jsonb) IS 'Private: replaces each {{name}} in a template with that member of parts.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- A write mode is a preference: if the relay would not see that form of event, the function writes one that it sees.
CREATE OR REPLACE FUNCTION outbox_generate_writers(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox CONSTANT regclass := entry.outbox_table;
  -- A partitioned outbox has no _write, because ctid is not unique across partitions.
  has_write CONSTANT boolean := (SELECT relkind = 'r' FROM pg_class WHERE oid = outbox);
  -- Every shard would send every message, and a message cannot be checked against columns that it lacks.
  has_messages CONSTANT boolean :=
    entry.messages_until = 'infinity' AND entry.shards = 1 AND outbox_home.outbox_template_emit_refusal(outbox) IS NULL;
  generic_plans CONSTANT text := 'SET plan_cache_mode = force_generic_plan';
  -- Otherwise a long transaction keeps seeing the slot's statistics as it first read them.
  settings CONSTANT text := generic_plans
    || CASE WHEN current_setting('server_version_num')::integer >= 150000 THEN ' SET stats_fetch_consistency = none' ELSE '' END;
  is_row_form boolean;
  parts jsonb;
  keep_rows text;
  slot_check text;
  write text;
  emit text;
BEGIN
  FOREACH is_row_form IN ARRAY ARRAY[false, true] LOOP
    parts := outbox_home.outbox_template_parts(outbox, is_row_form);
    parts := parts || jsonb_build_object('write_fallback', outbox_home.outbox_fill(
      'PERFORM {{flag_fallback}}({{table_literal}}::regclass, {{call_append}}, {{ids}}, {{aggregate_ids}}, false);'::text, parts));
    keep_rows := outbox_home.outbox_fill(E'\n  PERFORM {{call_append}};\n  RETURN {{id_result}};'::text, parts);
    emit := NULL;

    IF entry.relay = 'polling' THEN
      write := keep_rows;
    ELSIF entry.relay = 'switching' OR entry.retired_after IS NOT NULL THEN
      write := outbox_home.outbox_fill(E'\n  {{write_fallback}}\n  RETURN {{id_result}};'::text, parts);
    ELSE
      slot_check := outbox_home.outbox_template_slot_check(outbox, parts);
      write := slot_check || CASE WHEN has_write THEN outbox_home.outbox_template_transient(outbox, parts) ELSE keep_rows END;
      IF has_messages THEN
        emit := slot_check || outbox_home.outbox_template_message(outbox, parts, is_row_form);
      END IF;
    END IF;
    IF emit IS NULL THEN
      emit := CASE WHEN has_write THEN outbox_home.outbox_fill(E'\n  RETURN {{call_write}};'::text, parts) ELSE write END;
    END IF;

    PERFORM outbox_home.outbox_create_writer(
      entry, '_append'::text, is_row_form, 'bigint'::regtype, generic_plans, outbox_home.outbox_template_retained(entry, parts),
      'RETAINED: the row stays. Returns the position, or an array of positions.'::text);
    IF has_write THEN
      PERFORM outbox_home.outbox_create_writer(
        entry, '_write'::text, is_row_form, 'uuid'::regtype, 'SET enable_seqscan = off ' || settings, write,
        'TRANSIENT: the row is deleted at once if a CDC relay will read it from the WAL, and stays otherwise. Returns the event ID, or an array of IDs.'::text);
    END IF;
    PERFORM outbox_home.outbox_create_writer(
      entry, '_emit'::text, is_row_form, 'uuid'::regtype, settings, emit,
      'WAL_MESSAGE: a logical decoding message if the relay reads them, the outbox has one shard and its constraints use only the standard columns. Otherwise a row, which stays if the outbox is partitioned. Returns the event ID, or an array of IDs. A message is not checked for a duplicate ID.'::text);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_generate_writers(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- The statements see six arrays of one length, no NULL among the IDs, and no header that names a topic.
--
-- Released tools find an outbox by the text "coalesce(given.id, SCHEMA.outbox_uuidv7()".
CREATE FUNCTION outbox_template_array_form(entry outbox_registry, parts jsonb, statements text) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  check_size text := '';
  refuse_binary text := '';
BEGIN
  -- The default constraint would allow such a row the size of Base64.
  IF EXISTS (SELECT FROM outbox_home.outbox_rules(entry.outbox_table) WHERE condition ~ 'THEN 1200002\s+ELSE 900000\s') THEN
    check_size := outbox_home.outbox_fill($template$
      IF octet_length(payloads[i]) > {{max_json_record_bytes}} AND payloads[i]::jsonb ? 'json' THEN
        RAISE EXCEPTION USING ERRCODE = 'check_violation', CONSTRAINT = 'outbox_payload_size', MESSAGE = 'The payload exceeds 900000 bytes.';
      END IF;$template$::text, parts);
  END IF;

  IF NOT outbox_home.outbox_accepts_binary(entry) THEN
    refuse_binary := outbox_home.outbox_fill($template$
  IF strpos(headers::text, '__connect.outbox.payload') > 0 THEN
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
  IF strpos(headers::text, '__connect.outbox.topic') > 0 THEN DECLARE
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
-- WAL_MESSAGE: no row, only a message in the WAL. The rules are those of the table, read from the catalog when the
-- function is generated, and applied in PostgreSQL's order: columns that must not be null, then constraints by name.
CREATE FUNCTION outbox_template_message(outbox regclass, parts jsonb, is_row_form boolean) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  copy_setting CONSTANT text := outbox_home.outbox_template_copy_setting(outbox);
  no_case CONSTANT text := $sql$WHEN false THEN ''$sql$;
  emit text;
  copy text := '';
BEGIN
  SELECT parts || jsonb_build_object(
      'emit_function', format('%I.%I', nspname, relname || '_emit'),
      'emit_message', outbox_home.outbox_fill($template$pg_logical_emit_message(true, {{prefix}}, concat(
        '{"id":"', id, '","aggregate_type":', to_json(aggregate_type),
        ',"aggregate_id":', to_json(aggregate_id), ',"event_type":', to_json(event_type),
        ',"headers":', headers, ',"payload":', payload, '}'))$template$::text,
        jsonb_build_object('prefix', quote_literal(concat('outbox.', nspname, '.', relname)))),
      'refuse_null', $name$outbox_home.outbox_refuse_null$name$,
      'refuse', $name$outbox_home.outbox_refuse$name$,
      'names', format('%L::text, %L::text', nspname, relname),
      'null_columns', (
        SELECT coalesce(string_agg(format('WHEN %I IS NULL THEN %L', attname, attname), E'\n        ' ORDER BY attnum), no_case)
        FROM pg_attribute
        WHERE attrelid = outbox AND attnotnull AND attname IN ('aggregate_type', 'aggregate_id', 'event_type', 'payload')),
      'broken_rules', (
        SELECT coalesce(string_agg(format('WHEN (%s) IS FALSE THEN %L', condition, name), E'\n        ' ORDER BY name), no_case)
        FROM outbox_home.outbox_rules(outbox)))
  INTO STRICT parts
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = outbox;

  IF is_row_form THEN
    -- An assignment is cheaper than PERFORM, which starts the executor.
    emit := $template$
  DECLARE
    created_at timestamptz := now();
    published_at timestamptz;
    "position" bigint;
    message_end pg_lsn;
  BEGIN
    IF (CASE
        {{null_columns}}
        {{broken_rules}}
      END) IS NOT NULL
    THEN
      RETURN ({{emit_function}}({{as_arrays}}))[1]; -- the array form says why it refuses the event
    END IF;
    message_end := {{emit_message}};
  END;$template$;
  ELSE
    emit := $template$
  PERFORM coalesce(
      {{refuse_null}}({{names}}, CASE
        {{null_columns}}
      END),
      {{refuse}}({{names}}, CASE
        {{broken_rules}}
      END),
      {{emit_message}})
  FROM (
    SELECT event.*, now() AS created_at, NULL::timestamptz AS published_at, NULL::bigint AS position
    FROM ({{events}}) AS event
    OFFSET 0 -- parses each payload once, and not once for each rule
  ) AS event;$template$;
  END IF;

  IF copy_setting IS NOT NULL THEN
    copy := outbox_home.outbox_fill($template$
  IF current_setting({{copy_setting}}, true) = 'true' THEN
    -- A safety copy keeps the event in case the slot is lost.
    {{copy}};
  END IF;$template$::text,
      jsonb_build_object(
        'copy_setting', quote_literal(copy_setting),
        'copy', outbox_home.outbox_template_copy(outbox, outbox_home.outbox_fill(
          '(SELECT id, aggregate_id, to_json(message.*) AS event FROM (SELECT event.*, now() AS created_at FROM ({{events}}) AS event) AS message)'::text,
          parts))));
  END IF;

  RETURN outbox_home.outbox_fill($template$
  -- The message is emitted only if the event meets the rules of the table.{{emit}}

  -- A message has the LSN at which it ends, and a row the LSN at which it starts. Across a savepoint, PostgreSQL
  -- decodes equal LSNs in any order. This writes a WAL record between the two, which no slot decodes.
  DECLARE
    separator bigint;
  BEGIN
    separator := setval({{separator}}, 1);
  END;{{copy}}
  RETURN {{id_result}};$template$::text,
    parts || jsonb_build_object(
      'emit', outbox_home.outbox_fill(emit, parts),
      'separator', quote_literal($name$outbox_home.outbox_separator$name$),
      'copy', copy));
END
$function$;

COMMENT ON FUNCTION outbox_template_message(regclass, jsonb, boolean) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Each write function has a row form for one event, and an array form. Both are filled from the same templates, and
-- these parts are all that differs.
CREATE FUNCTION outbox_template_parts(outbox regclass, is_row_form boolean) RETURNS jsonb
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  class CONSTANT pg_class := (SELECT pg_class FROM pg_class WHERE oid = outbox);
  append CONSTANT text := format('%s.%I', class.relnamespace::regnamespace, class.relname || '_append');
  write CONSTANT text := format('%s.%I', class.relnamespace::regnamespace, class.relname || '_write');
  refuse_trigger CONSTANT regproc := $name$outbox_home.outbox_refuse_trigger(text, bigint, bigint)$name$::regprocedure;
  refuse_row CONSTANT text := format('PERFORM %s(%L::text, 1::bigint, ', refuse_trigger, outbox);
  shared CONSTANT jsonb := jsonb_build_object(
    'table', outbox::text,
    'table_literal', quote_literal(outbox::text),
    'columns', 'id, aggregate_type, aggregate_id, event_type, payload, headers',
    'new_id', $name$outbox_home.outbox_uuidv7()$name$,
    'flag_fallback', $name$outbox_home.outbox_flag_fallback$name$,
    'topic_is_accepted', format(
      $sql$%s AND topic COLLATE "C" ~ '^[a-zA-Z0-9._-]+$' AND length(topic) <= 249$sql$, outbox_home.outbox_topic_condition(outbox)),
    'max_json_record_bytes', 900300);
  arguments text;
BEGIN
  IF is_row_form THEN
    arguments := '(aggregate_type, aggregate_id, event_type, payload, headers, id)';
    RETURN shared || jsonb_build_object(
      'events', 'SELECT id, aggregate_type, aggregate_id, event_type, payload, headers',
      'ids', 'ARRAY[id]',
      'aggregate_ids', 'ARRAY[aggregate_id]',
      'given_ids', '$6', -- the parameter id, whose name would mean the column
      'inserted_rows', 'inserted_rows[1]',
      'require_inserted', format(E'IF cardinality(positions) <> 1 THEN\n      %scardinality(positions)::bigint);\n    END IF;', refuse_row),
      'require_deleted', format(E'IF deleted <> 1 THEN\n      %sdeleted);\n    END IF;', refuse_row),
      'as_arrays', 'ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]',
      'id_result', 'id',
      'position_result', 'positions[1]',
      'call_append', format('ARRAY[%s%s]', append, arguments),
      'call_write', write || arguments);
  END IF;

  arguments := '(ids, aggregate_types, aggregate_ids, event_types, payloads, headers)';
  RETURN shared || jsonb_build_object(
    -- In array order. Several unnest in one list run in step, and are cheaper than the same in FROM.
    'events', $sql$
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given$sql$,
    'ids', 'ids',
    'aggregate_ids', 'aggregate_ids',
    'given_ids', 'ANY (ids)',
    'inserted_rows', 'ANY (inserted_rows)',
    'require_inserted', format(
      E'IF cardinality(positions) <> cardinality(ids) THEN\n      %s\n    END IF;',
      outbox_home.outbox_template_refusal(outbox, refuse_trigger, 'cardinality(positions)'::text)),
    'require_deleted', format(
      E'IF deleted <> cardinality(ids) THEN\n      %s\n    END IF;',
      outbox_home.outbox_template_refusal(outbox, refuse_trigger, 'deleted'::text)),
    'id_result', 'ids',
    'position_result', 'positions',
    'call_append', append || arguments,
    'call_write', write || arguments);
END
$function$;

COMMENT ON FUNCTION outbox_template_parts(regclass, boolean) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- RETAINED: the rows stay until housekeeping removes them.
CREATE FUNCTION outbox_template_retained(entry outbox_registry, parts jsonb) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  flag text := '';
BEGIN
  IF entry.relay <> 'polling' AND entry.retired_after IS NOT NULL THEN
    flag := outbox_home.outbox_fill($template$
    -- The slot is retired, so the next relay has to read these rows from the table.
    PERFORM {{flag_fallback}}({{table_literal}}::regclass, positions, {{ids}}, {{aggregate_ids}}, true);$template$::text, parts);
  END IF;

  RETURN outbox_home.outbox_fill($template$
  DECLARE
    positions bigint[];
  BEGIN
    WITH inserted AS (
      INSERT INTO {{table}} AS outbox ({{columns}})
      {{events}}
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;

    -- A trigger or a rule can skip a row.
    {{require_inserted}}{{flag}}
    RETURN {{position_result}};
  END;$template$::text, parts || jsonb_build_object('flag', flag));
END
$function$;

COMMENT ON FUNCTION outbox_template_retained(outbox_registry, jsonb) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Nearly every call writes one event, so this form builds no arrays. The array form has the reasons for refusing a call.
CREATE FUNCTION outbox_template_row_form(entry outbox_registry, parts jsonb, statements text) RETURNS text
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
        $sql$current_setting('transaction_read_only') = 'on' OR headers ?| %L::text[]$sql$,
        CASE WHEN outbox_home.outbox_accepts_binary(entry)
        THEN '{__connect.outbox.topic}' ELSE '{__connect.outbox.topic, __connect.outbox.payload}' END)))
$function$;

COMMENT ON FUNCTION outbox_template_row_form(outbox_registry, jsonb, text) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Writes fallback rows unless every slot works. A session caches a successful check: see
-- docs/development/rationale.md#why-is-the-check-of-the-slot-remembered-for-a-second. PostgreSQL 14 reads the slot's
-- statistics from a file, so functions generated there cache nothing.
--
-- After the registry was truncated, outboxctl finds the names of slots and publications in the calls of outbox_slot_check.
CREATE FUNCTION outbox_template_slot_check(outbox regclass, parts jsonb) RETURNS text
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
      IF {{a_slot_fails}} THEN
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
-- TRANSIENT: inserts and deletes in one call. The relay reads the insert from the WAL, so the table stays empty.
--
-- The function turns sequential scans off, because the planner prefers one on an empty table. See
-- docs/development/rationale.md#why-a-function-and-not-two-statements-from-the-client.
CREATE FUNCTION outbox_template_transient(outbox regclass, parts jsonb) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  copy_setting CONSTANT text := outbox_home.outbox_template_copy_setting(outbox);
  with_copies text := '';
BEGIN
  parts := parts || jsonb_build_object(
    'insert', outbox_home.outbox_fill($template$INSERT INTO {{table}} AS outbox ({{columns}}, published_at)
        SELECT event.*, now()
        FROM ({{events}}) AS event$template$::text, parts),
    'delete_inserted', outbox_home.outbox_fill('DELETE FROM {{table}} AS outbox WHERE outbox.ctid = {{inserted_rows}}'::text, parts));

  IF copy_setting IS NOT NULL THEN
    with_copies := outbox_home.outbox_fill($template$IF current_setting({{copy_setting}}, true) = 'true' THEN
      -- A safety copy keeps the event in case the slot is lost.
      WITH inserted AS (
        {{insert}}
        RETURNING outbox.ctid AS row, outbox.id, outbox.aggregate_id, to_json(outbox.*) AS event),
      stored AS (
        {{copy}})
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      {{delete_inserted}};
    ELS$template$::text,
      parts || jsonb_build_object(
        'copy_setting', quote_literal(copy_setting), 'copy', outbox_home.outbox_template_copy(outbox, 'inserted'::text)));
  END IF;

  RETURN outbox_home.outbox_fill($template$
  -- The relay reads the insert from the WAL, so the row is deleted at once.
  DECLARE
    inserted_rows tid[];
    deleted bigint;
  BEGIN
    {{with_copies}}IF current_setting('transaction_isolation') = 'serializable' THEN
      -- Deleting by ID would lock an index page, which makes concurrent writers fail.
      WITH inserted AS (
        {{insert}}
        RETURNING outbox.ctid AS row)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      {{delete_inserted}};
    ELSE
      {{insert}};

      -- The way through the index lets PostgreSQL prune the page, so that the next insert can reuse it.
      DELETE FROM {{table}} AS outbox WHERE outbox.id = {{given_ids}};
    END IF;

    -- A trigger or a rule can skip or change a row.
    GET DIAGNOSTICS deleted = ROW_COUNT;
    {{require_deleted}}
    RETURN {{id_result}};
  END;$template$::text, parts || jsonb_build_object('with_copies', with_copies));
END
$function$;

COMMENT ON FUNCTION outbox_template_transient(regclass, jsonb) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_template_copy(outbox regclass, events text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  -- Each copy writes WAL, so the LSNs of one call rise.
  SELECT outbox_home.outbox_fill($template$INSERT INTO {{copies}} (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
        SELECT {{table_literal}}::regclass, {{shards}}, mod(hashtextextended(copied.aggregate_id, 0) & 9223372036854775807, {{shards}}), pg_current_wal_insert_lsn(),
               pg_backend_pid(), clock_timestamp(), copied.id, copied.event
        FROM {{events}} AS copied$template$::text,
    jsonb_build_object('copies', $name$outbox_home.outbox_copies$name$, 'table_literal', quote_literal(outbox::text), 'shards', shards, 'events', events))
  FROM outbox_home.outbox_registry WHERE outbox_table = outbox
$function$;

COMMENT ON FUNCTION outbox_template_copy(regclass, text) IS 'Private: part of outbox_regenerate.';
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
  SELECT 28 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- PostgreSQL accepts two routines that differ only in optional arguments, but then rejects calls as ambiguous.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{outbox_create_writer, outbox_fill, outbox_template_array_form, outbox_template_message, outbox_template_parts, outbox_template_retained, outbox_template_row_form, outbox_template_slot_check, outbox_template_transient}';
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
  new_names CONSTANT name[] := '{outbox_create_writer, outbox_fill, outbox_template_array_form, outbox_template_message, outbox_template_parts, outbox_template_retained, outbox_template_row_form, outbox_template_slot_check, outbox_template_transient}';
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

DROP FUNCTION
  outbox_create_function(pg_catalog.regclass, text, pg_catalog.regtype, text, text, text, text, pg_catalog.regprocedure, text),
  outbox_template_append(pg_catalog.regclass, text, pg_catalog.regproc),
  outbox_template_call(pg_catalog.regclass, text),
  outbox_template_emit(pg_catalog.regclass, text, pg_catalog.regproc, pg_catalog.regproc),
  outbox_template_events(),
  outbox_template_fallback(pg_catalog.regclass),
  outbox_template_relay(pg_catalog.regclass, text[], text[], text[]),
  outbox_template_topics(pg_catalog.regclass),
  outbox_template_write(pg_catalog.regclass, text, pg_catalog.regproc);

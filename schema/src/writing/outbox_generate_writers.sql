-- A write mode is a preference: if the relay would not see that form of event, the function writes one that it sees.
CREATE FUNCTION outbox_generate_writers(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox CONSTANT regclass := entry.outbox_table;
  -- A partitioned outbox has no _write, because ctid is not unique across partitions.
  has_write CONSTANT boolean := (SELECT relkind = 'r' FROM pg_class WHERE oid = outbox);
  new_id CONSTANT regprocedure := $name$outbox_home.outbox_uuidv7()$name$;
  refuse_trigger CONSTANT regproc := $name$outbox_home.outbox_refuse_trigger(text, bigint, bigint)$name$::regprocedure;
  events CONSTANT text := outbox_home.outbox_template_events();
  generic_plans CONSTANT text := 'SET plan_cache_mode = force_generic_plan';
  -- Otherwise a long transaction keeps seeing the slot's statistics as it first read them.
  settings CONSTANT text := generic_plans
    || CASE WHEN current_setting('server_version_num')::integer >= 150000 THEN ' SET stats_fetch_consistency = none' ELSE '' END;
  defaults CONSTANT text := ' A NULL ID becomes a UUIDv7, and NULL headers become {}.';
  keep_row CONSTANT text := format(E'  PERFORM %s;\n  RETURN ids;', outbox_home.outbox_template_call(outbox, '_append'::text));
  refuse_binary CONSTANT text := CASE WHEN outbox_home.outbox_accepts_binary(entry) THEN '' ELSE format($template$
  IF strpos(headers::text, '__connect.outbox.payload') > 0 THEN
    IF EXISTS (SELECT FROM unnest(headers) AS given (members) WHERE members::jsonb ? '__connect.outbox.payload') THEN
      RAISE EXCEPTION USING ERRCODE = 'feature_not_supported', MESSAGE = %L, HINT = %L;
    END IF;
  END IF;
$template$,
    format('%s does not accept binary payloads or tombstones, because its relay has not declared that it carries them.', outbox),
    'Start OutboxCdcSource or PollingOutboxSource with value.converter=org.outboxconnect.connect.OutboxConverter, on every shard. Before its first start, you can call outbox_allow_binary.') END;
  checks CONSTANT text := outbox_home.outbox_template_topics(outbox) || refuse_binary;
  known text := 'true';
  slot_check text := '';
  append_body text := outbox_home.outbox_template_append(outbox, events, refuse_trigger);
  write_body text;
  emit_body text;
BEGIN
  IF entry.relay = 'polling' THEN
    write_body := keep_row;
  ELSIF entry.relay = 'switching' OR entry.retired_after IS NOT NULL THEN
    write_body := format(E'  %s\n  RETURN ids;', outbox_home.outbox_template_fallback(outbox));
    IF entry.retired_after IS NOT NULL THEN
      append_body := replace(append_body, '    RETURN positions;', format(
        E'    PERFORM %s(%L::regclass, positions, ids, aggregate_ids, true);\n    RETURN positions;',
        $name$outbox_home.outbox_flag_fallback$name$, outbox));
    END IF;
  ELSE
    SELECT template.known, template.look INTO STRICT known, slot_check
    FROM (
      SELECT array_agg(slot_name ORDER BY shard) AS slots, array_agg(publication_name ORDER BY shard) AS publications,
             array_agg(row_filter ORDER BY shard) AS filters
      FROM outbox_home.outbox_shards WHERE outbox_table = outbox
    ) AS shards, outbox_home.outbox_template_relay(outbox, slots, publications, filters) AS template;
    write_body := CASE WHEN has_write THEN outbox_home.outbox_template_write(outbox, events, refuse_trigger) ELSE keep_row END;
    -- Every shard would send every message, and a message cannot be checked against columns that it lacks.
    IF entry.messages_until = 'infinity' AND entry.shards = 1 AND outbox_home.outbox_template_emit_refusal(outbox) IS NULL THEN
      emit_body := outbox_home.outbox_template_emit(
        outbox, events, $name$outbox_home.outbox_refuse_null(text, text, text)$name$::regprocedure::regproc,
        $name$outbox_home.outbox_refuse(text, text, text)$name$::regprocedure::regproc);
    END IF;
  END IF;

  PERFORM outbox_home.outbox_create_function(
    outbox, '_append'::text, 'bigint'::regtype, generic_plans, 'true'::text, ''::text, checks || append_body, new_id,
    'RETAINED: the row stays. Returns the position, or an array of positions.' || defaults);
  IF has_write THEN
    PERFORM outbox_home.outbox_create_function(
      outbox, '_write'::text, 'uuid'::regtype, 'SET enable_seqscan = off ' || settings, known, slot_check, checks || write_body, new_id,
      'TRANSIENT: the row is deleted at once if a CDC relay will read it from the WAL, and stays otherwise. Returns the event ID, or an array of IDs.' || defaults);
    IF emit_body IS NULL THEN
      known := 'true';
      slot_check := '';
      emit_body := format('  RETURN %s;', outbox_home.outbox_template_call(outbox, '_write'::text));
    END IF;
  END IF;
  PERFORM outbox_home.outbox_create_function(
    outbox, '_emit'::text, 'uuid'::regtype, settings, known, slot_check, checks || coalesce(emit_body, write_body), new_id,
    'WAL_MESSAGE: a logical decoding message if the relay reads them, the outbox has one shard and its constraints use only the standard columns. Otherwise a row, which stays if the outbox is partitioned. Returns the event ID, or an array of IDs. A message is not checked for a duplicate ID.' || defaults);
END
$function$;

COMMENT ON FUNCTION outbox_generate_writers(outbox_registry) IS 'Private: part of outbox_regenerate.';

-- A query for the templates: the events in array order. Several unnest in one list run in step, and
-- cheaper than the same in FROM.
CREATE FUNCTION outbox_template_events() RETURNS text
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT $template$
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given$template$
$function$;

COMMENT ON FUNCTION outbox_template_events() IS 'Part of outbox_create.';

-- RETAINED: the rows stay until housekeeping removes them.
CREATE FUNCTION outbox_template_append(outbox regclass, events text, refuse_trigger regproc) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format($template$
  DECLARE
    positions bigint[];
  BEGIN
    WITH inserted AS (
      INSERT INTO %1$s AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers)
      %2$s
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;

    IF cardinality(positions) <> cardinality(ids) THEN
      %3$s
    END IF;
    RETURN positions;
  END;$template$, outbox, events, outbox_home.outbox_template_refusal(outbox, refuse_trigger, 'cardinality(positions)'::text))
$function$;

COMMENT ON FUNCTION outbox_template_append(regclass, text, regproc) IS 'Part of outbox_create.';

-- The statement that refuses every message, if there is a rule that a message can't be held to; otherwise NULL.
CREATE FUNCTION outbox_template_emit_refusal(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    'RAISE EXCEPTION USING ERRCODE = ''feature_not_supported'', MESSAGE = %L, HINT = %L;',
    format('%s can''t emit: constraint %I uses columns that no event has.', outbox, min(conname)),
    'Write rows instead, or drop the constraint and call outbox_create again.')
  FROM pg_constraint
  WHERE conrelid = outbox AND contype = 'c' AND conname <> 'merged_event_rules' AND (EXISTS (
    SELECT FROM unnest(conkey) AS used (attnum)
    LEFT JOIN pg_attribute AS known ON attrelid = outbox AND known.attnum = used.attnum AND attname IN (
      'id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'created_at', 'published_at', 'position')
    WHERE attname IS NULL)
    OR conname IN (SELECT name FROM outbox_home.outbox_rules(outbox) WHERE condition = 'true')) -- a merged one that was renamed
  HAVING count(*) > 0
$function$;

COMMENT ON FUNCTION outbox_template_emit_refusal(regclass) IS 'Part of outbox_create.';

-- What PostgreSQL says when it refuses a row, with the same fields, but nothing of the event. Strict: when
-- no column is null and no rule broken, they are not called, and give the NULL that coalesce passes over.
CREATE FUNCTION outbox_refuse_null(schema_name text, table_name text, null_column text) RETURNS pg_lsn
LANGUAGE plpgsql STRICT
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'not_null_violation', SCHEMA = schema_name, TABLE = table_name, COLUMN = null_column,
    MESSAGE = format('null value in column "%s" of relation "%s" violates not-null constraint', null_column, table_name);
END
$function$;

COMMENT ON FUNCTION outbox_refuse_null(text, text, text) IS 'Private: part of the write functions.';

CREATE FUNCTION outbox_refuse(schema_name text, table_name text, broken_rule text) RETURNS pg_lsn
LANGUAGE plpgsql STRICT
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'check_violation', SCHEMA = schema_name, TABLE = table_name, CONSTRAINT = broken_rule,
    MESSAGE = format('new row for relation "%s" violates check constraint "%s"', table_name, broken_rule);
END
$function$;

COMMENT ON FUNCTION outbox_refuse(text, text, text) IS 'Private: part of the write functions.';

-- Makes <table><suffix> in its two forms. The body sees the six arrays, all of one length, and no NULL
-- among the ids; before it, the relay is looked for unless it is known. The first condition is all that a
-- good call evaluates, because each one costs microseconds.
CREATE FUNCTION outbox_create_function(
  outbox regclass, suffix text, element_type regtype, settings text, relay_known text, relay_look text, body text,
  new_id regprocedure, purpose text
) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  array_form CONSTANT text :=
    '(ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[])';
  row_form CONSTANT text :=
    '(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT ''{}'', id uuid DEFAULT NULL)';
  array_types CONSTANT text := '(uuid[], text[], text[], text[], text[], text[])';
  row_types CONSTANT text := '(text, text, text, jsonb, jsonb, uuid)';
  -- A NULL array counts as a difference.
  same_length CONSTANT text :=
    'cardinality(ids) = ALL (ARRAY[cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)])';
  home regnamespace;
  plain_name text;
  owner regrole;
  name text;
  stranger regprocedure;
  is_new boolean;
BEGIN
  SELECT relnamespace::regnamespace, relname || suffix, relowner::regrole INTO STRICT home, plain_name, owner
  FROM pg_class WHERE oid = outbox;
  name := format('%s.%I', home, plain_name);
  is_new := to_regprocedure(name || array_types) IS NULL; -- otherwise rights that were given stay

  -- Also one of other types would be called in place of ours, if it fits a caller's arguments better. And
  -- one of ours that belongs to somebody else would stay theirs.
  SELECT oid::regprocedure INTO stranger
  FROM pg_proc
  WHERE pronamespace = home AND proname = plain_name AND (position(made_here IN prosrc) = 0 OR proowner <> owner)
  LIMIT 1;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_function',
      MESSAGE = format('Function %s exists, and was not created by outbox_create or does not belong to %s.', stranger, owner),
      HINT = format('Outbox %s needs that name: choose another name for the table, or rename that function.', outbox);
  END IF;

  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s%s RETURNS %s[] LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp %s AS %L',
    name, array_form, element_type, settings,
    made_here || format($body$
#variable_conflict use_column
BEGIN
  IF (%2$s AND array_position(ids, NULL) IS NULL AND current_setting('transaction_read_only') = 'off' AND %5$s) IS NOT TRUE THEN
    -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE EXCEPTION USING
        ERRCODE = 'read_only_sql_transaction',
        MESSAGE = concat('cannot execute ', %1$L, ' in a read-only transaction'),
        HINT = 'Use the primary, and a transaction that may write.';
    END IF;
    IF (%2$s) IS NOT TRUE THEN
      RAISE EXCEPTION USING
        ERRCODE = 'invalid_parameter_value',
        MESSAGE = concat(
          %1$L, ': expected six arrays of the same length, found ids ', coalesce(cardinality(ids)::text, 'NULL'),
          ', aggregate_types ', coalesce(cardinality(aggregate_types)::text, 'NULL'),
          ', aggregate_ids ', coalesce(cardinality(aggregate_ids)::text, 'NULL'),
          ', event_types ', coalesce(cardinality(event_types)::text, 'NULL'),
          ', payloads ', coalesce(cardinality(payloads)::text, 'NULL'),
          ', headers ', coalesce(cardinality(headers)::text, 'NULL')),
        HINT = 'Give each array one element per event; a NULL element in ids or headers stands for the default.';
    END IF;
    ids := ARRAY(SELECT coalesce(given.id, %3$s) FROM unnest(ids) AS given (id));
%6$s
  END IF;
%4$s
END
$body$, plain_name, same_length, new_id, body, relay_known, relay_look));

  -- The parameters are named as the columns, so that they can be given by name.
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s%s RETURNS %s LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS %L',
    name, row_form, element_type,
    made_here || format($body$
BEGIN
  RETURN (%1$s(
    ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text],
    ARRAY[headers::text]))[1];
END
$body$, name));

  EXECUTE format('COMMENT ON FUNCTION %s%s IS %L', name, array_types, 'Writes events in array order. ' || purpose);
  EXECUTE format('COMMENT ON FUNCTION %s%s IS %L', name, row_types, 'Writes one event. ' || purpose);
  IF is_new THEN
    IF owner NOT IN (SELECT oid FROM pg_roles WHERE rolname = current_user) THEN
      EXECUTE format('ALTER FUNCTION %s%s OWNER TO %s', name, array_types, owner);
      EXECUTE format('ALTER FUNCTION %s%s OWNER TO %s', name, row_types, owner);
    END IF;
    EXECUTE format('REVOKE ALL ON FUNCTION %s%s, %s%s FROM PUBLIC', name, array_types, name, row_types);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_create_function(regclass, text, regtype, text, text, text, text, regprocedure, text) IS
  'Part of outbox_create.';

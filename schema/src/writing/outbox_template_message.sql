-- Returns the statements of the write function <table>_emit for the mode WAL_MESSAGE, which writes no row, only a logical
-- decoding message. outbox_generate_writers calls this function. "parts" has the values for the {{placeholders}}.
--
-- The write function has two overloads. The "row form" writes one event, and the "array form" writes several. is_row_form
-- says for which overload the statements are meant.
--
-- The generated statements take these steps:
--
-- 1. They check each event against the rules of the outbox table, which are its constraints. The constraints are read from
--    the catalog when the write function is generated. The checks run in the order that PostgreSQL uses for a row: first
--    the columns that must not be null, then the check constraints in the order of their names. The row form passes an
--    invalid event to the array form, which raises the error that names the violated rule.
-- 2. They emit the message.
-- 3. They write a WAL record that separates the message from any row that the transaction inserts next. A message has the
--    LSN at which its WAL record ends, whereas a row has the LSN at which its record starts. A row that directly followed a
--    message would therefore have the same LSN as the message. If the transaction also set a savepoint between the two,
--    PostgreSQL could decode them in either order. The separating record gives the row a higher LSN than the message. To
--    write that record, which no slot decodes, the statements call setval on the sequence outbox_separator.
-- 4. They store a safety copy of each event, if copies are needed. The event can be restored from that copy if the slot is
--    lost. Before these statements run, the write function checks the outbox's slots, and stores in a custom PostgreSQL
--    setting whether copies are needed. The variable copy_setting holds the name of that setting.
--
-- Two details make the statements cheaper:
-- - The row form assigns the result of emitting the message to an unused variable. It avoids PERFORM, which would start the
--   executor.
-- - In the array form, OFFSET 0 keeps PostgreSQL from flattening the subquery. A flattened query would parse each payload
--   once for each rule.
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

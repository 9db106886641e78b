-- WAL_MESSAGE: no row, only a message in the WAL. The rules are those of the table, read from the
-- catalog when the function is made, and applied in PostgreSQL's order: columns that must not be null,
-- then constraints by name.
--
-- Nothing but the slot keeps a message. While no relay would see it, the event becomes a row.
CREATE FUNCTION outbox_template_emit(outbox regclass, events text, refuse_null regproc, refuse regproc) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format($template$
  BEGIN
    PERFORM coalesce(
      %1$s(%3$L, %4$L, CASE
        %5$s
      END),
      %2$s(%3$L, %4$L, CASE
        %6$s
      END),
      pg_logical_emit_message(true, %7$L, concat(
        '{"id":"', id, '","aggregate_type":', to_json(aggregate_type),
        ',"aggregate_id":', to_json(aggregate_id), ',"event_type":', to_json(event_type),
        ',"headers":', headers, ',"payload":', payload, '}')))
    FROM (
      SELECT event.*, now() AS created_at, NULL::timestamptz AS published_at, NULL::bigint AS position
      FROM (%8$s) AS event
      OFFSET 0 -- parses each payload once, and not once for each rule
    ) AS event;
    -- A message has the LSN at which it ends, and a row the LSN at which it starts. Across a savepoint, PostgreSQL
    -- decodes equal LSNs in any order. This writes a WAL record between the two, which no slot decodes.
    PERFORM setval(%9$L, 1);%10$s

    RETURN ids;
  END;$template$,
    refuse_null, refuse, home.nspname, class.relname,
    (SELECT coalesce(string_agg(format('WHEN %I IS NULL THEN %L', attname, attname), E'\n        ' ORDER BY attnum), 'WHEN false THEN ''''')
     FROM pg_attribute
     WHERE attrelid = outbox AND attnotnull AND attname IN ('aggregate_type', 'aggregate_id', 'event_type', 'payload')),
    (SELECT coalesce(string_agg(format('WHEN (%s) IS FALSE THEN %L', condition, name),
                                E'\n        ' ORDER BY name), 'WHEN false THEN ''''')
     FROM outbox_home.outbox_rules(outbox)),
    concat('outbox.', home.nspname, '.', class.relname),
    events, $name$outbox_home.outbox_separator$name$,
    (SELECT format(
       E'\n    IF current_setting(%L, true) = ''true'' THEN\n      %s;\n    END IF;', setting,
       outbox_home.outbox_template_copy(outbox, format(
         '(SELECT id, aggregate_id, to_json(message.*) AS event FROM (SELECT event.*, now() AS created_at FROM (%s) AS event) AS message)', events)))
     FROM outbox_home.outbox_template_copy_setting(outbox) AS setting WHERE setting IS NOT NULL))
  FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = class.relnamespace
  WHERE class.oid = outbox
$function$;

COMMENT ON FUNCTION outbox_template_emit(regclass, text, regproc, regproc) IS 'Part of outbox_create.';

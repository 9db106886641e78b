-- Returns a JSON object with the values for the {{placeholders}} in the templates of a write function.
-- outbox_generate_writers and outbox_create_writer call this function. Each write function has two overloads: the "row
-- form" writes one event, and the "array form" writes several.
--
-- The less obvious values are:
--
-- - events is a query that yields the events of the array form in array order, each with its number. Its calls of
--   unnest are in the SELECT list, where they step through their arrays together. Calling unnest in FROM would cost more.
-- - refuse_trigger is the beginning of a statement that fails because a user's trigger or rule has skipped a row.
-- - arguments lists the function's own parameters, and as_arrays the arguments with which the row form calls the array form.
-- - topic_is_accepted is the condition that an explicit topic must meet. An explicit topic is one that the writer names for
--   an event, instead of the topic that follows from the aggregate type.
-- - max_json_record_bytes is the size limit of the column "payload" for a JSON event that has an explicit topic.
CREATE FUNCTION outbox_template_parts(outbox regclass, is_row_form boolean) RETURNS jsonb
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT jsonb_build_object(
    'is_row_form', is_row_form,
    'table', outbox::text,
    'table_literal', quote_literal(outbox::text),
    'append', format('%s.%I', relnamespace::regnamespace, relname || '_append'),
    'columns', 'id, aggregate_type, aggregate_id, event_type, payload, headers',
    'new_id', $name$outbox_home.outbox_uuidv7()$name$,
    'refuse_trigger', format('PERFORM %s(%L::text', $name$outbox_home.outbox_refuse_trigger$name$, outbox),
    'topic_is_accepted', format(
      $sql$%s AND topic COLLATE "C" ~ '^[a-zA-Z0-9._-]+$' AND length(topic) <= 249$sql$, outbox_home.outbox_topic_condition(outbox)),
    'max_json_record_bytes', 900300)
  || CASE WHEN is_row_form THEN jsonb_build_object(
    'arguments', '(aggregate_type, aggregate_id, event_type, payload, headers, id)',
    'as_arrays', 'ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]',
    'id_result', 'id')
  ELSE jsonb_build_object(
    'arguments', '(ids, aggregate_types, aggregate_ids, event_types, payloads, headers)',
    'events', $sql$
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers, given.number
        FROM (
          SELECT unnest($1) AS id, unnest($2) AS aggregate_type, unnest($3) AS aggregate_id,
                 unnest($4) AS event_type, unnest($5) AS payload, unnest($6) AS headers,
                 generate_series(1, cardinality($1)) AS number
        ) AS given$sql$,
    'id_result', 'ids') END
  FROM pg_class WHERE oid = outbox
$function$;

COMMENT ON FUNCTION outbox_template_parts(regclass, boolean) IS 'Private: part of outbox_regenerate.';

-- Returns a JSON object with the values for the {{placeholders}} in the templates of a write function.
-- outbox_generate_writers and outbox_create_writer call this function. Each write function has two overloads: the "row
-- form" writes one event, and the "array form" writes several. Both forms are generated from the same templates, and differ
-- only in these values.
--
-- The less obvious values are:
--
-- - events is a query that yields the events to be written. In the array form, it yields them in array order, by calling
--   unnest for each array. These calls are in the SELECT list, where they step through their arrays together. Calling
--   unnest in FROM would cost more.
-- - given_ids and inserted_rows complete the conditions "id = ..." and "ctid = ...", which select the rows of the written
--   events. In the row form, given_ids refers to the parameter "id" as $6, because in that condition the name "id" would
--   mean the table's column.
-- - require_inserted and require_deleted are statements that fail unless exactly one row for each event was inserted or
--   deleted.
-- - as_arrays lists the arguments with which the row form calls the array form.
-- - call_append and call_write are calls that pass the function's events on to <table>_append and <table>_write. In both
--   forms, call_append yields an array with the "position" of each inserted row.
-- - topic_is_accepted is the condition that an explicit topic must meet. An explicit topic is one that the writer names for
--   an event, instead of the topic that follows from the aggregate type.
-- - max_json_record_bytes is the size limit of the column "payload" for a JSON event that has an explicit topic.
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
    'is_row_form', is_row_form,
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
    -- Yields the events in array order. Several unnest calls in one SELECT list advance together, and cost less than in FROM.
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

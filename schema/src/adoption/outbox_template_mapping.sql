-- Returns a select list that turns a row of an adopted table (see outbox_adopt) into an event. outbox_queue_rows and
-- outbox_template_forwarder use it. The row must have the alias "new". The list parses no JSON, so a row with invalid JSON
-- cannot make it fail.
--
-- The argument is_update is an SQL condition. It is true for a row that stems from an UPDATE of the adopted table instead
-- of an INSERT. The event's ID is always a UUID. The first of these rules that applies determines that UUID:
-- - If is_update is true, the event gets a newly generated UUID.
-- - If the row's own ID is a UUID, the event gets that ID.
-- - Otherwise outbox_event_id derives a UUID from the row's ID. If adoption.is_salted is true, that UUID also depends on
--   the row's contents, so that a new row which reuses an ID gets a different UUID.
--
-- If is_update is true, or if the ID column does not have the type uuid, the event's ID can differ from the row's. In both
-- cases, the select list keeps the row's own ID in the event's headers as __outbox.id. The relays send that value as the
-- Kafka header "id".
CREATE FUNCTION outbox_template_mapping(adoption outbox_adoptions, is_update text DEFAULT 'false') RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format(
    '%s AS source_id, CASE WHEN %s THEN %s() ELSE %s END AS id, %s AS aggregate_type, %s AS aggregate_id, %s AS event_type, %s AS payload, '
    '%s AS stored_headers, %s AS added_headers',
    value ->> 'id', is_update, $name$outbox_home.outbox_uuidv7$name$,
    CASE WHEN has_uuid THEN format('new.%I::uuid', adoption.columns ->> 'id')
         WHEN adoption.is_salted THEN format('%1$s(%1$s(%2$L::uuid, (%3$s)::text), %4$s)',
           $name$outbox_home.outbox_event_id$name$, adoption.id, outbox_home.outbox_template_fingerprint(adoption), value ->> 'id')
         ELSE format('%s(%L::uuid, %s)', $name$outbox_home.outbox_event_id$name$, adoption.id, value ->> 'id') END,
    value ->> 'aggregate_type', value ->> 'aggregate_id', value ->> 'event_type',
    CASE WHEN has_bytes THEN format($sql$'"' || replace(encode(new.%I, 'base64'), chr(10), '') || '"'$sql$, adoption.columns ->> 'payload')
         ELSE value ->> 'payload' END,
    value ->> 'headers',
    concat_ws(' || ', $sql$'{}'::jsonb$sql$,
      CASE WHEN adoption.columns ->> 'trace_context' IS NOT NULL
           THEN format('%s(%s)', $name$outbox_home.outbox_properties$name$, value ->> 'trace_context') END,
      (SELECT string_agg(format('jsonb_build_object(%L, new.%I)', header, name), ' || ')
       FROM jsonb_each_text(adoption.header_columns) AS added (header, name)),
      CASE WHEN has_bytes THEN $sql$'{"__connect.outbox.payload": "bytes"}'::jsonb$sql$ END,
      format($sql$CASE WHEN %s THEN jsonb_build_object('__outbox.id', %s) ELSE '{}' END$sql$,
             CASE WHEN has_uuid THEN is_update ELSE 'true' END, value ->> 'id')))
  FROM (
    SELECT jsonb_object_agg(field, coalesce('new.' || quote_ident(name), quote_nullable(adoption.constants ->> field)) || '::text') AS value,
           outbox_home.outbox_column_type(adoption.source_table, adoption.columns ->> 'id') = 'uuid'::regtype AS has_uuid,
           outbox_home.outbox_column_type(adoption.source_table, adoption.columns ->> 'payload') = 'bytea'::regtype AS has_bytes
    FROM jsonb_each_text(adoption.columns) AS mapped (field, name)) AS fields
$function$;

COMMENT ON FUNCTION outbox_template_mapping(outbox_adoptions, text) IS
  'Private: the event of a row. Where the condition is_update holds, it gets a new UUID.';

-- Converts the ID of a row of an adopted table to a UUID, for the select list of outbox_template_mapping. An ID that is a
-- UUID stays as it is. Any other ID is hashed together with the argument "namespace", and the hash is formatted as a
-- version 8 UUID. The same arguments thus always give the same UUID. The namespace is based on the adoption's ID, so equal
-- IDs in two tables give different UUIDs.
CREATE FUNCTION outbox_event_id(namespace uuid, id text) RETURNS uuid
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN CASE WHEN id ~* '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' THEN id ELSE
    overlay(overlay(left(encode(sha256(uuid_send(namespace) || convert_to(id, 'UTF8')), 'hex'), 32) PLACING '8' FROM 13) PLACING '8' FROM 17)
  END::uuid;
END
$function$;

COMMENT ON FUNCTION outbox_event_id(uuid, text) IS 'Private: part of outbox_adopt.';

-- Converts the text format of java.util.Properties to a JSON object. Debezium's outbox table stores a trace context in that
-- format. The select list of outbox_template_mapping calls this function to turn such a trace context into headers.
CREATE FUNCTION outbox_properties(properties text) RETURNS jsonb
LANGUAGE plpgsql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN (
    SELECT coalesce(jsonb_object_agg(line[1], regexp_replace(line[2], '\\(.)', '\1', 'g')), '{}')
    FROM regexp_matches(properties, '^([\w.-]+) *[=:] *([^\r\n]*)', 'gn') AS line);
END
$function$;

COMMENT ON FUNCTION outbox_properties(text) IS 'Private: part of outbox_adopt.';

-- Returns the body of a write function's row form, which is the overload that writes one event. The other overload, the
-- array form, writes several events. outbox_create_writer calls this function. "entry" is the outbox's row in
-- outbox_registry, "parts" has the values for the {{placeholders}}, and "statements" is the code that writes the event.
--
-- Nearly every call writes one event, so for speed the row form builds no arrays. Each PL/pgSQL statement costs
-- microseconds, so a single IF tests for all special cases, and an ordinary call goes straight on to the code in
-- "statements". The body handles the special cases in this order:
--
-- 1. If the ID or the headers are NULL, the body replaces them with their defaults.
-- 2. A writer can name an event's topic itself, provided that the relay's setting explicit.topics lists that topic. The
--    topic is stored with the payload. The writer also passes the topic in the header __connect.outbox.topic, which only
--    tells the body which topic to check. If the topic is accepted and the payload is not too large, the body removes that
--    header, so that the header is not stored. If either check fails, the header stays, and step 3 applies.
-- 3. Some calls may have to be refused. The body passes such a call to the array form, which decides whether to refuse it,
--    and reports the reason. The condition is_for_array_form selects these calls. It is true if the topic's header is
--    still there after step 2. It is also true for a binary payload or a tombstone, if the outbox does not accept them.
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
        $sql$headers ?| %L::text[]$sql$,
        CASE WHEN outbox_home.outbox_accepts_binary(entry)
        THEN '{__connect.outbox.topic}' ELSE '{__connect.outbox.topic, __connect.outbox.payload}' END)))
$function$;

COMMENT ON FUNCTION outbox_template_row_form(outbox_registry, jsonb, text) IS 'Private: part of outbox_regenerate.';

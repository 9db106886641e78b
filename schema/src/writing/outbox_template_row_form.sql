-- Returns the body of a write function's row form, which is the overload that writes one event. outbox_create_writer calls
-- this function. "entry" is the outbox's row in outbox_registry, "parts" has the values for the {{placeholders}}, and
-- "statements" is the code that writes the event.
--
-- Nearly every call writes one event, so for speed this form builds no arrays. Each PL/pgSQL statement costs microseconds,
-- so a single IF tests for all special cases, and an ordinary call goes straight on to the statements. The special cases
-- are:
--
-- 1. The ID or the headers are NULL. The body replaces them with their defaults.
-- 2. The event has an explicit topic, which is a topic that the writer names. The header __connect.outbox.topic only says
--    which topic to check against the relay's list. If the topic is accepted and the payload is not too large, the body
--    removes that header, so that it is not stored.
-- 3. The call may have to be refused (is_for_array_form). That is so if the transaction is read-only, if step 2 has left
--    the header in place, or if the event is binary or a tombstone and the outbox does not accept those. The body passes
--    such a call to the array form, which is the overload for several events. The array form then decides, and reports the
--    reason for a refusal.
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

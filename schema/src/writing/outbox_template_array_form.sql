-- Returns the body of a write function's array form, which is the overload that writes several events. outbox_create_writer
-- calls this function. "entry" is the outbox's row in outbox_registry, "parts" has the values for the {{placeholders}}, and
-- "statements" is the code that writes the events.
--
-- The generated body looks for two reserved headers:
--
-- - __connect.outbox.topic names an explicit topic, which is a topic that the writer has chosen for the event. The relay's
--   setting explicit.topics must list that topic. For an event with an explicit topic, the column "payload" holds an
--   "envelope". An envelope is a JSON object with the topic and the actual payload. The header repeats the topic only so
--   that the write function can check it.
-- - __connect.outbox.payload marks a binary payload or a tombstone. An event with an envelope is always marked as binary,
--   even if its actual payload is JSON.
--
-- The function first prepares three fragments of the body:
--
-- - has_escape is a condition that finds a Unicode escape in the text of the headers. Searching that text is cheaper than
--   parsing it as JSON. So the body first searches the text for the name of a reserved header, and parses the JSON if it
--   finds the name. However, JSON can spell any character of a name as an escape, and the search would miss such a name.
--   The body therefore also parses the headers if has_escape is true.
-- - check_size checks the size of an envelope that contains a JSON payload. The table's default constraint on the size is
--   not enough for such a row. The row is marked as binary, so the constraint would apply the higher limit that is meant
--   for binary payloads in Base64. The fragment is empty if the table does not have the default constraint.
-- - refuse_binary refuses each event that has the header __connect.outbox.payload. The fragment is empty if the outbox
--   accepts binary payloads and tombstones.
--
-- The generated body takes these steps:
--
-- 1. It checks that its six array arguments have the same length, and replaces each NULL among the IDs with a new ID.
-- 2. For each event with an explicit topic, it checks that the relay lists the topic, and runs check_size. It then removes
--    the header __connect.outbox.topic, so that the header is not stored.
-- 3. It runs refuse_binary.
-- 4. It runs the code in "statements". That code can rely on six arrays of the same length, no NULL among the IDs, and no
--    header that names a topic.
--
-- outboxctl and admin/1_roles.sql find the installation of an outbox by searching the source of its write functions for the
-- following text, so the generated body must keep it: "coalesce(given.id, SCHEMA.outbox_uuidv7()".
CREATE FUNCTION outbox_template_array_form(entry outbox_registry, parts jsonb, statements text) RETURNS text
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

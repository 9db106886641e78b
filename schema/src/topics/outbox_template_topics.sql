CREATE FUNCTION outbox_template_topics(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format($template$
  IF strpos(headers::text, '__connect.outbox.topic') > 0 THEN DECLARE
    members jsonb;
    topic text;
  BEGIN
    FOR i IN array_lower(headers, 1) .. array_upper(headers, 1) LOOP
      members := headers[i]::jsonb;
      topic := members ->> '__connect.outbox.topic';
      CONTINUE WHEN topic IS NULL;
      IF NOT (%1$s) OR topic COLLATE "C" !~ '^[a-zA-Z0-9._-]+$' OR length(topic) > 249 THEN
        RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state',
          MESSAGE = concat(%2$L, ' does not accept topic "', left(topic, 250), '", because its relay does not list it.'),
          HINT = 'Add it to the relay''s explicit.topics, for example with outboxctl install --explicit-topics.';
      END IF;%3$s
      headers[i] := (members - '__connect.outbox.topic')::text;
    END LOOP;
  END; END IF;
$template$,
    outbox_home.outbox_topic_condition(outbox), outbox,
    -- The default constraint would allow this row the size of Base64.
    (SELECT $size$
      IF octet_length(payloads[i]) > 900300 AND payloads[i]::jsonb ? 'json' THEN
        RAISE EXCEPTION USING ERRCODE = 'check_violation', CONSTRAINT = 'outbox_payload_size', MESSAGE = 'The payload exceeds 900000 bytes.';
      END IF;$size$
     FROM outbox_home.outbox_rules(outbox) WHERE condition ~ 'THEN 1200002\s+ELSE 900000\s' LIMIT 1))
$function$;

COMMENT ON FUNCTION outbox_template_topics(regclass) IS 'Private: part of outbox_regenerate.';

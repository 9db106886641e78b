-- Explicit topics (docs/reference/record-format.md).
--
--   <table>_write_to      writes an event for an explicit topic; also _write_bytes_to, _write_tombstone_to, and the other modes
--   outbox_allow_topics   accepts topics before a relay has declared its own
--
-- Such an event is an ordinary row or message, whose payload is an object with the topic and the value. Its headers mark it as
-- bytes, so a relay that does not know this form rejects it.
--
-- It does not block writers. Run it in one transaction, in the schema of V1. Then run admin/1_roles.sql again.

CREATE TABLE outbox_relay_topics (
  outbox_table regclass NOT NULL,
  relay_name text NOT NULL,
  topics text[] NOT NULL,
  declared_at timestamptz NOT NULL DEFAULT pg_catalog.clock_timestamp()
);
-- A long list would not fit into a key.
ALTER TABLE outbox_relay_topics REPLICA IDENTITY FULL;
COMMENT ON TABLE outbox_relay_topics IS 'Private: the explicit.topics that each relay has declared.';

DO $block$
BEGIN
  EXECUTE pg_catalog.replace($definitions$

CREATE FUNCTION outbox_topic_condition(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH declared AS (
    SELECT known.*,
           CASE known.relay_name WHEN 'polling relay' THEN (outbox_home.outbox_entry(outbox)).relay IN ('polling', 'switching')
           ELSE known.relay_name IN (
             SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox AND relay IN ('cdc', 'switching')) END AS is_current
    FROM outbox_home.outbox_relay_topics AS known WHERE known.outbox_table = outbox),
  -- Until a new relay or shard has started, the last declaration stays in force, so that writes continue.
  relays AS (
    SELECT DISTINCT relay_name FROM declared
    WHERE is_current OR NOT EXISTS (SELECT FROM declared WHERE is_current) AND declared_at = (SELECT max(declared_at) FROM declared))
  SELECT coalesce(string_agg(DISTINCT format('topic LIKE ANY (%L::text[])', ARRAY(
    SELECT DISTINCT replace(replace(listed, '_', chr(92) || '_'), '.*', '%') FROM declared, unnest(topics) AS listed
    WHERE declared.relay_name = relays.relay_name ORDER BY 1)), ' AND '), $sql$topic LIKE ANY ('{}'::text[])$sql$)
  FROM relays
$function$;
COMMENT ON FUNCTION outbox_topic_condition(regclass) IS 'Private: an SQL condition on `topic` that holds if every current relay publishes it.';

CREATE FUNCTION outbox_note_topics(outbox regclass, relay text, listed text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  -- Polling relays with different lists run side by side during a rolling deployment. Each renews its own, and writers may use all.
  expired CONSTANT timestamptz := CASE relay WHEN 'polling relay' THEN now() - interval '1 minute' ELSE 'infinity' END;
  earlier text;
BEGIN
  IF (SELECT bool_or(topics = listed) AND bool_and(topics = listed OR declared_at > expired)
      FROM outbox_home.outbox_relay_topics WHERE outbox_table = outbox AND relay_name = relay) THEN
    UPDATE outbox_home.outbox_relay_topics SET declared_at = clock_timestamp()
    WHERE ctid IN (
      SELECT ctid FROM outbox_home.outbox_relay_topics
      WHERE outbox_table = outbox AND relay_name = relay AND topics = listed
        AND relay = 'polling relay' AND listed <> '{}' AND declared_at < now() - interval '20 seconds'
      FOR UPDATE SKIP LOCKED);
    RETURN;
  END IF;

  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  earlier := outbox_home.outbox_topic_condition(outbox);
  DELETE FROM outbox_home.outbox_relay_topics
  WHERE outbox_table = outbox AND relay_name = relay AND (topics = listed OR declared_at <= expired);
  INSERT INTO outbox_home.outbox_relay_topics VALUES (outbox, relay, listed);
  IF outbox_home.outbox_topic_condition(outbox) <> earlier THEN
    PERFORM outbox_home.outbox_regenerate(outbox);
  END IF;
END
$function$;
COMMENT ON FUNCTION outbox_note_topics(regclass, text, text[]) IS 'Private: records the explicit.topics of a relay.';

CREATE FUNCTION outbox_allow_topics(topics text[], outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF topics IS NULL OR EXISTS (SELECT FROM unnest(topics) AS listed WHERE (listed COLLATE "C" ~ '^([a-zA-Z0-9._-]|[.][*])+$') IS NOT TRUE) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_allow_topics: expected topic names or patterns.',
      HINT = 'Pass an array such as ''{orders, orders-.*}''.';
  END IF;
  PERFORM outbox_home.outbox_allow_binary(outbox);
  PERFORM outbox_home.outbox_note_topics(outbox, 'no relay'::text, topics);
END
$function$;
COMMENT ON FUNCTION outbox_allow_topics(text[], regclass) IS
  'Accepts these explicit topics, and binary payloads, until a relay has started and declared its own explicit.topics. Give the relay the same list.';

CREATE OR REPLACE FUNCTION outbox_note_payloads(outbox regclass, relay_name text, carries_bytes boolean) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
BEGIN
  IF carries_bytes = (relay_name = ANY (entry.text_only_relays)) OR carries_bytes AND NOT entry.binary_payloads THEN
    PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
    UPDATE outbox_home.outbox_registry
    SET binary_payloads = binary_payloads OR carries_bytes,
        text_only_relays = array_remove(text_only_relays, relay_name) || CASE WHEN NOT carries_bytes THEN ARRAY[relay_name] END
    WHERE outbox_table = outbox;
    PERFORM outbox_home.outbox_regenerate(outbox);
  END IF;
  PERFORM outbox_home.outbox_note_topics(
    outbox, relay_name, string_to_array(coalesce(current_setting('outbox.explicit_topics', true), ''), ','));
END
$function$;

COMMENT ON FUNCTION outbox_note_payloads(regclass, text, boolean) IS
  'Private: records whether a relay carries binary payloads and tombstones, unless that is NULL, and the topics in its setting outbox.explicit_topics.';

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
     FROM pg_constraint WHERE conrelid = outbox AND pg_get_constraintdef(oid) ~ 'THEN 1200002\s+ELSE 900000\s' LIMIT 1))
$function$;
COMMENT ON FUNCTION outbox_template_topics(regclass) IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION outbox_generate_writers(entry outbox_registry) RETURNS void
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

CREATE OR REPLACE FUNCTION outbox_generate_functions(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mode text;
  id_type text;
  routed CONSTANT text :=
    $sql$coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, ''))$sql$;
BEGIN
  -- First, because <table>_emit copies the constraints.
  PERFORM outbox_home.outbox_relax_constraints(entry.outbox_table);
  PERFORM outbox_home.outbox_generate_writers(entry);
  PERFORM outbox_home.outbox_create_replay_trigger(entry.outbox_table);
  FOREACH mode IN ARRAY '{_write, _append, _emit}'::text[] LOOP
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_bytes'::text,
      $sql$payload bytea, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL, content_type text DEFAULT NULL$sql$::text,
      $sql$to_jsonb(replace(encode(payload, 'base64'), chr(10), '')),
    '{"content-type": "application/octet-stream"}' || coalesce(headers, '{}')
      || jsonb_strip_nulls(jsonb_build_object('content-type', content_type, '__connect.outbox.payload', 'bytes'))$sql$::text,
      'Writes one event whose record value is exactly these bytes, with the header content-type: the argument, else the member of headers, else application/octet-stream.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_tombstone'::text,
      $sql$headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$'null'::jsonb, coalesce(headers, '{}') || '{"__connect.outbox.payload": "tombstone"}'$sql$::text,
      'Writes one event whose record value is null.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_to'::text,
      $sql$payload jsonb, topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'json', payload) END, $sql$ || routed,
      'Writes one event for a topic in the relay''s explicit.topics.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_bytes_to'::text,
      $sql$payload bytea, topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL, content_type text DEFAULT NULL$sql$::text,
      $sql$CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'value', replace(encode(payload, 'base64'), chr(10), '')) END,
    '{"content-type": "application/octet-stream"}' || $sql$ || routed || $sql$ || jsonb_strip_nulls(jsonb_build_object('content-type', content_type))$sql$,
      'Writes one event with exact bytes for a topic in the relay''s explicit.topics.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_tombstone_to'::text,
      $sql$topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$jsonb_build_object('topic', topic, 'value', NULL), $sql$ || routed,
      'Writes one event with a null value for a topic in the relay''s explicit.topics.'::text);
    FOREACH id_type IN ARRAY '{bigint, uuid}'::text[] LOOP
      PERFORM outbox_home.outbox_create_overload(
        entry.outbox_table, mode, 'text, text, text, jsonb, jsonb, uuid'::text,
        format($sql$aggregate_type text, aggregate_id %s, event_type text, payload jsonb, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$, id_type),
        format('text, %s, text, jsonb, jsonb, uuid', id_type),
        'aggregate_type, aggregate_id::text, event_type, payload, headers, id'::text,
        'The same with an aggregate ID that is converted to text.'::text);
    END LOOP;
    -- With varchar, a call that leaves only the IDs untyped still fits the form with uuid[] better.
    PERFORM outbox_home.outbox_create_overload(
      entry.outbox_table, mode, 'uuid[], text[], text[], text[], text[], text[]'::text,
      'ids text[], aggregate_types varchar[], aggregate_ids varchar[], event_types varchar[], payloads varchar[], headers varchar[]'::text,
      'text[], varchar[], varchar[], varchar[], varchar[], varchar[]'::text,
      'ids::uuid[], aggregate_types::text[], aggregate_ids::text[], event_types::text[], payloads::text[], headers::text[]'::text,
      'The array form with IDs as text.'::text);
  END LOOP;
END
$function$;

CREATE OR REPLACE FUNCTION outbox_grants(outbox regclass, OUT kind text, OUT name text, OUT grantee oid) RETURNS SETOF record
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH own AS (SELECT relnamespace AS schema, relname AS name, relowner AS owner FROM pg_class WHERE oid = outbox),
  home AS (SELECT relnamespace AS schema, relowner AS owner FROM pg_class WHERE oid = $name$outbox_home.outbox$name$::regclass)
  SELECT 'TABLE', class.oid::regclass::text, privilege.grantee
  FROM own, home, pg_class AS class,
  LATERAL (SELECT class.relacl UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = class.oid AND NOT attisdropped) AS granted (acl),
  aclexplode(granted.acl) AS privilege
  WHERE privilege.grantee <> class.relowner AND class.relowner IN (own.owner, home.owner)
    AND (class.oid = outbox OR class.oid = to_regclass(pg_get_serial_sequence(outbox::text, 'position'))
         OR class.oid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = outbox)
         OR class.relnamespace = own.schema AND class.relname = own.name || '_parked'
            AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = class.oid AND attname = 'event_id')
         OR class.relnamespace = home.schema AND class.relname = ANY (outbox_home.outbox_object_names()))
  UNION
  SELECT 'ROUTINE', routine.oid::regprocedure::text, privilege.grantee
  FROM own, home, pg_proc AS routine, aclexplode(coalesce(routine.proacl, acldefault('f', routine.proowner))) AS privilege
  WHERE privilege.grantee <> routine.proowner AND routine.proowner IN (own.owner, home.owner)
    AND CASE WHEN starts_with(routine.prosrc, '-- Made by outbox_create')
      THEN routine.pronamespace = own.schema AND own.name::text = substring(routine.proname FROM '^(.*)_(?:write|append|emit)(?:_bytes|_tombstone)?(?:_to)?$')
      ELSE routine.pronamespace = home.schema AND routine.proname = ANY (outbox_home.outbox_object_names()) END
    -- The owner of a partitioned adopted table needs its trigger function to create partitions.
    AND NOT (starts_with(routine.proname, 'outbox_forward_')
             AND privilege.grantee IN (SELECT relowner FROM pg_class JOIN outbox_home.outbox_adoptions ON source_table = pg_class.oid))
$function$;

CREATE OR REPLACE FUNCTION outbox_replay_check_payloads(outbox regclass, ids uuid[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  binary_event uuid;
  unlisted text;
BEGIN
  IF NOT outbox_home.outbox_accepts_binary(outbox_home.outbox_entry(outbox)) THEN
    EXECUTE format('SELECT id FROM %s WHERE id = ANY ($1) AND headers ? ''__connect.outbox.payload''', outbox) INTO binary_event USING ids;
  END IF;
  IF binary_event IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = format('Cannot replay event %s: it is binary or a tombstone, and the relay of %s would stop at it.', binary_event, outbox),
      HINT = 'Give the connector value.converter=org.outboxconnect.connect.OutboxConverter, or leave such events out.';
  END IF;
  EXECUTE format(
    'SELECT topic FROM (SELECT payload ->> ''topic'' AS topic FROM %s WHERE id = ANY ($1) AND headers ? ''__connect.outbox.payload'') AS event
     WHERE topic IS NOT NULL AND NOT (%s)', outbox, outbox_home.outbox_topic_condition(outbox))
  INTO unlisted USING ids;
  IF unlisted IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = format('Cannot replay events for topic "%s": the relay of %s does not list it.', left(unlisted, 250), outbox),
      HINT = 'Add it to the relay''s explicit.topics, or leave such events out.';
  END IF;
END
$function$;

$definitions$, 'outbox_home.', pg_catalog.quote_ident(current_schema()) || '.');
END
$block$;

SELECT outbox_secure_objects(ARRAY[
  'outbox_relay_topics', 'outbox_topic_condition', 'outbox_note_topics', 'outbox_allow_topics', 'outbox_template_topics']::text[]);

SELECT outbox_alter_each('outbox_regenerate(regclass)'::regprocedure);

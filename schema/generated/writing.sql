-- One topic of the schema as it is installed on PostgreSQL 18, after all migrations and admin/1_roles.sql. For
-- review only: do not run or edit this file. SchemaDumpIT rewrites it with -Doutbox.regenerate=true.

CREATE TABLE outbox (
  id uuid NOT NULL,
  aggregate_type text NOT NULL,
  aggregate_id text NOT NULL,
  event_type text NOT NULL,
  payload jsonb NOT NULL,
  headers jsonb NOT NULL DEFAULT '{}'::jsonb,
  created_at timestamp with time zone NOT NULL DEFAULT now(),
  published_at timestamp with time zone,
  "position" bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  CONSTRAINT merged_event_rules CHECK (outbox_check_event(tableoid, aggregate_type, aggregate_id, event_type, payload, headers, published_at)),
  CONSTRAINT outbox_aggregate_id_not_blank CHECK (true),
  CONSTRAINT outbox_aggregate_type_topic_characters CHECK (true),
  CONSTRAINT outbox_aggregate_type_topic_length CHECK (true),
  CONSTRAINT outbox_event_type_not_blank CHECK (true),
  CONSTRAINT outbox_headers_not_reserved CHECK (true),
  CONSTRAINT outbox_headers_object CHECK (true),
  CONSTRAINT outbox_key_and_headers_size CHECK (true),
  CONSTRAINT outbox_payload_size CHECK (true),
  CONSTRAINT outbox_pkey PRIMARY KEY (id)
) WITH (autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000, autovacuum_vacuum_cost_delay=0);
CREATE INDEX outbox_published ON public.outbox USING btree (published_at) WHERE (published_at <> created_at);
CREATE INDEX outbox_unpublished ON public.outbox USING btree ("position") WHERE (published_at IS NULL);
CREATE TRIGGER outbox_replay AFTER UPDATE OF published_at ON public.outbox FOR EACH ROW WHEN (((new.published_at IS NULL) AND (old.published_at IS NOT NULL))) EXECUTE FUNCTION outbox_note_unmarked();
ALTER TABLE outbox OWNER TO outbox_owner;
COMMENT ON TABLE outbox IS 'Events to publish to Kafka. Write them in the business transaction, with the functions <table>_write, <table>_append or <table>_emit.';
COMMENT ON COLUMN outbox.id IS 'The event ID, by default a UUIDv7. Consumers detect duplicates by it. Sent as the headers `id` and `eventId`.';
COMMENT ON COLUMN outbox.aggregate_type IS 'The kind of entity that changed, such as `order`. It selects the topic.';
COMMENT ON COLUMN outbox.aggregate_id IS 'The entity that changed. Sent as the record key.';
COMMENT ON COLUMN outbox.event_type IS 'What happened, such as OrderPlaced. Sent as the header eventType.';
COMMENT ON COLUMN outbox.payload IS 'The record value, sent as jsonb text output.';
COMMENT ON COLUMN outbox.headers IS 'A JSON object with one member per record header. Values other than strings are sent as JSON text, and null is omitted.';
COMMENT ON COLUMN outbox.created_at IS 'When the transaction began, by the database clock.';
COMMENT ON COLUMN outbox.published_at IS 'NULL until the event is known to be published. A transient row that is deleted at once has it set on insert.';
COMMENT ON COLUMN outbox."position" IS 'Insertion order, with gaps. It can differ from commit order.';
GRANT SELECT ON SEQUENCE outbox_position_seq TO outbox_housekeeper, outbox_poller;
GRANT DELETE ON outbox TO outbox_housekeeper;
GRANT INSERT ON outbox TO outbox_inserter;
GRANT SELECT ON outbox TO outbox_poller, outbox_relay;
GRANT SELECT ("position") ON outbox TO outbox_housekeeper, outbox_inserter, outbox_monitor;
GRANT SELECT (aggregate_type) ON outbox TO outbox_monitor;
GRANT SELECT (created_at) ON outbox TO outbox_housekeeper, outbox_inserter, outbox_monitor;
GRANT SELECT (id) ON outbox TO outbox_housekeeper, outbox_inserter;
GRANT SELECT (published_at) ON outbox TO outbox_housekeeper, outbox_inserter, outbox_monitor;
GRANT UPDATE (published_at) ON outbox TO outbox_housekeeper, outbox_poller;

CREATE OR REPLACE FUNCTION public.outbox_accepts_binary(entry outbox_registry)
 RETURNS boolean
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT entry.binary_payloads
    AND NOT (entry.relay IN ('polling', 'switching') AND 'polling relay' = ANY (entry.text_only_relays))
    AND NOT EXISTS (
      SELECT FROM public.outbox_shards
      WHERE outbox_table = entry.outbox_table AND relay <> 'polling' AND slot_name = ANY (entry.text_only_relays))
$function$;
ALTER ROUTINE outbox_accepts_binary(outbox_registry) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_accepts_binary(outbox_registry) IS 'Private: whether the write functions accept binary payloads and tombstones.';

CREATE OR REPLACE FUNCTION public.outbox_allow_binary(outbox regclass DEFAULT 'outbox'::regclass)
 RETURNS boolean
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  PERFORM public.outbox_check_arguments('outbox_allow_binary'::text, 1, outbox);
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  UPDATE public.outbox_registry SET binary_payloads = true WHERE outbox_table = outbox;
  PERFORM public.outbox_regenerate(outbox);
  RETURN public.outbox_accepts_binary(public.outbox_entry(outbox));
END
$function$;
ALTER ROUTINE outbox_allow_binary(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_allow_binary(regclass) IS 'Accepts binary payloads and tombstones before a connector with OutboxConverter has started. Returns false if a registered relay has declared that it cannot carry them.';

CREATE OR REPLACE FUNCTION public.outbox_allow_untyped(outbox regclass DEFAULT 'outbox'::regclass)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  mode text;
BEGIN
  PERFORM public.outbox_check_arguments('outbox_allow_untyped'::text, 1, outbox);
  PERFORM public.outbox_regenerate(outbox);
  FOREACH mode IN ARRAY '{_write, _append, _emit}'::text[] LOOP
    -- Without names, so that no call in named notation finds it.
    PERFORM public.outbox_create_overload(
      outbox, mode, 'text, text, text, jsonb, jsonb, uuid'::text, 'text, text, text, text, text, text'::text,
      'text, text, text, text, text, text'::text, '$1, $2, $3, $4::jsonb, $5::jsonb, $6::uuid'::text,
      'The row form for six untyped arguments.'::text);
  END LOOP;
END
$function$;
ALTER ROUTINE outbox_allow_untyped(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_allow_untyped(regclass) IS 'Lets the write functions of an outbox take six positional arguments without any cast. Afterwards, a call that casts none of the last three passes them as text, which matters to drivers that encode by the inferred type.';

CREATE OR REPLACE FUNCTION public.outbox_append(aggregate_type text, aggregate_id bigint, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_append(aggregate_type, aggregate_id::text, event_type, payload, headers, id);
END
$function$;
ALTER ROUTINE outbox_append(text,bigint,text,jsonb,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_append(text,bigint,text,jsonb,jsonb,uuid) IS 'The same with an aggregate ID that is converted to text.';
GRANT EXECUTE ON ROUTINE outbox_append(text,bigint,text,jsonb,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_append(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS bigint
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN (public.outbox_append(
    ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text],
    ARRAY[headers::text]))[1];
END
$function$;
ALTER ROUTINE outbox_append(text,text,text,jsonb,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_append(text,text,text,jsonb,jsonb,uuid) IS 'Writes one event. RETAINED: the row stays. Returns the position, or an array of positions. A NULL ID becomes a UUIDv7, and NULL headers become {}.';
GRANT EXECUTE ON ROUTINE outbox_append(text,text,text,jsonb,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_append(aggregate_type text, aggregate_id uuid, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_append(aggregate_type, aggregate_id::text, event_type, payload, headers, id);
END
$function$;
ALTER ROUTINE outbox_append(text,uuid,text,jsonb,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_append(text,uuid,text,jsonb,jsonb,uuid) IS 'The same with an aggregate ID that is converted to text.';
GRANT EXECUTE ON ROUTINE outbox_append(text,uuid,text,jsonb,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_append(ids text[], aggregate_types character varying[], aggregate_ids character varying[], event_types character varying[], payloads character varying[], headers character varying[])
 RETURNS bigint[]
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_append(ids::uuid[], aggregate_types::text[], aggregate_ids::text[], event_types::text[], payloads::text[], headers::text[]);
END
$function$;
ALTER ROUTINE outbox_append(text[],character varying[],character varying[],character varying[],character varying[],character varying[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_append(text[],character varying[],character varying[],character varying[],character varying[],character varying[]) IS 'The array form with IDs as text.';
GRANT EXECUTE ON ROUTINE outbox_append(text[],character varying[],character varying[],character varying[],character varying[],character varying[]) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_append(ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[])
 RETURNS bigint[]
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  IF (cardinality(ids) = ALL (ARRAY[cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)]) AND array_position(ids, NULL) IS NULL AND current_setting('transaction_read_only') = 'off' AND true) IS NOT TRUE THEN
    -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE EXCEPTION USING
        ERRCODE = 'read_only_sql_transaction',
        MESSAGE = concat('cannot execute ', 'outbox_append', ' in a read-only transaction'),
        HINT = 'Use the primary, and a transaction that may write.';
    END IF;
    IF (cardinality(ids) = ALL (ARRAY[cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)])) IS NOT TRUE THEN
      RAISE EXCEPTION USING
        ERRCODE = 'invalid_parameter_value',
        MESSAGE = concat(
          'outbox_append', ': expected six arrays of the same length, found ids ', coalesce(cardinality(ids)::text, 'NULL'),
          ', aggregate_types ', coalesce(cardinality(aggregate_types)::text, 'NULL'),
          ', aggregate_ids ', coalesce(cardinality(aggregate_ids)::text, 'NULL'),
          ', event_types ', coalesce(cardinality(event_types)::text, 'NULL'),
          ', payloads ', coalesce(cardinality(payloads)::text, 'NULL'),
          ', headers ', coalesce(cardinality(headers)::text, 'NULL')),
        HINT = 'Give each array one element per event; a NULL element in ids or headers stands for the default.';
    END IF;
    ids := ARRAY(SELECT coalesce(given.id, public.outbox_uuidv7()) FROM unnest(ids) AS given (id));

  END IF;

  IF strpos(headers::text, '__connect.outbox.topic') > 0 THEN DECLARE
    members jsonb;
    topic text;
  BEGIN
    FOR i IN array_lower(headers, 1) .. array_upper(headers, 1) LOOP
      members := headers[i]::jsonb;
      topic := members ->> '__connect.outbox.topic';
      CONTINUE WHEN topic IS NULL;
      IF NOT (topic LIKE ANY ('{}'::text[])) OR topic COLLATE "C" !~ '^[a-zA-Z0-9._-]+$' OR length(topic) > 249 THEN
        RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state',
          MESSAGE = concat('public.outbox', ' does not accept topic "', left(topic, 250), '", because its relay does not list it.'),
          HINT = 'Add it to the relay''s explicit.topics, for example with outboxctl install --explicit-topics.';
      END IF;
      IF octet_length(payloads[i]) > 900300 AND payloads[i]::jsonb ? 'json' THEN
        RAISE EXCEPTION USING ERRCODE = 'check_violation', CONSTRAINT = 'outbox_payload_size', MESSAGE = 'The payload exceeds 900000 bytes.';
      END IF;
      headers[i] := (members - '__connect.outbox.topic')::text;
    END LOOP;
  END; END IF;

  IF strpos(headers::text, '__connect.outbox.payload') > 0 THEN
    IF EXISTS (SELECT FROM unnest(headers) AS given (members) WHERE members::jsonb ? '__connect.outbox.payload') THEN
      RAISE EXCEPTION USING ERRCODE = 'feature_not_supported', MESSAGE = 'public.outbox does not accept binary payloads or tombstones, because its relay has not declared that it carries them.', HINT = 'Start OutboxCdcSource or PollingOutboxSource with value.converter=org.outboxconnect.connect.OutboxConverter, on every shard. Before its first start, you can call outbox_allow_binary.';
    END IF;
  END IF;

  DECLARE
    positions bigint[];
  BEGIN
    WITH inserted AS (
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers)

        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;

    IF cardinality(positions) <> cardinality(ids) THEN
      PERFORM public.outbox_refuse_trigger('public.outbox'::text, cardinality(ids)::bigint, cardinality(positions)::bigint);
    END IF;
    RETURN positions;
  END;
END
$function$;
ALTER ROUTINE outbox_append(uuid[],text[],text[],text[],text[],text[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_append(uuid[],text[],text[],text[],text[],text[]) IS 'Writes events in array order. RETAINED: the row stays. Returns the position, or an array of positions. A NULL ID becomes a UUIDv7, and NULL headers become {}.';
GRANT EXECUTE ON ROUTINE outbox_append(uuid[],text[],text[],text[],text[],text[]) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_append_bytes(aggregate_type text, aggregate_id text, event_type text, payload bytea, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid, content_type text DEFAULT NULL::text)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_append(aggregate_type, aggregate_id, event_type,
    to_jsonb(replace(encode(payload, 'base64'), chr(10), '')),
    '{"content-type": "application/octet-stream"}' || coalesce(headers, '{}')
      || jsonb_strip_nulls(jsonb_build_object('content-type', content_type, '__connect.outbox.payload', 'bytes')), id);
END
$function$;
ALTER ROUTINE outbox_append_bytes(text,text,text,bytea,jsonb,uuid,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_append_bytes(text,text,text,bytea,jsonb,uuid,text) IS 'Writes one event whose record value is exactly these bytes, with the header content-type: the argument, else the member of headers, else application/octet-stream. Otherwise it is the same as outbox_append.';
GRANT EXECUTE ON ROUTINE outbox_append_bytes(text,text,text,bytea,jsonb,uuid,text) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_append_bytes_to(aggregate_type text, aggregate_id text, event_type text, payload bytea, topic text, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid, content_type text DEFAULT NULL::text)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_append(aggregate_type, aggregate_id, event_type,
    CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'value', replace(encode(payload, 'base64'), chr(10), '')) END,
    '{"content-type": "application/octet-stream"}' || coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, '')) || jsonb_strip_nulls(jsonb_build_object('content-type', content_type)), id);
END
$function$;
ALTER ROUTINE outbox_append_bytes_to(text,text,text,bytea,text,jsonb,uuid,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_append_bytes_to(text,text,text,bytea,text,jsonb,uuid,text) IS 'Writes one event with exact bytes for a topic in the relay''s explicit.topics. Otherwise it is the same as outbox_append.';
GRANT EXECUTE ON ROUTINE outbox_append_bytes_to(text,text,text,bytea,text,jsonb,uuid,text) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_append_to(aggregate_type text, aggregate_id text, event_type text, payload jsonb, topic text, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_append(aggregate_type, aggregate_id, event_type,
    CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'json', payload) END, coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, '')), id);
END
$function$;
ALTER ROUTINE outbox_append_to(text,text,text,jsonb,text,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_append_to(text,text,text,jsonb,text,jsonb,uuid) IS 'Writes one event for a topic in the relay''s explicit.topics. Otherwise it is the same as outbox_append.';
GRANT EXECUTE ON ROUTINE outbox_append_to(text,text,text,jsonb,text,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_append_tombstone(aggregate_type text, aggregate_id text, event_type text, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_append(aggregate_type, aggregate_id, event_type,
    'null'::jsonb, coalesce(headers, '{}') || '{"__connect.outbox.payload": "tombstone"}', id);
END
$function$;
ALTER ROUTINE outbox_append_tombstone(text,text,text,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_append_tombstone(text,text,text,jsonb,uuid) IS 'Writes one event whose record value is null. Otherwise it is the same as outbox_append.';
GRANT EXECUTE ON ROUTINE outbox_append_tombstone(text,text,text,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_append_tombstone_to(aggregate_type text, aggregate_id text, event_type text, topic text, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_append(aggregate_type, aggregate_id, event_type,
    jsonb_build_object('topic', topic, 'value', NULL), coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, '')), id);
END
$function$;
ALTER ROUTINE outbox_append_tombstone_to(text,text,text,text,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_append_tombstone_to(text,text,text,text,jsonb,uuid) IS 'Writes one event with a null value for a topic in the relay''s explicit.topics. Otherwise it is the same as outbox_append.';
GRANT EXECUTE ON ROUTINE outbox_append_tombstone_to(text,text,text,text,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_check_event(outbox oid, aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb, published_at timestamp with time zone)
 RETURNS boolean
 LANGUAGE plpgsql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  results boolean[];
  broken name;
  relation text[];
BEGIN
  -- CDC sends every inserted row, so the time alone does not prove a mark. A row is checked again when it is unmarked.
  IF published_at > now() THEN
    IF current_setting('outbox.marking', true) = 'on' AND has_column_privilege(outbox, 'published_at', 'UPDATE') THEN
      RETURN true;
    END IF;
  END IF;

  results := ARRAY[
    aggregate_id COLLATE "C" ~ '[^[:space:]]',
    aggregate_type COLLATE "C" !~ $regex$[^a-zA-Z0-9._-]|^\.{0,2}$$regex$,
    length(aggregate_type) <= 242,
    event_type COLLATE "C" ~ '[^[:space:]]',
    NOT headers @? '$.keyvalue().key ? (@ like_regex "^(id|eventId|eventType|createdAt)$|^__debezium|^__connect" && @ != "__connect.outbox.payload")',
    jsonb_typeof(headers) = 'object',
    octet_length(aggregate_id) + octet_length(event_type) + octet_length(headers::text) <= 65536,
    octet_length(payload::text) <= CASE WHEN headers ? '__connect.outbox.payload' THEN 1200002 ELSE 900000 END];

  IF false = ANY (results) THEN
    -- A rule ends when the owner drops or replaces its constraint. Nothing proves that once one was renamed,
    -- or in a snapshot from before the merge.
    SELECT min(name) INTO broken
    FROM CAST('{outbox_aggregate_id_not_blank, outbox_aggregate_type_topic_characters,
      outbox_aggregate_type_topic_length, outbox_event_type_not_blank, outbox_headers_not_reserved, outbox_headers_object,
      outbox_key_and_headers_size, outbox_payload_size}' AS name[]) AS names, unnest(results, names) AS rule (is_met, name)
    WHERE NOT is_met AND (
      EXISTS (SELECT FROM pg_constraint WHERE conrelid = outbox AND contype = 'c' AND conkey IS NULL AND (conname = name OR conname <> ALL (names)))
      OR NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = outbox AND conname = 'merged_event_rules'));
    -- A subscription's worker gives no table, and its publisher has checked the row.
    IF broken IS NOT NULL AND outbox <> 0 THEN
      relation := (pg_identify_object_as_address('pg_class'::regclass, outbox, 0)).object_names;
      RAISE check_violation USING SCHEMA = relation[1], TABLE = relation[2], CONSTRAINT = broken,
        MESSAGE = format('new row for relation "%s" violates check constraint "%s"', relation[2], broken);
    END IF;
  END IF;
  RETURN true;
END
$function$;
ALTER ROUTINE outbox_check_event(oid,text,text,text,jsonb,jsonb,timestamp with time zone) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_check_event(oid,text,text,text,jsonb,jsonb,timestamp with time zone) IS 'Private: checks each rule whose constraint on the table is CHECK (true).';
GRANT EXECUTE ON ROUTINE outbox_check_event(oid,text,text,text,jsonb,jsonb,timestamp with time zone) TO PUBLIC, outbox_housekeeper, outbox_inserter, outbox_poller;

CREATE OR REPLACE FUNCTION public.outbox_create_function(outbox regclass, suffix text, element_type regtype, settings text, relay_known text, relay_look text, body text, new_id regprocedure, purpose text)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  array_form CONSTANT text :=
    '(ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[])';
  row_form CONSTANT text :=
    '(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT ''{}'', id uuid DEFAULT NULL)';
  array_types CONSTANT text := '(uuid[], text[], text[], text[], text[], text[])';
  row_types CONSTANT text := '(text, text, text, jsonb, jsonb, uuid)';
  -- A NULL array counts as a difference.
  same_length CONSTANT text :=
    'cardinality(ids) = ALL (ARRAY[cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)])';
  home regnamespace;
  plain_name text;
  owner regrole;
  name text;
  stranger regprocedure;
  is_new boolean;
BEGIN
  SELECT relnamespace::regnamespace, relname || suffix, relowner::regrole INTO STRICT home, plain_name, owner
  FROM pg_class WHERE oid = outbox;
  name := format('%s.%I', home, plain_name);
  is_new := to_regprocedure(name || array_types) IS NULL; -- otherwise rights that were given stay

  -- Also one of other types would be called in place of ours, if it fits a caller's arguments better. And
  -- one of ours that belongs to somebody else would stay theirs.
  SELECT oid::regprocedure INTO stranger
  FROM pg_proc
  WHERE pronamespace = home AND proname = plain_name AND (position(made_here IN prosrc) = 0 OR proowner <> owner)
  LIMIT 1;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_function',
      MESSAGE = format('Function %s exists, and was not created by outbox_create or does not belong to %s.', stranger, owner),
      HINT = format('Outbox %s needs that name: choose another name for the table, or rename that function.', outbox);
  END IF;

  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s%s RETURNS %s[] LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp %s AS %L',
    name, array_form, element_type, settings,
    made_here || format($body$
#variable_conflict use_column
BEGIN
  IF (%2$s AND array_position(ids, NULL) IS NULL AND current_setting('transaction_read_only') = 'off' AND %5$s) IS NOT TRUE THEN
    -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE EXCEPTION USING
        ERRCODE = 'read_only_sql_transaction',
        MESSAGE = concat('cannot execute ', %1$L, ' in a read-only transaction'),
        HINT = 'Use the primary, and a transaction that may write.';
    END IF;
    IF (%2$s) IS NOT TRUE THEN
      RAISE EXCEPTION USING
        ERRCODE = 'invalid_parameter_value',
        MESSAGE = concat(
          %1$L, ': expected six arrays of the same length, found ids ', coalesce(cardinality(ids)::text, 'NULL'),
          ', aggregate_types ', coalesce(cardinality(aggregate_types)::text, 'NULL'),
          ', aggregate_ids ', coalesce(cardinality(aggregate_ids)::text, 'NULL'),
          ', event_types ', coalesce(cardinality(event_types)::text, 'NULL'),
          ', payloads ', coalesce(cardinality(payloads)::text, 'NULL'),
          ', headers ', coalesce(cardinality(headers)::text, 'NULL')),
        HINT = 'Give each array one element per event; a NULL element in ids or headers stands for the default.';
    END IF;
    ids := ARRAY(SELECT coalesce(given.id, %3$s) FROM unnest(ids) AS given (id));
%6$s
  END IF;
%4$s
END
$body$, plain_name, same_length, new_id, body, relay_known, relay_look));

  -- The parameters are named as the columns, so that they can be given by name.
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s%s RETURNS %s LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS %L',
    name, row_form, element_type,
    made_here || format($body$
BEGIN
  RETURN (%1$s(
    ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text],
    ARRAY[headers::text]))[1];
END
$body$, name));

  EXECUTE format('COMMENT ON FUNCTION %s%s IS %L', name, array_types, 'Writes events in array order. ' || purpose);
  EXECUTE format('COMMENT ON FUNCTION %s%s IS %L', name, row_types, 'Writes one event. ' || purpose);
  IF is_new THEN
    IF owner NOT IN (SELECT oid FROM pg_roles WHERE rolname = current_user) THEN
      EXECUTE format('ALTER FUNCTION %s%s OWNER TO %s', name, array_types, owner);
      EXECUTE format('ALTER FUNCTION %s%s OWNER TO %s', name, row_types, owner);
    END IF;
    EXECUTE format('REVOKE ALL ON FUNCTION %s%s, %s%s FROM PUBLIC', name, array_types, name, row_types);
  END IF;
END
$function$;
ALTER ROUTINE outbox_create_function(regclass,text,regtype,text,text,text,text,regprocedure,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_create_function(regclass,text,regtype,text,text,text,text,regprocedure,text) IS 'Part of outbox_create.';

CREATE OR REPLACE FUNCTION public.outbox_create_overload(outbox regclass, mode text, wrapped_types text, parameters text, types text, arguments text, purpose text)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  name CONSTANT text := (SELECT format('%s.%I', relnamespace::regnamespace, relname || mode) FROM pg_class WHERE oid = outbox);
  signature CONSTANT text := format('%s(%s)', name, types);
  wrapped CONSTANT pg_proc := (
    SELECT pg_proc FROM pg_proc WHERE oid = to_regprocedure(format('%s(%s)', name, wrapped_types)) AND starts_with(prosrc, made_here));
  grantee text;
BEGIN
  IF wrapped.oid IS NULL OR to_regprocedure(signature) IS NOT NULL THEN
    RETURN; -- it only forwards, so it never has to be replaced
  END IF;

  EXECUTE format(
    'CREATE FUNCTION %s(%s) RETURNS %s LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS %L',
    name, parameters, wrapped.prorettype::regtype, format(E'%s\nBEGIN\n  RETURN %s(%s);\nEND\n', made_here, name, arguments));
  EXECUTE format('COMMENT ON FUNCTION %s IS %L', signature, purpose);
  EXECUTE format('ALTER FUNCTION %s OWNER TO %s', signature, wrapped.proowner::regrole);
  FOR grantee IN
    SELECT CASE privilege.grantee WHEN 0 THEN 'PUBLIC' ELSE privilege.grantee::regrole::text END
    FROM pg_proc, aclexplode(coalesce(proacl, acldefault('f', proowner))) AS privilege
    WHERE oid = signature::regprocedure AND privilege.grantee <> proowner
  LOOP
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM %s', signature, grantee);
  END LOOP;
  FOR grantee IN
    SELECT CASE privilege.grantee WHEN 0 THEN 'PUBLIC' ELSE privilege.grantee::regrole::text END FROM aclexplode(wrapped.proacl) AS privilege
  LOOP
    EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO %s', signature, grantee);
  END LOOP;
END
$function$;
ALTER ROUTINE outbox_create_overload(regclass,text,text,text,text,text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_create_overload(regclass,text,text,text,text,text,text) IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION public.outbox_create_wrapper(outbox regclass, mode text, suffix text, parameters text, arguments text, purpose text)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  wrapped CONSTANT pg_proc := (
    SELECT pg_proc FROM pg_proc JOIN pg_class AS class ON pronamespace = relnamespace AND proname = relname || mode
    WHERE class.oid = outbox AND oidvectortypes(proargtypes) = 'text, text, text, jsonb, jsonb, uuid');
  plain_name CONSTANT text := wrapped.proname || suffix;
  name text;
  is_ours boolean;
  grantee text;
BEGIN
  IF wrapped.oid IS NULL THEN
    RETURN;
  END IF;
  name := format('%s.%I', wrapped.pronamespace::regnamespace, plain_name);
  SELECT bool_and(starts_with(prosrc, made_here) AND proowner = wrapped.proowner) INTO is_ours
  FROM pg_proc WHERE pronamespace = wrapped.pronamespace AND proname = plain_name;
  IF octet_length(plain_name) > 63 OR NOT is_ours THEN
    RAISE NOTICE 'Function % is not created, because its name is taken or longer than 63 bytes.', name
      USING HINT = 'OutboxWriter does not need it.';
    RETURN;
  END IF;

  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s(aggregate_type text, aggregate_id text, event_type text, %s) RETURNS %s
     LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS %L',
    name, parameters, wrapped.prorettype::regtype,
    format(E'%s\nBEGIN\n  RETURN %s.%I(aggregate_type, aggregate_id, event_type,\n    %s, id);\nEND\n',
           made_here, wrapped.pronamespace::regnamespace, wrapped.proname, arguments));
  IF is_ours IS NULL THEN
    EXECUTE format('COMMENT ON FUNCTION %s IS %L', name, format('%s Otherwise it is the same as %s.', purpose, wrapped.proname));
    EXECUTE format('ALTER FUNCTION %s OWNER TO %s', name, wrapped.proowner::regrole);
    FOR grantee IN
      SELECT CASE privilege.grantee WHEN 0 THEN 'PUBLIC' ELSE privilege.grantee::regrole::text END
      FROM pg_proc, aclexplode(coalesce(proacl, acldefault('f', proowner))) AS privilege
      WHERE pronamespace = wrapped.pronamespace AND proname = plain_name AND privilege.grantee <> proowner
    LOOP
      EXECUTE format('REVOKE ALL ON FUNCTION %s FROM %s', name, grantee);
    END LOOP;
    FOR grantee IN
      SELECT CASE privilege.grantee WHEN 0 THEN 'PUBLIC' ELSE privilege.grantee::regrole::text END FROM aclexplode(wrapped.proacl) AS privilege
    LOOP
      EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO %s', name, grantee);
    END LOOP;
  END IF;
END
$function$;
ALTER ROUTINE outbox_create_wrapper(regclass,text,text,text,text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_create_wrapper(regclass,text,text,text,text,text) IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION public.outbox_emit(aggregate_type text, aggregate_id bigint, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_emit(aggregate_type, aggregate_id::text, event_type, payload, headers, id);
END
$function$;
ALTER ROUTINE outbox_emit(text,bigint,text,jsonb,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_emit(text,bigint,text,jsonb,jsonb,uuid) IS 'The same with an aggregate ID that is converted to text.';
GRANT EXECUTE ON ROUTINE outbox_emit(text,bigint,text,jsonb,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_emit(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN (public.outbox_emit(
    ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text],
    ARRAY[headers::text]))[1];
END
$function$;
ALTER ROUTINE outbox_emit(text,text,text,jsonb,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_emit(text,text,text,jsonb,jsonb,uuid) IS 'Writes one event. WAL_MESSAGE: a logical decoding message if the relay reads them, the outbox has one shard and its constraints use only the standard columns. Otherwise a row, which stays if the outbox is partitioned. Returns the event ID, or an array of IDs. A message is not checked for a duplicate ID. A NULL ID becomes a UUIDv7, and NULL headers become {}.';
GRANT EXECUTE ON ROUTINE outbox_emit(text,text,text,jsonb,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_emit(aggregate_type text, aggregate_id uuid, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_emit(aggregate_type, aggregate_id::text, event_type, payload, headers, id);
END
$function$;
ALTER ROUTINE outbox_emit(text,uuid,text,jsonb,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_emit(text,uuid,text,jsonb,jsonb,uuid) IS 'The same with an aggregate ID that is converted to text.';
GRANT EXECUTE ON ROUTINE outbox_emit(text,uuid,text,jsonb,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_emit(ids text[], aggregate_types character varying[], aggregate_ids character varying[], event_types character varying[], payloads character varying[], headers character varying[])
 RETURNS uuid[]
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_emit(ids::uuid[], aggregate_types::text[], aggregate_ids::text[], event_types::text[], payloads::text[], headers::text[]);
END
$function$;
ALTER ROUTINE outbox_emit(text[],character varying[],character varying[],character varying[],character varying[],character varying[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_emit(text[],character varying[],character varying[],character varying[],character varying[],character varying[]) IS 'The array form with IDs as text.';
GRANT EXECUTE ON ROUTINE outbox_emit(text[],character varying[],character varying[],character varying[],character varying[],character varying[]) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_emit(ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[])
 RETURNS uuid[]
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
 SET stats_fetch_consistency TO 'none'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  IF (cardinality(ids) = ALL (ARRAY[cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)]) AND array_position(ids, NULL) IS NULL AND current_setting('transaction_read_only') = 'off' AND true) IS NOT TRUE THEN
    -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE EXCEPTION USING
        ERRCODE = 'read_only_sql_transaction',
        MESSAGE = concat('cannot execute ', 'outbox_emit', ' in a read-only transaction'),
        HINT = 'Use the primary, and a transaction that may write.';
    END IF;
    IF (cardinality(ids) = ALL (ARRAY[cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)])) IS NOT TRUE THEN
      RAISE EXCEPTION USING
        ERRCODE = 'invalid_parameter_value',
        MESSAGE = concat(
          'outbox_emit', ': expected six arrays of the same length, found ids ', coalesce(cardinality(ids)::text, 'NULL'),
          ', aggregate_types ', coalesce(cardinality(aggregate_types)::text, 'NULL'),
          ', aggregate_ids ', coalesce(cardinality(aggregate_ids)::text, 'NULL'),
          ', event_types ', coalesce(cardinality(event_types)::text, 'NULL'),
          ', payloads ', coalesce(cardinality(payloads)::text, 'NULL'),
          ', headers ', coalesce(cardinality(headers)::text, 'NULL')),
        HINT = 'Give each array one element per event; a NULL element in ids or headers stands for the default.';
    END IF;
    ids := ARRAY(SELECT coalesce(given.id, public.outbox_uuidv7()) FROM unnest(ids) AS given (id));

  END IF;

  IF strpos(headers::text, '__connect.outbox.topic') > 0 THEN DECLARE
    members jsonb;
    topic text;
  BEGIN
    FOR i IN array_lower(headers, 1) .. array_upper(headers, 1) LOOP
      members := headers[i]::jsonb;
      topic := members ->> '__connect.outbox.topic';
      CONTINUE WHEN topic IS NULL;
      IF NOT (topic LIKE ANY ('{}'::text[])) OR topic COLLATE "C" !~ '^[a-zA-Z0-9._-]+$' OR length(topic) > 249 THEN
        RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state',
          MESSAGE = concat('public.outbox', ' does not accept topic "', left(topic, 250), '", because its relay does not list it.'),
          HINT = 'Add it to the relay''s explicit.topics, for example with outboxctl install --explicit-topics.';
      END IF;
      IF octet_length(payloads[i]) > 900300 AND payloads[i]::jsonb ? 'json' THEN
        RAISE EXCEPTION USING ERRCODE = 'check_violation', CONSTRAINT = 'outbox_payload_size', MESSAGE = 'The payload exceeds 900000 bytes.';
      END IF;
      headers[i] := (members - '__connect.outbox.topic')::text;
    END LOOP;
  END; END IF;

  IF strpos(headers::text, '__connect.outbox.payload') > 0 THEN
    IF EXISTS (SELECT FROM unnest(headers) AS given (members) WHERE members::jsonb ? '__connect.outbox.payload') THEN
      RAISE EXCEPTION USING ERRCODE = 'feature_not_supported', MESSAGE = 'public.outbox does not accept binary payloads or tombstones, because its relay has not declared that it carries them.', HINT = 'Start OutboxCdcSource or PollingOutboxSource with value.converter=org.outboxconnect.connect.OutboxConverter, on every shard. Before its first start, you can call outbox_allow_binary.';
    END IF;
  END IF;
  RETURN public.outbox_write(ids, aggregate_types, aggregate_ids, event_types, payloads, headers);
END
$function$;
ALTER ROUTINE outbox_emit(uuid[],text[],text[],text[],text[],text[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_emit(uuid[],text[],text[],text[],text[],text[]) IS 'Writes events in array order. WAL_MESSAGE: a logical decoding message if the relay reads them, the outbox has one shard and its constraints use only the standard columns. Otherwise a row, which stays if the outbox is partitioned. Returns the event ID, or an array of IDs. A message is not checked for a duplicate ID. A NULL ID becomes a UUIDv7, and NULL headers become {}.';
GRANT EXECUTE ON ROUTINE outbox_emit(uuid[],text[],text[],text[],text[],text[]) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_emit_bytes(aggregate_type text, aggregate_id text, event_type text, payload bytea, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid, content_type text DEFAULT NULL::text)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_emit(aggregate_type, aggregate_id, event_type,
    to_jsonb(replace(encode(payload, 'base64'), chr(10), '')),
    '{"content-type": "application/octet-stream"}' || coalesce(headers, '{}')
      || jsonb_strip_nulls(jsonb_build_object('content-type', content_type, '__connect.outbox.payload', 'bytes')), id);
END
$function$;
ALTER ROUTINE outbox_emit_bytes(text,text,text,bytea,jsonb,uuid,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_emit_bytes(text,text,text,bytea,jsonb,uuid,text) IS 'Writes one event whose record value is exactly these bytes, with the header content-type: the argument, else the member of headers, else application/octet-stream. Otherwise it is the same as outbox_emit.';
GRANT EXECUTE ON ROUTINE outbox_emit_bytes(text,text,text,bytea,jsonb,uuid,text) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_emit_bytes_to(aggregate_type text, aggregate_id text, event_type text, payload bytea, topic text, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid, content_type text DEFAULT NULL::text)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_emit(aggregate_type, aggregate_id, event_type,
    CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'value', replace(encode(payload, 'base64'), chr(10), '')) END,
    '{"content-type": "application/octet-stream"}' || coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, '')) || jsonb_strip_nulls(jsonb_build_object('content-type', content_type)), id);
END
$function$;
ALTER ROUTINE outbox_emit_bytes_to(text,text,text,bytea,text,jsonb,uuid,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_emit_bytes_to(text,text,text,bytea,text,jsonb,uuid,text) IS 'Writes one event with exact bytes for a topic in the relay''s explicit.topics. Otherwise it is the same as outbox_emit.';
GRANT EXECUTE ON ROUTINE outbox_emit_bytes_to(text,text,text,bytea,text,jsonb,uuid,text) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_emit_to(aggregate_type text, aggregate_id text, event_type text, payload jsonb, topic text, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_emit(aggregate_type, aggregate_id, event_type,
    CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'json', payload) END, coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, '')), id);
END
$function$;
ALTER ROUTINE outbox_emit_to(text,text,text,jsonb,text,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_emit_to(text,text,text,jsonb,text,jsonb,uuid) IS 'Writes one event for a topic in the relay''s explicit.topics. Otherwise it is the same as outbox_emit.';
GRANT EXECUTE ON ROUTINE outbox_emit_to(text,text,text,jsonb,text,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_emit_tombstone(aggregate_type text, aggregate_id text, event_type text, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_emit(aggregate_type, aggregate_id, event_type,
    'null'::jsonb, coalesce(headers, '{}') || '{"__connect.outbox.payload": "tombstone"}', id);
END
$function$;
ALTER ROUTINE outbox_emit_tombstone(text,text,text,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_emit_tombstone(text,text,text,jsonb,uuid) IS 'Writes one event whose record value is null. Otherwise it is the same as outbox_emit.';
GRANT EXECUTE ON ROUTINE outbox_emit_tombstone(text,text,text,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_emit_tombstone_to(aggregate_type text, aggregate_id text, event_type text, topic text, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_emit(aggregate_type, aggregate_id, event_type,
    jsonb_build_object('topic', topic, 'value', NULL), coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, '')), id);
END
$function$;
ALTER ROUTINE outbox_emit_tombstone_to(text,text,text,text,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_emit_tombstone_to(text,text,text,text,jsonb,uuid) IS 'Writes one event with a null value for a topic in the relay''s explicit.topics. Otherwise it is the same as outbox_emit.';
GRANT EXECUTE ON ROUTINE outbox_emit_tombstone_to(text,text,text,text,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_generate_functions(entry outbox_registry)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  mode text;
  id_type text;
  routed CONSTANT text :=
    $sql$coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, ''))$sql$;
BEGIN
  -- First, because <table>_emit copies the constraints.
  PERFORM public.outbox_relax_constraints(entry.outbox_table);
  PERFORM public.outbox_generate_writers(entry);
  PERFORM public.outbox_create_replay_trigger(entry.outbox_table);
  FOREACH mode IN ARRAY '{_write, _append, _emit}'::text[] LOOP
    PERFORM public.outbox_create_wrapper(
      entry.outbox_table, mode, '_bytes'::text,
      $sql$payload bytea, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL, content_type text DEFAULT NULL$sql$::text,
      $sql$to_jsonb(replace(encode(payload, 'base64'), chr(10), '')),
    '{"content-type": "application/octet-stream"}' || coalesce(headers, '{}')
      || jsonb_strip_nulls(jsonb_build_object('content-type', content_type, '__connect.outbox.payload', 'bytes'))$sql$::text,
      'Writes one event whose record value is exactly these bytes, with the header content-type: the argument, else the member of headers, else application/octet-stream.'::text);
    PERFORM public.outbox_create_wrapper(
      entry.outbox_table, mode, '_tombstone'::text,
      $sql$headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$'null'::jsonb, coalesce(headers, '{}') || '{"__connect.outbox.payload": "tombstone"}'$sql$::text,
      'Writes one event whose record value is null.'::text);
    PERFORM public.outbox_create_wrapper(
      entry.outbox_table, mode, '_to'::text,
      $sql$payload jsonb, topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'json', payload) END, $sql$ || routed,
      'Writes one event for a topic in the relay''s explicit.topics.'::text);
    PERFORM public.outbox_create_wrapper(
      entry.outbox_table, mode, '_bytes_to'::text,
      $sql$payload bytea, topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL, content_type text DEFAULT NULL$sql$::text,
      $sql$CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'value', replace(encode(payload, 'base64'), chr(10), '')) END,
    '{"content-type": "application/octet-stream"}' || $sql$ || routed || $sql$ || jsonb_strip_nulls(jsonb_build_object('content-type', content_type))$sql$,
      'Writes one event with exact bytes for a topic in the relay''s explicit.topics.'::text);
    PERFORM public.outbox_create_wrapper(
      entry.outbox_table, mode, '_tombstone_to'::text,
      $sql$topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$jsonb_build_object('topic', topic, 'value', NULL), $sql$ || routed,
      'Writes one event with a null value for a topic in the relay''s explicit.topics.'::text);
    FOREACH id_type IN ARRAY '{bigint, uuid}'::text[] LOOP
      PERFORM public.outbox_create_overload(
        entry.outbox_table, mode, 'text, text, text, jsonb, jsonb, uuid'::text,
        format($sql$aggregate_type text, aggregate_id %s, event_type text, payload jsonb, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$, id_type),
        format('text, %s, text, jsonb, jsonb, uuid', id_type),
        'aggregate_type, aggregate_id::text, event_type, payload, headers, id'::text,
        'The same with an aggregate ID that is converted to text.'::text);
    END LOOP;
    -- With varchar, a call that leaves only the IDs untyped still fits the form with uuid[] better.
    PERFORM public.outbox_create_overload(
      entry.outbox_table, mode, 'uuid[], text[], text[], text[], text[], text[]'::text,
      'ids text[], aggregate_types varchar[], aggregate_ids varchar[], event_types varchar[], payloads varchar[], headers varchar[]'::text,
      'text[], varchar[], varchar[], varchar[], varchar[], varchar[]'::text,
      'ids::uuid[], aggregate_types::text[], aggregate_ids::text[], event_types::text[], payloads::text[], headers::text[]'::text,
      'The array form with IDs as text.'::text);
  END LOOP;
END
$function$;
ALTER ROUTINE outbox_generate_functions(outbox_registry) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_generate_functions(outbox_registry) IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION public.outbox_generate_writers(entry outbox_registry)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  outbox CONSTANT regclass := entry.outbox_table;
  -- A partitioned outbox has no _write, because ctid is not unique across partitions.
  has_write CONSTANT boolean := (SELECT relkind = 'r' FROM pg_class WHERE oid = outbox);
  new_id CONSTANT regprocedure := $name$public.outbox_uuidv7()$name$;
  refuse_trigger CONSTANT regproc := $name$public.outbox_refuse_trigger(text, bigint, bigint)$name$::regprocedure;
  events CONSTANT text := public.outbox_template_events();
  generic_plans CONSTANT text := 'SET plan_cache_mode = force_generic_plan';
  -- Otherwise a long transaction keeps seeing the slot's statistics as it first read them.
  settings CONSTANT text := generic_plans
    || CASE WHEN current_setting('server_version_num')::integer >= 150000 THEN ' SET stats_fetch_consistency = none' ELSE '' END;
  defaults CONSTANT text := ' A NULL ID becomes a UUIDv7, and NULL headers become {}.';
  keep_row CONSTANT text := format(E'  PERFORM %s;\n  RETURN ids;', public.outbox_template_call(outbox, '_append'::text));
  refuse_binary CONSTANT text := CASE WHEN public.outbox_accepts_binary(entry) THEN '' ELSE format($template$
  IF strpos(headers::text, '__connect.outbox.payload') > 0 THEN
    IF EXISTS (SELECT FROM unnest(headers) AS given (members) WHERE members::jsonb ? '__connect.outbox.payload') THEN
      RAISE EXCEPTION USING ERRCODE = 'feature_not_supported', MESSAGE = %L, HINT = %L;
    END IF;
  END IF;
$template$,
    format('%s does not accept binary payloads or tombstones, because its relay has not declared that it carries them.', outbox),
    'Start OutboxCdcSource or PollingOutboxSource with value.converter=org.outboxconnect.connect.OutboxConverter, on every shard. Before its first start, you can call outbox_allow_binary.') END;
  checks CONSTANT text := public.outbox_template_topics(outbox) || refuse_binary;
  known text := 'true';
  slot_check text := '';
  append_body text := public.outbox_template_append(outbox, events, refuse_trigger);
  write_body text;
  emit_body text;
BEGIN
  IF entry.relay = 'polling' THEN
    write_body := keep_row;
  ELSIF entry.relay = 'switching' OR entry.retired_after IS NOT NULL THEN
    write_body := format(E'  %s\n  RETURN ids;', public.outbox_template_fallback(outbox));
    IF entry.retired_after IS NOT NULL THEN
      append_body := replace(append_body, '    RETURN positions;', format(
        E'    PERFORM %s(%L::regclass, positions, ids, aggregate_ids, true);\n    RETURN positions;',
        $name$public.outbox_flag_fallback$name$, outbox));
    END IF;
  ELSE
    SELECT template.known, template.look INTO STRICT known, slot_check
    FROM (
      SELECT array_agg(slot_name ORDER BY shard) AS slots, array_agg(publication_name ORDER BY shard) AS publications,
             array_agg(row_filter ORDER BY shard) AS filters
      FROM public.outbox_shards WHERE outbox_table = outbox
    ) AS shards, public.outbox_template_relay(outbox, slots, publications, filters) AS template;
    write_body := CASE WHEN has_write THEN public.outbox_template_write(outbox, events, refuse_trigger) ELSE keep_row END;
    -- Every shard would send every message, and a message cannot be checked against columns that it lacks.
    IF entry.messages_until = 'infinity' AND entry.shards = 1 AND public.outbox_template_emit_refusal(outbox) IS NULL THEN
      emit_body := public.outbox_template_emit(
        outbox, events, $name$public.outbox_refuse_null(text, text, text)$name$::regprocedure::regproc,
        $name$public.outbox_refuse(text, text, text)$name$::regprocedure::regproc);
    END IF;
  END IF;

  PERFORM public.outbox_create_function(
    outbox, '_append'::text, 'bigint'::regtype, generic_plans, 'true'::text, ''::text, checks || append_body, new_id,
    'RETAINED: the row stays. Returns the position, or an array of positions.' || defaults);
  IF has_write THEN
    PERFORM public.outbox_create_function(
      outbox, '_write'::text, 'uuid'::regtype, 'SET enable_seqscan = off ' || settings, known, slot_check, checks || write_body, new_id,
      'TRANSIENT: the row is deleted at once if a CDC relay will read it from the WAL, and stays otherwise. Returns the event ID, or an array of IDs.' || defaults);
    IF emit_body IS NULL THEN
      known := 'true';
      slot_check := '';
      emit_body := format('  RETURN %s;', public.outbox_template_call(outbox, '_write'::text));
    END IF;
  END IF;
  PERFORM public.outbox_create_function(
    outbox, '_emit'::text, 'uuid'::regtype, settings, known, slot_check, checks || coalesce(emit_body, write_body), new_id,
    'WAL_MESSAGE: a logical decoding message if the relay reads them, the outbox has one shard and its constraints use only the standard columns. Otherwise a row, which stays if the outbox is partitioned. Returns the event ID, or an array of IDs. A message is not checked for a duplicate ID.' || defaults);
END
$function$;
ALTER ROUTINE outbox_generate_writers(outbox_registry) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_generate_writers(outbox_registry) IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION public.outbox_merge_constraints()
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET lock_timeout TO '3s'
AS $function$
DECLARE
  outboxes regclass[];
  changes text;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  -- The names stay, so that a script which drops or replaces one of these constraints keeps its meaning.
  SELECT array_agg(outbox_table), string_agg(format(
    'ALTER TABLE %s %s, ADD CONSTRAINT merged_event_rules CHECK (%s(tableoid, aggregate_type, aggregate_id, event_type, payload, headers, published_at))%s',
    outbox_table, replacements, $name$public.outbox_check_event$name$, no_scan), '; ')
  INTO outboxes, changes
  FROM public.outbox_registry JOIN pg_class AS class ON class.oid = outbox_table,
  LATERAL (SELECT CASE WHEN pg_relation_size(class.oid) > 0 THEN ' NOT VALID' END) AS size (no_scan),
  LATERAL (
    SELECT string_agg(format('DROP CONSTRAINT %1$I, ADD CONSTRAINT %1$I CHECK (true)%2$s', name, no_scan), ', '), count(*)
    FROM public.outbox_rules(outbox_table) WHERE is_standard
  ) AS unchanged (replacements, total)
  -- On a partitioned table, a constraint that is NOT VALID can deadlock a parallel pg_restore.
  WHERE total = 8 AND relkind = 'r' AND pg_has_role(relowner, 'USAGE')
    AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = class.oid AND conname = 'merged_event_rules');

  IF changes IS NOT NULL THEN
    -- This lock lets writers pass while it waits for autovacuum to yield. They queue behind the next one.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', array_to_string(outboxes, ', '));
    PERFORM set_config('lock_timeout', greatest(200 / cardinality(outboxes), 10)::text, true);
    EXECUTE changes;
  END IF;
END
$function$;
ALTER ROUTINE outbox_merge_constraints() OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_merge_constraints() IS 'Makes writes cheaper: the constraint merged_event_rules takes over the eight standard constraints, which remain as CHECK (true). Dropping or replacing one of those still ends its rule. It skips an outbox that is partitioned or on which you have changed one, adds the constraints as NOT VALID unless the table is empty, and fails if it cannot lock the others within 200 ms.';

CREATE OR REPLACE FUNCTION public.outbox_note_payloads(outbox regclass, relay_name text, carries_bytes boolean)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  entry CONSTANT public.outbox_registry := public.outbox_entry(outbox);
BEGIN
  IF carries_bytes = (relay_name = ANY (entry.text_only_relays)) OR carries_bytes AND NOT entry.binary_payloads THEN
    PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
    UPDATE public.outbox_registry
    SET binary_payloads = binary_payloads OR carries_bytes,
        text_only_relays = array_remove(text_only_relays, relay_name) || CASE WHEN NOT carries_bytes THEN ARRAY[relay_name] END
    WHERE outbox_table = outbox;
    PERFORM public.outbox_regenerate(outbox);
  END IF;
  PERFORM public.outbox_note_topics(
    outbox, relay_name, string_to_array(coalesce(current_setting('outbox.explicit_topics', true), ''), ','));
END
$function$;
ALTER ROUTINE outbox_note_payloads(regclass,text,boolean) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_note_payloads(regclass,text,boolean) IS 'Private: records whether a relay carries binary payloads and tombstones, unless that is NULL, and the topics in its setting outbox.explicit_topics.';

CREATE OR REPLACE FUNCTION public.outbox_refuse(schema_name text, table_name text, broken_rule text)
 RETURNS pg_lsn
 LANGUAGE plpgsql
 STRICT
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'check_violation', SCHEMA = schema_name, TABLE = table_name, CONSTRAINT = broken_rule,
    MESSAGE = format('new row for relation "%s" violates check constraint "%s"', table_name, broken_rule);
END
$function$;
ALTER ROUTINE outbox_refuse(text,text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_refuse(text,text,text) IS 'Private: part of the write functions.';

CREATE OR REPLACE FUNCTION public.outbox_refuse_null(schema_name text, table_name text, null_column text)
 RETURNS pg_lsn
 LANGUAGE plpgsql
 STRICT
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'not_null_violation', SCHEMA = schema_name, TABLE = table_name, COLUMN = null_column,
    MESSAGE = format('null value in column "%s" of relation "%s" violates not-null constraint', null_column, table_name);
END
$function$;
ALTER ROUTINE outbox_refuse_null(text,text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_refuse_null(text,text,text) IS 'Private: part of the write functions.';

CREATE OR REPLACE FUNCTION public.outbox_refuse_trigger(outbox text, given bigint, seen bigint)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'triggered_data_change_violation',
    MESSAGE = format('Outbox %s was given %s events, but only %s were inserted (and deleted, if transient).', outbox, given, seen),
    HINT = 'Look for a trigger or rule on the table that skips or changes rows.';
END
$function$;
ALTER ROUTINE outbox_refuse_trigger(text,bigint,bigint) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_refuse_trigger(text,bigint,bigint) IS 'Private: part of the write functions.';

CREATE OR REPLACE FUNCTION public.outbox_regenerate(outbox regclass DEFAULT NULL::regclass)
 RETURNS integer
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  entry public.outbox_registry;
  regenerated integer := 0;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  IF outbox IS NOT NULL AND public.outbox_entry(outbox) IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s is not a registered outbox.', outbox),
      HINT = 'outbox_create registers an outbox. outbox_status lists the registered ones.';
  END IF;
  -- The OID of a dropped table could be reused.
  WITH dropped AS (
    DELETE FROM public.outbox_registry WHERE NOT EXISTS (SELECT FROM pg_class WHERE oid = outbox_table)
    RETURNING outbox_table),
  copies AS (DELETE FROM public.outbox_copies WHERE outbox_table = ANY (ARRAY(SELECT outbox_table FROM dropped))),
  times AS (DELETE FROM public.outbox_copy_times WHERE outbox_table IN (SELECT outbox_table FROM dropped))
  DELETE FROM public.outbox_fallback WHERE outbox_table IN (SELECT outbox_table FROM dropped);

  FOR entry IN
    SELECT * FROM public.outbox_registry
    WHERE outbox_table = outbox OR outbox IS NULL AND public.outbox_is_outbox(outbox_table)
  LOOP
    IF outbox IS NULL AND NOT (SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = entry.outbox_table) THEN
      RAISE WARNING 'The functions of % were not regenerated, because it belongs to another role.', entry.outbox_table
        USING HINT = 'Run SELECT outbox_regenerate() as its owner.';
    ELSE
      PERFORM public.outbox_generate_functions(entry);
      regenerated := regenerated + 1;
    END IF;
  END LOOP;
  RETURN regenerated;
END
$function$;
ALTER ROUTINE outbox_regenerate(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_regenerate(regclass) IS 'Generates the write functions of an outbox, or of all outboxes, from the registry. Call it after a major upgrade of PostgreSQL and after changing the constraints of an outbox. Returns the number of outboxes.';

CREATE OR REPLACE FUNCTION public.outbox_relax_constraints(outbox regclass)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET lock_timeout TO '3s'
AS $function$
DECLARE
  no_scan CONSTANT text := (SELECT ' NOT VALID' FROM pg_class WHERE oid = outbox AND (relkind = 'p' OR pg_relation_size(oid) > 0));
  changes CONSTANT text := (
    SELECT string_agg(format('DROP CONSTRAINT %1$I, ADD CONSTRAINT %1$I CHECK (%2$s)%3$s', conname, relaxed, no_scan), ', ' ORDER BY conname)
    FROM pg_constraint, pg_get_expr(conbin, conrelid) AS condition,
    LATERAL (SELECT substring(condition FROM '^\(octet_length\(\(payload\)::text\) <= (\d{1,9})\)$')::integer) AS size (bytes),
    LATERAL (SELECT CASE conname
      WHEN 'outbox_headers_not_reserved' THEN replace(condition, '|^__connect")', '|^__connect" && @ != "__connect.outbox.payload")')
      WHEN 'outbox_payload_size' THEN
        'octet_length(payload::text) <= CASE WHEN headers ? ''__connect.outbox.payload'' THEN ' || bytes / 3 * 4 + 2 || ' ELSE ' || bytes || ' END'
    END) AS new (relaxed)
    WHERE conrelid = outbox AND contype = 'c' AND relaxed <> condition);
BEGIN
  IF changes IS NOT NULL THEN
    -- This lock lets writers pass while it waits for autovacuum to yield. They queue behind the next one.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);
    SET LOCAL lock_timeout = '200ms';
    EXECUTE format('ALTER TABLE %s %s', outbox, changes);
  END IF;
END
$function$;
ALTER ROUTINE outbox_relax_constraints(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_relax_constraints(regclass) IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION public.outbox_rules(outbox regclass)
 RETURNS TABLE(name name, condition text, is_standard boolean)
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT conname, CASE WHEN conkey IS NULL THEN coalesce(standard.condition, own) ELSE own END,
         standard.condition IS NOT NULL AND regexp_replace(own, '[[:space:]]+', ' ', 'g') IN (standard.condition, 'true')
  FROM pg_constraint CROSS JOIN pg_get_expr(conbin, conrelid) AS own LEFT JOIN (VALUES
    ('outbox_aggregate_id_not_blank', $sql$((aggregate_id COLLATE "C") ~ '[^[:space:]]'::text)$sql$),
    ('outbox_aggregate_type_topic_characters', $sql$((aggregate_type COLLATE "C") !~ '[^a-zA-Z0-9._-]|^\.{0,2}$'::text)$sql$),
    ('outbox_aggregate_type_topic_length', $sql$(length(aggregate_type) <= 242)$sql$),
    ('outbox_event_type_not_blank', $sql$((event_type COLLATE "C") ~ '[^[:space:]]'::text)$sql$),
    ('outbox_headers_not_reserved', $sql$(NOT jsonb_path_exists(headers, '$.keyvalue()."key"?(@ like_regex "^(id|eventId|eventType|createdAt)$|^__debezium|^__connect" && @ != "__connect.outbox.payload")'::jsonpath, silent => true))$sql$),
    ('outbox_headers_object', $sql$(jsonb_typeof(headers) = 'object'::text)$sql$),
    ('outbox_key_and_headers_size', $sql$(((octet_length(aggregate_id) + octet_length(event_type)) + octet_length((headers)::text)) <= 65536)$sql$),
    ('outbox_payload_size', $sql$(octet_length((payload)::text) <= CASE WHEN (headers ? '__connect.outbox.payload'::text) THEN 1200002 ELSE 900000 END)$sql$)
  ) AS standard (name, condition) ON standard.name = conname
  WHERE conrelid = outbox AND contype = 'c' AND conname <> 'merged_event_rules'
$function$;
ALTER ROUTINE outbox_rules(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_rules(regclass) IS 'Private: the check constraints of an outbox, as they would read if they were not merged.';

CREATE OR REPLACE FUNCTION public.outbox_template_append(outbox regclass, events text, refuse_trigger regproc)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT format($template$
  DECLARE
    positions bigint[];
  BEGIN
    WITH inserted AS (
      INSERT INTO %1$s AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers)
      %2$s
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;

    IF cardinality(positions) <> cardinality(ids) THEN
      %3$s
    END IF;
    RETURN positions;
  END;$template$, outbox, events, public.outbox_template_refusal(outbox, refuse_trigger, 'cardinality(positions)'::text))
$function$;
ALTER ROUTINE outbox_template_append(regclass,text,regproc) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_template_append(regclass,text,regproc) IS 'Part of outbox_create.';

CREATE OR REPLACE FUNCTION public.outbox_template_call(outbox regclass, suffix text)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT format('%s.%I(ids, aggregate_types, aggregate_ids, event_types, payloads, headers)', relnamespace::regnamespace, relname || suffix)
  FROM pg_class WHERE oid = outbox
$function$;
ALTER ROUTINE outbox_template_call(regclass,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_template_call(regclass,text) IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION public.outbox_template_copy(outbox regclass, events text)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  -- Each copy writes WAL, so the LSNs of one call rise.
  SELECT format($template$INSERT INTO %1$s (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
        SELECT %2$L::regclass, %3$s, mod(hashtextextended(copied.aggregate_id, 0) & 9223372036854775807, %3$s), pg_current_wal_insert_lsn(),
               pg_backend_pid(), clock_timestamp(), copied.id, copied.event
        FROM %4$s AS copied$template$, $name$public.outbox_copies$name$, outbox, shards, events)
  FROM public.outbox_registry WHERE outbox_table = outbox
$function$;
ALTER ROUTINE outbox_template_copy(regclass,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_template_copy(regclass,text) IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION public.outbox_template_copy_setting(outbox regclass)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT 'outbox.copies_' || to_hex(hashtextextended(concat_ws(' ', outbox, slot_name, shards, extract(epoch FROM copy_after)::float8), 0))
  FROM public.outbox_registry JOIN pg_class ON pg_class.oid = outbox_table LEFT JOIN public.outbox_copy_times AS chosen USING (outbox_table)
  WHERE outbox_table = outbox AND relay = 'cdc' AND relkind = 'r' AND (chosen IS NULL OR copy_after IS NOT NULL)
$function$;
ALTER ROUTINE outbox_template_copy_setting(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_template_copy_setting(regclass) IS 'Private: the setting in which a session keeps whether to store safety copies, or NULL if the outbox has none.';

CREATE OR REPLACE FUNCTION public.outbox_template_emit(outbox regclass, events text, refuse_null regproc, refuse regproc)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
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
     FROM public.outbox_rules(outbox)),
    concat('outbox.', home.nspname, '.', class.relname),
    events, $name$public.outbox_separator$name$,
    (SELECT format(
       E'\n    IF current_setting(%L, true) = ''true'' THEN\n      %s;\n    END IF;', setting,
       public.outbox_template_copy(outbox, format(
         '(SELECT id, aggregate_id, to_json(message.*) AS event FROM (SELECT event.*, now() AS created_at FROM (%s) AS event) AS message)', events)))
     FROM public.outbox_template_copy_setting(outbox) AS setting WHERE setting IS NOT NULL))
  FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = class.relnamespace
  WHERE class.oid = outbox
$function$;
ALTER ROUTINE outbox_template_emit(regclass,text,regproc,regproc) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_template_emit(regclass,text,regproc,regproc) IS 'Part of outbox_create.';

CREATE OR REPLACE FUNCTION public.outbox_template_emit_refusal(outbox regclass)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT format(
    'RAISE EXCEPTION USING ERRCODE = ''feature_not_supported'', MESSAGE = %L, HINT = %L;',
    format('%s can''t emit: constraint %I uses columns that no event has.', outbox, min(conname)),
    'Write rows instead, or drop the constraint and call outbox_create again.')
  FROM pg_constraint
  WHERE conrelid = outbox AND contype = 'c' AND conname <> 'merged_event_rules' AND (EXISTS (
    SELECT FROM unnest(conkey) AS used (attnum)
    LEFT JOIN pg_attribute AS known ON attrelid = outbox AND known.attnum = used.attnum AND attname IN (
      'id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'created_at', 'published_at', 'position')
    WHERE attname IS NULL)
    OR conname IN (SELECT name FROM public.outbox_rules(outbox) WHERE condition = 'true')) -- a merged one that was renamed
  HAVING count(*) > 0
$function$;
ALTER ROUTINE outbox_template_emit_refusal(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_template_emit_refusal(regclass) IS 'Part of outbox_create.';

CREATE OR REPLACE FUNCTION public.outbox_template_events()
 RETURNS text
 LANGUAGE sql
 IMMUTABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT $template$
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given$template$
$function$;
ALTER ROUTINE outbox_template_events() OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_template_events() IS 'Part of outbox_create.';

CREATE OR REPLACE FUNCTION public.outbox_template_refusal(outbox regclass, refuse_trigger regproc, seen text)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT format('PERFORM %s(%L::text, cardinality(ids)::bigint, %s::bigint);', refuse_trigger, outbox, seen)
$function$;
ALTER ROUTINE outbox_template_refusal(regclass,regproc,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_template_refusal(regclass,regproc,text) IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION public.outbox_template_relay(outbox regclass, slot_names text[], publication_names text[], filters text[], OUT known text, OUT look text)
 RETURNS record
 LANGUAGE plpgsql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  copy_setting CONSTANT text := public.outbox_template_copy_setting(outbox);
  cache CONSTANT text := 'outbox.relay_' || to_hex(hashtextextended(
    concat_ws(' ', outbox, array_to_string(slot_names || publication_names, ' '), copy_setting), 0));
  -- The first 5 bytes of an LSN change every 16 MB, and the first 6 every 64 kB: at least once per WAL segment.
  moment text := format(
    $sql$concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, %s))$sql$,
    CASE WHEN pg_size_bytes(current_setting('wal_segment_size')) >= pg_size_bytes('16MB') THEN 5 ELSE 6 END);
  slots_are_read text;
  check_fails text;
BEGIN
  SELECT string_agg(format('(pg_stat_get_replication_slot(%L)).total_txns > 0', slot), ' AND '),
         string_agg(format('%s(%L::regclass, %L::text, %L::text, %L::text) IS NOT NULL',
                           $name$public.outbox_slot_check$name$, outbox, slot, publication, filter), E'\n         OR ')
  INTO slots_are_read, check_fails
  FROM unnest(slot_names, publication_names, filters) AS shard (slot, publication, filter);

  known := 'false';
  look := format($template$
      IF %s THEN
        %s
        RETURN ids;
      END IF;$template$, check_fails, public.outbox_template_fallback(outbox));
  IF copy_setting IS NOT NULL THEN
    look := look || format(
      E'\n      PERFORM set_config(%L, %s(%L::text[], make_interval(secs => %L))::text, false);',
      copy_setting, $name$public.outbox_needs_copies$name$, slot_names,
      (SELECT extract(epoch FROM copy_after)::float8 FROM public.outbox_copy_times WHERE outbox_table = outbox));
  END IF;

  IF current_setting('server_version_num')::integer >= 150000 THEN
    -- Aurora has no current LSN without logical replication. A slot that has decoded a transaction proves that it is on.
    moment := format('(CASE WHEN %s THEN %s END)', slots_are_read, moment);
    known := format('current_setting(%L, true) = %s', cache, moment);
    look := format($template$
    IF (%s) IS NOT TRUE THEN DECLARE
      moment CONSTANT text := %s;
    BEGIN%s
      IF moment IS NOT NULL AND %s AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0' THEN
        PERFORM set_config(%L, moment, false) FROM pg_replication_slots
        WHERE slot_name = ANY (%L) HAVING bool_and(wal_status IN ('reserved', 'extended'));
      END IF;
    END; END IF;$template$, known, moment, look, slots_are_read, cache, slot_names);
  END IF;
END
$function$;
ALTER ROUTINE outbox_template_relay(regclass,text[],text[],text[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_template_relay(regclass,text[],text[],text[]) IS 'Part of outbox_create.';

CREATE OR REPLACE FUNCTION public.outbox_template_topics(outbox regclass)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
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
    public.outbox_topic_condition(outbox), outbox,
    -- The default constraint would allow this row the size of Base64.
    (SELECT $size$
      IF octet_length(payloads[i]) > 900300 AND payloads[i]::jsonb ? 'json' THEN
        RAISE EXCEPTION USING ERRCODE = 'check_violation', CONSTRAINT = 'outbox_payload_size', MESSAGE = 'The payload exceeds 900000 bytes.';
      END IF;$size$
     FROM public.outbox_rules(outbox) WHERE condition ~ 'THEN 1200002\s+ELSE 900000\s' LIMIT 1))
$function$;
ALTER ROUTINE outbox_template_topics(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_template_topics(regclass) IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION public.outbox_template_write(outbox regclass, events text, refuse_trigger regproc)
 RETURNS text
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT format($template$
  DECLARE
    inserted_rows tid[];
    deleted bigint;
  BEGIN
    -- A DELETE of its own each time: inside the first statement the rows would not be visible.
    %4$sIF current_setting('transaction_isolation') <> 'serializable' THEN
      INSERT INTO %1$s AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
      SELECT event.*, now()
      FROM (%2$s) AS event;

      -- The way through the index makes PostgreSQL throw out what has been deleted in the page before it
      -- is full: the next insert goes to the same page, not to a new one.
      DELETE FROM %1$s AS outbox WHERE outbox.id = ANY (ids);
    ELSE
      WITH inserted AS (
        INSERT INTO %1$s AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (%2$s) AS event
        RETURNING outbox.ctid AS row)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      DELETE FROM %1$s AS outbox WHERE outbox.ctid = ANY (inserted_rows);
    END IF;

    GET DIAGNOSTICS deleted = ROW_COUNT;
    IF deleted <> cardinality(ids) THEN
      %3$s
    END IF;
    RETURN ids;
  END;$template$, outbox, events, public.outbox_template_refusal(outbox, refuse_trigger, 'deleted'::text), (
    SELECT format($template$IF current_setting(%4$L, true) = 'true' THEN
      WITH inserted AS (
        INSERT INTO %1$s AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (%2$s) AS event
        RETURNING outbox.ctid AS row, outbox.id, outbox.aggregate_id, to_json(outbox.*) AS event),
      stored AS (
        %3$s)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      DELETE FROM %1$s AS outbox WHERE outbox.ctid = ANY (inserted_rows);
    ELS$template$, outbox, events, public.outbox_template_copy(outbox, 'inserted'::text), setting)
    FROM public.outbox_template_copy_setting(outbox) AS setting WHERE setting IS NOT NULL))
$function$;
ALTER ROUTINE outbox_template_write(regclass,text,regproc) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_template_write(regclass,text,regproc) IS 'Part of outbox_create.';

CREATE OR REPLACE FUNCTION public.outbox_uuidv7()
 RETURNS uuid
 LANGUAGE sql
 PARALLEL SAFE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT encode(
           overlay(uuid_send(gen_random_uuid())
                   PLACING int8send(micros / 1000 << 16 | 28672 | micros % 1000 * 4096 / 1000)
                   FROM 1 FOR 8),
           'hex')::uuid
  FROM (SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint AS micros) AS now
$function$;
ALTER ROUTINE outbox_uuidv7() OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_uuidv7() IS 'Returns a new event ID: a UUIDv7 with microsecond resolution.';

CREATE OR REPLACE FUNCTION public.outbox_write(aggregate_type text, aggregate_id bigint, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_write(aggregate_type, aggregate_id::text, event_type, payload, headers, id);
END
$function$;
ALTER ROUTINE outbox_write(text,bigint,text,jsonb,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_write(text,bigint,text,jsonb,jsonb,uuid) IS 'The same with an aggregate ID that is converted to text.';
GRANT EXECUTE ON ROUTINE outbox_write(text,bigint,text,jsonb,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_write(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN (public.outbox_write(
    ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text],
    ARRAY[headers::text]))[1];
END
$function$;
ALTER ROUTINE outbox_write(text,text,text,jsonb,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_write(text,text,text,jsonb,jsonb,uuid) IS 'Writes one event. TRANSIENT: the row is deleted at once if a CDC relay will read it from the WAL, and stays otherwise. Returns the event ID, or an array of IDs. A NULL ID becomes a UUIDv7, and NULL headers become {}.';
GRANT EXECUTE ON ROUTINE outbox_write(text,text,text,jsonb,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_write(aggregate_type text, aggregate_id uuid, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_write(aggregate_type, aggregate_id::text, event_type, payload, headers, id);
END
$function$;
ALTER ROUTINE outbox_write(text,uuid,text,jsonb,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_write(text,uuid,text,jsonb,jsonb,uuid) IS 'The same with an aggregate ID that is converted to text.';
GRANT EXECUTE ON ROUTINE outbox_write(text,uuid,text,jsonb,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_write(ids text[], aggregate_types character varying[], aggregate_ids character varying[], event_types character varying[], payloads character varying[], headers character varying[])
 RETURNS uuid[]
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_write(ids::uuid[], aggregate_types::text[], aggregate_ids::text[], event_types::text[], payloads::text[], headers::text[]);
END
$function$;
ALTER ROUTINE outbox_write(text[],character varying[],character varying[],character varying[],character varying[],character varying[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_write(text[],character varying[],character varying[],character varying[],character varying[],character varying[]) IS 'The array form with IDs as text.';
GRANT EXECUTE ON ROUTINE outbox_write(text[],character varying[],character varying[],character varying[],character varying[],character varying[]) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_write(ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[])
 RETURNS uuid[]
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET plan_cache_mode TO 'force_generic_plan'
 SET stats_fetch_consistency TO 'none'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  IF (cardinality(ids) = ALL (ARRAY[cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)]) AND array_position(ids, NULL) IS NULL AND current_setting('transaction_read_only') = 'off' AND current_setting('outbox.relay_d5c9e178205fdf13', true) = (CASE WHEN (pg_stat_get_replication_slot('outbox')).total_txns > 0 THEN concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, 5)) END)) IS NOT TRUE THEN
    -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
    IF current_setting('transaction_read_only') = 'on' THEN
      RAISE EXCEPTION USING
        ERRCODE = 'read_only_sql_transaction',
        MESSAGE = concat('cannot execute ', 'outbox_write', ' in a read-only transaction'),
        HINT = 'Use the primary, and a transaction that may write.';
    END IF;
    IF (cardinality(ids) = ALL (ARRAY[cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)])) IS NOT TRUE THEN
      RAISE EXCEPTION USING
        ERRCODE = 'invalid_parameter_value',
        MESSAGE = concat(
          'outbox_write', ': expected six arrays of the same length, found ids ', coalesce(cardinality(ids)::text, 'NULL'),
          ', aggregate_types ', coalesce(cardinality(aggregate_types)::text, 'NULL'),
          ', aggregate_ids ', coalesce(cardinality(aggregate_ids)::text, 'NULL'),
          ', event_types ', coalesce(cardinality(event_types)::text, 'NULL'),
          ', payloads ', coalesce(cardinality(payloads)::text, 'NULL'),
          ', headers ', coalesce(cardinality(headers)::text, 'NULL')),
        HINT = 'Give each array one element per event; a NULL element in ids or headers stands for the default.';
    END IF;
    ids := ARRAY(SELECT coalesce(given.id, public.outbox_uuidv7()) FROM unnest(ids) AS given (id));

    IF (current_setting('outbox.relay_d5c9e178205fdf13', true) = (CASE WHEN (pg_stat_get_replication_slot('outbox')).total_txns > 0 THEN concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, 5)) END)) IS NOT TRUE THEN DECLARE
      moment CONSTANT text := (CASE WHEN (pg_stat_get_replication_slot('outbox')).total_txns > 0 THEN concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, 5)) END);
    BEGIN
      IF public.outbox_slot_check('public.outbox'::regclass, 'outbox'::text, 'outbox'::text, NULL::text) IS NOT NULL THEN
        PERFORM public.outbox_flag_fallback('public.outbox'::regclass, public.outbox_append(ids, aggregate_types, aggregate_ids, event_types, payloads, headers), ids, aggregate_ids, false);
        RETURN ids;
      END IF;
      IF moment IS NOT NULL AND (pg_stat_get_replication_slot('outbox')).total_txns > 0 AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0' THEN
        PERFORM set_config('outbox.relay_d5c9e178205fdf13', moment, false) FROM pg_replication_slots
        WHERE slot_name = ANY ('{outbox}') HAVING bool_and(wal_status IN ('reserved', 'extended'));
      END IF;
    END; END IF;
  END IF;

  IF strpos(headers::text, '__connect.outbox.topic') > 0 THEN DECLARE
    members jsonb;
    topic text;
  BEGIN
    FOR i IN array_lower(headers, 1) .. array_upper(headers, 1) LOOP
      members := headers[i]::jsonb;
      topic := members ->> '__connect.outbox.topic';
      CONTINUE WHEN topic IS NULL;
      IF NOT (topic LIKE ANY ('{}'::text[])) OR topic COLLATE "C" !~ '^[a-zA-Z0-9._-]+$' OR length(topic) > 249 THEN
        RAISE EXCEPTION USING ERRCODE = 'object_not_in_prerequisite_state',
          MESSAGE = concat('public.outbox', ' does not accept topic "', left(topic, 250), '", because its relay does not list it.'),
          HINT = 'Add it to the relay''s explicit.topics, for example with outboxctl install --explicit-topics.';
      END IF;
      IF octet_length(payloads[i]) > 900300 AND payloads[i]::jsonb ? 'json' THEN
        RAISE EXCEPTION USING ERRCODE = 'check_violation', CONSTRAINT = 'outbox_payload_size', MESSAGE = 'The payload exceeds 900000 bytes.';
      END IF;
      headers[i] := (members - '__connect.outbox.topic')::text;
    END LOOP;
  END; END IF;

  IF strpos(headers::text, '__connect.outbox.payload') > 0 THEN
    IF EXISTS (SELECT FROM unnest(headers) AS given (members) WHERE members::jsonb ? '__connect.outbox.payload') THEN
      RAISE EXCEPTION USING ERRCODE = 'feature_not_supported', MESSAGE = 'public.outbox does not accept binary payloads or tombstones, because its relay has not declared that it carries them.', HINT = 'Start OutboxCdcSource or PollingOutboxSource with value.converter=org.outboxconnect.connect.OutboxConverter, on every shard. Before its first start, you can call outbox_allow_binary.';
    END IF;
  END IF;

  DECLARE
    inserted_rows tid[];
    deleted bigint;
  BEGIN
    -- A DELETE of its own each time: inside the first statement the rows would not be visible.
    IF current_setting('transaction_isolation') <> 'serializable' THEN
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
      SELECT event.*, now()
      FROM (
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given) AS event;

      -- The way through the index makes PostgreSQL throw out what has been deleted in the page before it
      -- is full: the next insert goes to the same page, not to a new one.
      DELETE FROM public.outbox AS outbox WHERE outbox.id = ANY (ids);
    ELSE
      WITH inserted AS (
        INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given) AS event
        RETURNING outbox.ctid AS row)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      DELETE FROM public.outbox AS outbox WHERE outbox.ctid = ANY (inserted_rows);
    END IF;

    GET DIAGNOSTICS deleted = ROW_COUNT;
    IF deleted <> cardinality(ids) THEN
      PERFORM public.outbox_refuse_trigger('public.outbox'::text, cardinality(ids)::bigint, deleted::bigint);
    END IF;
    RETURN ids;
  END;
END
$function$;
ALTER ROUTINE outbox_write(uuid[],text[],text[],text[],text[],text[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_write(uuid[],text[],text[],text[],text[],text[]) IS 'Writes events in array order. TRANSIENT: the row is deleted at once if a CDC relay will read it from the WAL, and stays otherwise. Returns the event ID, or an array of IDs. A NULL ID becomes a UUIDv7, and NULL headers become {}.';
GRANT EXECUTE ON ROUTINE outbox_write(uuid[],text[],text[],text[],text[],text[]) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_write_bytes(aggregate_type text, aggregate_id text, event_type text, payload bytea, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid, content_type text DEFAULT NULL::text)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_write(aggregate_type, aggregate_id, event_type,
    to_jsonb(replace(encode(payload, 'base64'), chr(10), '')),
    '{"content-type": "application/octet-stream"}' || coalesce(headers, '{}')
      || jsonb_strip_nulls(jsonb_build_object('content-type', content_type, '__connect.outbox.payload', 'bytes')), id);
END
$function$;
ALTER ROUTINE outbox_write_bytes(text,text,text,bytea,jsonb,uuid,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_write_bytes(text,text,text,bytea,jsonb,uuid,text) IS 'Writes one event whose record value is exactly these bytes, with the header content-type: the argument, else the member of headers, else application/octet-stream. Otherwise it is the same as outbox_write.';
GRANT EXECUTE ON ROUTINE outbox_write_bytes(text,text,text,bytea,jsonb,uuid,text) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_write_bytes_to(aggregate_type text, aggregate_id text, event_type text, payload bytea, topic text, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid, content_type text DEFAULT NULL::text)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_write(aggregate_type, aggregate_id, event_type,
    CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'value', replace(encode(payload, 'base64'), chr(10), '')) END,
    '{"content-type": "application/octet-stream"}' || coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, '')) || jsonb_strip_nulls(jsonb_build_object('content-type', content_type)), id);
END
$function$;
ALTER ROUTINE outbox_write_bytes_to(text,text,text,bytea,text,jsonb,uuid,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_write_bytes_to(text,text,text,bytea,text,jsonb,uuid,text) IS 'Writes one event with exact bytes for a topic in the relay''s explicit.topics. Otherwise it is the same as outbox_write.';
GRANT EXECUTE ON ROUTINE outbox_write_bytes_to(text,text,text,bytea,text,jsonb,uuid,text) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_write_to(aggregate_type text, aggregate_id text, event_type text, payload jsonb, topic text, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_write(aggregate_type, aggregate_id, event_type,
    CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'json', payload) END, coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, '')), id);
END
$function$;
ALTER ROUTINE outbox_write_to(text,text,text,jsonb,text,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_write_to(text,text,text,jsonb,text,jsonb,uuid) IS 'Writes one event for a topic in the relay''s explicit.topics. Otherwise it is the same as outbox_write.';
GRANT EXECUTE ON ROUTINE outbox_write_to(text,text,text,jsonb,text,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_write_tombstone(aggregate_type text, aggregate_id text, event_type text, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_write(aggregate_type, aggregate_id, event_type,
    'null'::jsonb, coalesce(headers, '{}') || '{"__connect.outbox.payload": "tombstone"}', id);
END
$function$;
ALTER ROUTINE outbox_write_tombstone(text,text,text,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_write_tombstone(text,text,text,jsonb,uuid) IS 'Writes one event whose record value is null. Otherwise it is the same as outbox_write.';
GRANT EXECUTE ON ROUTINE outbox_write_tombstone(text,text,text,jsonb,uuid) TO outbox_writer;

CREATE OR REPLACE FUNCTION public.outbox_write_tombstone_to(aggregate_type text, aggregate_id text, event_type text, topic text, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_write(aggregate_type, aggregate_id, event_type,
    jsonb_build_object('topic', topic, 'value', NULL), coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, '')), id);
END
$function$;
ALTER ROUTINE outbox_write_tombstone_to(text,text,text,text,jsonb,uuid) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_write_tombstone_to(text,text,text,text,jsonb,uuid) IS 'Writes one event with a null value for a topic in the relay''s explicit.topics. Otherwise it is the same as outbox_write.';
GRANT EXECUTE ON ROUTINE outbox_write_tombstone_to(text,text,text,text,jsonb,uuid) TO outbox_writer;

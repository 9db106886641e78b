-- The write functions of table public.outbox as outbox_regenerate creates them on PostgreSQL 19. For review
-- only: do not run or edit this file. scripts/migration rewrites it.
-- Each section after the first shows only the functions that no earlier section has.

-- ===== After: SELECT outbox_set_relay('cdc')

CREATE OR REPLACE FUNCTION public.outbox_write(ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[])
 RETURNS uuid[]
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET plan_cache_mode TO 'force_generic_plan'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  IF (cardinality(ids) = ALL (ARRAY[
    cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)])) IS NOT TRUE
  THEN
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

  IF array_position(ids, NULL) IS NOT NULL THEN
    ids := ARRAY(SELECT coalesce(given.id, public.outbox_uuidv7()) FROM unnest(ids) AS given (id));
  END IF;

  -- This header only says which topic to check, and is not stored.
  IF strpos(headers::text, '__connect.outbox.topic') > 0 OR strpos(headers::text, chr(92) || 'u00') > 0 THEN DECLARE
    members jsonb;
    topic text;
  BEGIN
    FOR i IN array_lower(headers, 1) .. array_upper(headers, 1) LOOP
      members := headers[i]::jsonb;
      topic := members ->> '__connect.outbox.topic';
      CONTINUE WHEN topic IS NULL;
      IF NOT (topic LIKE ANY ('{}'::text[]) AND topic COLLATE "C" ~ '^[a-zA-Z0-9._-]+$' AND length(topic) <= 249) THEN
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

  IF strpos(headers::text, '__connect.outbox.payload') > 0 OR strpos(headers::text, chr(92) || 'u00') > 0 THEN
    IF EXISTS (SELECT FROM unnest(headers) AS given (members) WHERE members::jsonb ? '__connect.outbox.payload') THEN
      RAISE EXCEPTION USING
        ERRCODE = 'feature_not_supported',
        MESSAGE = concat('public.outbox', ' does not accept binary payloads or tombstones, because its relay has not declared that it carries them.'),
        HINT = 'Start OutboxCdcSource or PollingOutboxSource with value.converter=org.outboxconnect.connect.OutboxConverter, on every shard. Before its first start, you can call outbox_allow_binary.';
    END IF;
  END IF;

  <<outbox_batch>>
  DECLARE
    counter CONSTANT text := 'outbox.written_' || pg_trigger_depth()::text;
    written bigint := 0;
    is_counted boolean := current_setting('transaction_isolation') = 'read committed';
    event record;
  BEGIN
    IF is_counted AND cardinality(ids) >= 8 THEN
      is_counted := 16 < set_config(
        'outbox.large_calls', (coalesce(nullif(current_setting('outbox.large_calls', true), ''), '0')::integer + 1)::text, true)::integer;
    END IF;
    IF is_counted THEN
      written := set_config(counter, '0', true)::bigint;
      WITH inserted AS (
        INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, transient) SELECT id, aggregate_type, aggregate_id, event_type, payload, headers, true FROM (
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers, given.number
        FROM (
          SELECT unnest($1) AS id, unnest($2) AS aggregate_type, unnest($3) AS aggregate_id,
                 unnest($4) AS event_type, unnest($5) AS payload, unnest($6) AS headers,
                 generate_series(1, cardinality($1)) AS number
        ) AS given) AS listed
        WHERE listed.number = current_setting(counter)::integer + 1
        ON CONFLICT (id) DO NOTHING
        RETURNING set_config(outbox_batch.counter, (current_setting(outbox_batch.counter)::integer + 1)::text, true))
      SELECT count(*) INTO written FROM inserted;
    ELSE
      BEGIN
        INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, transient) SELECT id, aggregate_type, aggregate_id, event_type, payload, headers, true FROM (
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers, given.number
        FROM (
          SELECT unnest($1) AS id, unnest($2) AS aggregate_type, unnest($3) AS aggregate_id,
                 unnest($4) AS event_type, unnest($5) AS payload, unnest($6) AS headers,
                 generate_series(1, cardinality($1)) AS number
        ) AS given) AS listed;
        GET DIAGNOSTICS written = ROW_COUNT;
        IF written <> cardinality(ids) THEN
          RAISE unique_violation; -- A trigger has skipped a row, perhaps because its ID is taken.
        END IF;
      EXCEPTION WHEN unique_violation THEN
        written := 0;
      END;
    END IF;
    -- The row form handles a taken ID, and reports a row that a trigger skips.
    IF written < cardinality(ids) THEN
      FOR event IN SELECT * FROM (
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers, given.number
        FROM (
          SELECT unnest($1) AS id, unnest($2) AS aggregate_type, unnest($3) AS aggregate_id,
                 unnest($4) AS event_type, unnest($5) AS payload, unnest($6) AS headers,
                 generate_series(1, cardinality($1)) AS number
        ) AS given) AS listed WHERE listed.number > written LOOP
        PERFORM public.outbox_write(event.aggregate_type, event.aggregate_id, event.event_type, event.payload, event.headers, event.id);
      END LOOP;
    END IF;
    RETURN ids;
  END;
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_write(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  -- Each statement costs microseconds, so an ordinary call makes only this test.
  IF id IS NULL OR headers IS NULL OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
    id := coalesce(id, public.outbox_uuidv7());
    headers := coalesce(headers, '{}');

    -- This header only says which topic to check, and is not stored.
    IF headers ? '__connect.outbox.topic' THEN DECLARE
      topic CONSTANT text := headers ->> '__connect.outbox.topic';
    BEGIN
      IF topic LIKE ANY ('{}'::text[]) AND topic COLLATE "C" ~ '^[a-zA-Z0-9._-]+$' AND length(topic) <= 249
         AND NOT (payload ? 'json' AND octet_length(payload::text) > 900300) THEN
        headers := headers - '__connect.outbox.topic';
      END IF;
    END; END IF;

    -- The array form decides these cases, and says why it refuses one.
    IF headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
      RETURN (public.outbox_write(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1];
    END IF;
  END IF;

  IF current_setting('transaction_isolation') = 'read committed' THEN
    INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, transient) VALUES ($6, $1, $2, $3, $4, $5, true) ON CONFLICT (id) DO NOTHING;
    IF FOUND THEN
      RETURN id;
    END IF;
  ELSE
    BEGIN
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, transient) VALUES ($6, $1, $2, $3, $4, $5, true);
      IF FOUND THEN
        RETURN id;
      END IF;
    EXCEPTION WHEN unique_violation THEN
      NULL;
    END;
  END IF;
  -- The ID is taken, so the row gets another one.
  INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, transient) VALUES (
    public.outbox_uuidv7(), $1, $2, $3, $4, jsonb_build_object('__outbox.id', $6, '__outbox.eventId', $6) || $5, true);
  -- A trigger or a rule can skip a row.
  IF NOT FOUND THEN
    PERFORM public.outbox_refuse_trigger('public.outbox'::text, 1::bigint, 0::bigint);
  END IF;
  RETURN id;
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_write(ids text[], aggregate_types character varying[], aggregate_ids character varying[], event_types character varying[], payloads character varying[], headers character varying[])
 RETURNS uuid[]
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_write(ids::uuid[], aggregate_types::text[], aggregate_ids::text[], event_types::text[], payloads::text[], headers::text[]);
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_write(aggregate_type text, aggregate_id bigint, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_write(aggregate_type, aggregate_id::text, event_type, payload, headers, id);
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_write(aggregate_type text, aggregate_id uuid, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_write(aggregate_type, aggregate_id::text, event_type, payload, headers, id);
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_append(ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[])
 RETURNS bigint[]
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  IF (cardinality(ids) = ALL (ARRAY[
    cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)])) IS NOT TRUE
  THEN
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

  IF array_position(ids, NULL) IS NOT NULL THEN
    ids := ARRAY(SELECT coalesce(given.id, public.outbox_uuidv7()) FROM unnest(ids) AS given (id));
  END IF;

  -- This header only says which topic to check, and is not stored.
  IF strpos(headers::text, '__connect.outbox.topic') > 0 OR strpos(headers::text, chr(92) || 'u00') > 0 THEN DECLARE
    members jsonb;
    topic text;
  BEGIN
    FOR i IN array_lower(headers, 1) .. array_upper(headers, 1) LOOP
      members := headers[i]::jsonb;
      topic := members ->> '__connect.outbox.topic';
      CONTINUE WHEN topic IS NULL;
      IF NOT (topic LIKE ANY ('{}'::text[]) AND topic COLLATE "C" ~ '^[a-zA-Z0-9._-]+$' AND length(topic) <= 249) THEN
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

  IF strpos(headers::text, '__connect.outbox.payload') > 0 OR strpos(headers::text, chr(92) || 'u00') > 0 THEN
    IF EXISTS (SELECT FROM unnest(headers) AS given (members) WHERE members::jsonb ? '__connect.outbox.payload') THEN
      RAISE EXCEPTION USING
        ERRCODE = 'feature_not_supported',
        MESSAGE = concat('public.outbox', ' does not accept binary payloads or tombstones, because its relay has not declared that it carries them.'),
        HINT = 'Start OutboxCdcSource or PollingOutboxSource with value.converter=org.outboxconnect.connect.OutboxConverter, on every shard. Before its first start, you can call outbox_allow_binary.';
    END IF;
  END IF;

  DECLARE
    positions bigint[];
  BEGIN
    WITH inserted AS (
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers) SELECT id, aggregate_type, aggregate_id, event_type, payload, headers FROM (
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers, given.number
        FROM (
          SELECT unnest($1) AS id, unnest($2) AS aggregate_type, unnest($3) AS aggregate_id,
                 unnest($4) AS event_type, unnest($5) AS payload, unnest($6) AS headers,
                 generate_series(1, cardinality($1)) AS number
        ) AS given) AS listed
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;
    -- A trigger or a rule can skip a row.
    IF cardinality(positions) <> cardinality(ids) THEN
      PERFORM public.outbox_refuse_trigger('public.outbox'::text, cardinality(ids)::bigint, cardinality(positions)::bigint);
    END IF;
    RETURN positions;
  END;
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_append(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS bigint
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  -- Each statement costs microseconds, so an ordinary call makes only this test.
  IF id IS NULL OR headers IS NULL OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
    id := coalesce(id, public.outbox_uuidv7());
    headers := coalesce(headers, '{}');

    -- This header only says which topic to check, and is not stored.
    IF headers ? '__connect.outbox.topic' THEN DECLARE
      topic CONSTANT text := headers ->> '__connect.outbox.topic';
    BEGIN
      IF topic LIKE ANY ('{}'::text[]) AND topic COLLATE "C" ~ '^[a-zA-Z0-9._-]+$' AND length(topic) <= 249
         AND NOT (payload ? 'json' AND octet_length(payload::text) > 900300) THEN
        headers := headers - '__connect.outbox.topic';
      END IF;
    END; END IF;

    -- The array form decides these cases, and says why it refuses one.
    IF headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
      RETURN (public.outbox_append(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1];
    END IF;
  END IF;

  DECLARE
    row_position bigint;
  BEGIN
    INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers) VALUES ($6, $1, $2, $3, $4, $5) RETURNING outbox.position INTO row_position;
    -- A trigger or a rule can skip a row.
    IF NOT FOUND THEN
      PERFORM public.outbox_refuse_trigger('public.outbox'::text, 1::bigint, 0::bigint);
    END IF;
    RETURN row_position;
  END;
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_append(ids text[], aggregate_types character varying[], aggregate_ids character varying[], event_types character varying[], payloads character varying[], headers character varying[])
 RETURNS bigint[]
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_append(ids::uuid[], aggregate_types::text[], aggregate_ids::text[], event_types::text[], payloads::text[], headers::text[]);
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_append(aggregate_type text, aggregate_id bigint, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_append(aggregate_type, aggregate_id::text, event_type, payload, headers, id);
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_append(aggregate_type text, aggregate_id uuid, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_append(aggregate_type, aggregate_id::text, event_type, payload, headers, id);
END
$function$;

-- ===== After: SELECT outbox_set_relay('polling')

CREATE OR REPLACE FUNCTION public.outbox_write(ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[])
 RETURNS uuid[]
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET plan_cache_mode TO 'force_generic_plan'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  IF (cardinality(ids) = ALL (ARRAY[
    cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)])) IS NOT TRUE
  THEN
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

  IF array_position(ids, NULL) IS NOT NULL THEN
    ids := ARRAY(SELECT coalesce(given.id, public.outbox_uuidv7()) FROM unnest(ids) AS given (id));
  END IF;

  -- This header only says which topic to check, and is not stored.
  IF strpos(headers::text, '__connect.outbox.topic') > 0 OR strpos(headers::text, chr(92) || 'u00') > 0 THEN DECLARE
    members jsonb;
    topic text;
  BEGIN
    FOR i IN array_lower(headers, 1) .. array_upper(headers, 1) LOOP
      members := headers[i]::jsonb;
      topic := members ->> '__connect.outbox.topic';
      CONTINUE WHEN topic IS NULL;
      IF NOT (topic LIKE ANY ('{}'::text[]) AND topic COLLATE "C" ~ '^[a-zA-Z0-9._-]+$' AND length(topic) <= 249) THEN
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

  IF strpos(headers::text, '__connect.outbox.payload') > 0 OR strpos(headers::text, chr(92) || 'u00') > 0 THEN
    IF EXISTS (SELECT FROM unnest(headers) AS given (members) WHERE members::jsonb ? '__connect.outbox.payload') THEN
      RAISE EXCEPTION USING
        ERRCODE = 'feature_not_supported',
        MESSAGE = concat('public.outbox', ' does not accept binary payloads or tombstones, because its relay has not declared that it carries them.'),
        HINT = 'Start OutboxCdcSource or PollingOutboxSource with value.converter=org.outboxconnect.connect.OutboxConverter, on every shard. Before its first start, you can call outbox_allow_binary.';
    END IF;
  END IF;

  PERFORM public.outbox_append(ids, aggregate_types, aggregate_ids, event_types, payloads, headers);
  RETURN ids;
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_write(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  -- Each statement costs microseconds, so an ordinary call makes only this test.
  IF id IS NULL OR headers IS NULL OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
    id := coalesce(id, public.outbox_uuidv7());
    headers := coalesce(headers, '{}');

    -- This header only says which topic to check, and is not stored.
    IF headers ? '__connect.outbox.topic' THEN DECLARE
      topic CONSTANT text := headers ->> '__connect.outbox.topic';
    BEGIN
      IF topic LIKE ANY ('{}'::text[]) AND topic COLLATE "C" ~ '^[a-zA-Z0-9._-]+$' AND length(topic) <= 249
         AND NOT (payload ? 'json' AND octet_length(payload::text) > 900300) THEN
        headers := headers - '__connect.outbox.topic';
      END IF;
    END; END IF;

    -- The array form decides these cases, and says why it refuses one.
    IF headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
      RETURN (public.outbox_write(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1];
    END IF;
  END IF;

  PERFORM public.outbox_append(aggregate_type, aggregate_id, event_type, payload, headers, id);
  RETURN id;
END
$function$;

-- The write functions of table public.outbox as outbox_regenerate creates them on PostgreSQL 18. For review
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
 SET stats_fetch_consistency TO 'none'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
  IF current_setting('transaction_read_only') = 'on' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'read_only_sql_transaction',
      MESSAGE = concat('cannot execute ', 'outbox_write', ' in a read-only transaction'),
      HINT = 'Use the primary, and a transaction that may write.';
  END IF;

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

  -- A successful check of the slots is trusted until the second or the WAL segment ends.
  DECLARE
    moment CONSTANT text := CASE WHEN (pg_stat_get_replication_slot('outbox')).total_txns > 0 THEN
      concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, 5)) END;
  BEGIN
    IF (current_setting('outbox.relay_aa7678d08a5edba0', true) = moment) IS NOT TRUE THEN
    DECLARE
      slots_work boolean;
      slots_keep_wal boolean;
      copying_is_due boolean;
      ignored text;
    BEGIN
      IF has_table_privilege('pg_catalog.pg_replication_slots'::regclass, 'SELECT') THEN
        SELECT bool_and(state.fault IS NULL), bool_and(state.keeps_wal), EXISTS (
          SELECT FROM public.outbox_copying AS copying WHERE copying.slot_name = ANY ('{outbox}'::text[]) AND public.outbox_is_copying_due(copying.*, make_interval(secs => NULL)))
        INTO slots_work, slots_keep_wal, copying_is_due
        FROM (VALUES ('outbox'::text, 'outbox'::text, NULL::text)) AS shard (slot, publication, filter),
          public.outbox_slot_state('public.outbox'::regclass, shard.slot, shard.publication, shard.filter) AS state;
      END IF;
      IF slots_work IS NOT TRUE THEN
        IF false THEN -- After the registry was truncated, outboxctl reads the names of slots and publications here.
          PERFORM public.outbox_slot_check('public.outbox'::regclass, 'outbox'::text, 'outbox'::text, NULL::text);
        END IF;
        -- No relay would find the event in the WAL, so it stays in the table.
        PERFORM public.outbox_flag_fallback('public.outbox'::regclass, public.outbox_append(ids, aggregate_types, aggregate_ids, event_types, payloads, headers), ids, aggregate_ids, false);
        RETURN ids;
      END IF;
      ignored := set_config('outbox.copies_8b00dd53a2a5cb85', CASE WHEN copying_is_due THEN public.outbox_needs_copies('{outbox}'::text[], make_interval(secs => NULL))::text ELSE 'false' END, false);
      IF moment IS NOT NULL AND slots_keep_wal AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0'
         AND (pg_stat_get_replication_slot('outbox')).total_txns > 0 THEN
        ignored := set_config('outbox.relay_aa7678d08a5edba0', moment, false);
      END IF;
    END;
    END IF;
  END;

  -- The relay reads the insert from the WAL, so the row is deleted at once.
  DECLARE
    inserted_rows tid[];
    deleted bigint;
  BEGIN
    IF current_setting('outbox.copies_8b00dd53a2a5cb85', true) = 'true' THEN
      -- A safety copy keeps the event in case the slot is lost.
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
        RETURNING outbox.ctid AS row, outbox.id, outbox.aggregate_id, to_json(outbox.*) AS event),
      stored AS (
        INSERT INTO public.outbox_copies (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
        SELECT 'public.outbox'::regclass, 1, mod(hashtextextended(copied.aggregate_id, 0) & 9223372036854775807, 1), pg_current_wal_insert_lsn(),
               pg_backend_pid(), clock_timestamp(), copied.id, copied.event
        FROM inserted AS copied)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      DELETE FROM public.outbox AS outbox WHERE outbox.ctid = ANY (inserted_rows);
    ELSIF current_setting('transaction_isolation') = 'serializable' THEN
      -- Deleting by ID would lock an index page, which makes concurrent writers fail.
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
    ELSE
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given) AS event;

      -- A delete through the index lets PostgreSQL prune the page, so that the next insert can reuse it.
      DELETE FROM public.outbox AS outbox WHERE outbox.id = ANY (ids);
    END IF;

    -- A trigger or a rule can skip or change a row.
    GET DIAGNOSTICS deleted = ROW_COUNT;
    IF deleted <> cardinality(ids) THEN
      PERFORM public.outbox_refuse_trigger('public.outbox'::text, cardinality(ids)::bigint, deleted::bigint);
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
 SET enable_seqscan TO 'off'
 SET plan_cache_mode TO 'force_generic_plan'
 SET stats_fetch_consistency TO 'none'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  -- Each statement costs microseconds, so an ordinary call makes only this test.
  IF id IS NULL OR headers IS NULL OR current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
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
    IF current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
      RETURN (public.outbox_write(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1];
    END IF;
  END IF;

  -- A successful check of the slots is trusted until the second or the WAL segment ends.
  DECLARE
    moment CONSTANT text := CASE WHEN (pg_stat_get_replication_slot('outbox')).total_txns > 0 THEN
      concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, 5)) END;
  BEGIN
    IF (current_setting('outbox.relay_aa7678d08a5edba0', true) = moment) IS NOT TRUE THEN
    DECLARE
      slots_work boolean;
      slots_keep_wal boolean;
      copying_is_due boolean;
      ignored text;
    BEGIN
      IF has_table_privilege('pg_catalog.pg_replication_slots'::regclass, 'SELECT') THEN
        SELECT bool_and(state.fault IS NULL), bool_and(state.keeps_wal), EXISTS (
          SELECT FROM public.outbox_copying AS copying WHERE copying.slot_name = ANY ('{outbox}'::text[]) AND public.outbox_is_copying_due(copying.*, make_interval(secs => NULL)))
        INTO slots_work, slots_keep_wal, copying_is_due
        FROM (VALUES ('outbox'::text, 'outbox'::text, NULL::text)) AS shard (slot, publication, filter),
          public.outbox_slot_state('public.outbox'::regclass, shard.slot, shard.publication, shard.filter) AS state;
      END IF;
      IF slots_work IS NOT TRUE THEN
        IF false THEN -- After the registry was truncated, outboxctl reads the names of slots and publications here.
          PERFORM public.outbox_slot_check('public.outbox'::regclass, 'outbox'::text, 'outbox'::text, NULL::text);
        END IF;
        -- No relay would find the event in the WAL, so it stays in the table.
        PERFORM public.outbox_flag_fallback('public.outbox'::regclass, ARRAY[public.outbox_append(aggregate_type, aggregate_id, event_type, payload, headers, id)], ARRAY[id], ARRAY[aggregate_id], false);
        RETURN id;
      END IF;
      ignored := set_config('outbox.copies_8b00dd53a2a5cb85', CASE WHEN copying_is_due THEN public.outbox_needs_copies('{outbox}'::text[], make_interval(secs => NULL))::text ELSE 'false' END, false);
      IF moment IS NOT NULL AND slots_keep_wal AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0'
         AND (pg_stat_get_replication_slot('outbox')).total_txns > 0 THEN
        ignored := set_config('outbox.relay_aa7678d08a5edba0', moment, false);
      END IF;
    END;
    END IF;
  END;

  -- The relay reads the insert from the WAL, so the row is deleted at once.
  DECLARE
    inserted_rows tid[];
    deleted bigint;
  BEGIN
    IF current_setting('outbox.copies_8b00dd53a2a5cb85', true) = 'true' THEN <<inserted>> DECLARE
      place tid;
      id uuid;
      aggregate_id text;
      event json;
      lsn pg_lsn;
    BEGIN
      -- The copy's LSN is read before an AFTER trigger can write a later event, because recovery orders by it.
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at) VALUES ($6, $1, $2, $3, $4, $5, now())
      RETURNING outbox.ctid, outbox.id, outbox.aggregate_id, to_json(outbox.*), pg_current_wal_insert_lsn()
      INTO inserted.place, inserted.id, inserted.aggregate_id, inserted.event, inserted.lsn;

      -- A safety copy keeps the event in case the slot is lost.
      IF FOUND THEN
        INSERT INTO public.outbox_copies (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
        SELECT 'public.outbox'::regclass, 1, mod(hashtextextended(copied.aggregate_id, 0) & 9223372036854775807, 1), inserted.lsn,
               pg_backend_pid(), clock_timestamp(), copied.id, copied.event
        FROM (SELECT inserted.id, inserted.aggregate_id, inserted.event) AS copied;
      END IF;

      IF current_setting('transaction_isolation') = 'serializable' THEN
        DELETE FROM public.outbox AS outbox WHERE outbox.ctid = inserted.place;
      ELSE
        DELETE FROM public.outbox AS outbox WHERE outbox.id = inserted.id;
      END IF;
    END;
    ELSIF current_setting('transaction_isolation') = 'serializable' THEN
      -- Deleting by ID would lock an index page, which makes concurrent writers fail.
      WITH inserted AS (
        INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (SELECT id, aggregate_type, aggregate_id, event_type, payload, headers) AS event
        RETURNING outbox.ctid AS row)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      DELETE FROM public.outbox AS outbox WHERE outbox.ctid = inserted_rows[1];
    ELSE
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (SELECT id, aggregate_type, aggregate_id, event_type, payload, headers) AS event;

      -- A delete through the index lets PostgreSQL prune the page, so that the next insert can reuse it.
      DELETE FROM public.outbox AS outbox WHERE outbox.id = $6;
    END IF;

    -- A trigger or a rule can skip or change a row.
    GET DIAGNOSTICS deleted = ROW_COUNT;
    IF deleted <> 1 THEN
      PERFORM public.outbox_refuse_trigger('public.outbox'::text, 1::bigint, deleted);
    END IF;
    RETURN id;
  END;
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
  -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
  IF current_setting('transaction_read_only') = 'on' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'read_only_sql_transaction',
      MESSAGE = concat('cannot execute ', 'outbox_emit', ' in a read-only transaction'),
      HINT = 'Use the primary, and a transaction that may write.';
  END IF;

  IF (cardinality(ids) = ALL (ARRAY[
    cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)])) IS NOT TRUE
  THEN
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

  RETURN public.outbox_write(ids, aggregate_types, aggregate_ids, event_types, payloads, headers);
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_emit(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
 SET stats_fetch_consistency TO 'none'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  -- Each statement costs microseconds, so an ordinary call makes only this test.
  IF id IS NULL OR headers IS NULL OR current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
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
    IF current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
      RETURN (public.outbox_emit(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1];
    END IF;
  END IF;

  RETURN public.outbox_write(aggregate_type, aggregate_id, event_type, payload, headers, id);
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_emit(ids text[], aggregate_types character varying[], aggregate_ids character varying[], event_types character varying[], payloads character varying[], headers character varying[])
 RETURNS uuid[]
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_emit(ids::uuid[], aggregate_types::text[], aggregate_ids::text[], event_types::text[], payloads::text[], headers::text[]);
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_emit(aggregate_type text, aggregate_id bigint, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_emit(aggregate_type, aggregate_id::text, event_type, payload, headers, id);
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_emit(aggregate_type text, aggregate_id uuid, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
BEGIN
  RETURN public.outbox_emit(aggregate_type, aggregate_id::text, event_type, payload, headers, id);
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
  -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
  IF current_setting('transaction_read_only') = 'on' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'read_only_sql_transaction',
      MESSAGE = concat('cannot execute ', 'outbox_append', ' in a read-only transaction'),
      HINT = 'Use the primary, and a transaction that may write.';
  END IF;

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
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers)

        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given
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
  IF id IS NULL OR headers IS NULL OR current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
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
    IF current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
      RETURN (public.outbox_append(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1];
    END IF;
  END IF;

  DECLARE
    positions bigint[];
  BEGIN
    WITH inserted AS (
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers)
      SELECT id, aggregate_type, aggregate_id, event_type, payload, headers
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;

    -- A trigger or a rule can skip a row.
    IF cardinality(positions) <> 1 THEN
      PERFORM public.outbox_refuse_trigger('public.outbox'::text, 1::bigint, cardinality(positions)::bigint);
    END IF;
    RETURN positions[1];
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

-- ===== After: SELECT outbox_set_relay('cdc', messages => true)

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
  -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
  IF current_setting('transaction_read_only') = 'on' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'read_only_sql_transaction',
      MESSAGE = concat('cannot execute ', 'outbox_emit', ' in a read-only transaction'),
      HINT = 'Use the primary, and a transaction that may write.';
  END IF;

  IF (cardinality(ids) = ALL (ARRAY[
    cardinality(aggregate_types), cardinality(aggregate_ids), cardinality(event_types), cardinality(payloads), cardinality(headers)])) IS NOT TRUE
  THEN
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

  -- A successful check of the slots is trusted until the second or the WAL segment ends.
  DECLARE
    moment CONSTANT text := CASE WHEN (pg_stat_get_replication_slot('outbox')).total_txns > 0 THEN
      concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, 5)) END;
  BEGIN
    IF (current_setting('outbox.relay_aa7678d08a5edba0', true) = moment) IS NOT TRUE THEN
    DECLARE
      slots_work boolean;
      slots_keep_wal boolean;
      copying_is_due boolean;
      ignored text;
    BEGIN
      IF has_table_privilege('pg_catalog.pg_replication_slots'::regclass, 'SELECT') THEN
        SELECT bool_and(state.fault IS NULL), bool_and(state.keeps_wal), EXISTS (
          SELECT FROM public.outbox_copying AS copying WHERE copying.slot_name = ANY ('{outbox}'::text[]) AND public.outbox_is_copying_due(copying.*, make_interval(secs => NULL)))
        INTO slots_work, slots_keep_wal, copying_is_due
        FROM (VALUES ('outbox'::text, 'outbox'::text, NULL::text)) AS shard (slot, publication, filter),
          public.outbox_slot_state('public.outbox'::regclass, shard.slot, shard.publication, shard.filter) AS state;
      END IF;
      IF slots_work IS NOT TRUE THEN
        IF false THEN -- After the registry was truncated, outboxctl reads the names of slots and publications here.
          PERFORM public.outbox_slot_check('public.outbox'::regclass, 'outbox'::text, 'outbox'::text, NULL::text);
        END IF;
        -- No relay would find the event in the WAL, so it stays in the table.
        PERFORM public.outbox_flag_fallback('public.outbox'::regclass, public.outbox_append(ids, aggregate_types, aggregate_ids, event_types, payloads, headers), ids, aggregate_ids, false);
        RETURN ids;
      END IF;
      ignored := set_config('outbox.copies_8b00dd53a2a5cb85', CASE WHEN copying_is_due THEN public.outbox_needs_copies('{outbox}'::text[], make_interval(secs => NULL))::text ELSE 'false' END, false);
      IF moment IS NOT NULL AND slots_keep_wal AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0'
         AND (pg_stat_get_replication_slot('outbox')).total_txns > 0 THEN
        ignored := set_config('outbox.relay_aa7678d08a5edba0', moment, false);
      END IF;
    END;
    END IF;
  END;

  -- The message is emitted only if the event meets the rules of the table.
  PERFORM coalesce(
      public.outbox_refuse_null('public'::text, 'outbox'::text, CASE
        WHEN aggregate_type IS NULL THEN 'aggregate_type'
        WHEN aggregate_id IS NULL THEN 'aggregate_id'
        WHEN event_type IS NULL THEN 'event_type'
        WHEN payload IS NULL THEN 'payload'
      END),
      public.outbox_refuse('public'::text, 'outbox'::text, CASE
        WHEN (((aggregate_id COLLATE "C") ~ '[^[:space:]]'::text)) IS FALSE THEN 'outbox_aggregate_id_not_blank'
        WHEN (((aggregate_type COLLATE "C") !~ '[^a-zA-Z0-9._-]|^\.{0,2}$'::text)) IS FALSE THEN 'outbox_aggregate_type_topic_characters'
        WHEN ((length(aggregate_type) <= 242)) IS FALSE THEN 'outbox_aggregate_type_topic_length'
        WHEN (((event_type COLLATE "C") ~ '[^[:space:]]'::text)) IS FALSE THEN 'outbox_event_type_not_blank'
        WHEN ((NOT jsonb_path_exists(headers, '$.keyvalue()."key"?(@ like_regex "^(id|eventId|eventType|createdAt)$|^__debezium|^__connect" && @ != "__connect.outbox.payload")'::jsonpath, silent => true))) IS FALSE THEN 'outbox_headers_not_reserved'
        WHEN ((jsonb_typeof(headers) = 'object'::text)) IS FALSE THEN 'outbox_headers_object'
        WHEN ((((octet_length(aggregate_id) + octet_length(event_type)) + octet_length((headers)::text)) <= 65536)) IS FALSE THEN 'outbox_key_and_headers_size'
        WHEN ((octet_length((payload)::text) <= CASE WHEN (headers ? '__connect.outbox.payload'::text) THEN 1200002 ELSE 900000 END)) IS FALSE THEN 'outbox_payload_size'
      END),
      pg_logical_emit_message(true, 'outbox.public.outbox', concat(
        '{"id":"', id, '","aggregate_type":', to_json(aggregate_type),
        ',"aggregate_id":', to_json(aggregate_id), ',"event_type":', to_json(event_type),
        ',"headers":', headers, ',"payload":', payload, '}')))
  FROM (
    SELECT event.*, now() AS created_at, NULL::timestamptz AS published_at, NULL::bigint AS position
    FROM (
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given) AS event
    OFFSET 0 -- parses each payload once, and not once for each rule
  ) AS event;

  -- A message has the LSN at which it ends, and a row the LSN at which it starts. Across a savepoint, PostgreSQL
  -- decodes equal LSNs in any order. This writes a WAL record between the two, which no slot decodes.
  DECLARE
    separator bigint;
  BEGIN
    separator := setval('public.outbox_separator', 1);
  END;
  IF current_setting('outbox.copies_8b00dd53a2a5cb85', true) = 'true' THEN
    -- A safety copy keeps the event in case the slot is lost.
    INSERT INTO public.outbox_copies (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
        SELECT 'public.outbox'::regclass, 1, mod(hashtextextended(copied.aggregate_id, 0) & 9223372036854775807, 1), pg_current_wal_insert_lsn(),
               pg_backend_pid(), clock_timestamp(), copied.id, copied.event
        FROM (SELECT id, aggregate_id, to_json(message.*) AS event FROM (SELECT event.*, now() AS created_at FROM (
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given) AS event) AS message) AS copied;
  END IF;
  RETURN ids;
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_emit(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
 SET stats_fetch_consistency TO 'none'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  -- Each statement costs microseconds, so an ordinary call makes only this test.
  IF id IS NULL OR headers IS NULL OR current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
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
    IF current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
      RETURN (public.outbox_emit(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1];
    END IF;
  END IF;

  -- A successful check of the slots is trusted until the second or the WAL segment ends.
  DECLARE
    moment CONSTANT text := CASE WHEN (pg_stat_get_replication_slot('outbox')).total_txns > 0 THEN
      concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, 5)) END;
  BEGIN
    IF (current_setting('outbox.relay_aa7678d08a5edba0', true) = moment) IS NOT TRUE THEN
    DECLARE
      slots_work boolean;
      slots_keep_wal boolean;
      copying_is_due boolean;
      ignored text;
    BEGIN
      IF has_table_privilege('pg_catalog.pg_replication_slots'::regclass, 'SELECT') THEN
        SELECT bool_and(state.fault IS NULL), bool_and(state.keeps_wal), EXISTS (
          SELECT FROM public.outbox_copying AS copying WHERE copying.slot_name = ANY ('{outbox}'::text[]) AND public.outbox_is_copying_due(copying.*, make_interval(secs => NULL)))
        INTO slots_work, slots_keep_wal, copying_is_due
        FROM (VALUES ('outbox'::text, 'outbox'::text, NULL::text)) AS shard (slot, publication, filter),
          public.outbox_slot_state('public.outbox'::regclass, shard.slot, shard.publication, shard.filter) AS state;
      END IF;
      IF slots_work IS NOT TRUE THEN
        IF false THEN -- After the registry was truncated, outboxctl reads the names of slots and publications here.
          PERFORM public.outbox_slot_check('public.outbox'::regclass, 'outbox'::text, 'outbox'::text, NULL::text);
        END IF;
        -- No relay would find the event in the WAL, so it stays in the table.
        PERFORM public.outbox_flag_fallback('public.outbox'::regclass, ARRAY[public.outbox_append(aggregate_type, aggregate_id, event_type, payload, headers, id)], ARRAY[id], ARRAY[aggregate_id], false);
        RETURN id;
      END IF;
      ignored := set_config('outbox.copies_8b00dd53a2a5cb85', CASE WHEN copying_is_due THEN public.outbox_needs_copies('{outbox}'::text[], make_interval(secs => NULL))::text ELSE 'false' END, false);
      IF moment IS NOT NULL AND slots_keep_wal AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0'
         AND (pg_stat_get_replication_slot('outbox')).total_txns > 0 THEN
        ignored := set_config('outbox.relay_aa7678d08a5edba0', moment, false);
      END IF;
    END;
    END IF;
  END;

  -- The message is emitted only if the event meets the rules of the table.
  DECLARE
    created_at timestamptz := now();
    published_at timestamptz;
    "position" bigint;
    message_end pg_lsn;
  BEGIN
    IF (CASE
        WHEN aggregate_type IS NULL THEN 'aggregate_type'
        WHEN aggregate_id IS NULL THEN 'aggregate_id'
        WHEN event_type IS NULL THEN 'event_type'
        WHEN payload IS NULL THEN 'payload'
        WHEN (((aggregate_id COLLATE "C") ~ '[^[:space:]]'::text)) IS FALSE THEN 'outbox_aggregate_id_not_blank'
        WHEN (((aggregate_type COLLATE "C") !~ '[^a-zA-Z0-9._-]|^\.{0,2}$'::text)) IS FALSE THEN 'outbox_aggregate_type_topic_characters'
        WHEN ((length(aggregate_type) <= 242)) IS FALSE THEN 'outbox_aggregate_type_topic_length'
        WHEN (((event_type COLLATE "C") ~ '[^[:space:]]'::text)) IS FALSE THEN 'outbox_event_type_not_blank'
        WHEN ((NOT jsonb_path_exists(headers, '$.keyvalue()."key"?(@ like_regex "^(id|eventId|eventType|createdAt)$|^__debezium|^__connect" && @ != "__connect.outbox.payload")'::jsonpath, silent => true))) IS FALSE THEN 'outbox_headers_not_reserved'
        WHEN ((jsonb_typeof(headers) = 'object'::text)) IS FALSE THEN 'outbox_headers_object'
        WHEN ((((octet_length(aggregate_id) + octet_length(event_type)) + octet_length((headers)::text)) <= 65536)) IS FALSE THEN 'outbox_key_and_headers_size'
        WHEN ((octet_length((payload)::text) <= CASE WHEN (headers ? '__connect.outbox.payload'::text) THEN 1200002 ELSE 900000 END)) IS FALSE THEN 'outbox_payload_size'
      END) IS NOT NULL
    THEN
      RETURN (public.outbox_emit(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1]; -- the array form says why it refuses the event
    END IF;
    message_end := pg_logical_emit_message(true, 'outbox.public.outbox', concat(
        '{"id":"', id, '","aggregate_type":', to_json(aggregate_type),
        ',"aggregate_id":', to_json(aggregate_id), ',"event_type":', to_json(event_type),
        ',"headers":', headers, ',"payload":', payload, '}'));
  END;

  -- A message has the LSN at which it ends, and a row the LSN at which it starts. Across a savepoint, PostgreSQL
  -- decodes equal LSNs in any order. This writes a WAL record between the two, which no slot decodes.
  DECLARE
    separator bigint;
  BEGIN
    separator := setval('public.outbox_separator', 1);
  END;
  IF current_setting('outbox.copies_8b00dd53a2a5cb85', true) = 'true' THEN
    -- A safety copy keeps the event in case the slot is lost.
    INSERT INTO public.outbox_copies (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
        SELECT 'public.outbox'::regclass, 1, mod(hashtextextended(copied.aggregate_id, 0) & 9223372036854775807, 1), pg_current_wal_insert_lsn(),
               pg_backend_pid(), clock_timestamp(), copied.id, copied.event
        FROM (SELECT id, aggregate_id, to_json(message.*) AS event FROM (SELECT event.*, now() AS created_at FROM (SELECT id, aggregate_type, aggregate_id, event_type, payload, headers) AS event) AS message) AS copied;
  END IF;
  RETURN id;
END
$function$;

-- ===== After: SELECT outbox_create('public', 'outbox', shards => 2)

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
  -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
  IF current_setting('transaction_read_only') = 'on' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'read_only_sql_transaction',
      MESSAGE = concat('cannot execute ', 'outbox_write', ' in a read-only transaction'),
      HINT = 'Use the primary, and a transaction that may write.';
  END IF;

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

  -- A successful check of the slots is trusted until the second or the WAL segment ends.
  DECLARE
    moment CONSTANT text := CASE WHEN (pg_stat_get_replication_slot('outbox_2_0')).total_txns > 0 AND (pg_stat_get_replication_slot('outbox_2_1')).total_txns > 0 THEN
      concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, 5)) END;
  BEGIN
    IF (current_setting('outbox.relay_ddc0ac477186a09b', true) = moment) IS NOT TRUE THEN
    DECLARE
      slots_work boolean;
      slots_keep_wal boolean;
      copying_is_due boolean;
      ignored text;
    BEGIN
      IF has_table_privilege('pg_catalog.pg_replication_slots'::regclass, 'SELECT') THEN
        SELECT bool_and(state.fault IS NULL), bool_and(state.keeps_wal), false
        INTO slots_work, slots_keep_wal, copying_is_due
        FROM (VALUES ('outbox_2_0'::text, 'outbox_2_0'::text, '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (2)::bigint) = 0)'::text), ('outbox_2_1'::text, 'outbox_2_1'::text, '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (2)::bigint) = 1)'::text)) AS shard (slot, publication, filter),
          public.outbox_slot_state('public.outbox'::regclass, shard.slot, shard.publication, shard.filter) AS state;
      END IF;
      IF slots_work IS NOT TRUE THEN
        IF false THEN -- After the registry was truncated, outboxctl reads the names of slots and publications here.
          PERFORM public.outbox_slot_check('public.outbox'::regclass, 'outbox_2_0'::text, 'outbox_2_0'::text, '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (2)::bigint) = 0)'::text), public.outbox_slot_check('public.outbox'::regclass, 'outbox_2_1'::text, 'outbox_2_1'::text, '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (2)::bigint) = 1)'::text);
        END IF;
        -- No relay would find the event in the WAL, so it stays in the table.
        PERFORM public.outbox_flag_fallback('public.outbox'::regclass, public.outbox_append(ids, aggregate_types, aggregate_ids, event_types, payloads, headers), ids, aggregate_ids, false);
        RETURN ids;
      END IF;
      IF moment IS NOT NULL AND slots_keep_wal AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0'
         AND (pg_stat_get_replication_slot('outbox_2_0')).total_txns > 0 AND (pg_stat_get_replication_slot('outbox_2_1')).total_txns > 0 THEN
        ignored := set_config('outbox.relay_ddc0ac477186a09b', moment, false);
      END IF;
    END;
    END IF;
  END;

  -- The relay reads the insert from the WAL, so the row is deleted at once.
  DECLARE
    inserted_rows tid[];
    deleted bigint;
  BEGIN
    IF current_setting('transaction_isolation') = 'serializable' THEN
      -- Deleting by ID would lock an index page, which makes concurrent writers fail.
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
    ELSE
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (
        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given) AS event;

      -- A delete through the index lets PostgreSQL prune the page, so that the next insert can reuse it.
      DELETE FROM public.outbox AS outbox WHERE outbox.id = ANY (ids);
    END IF;

    -- A trigger or a rule can skip or change a row.
    GET DIAGNOSTICS deleted = ROW_COUNT;
    IF deleted <> cardinality(ids) THEN
      PERFORM public.outbox_refuse_trigger('public.outbox'::text, cardinality(ids)::bigint, deleted::bigint);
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
 SET enable_seqscan TO 'off'
 SET plan_cache_mode TO 'force_generic_plan'
 SET stats_fetch_consistency TO 'none'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  -- Each statement costs microseconds, so an ordinary call makes only this test.
  IF id IS NULL OR headers IS NULL OR current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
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
    IF current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
      RETURN (public.outbox_write(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1];
    END IF;
  END IF;

  -- A successful check of the slots is trusted until the second or the WAL segment ends.
  DECLARE
    moment CONSTANT text := CASE WHEN (pg_stat_get_replication_slot('outbox_2_0')).total_txns > 0 AND (pg_stat_get_replication_slot('outbox_2_1')).total_txns > 0 THEN
      concat(floor(date_part('epoch', clock_timestamp())), ' ', substr(pg_lsn_send(pg_current_wal_lsn()), 1, 5)) END;
  BEGIN
    IF (current_setting('outbox.relay_ddc0ac477186a09b', true) = moment) IS NOT TRUE THEN
    DECLARE
      slots_work boolean;
      slots_keep_wal boolean;
      copying_is_due boolean;
      ignored text;
    BEGIN
      IF has_table_privilege('pg_catalog.pg_replication_slots'::regclass, 'SELECT') THEN
        SELECT bool_and(state.fault IS NULL), bool_and(state.keeps_wal), false
        INTO slots_work, slots_keep_wal, copying_is_due
        FROM (VALUES ('outbox_2_0'::text, 'outbox_2_0'::text, '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (2)::bigint) = 0)'::text), ('outbox_2_1'::text, 'outbox_2_1'::text, '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (2)::bigint) = 1)'::text)) AS shard (slot, publication, filter),
          public.outbox_slot_state('public.outbox'::regclass, shard.slot, shard.publication, shard.filter) AS state;
      END IF;
      IF slots_work IS NOT TRUE THEN
        IF false THEN -- After the registry was truncated, outboxctl reads the names of slots and publications here.
          PERFORM public.outbox_slot_check('public.outbox'::regclass, 'outbox_2_0'::text, 'outbox_2_0'::text, '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (2)::bigint) = 0)'::text), public.outbox_slot_check('public.outbox'::regclass, 'outbox_2_1'::text, 'outbox_2_1'::text, '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (2)::bigint) = 1)'::text);
        END IF;
        -- No relay would find the event in the WAL, so it stays in the table.
        PERFORM public.outbox_flag_fallback('public.outbox'::regclass, ARRAY[public.outbox_append(aggregate_type, aggregate_id, event_type, payload, headers, id)], ARRAY[id], ARRAY[aggregate_id], false);
        RETURN id;
      END IF;
      IF moment IS NOT NULL AND slots_keep_wal AND coalesce(current_setting('idle_replication_slot_timeout', true), '0') = '0'
         AND (pg_stat_get_replication_slot('outbox_2_0')).total_txns > 0 AND (pg_stat_get_replication_slot('outbox_2_1')).total_txns > 0 THEN
        ignored := set_config('outbox.relay_ddc0ac477186a09b', moment, false);
      END IF;
    END;
    END IF;
  END;

  -- The relay reads the insert from the WAL, so the row is deleted at once.
  DECLARE
    inserted_rows tid[];
    deleted bigint;
  BEGIN
    IF current_setting('transaction_isolation') = 'serializable' THEN
      -- Deleting by ID would lock an index page, which makes concurrent writers fail.
      WITH inserted AS (
        INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (SELECT id, aggregate_type, aggregate_id, event_type, payload, headers) AS event
        RETURNING outbox.ctid AS row)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      DELETE FROM public.outbox AS outbox WHERE outbox.ctid = inserted_rows[1];
    ELSE
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (SELECT id, aggregate_type, aggregate_id, event_type, payload, headers) AS event;

      -- A delete through the index lets PostgreSQL prune the page, so that the next insert can reuse it.
      DELETE FROM public.outbox AS outbox WHERE outbox.id = $6;
    END IF;

    -- A trigger or a rule can skip or change a row.
    GET DIAGNOSTICS deleted = ROW_COUNT;
    IF deleted <> 1 THEN
      PERFORM public.outbox_refuse_trigger('public.outbox'::text, 1::bigint, deleted);
    END IF;
    RETURN id;
  END;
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
 SET stats_fetch_consistency TO 'none'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
  IF current_setting('transaction_read_only') = 'on' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'read_only_sql_transaction',
      MESSAGE = concat('cannot execute ', 'outbox_write', ' in a read-only transaction'),
      HINT = 'Use the primary, and a transaction that may write.';
  END IF;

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
 SET enable_seqscan TO 'off'
 SET plan_cache_mode TO 'force_generic_plan'
 SET stats_fetch_consistency TO 'none'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  -- Each statement costs microseconds, so an ordinary call makes only this test.
  IF id IS NULL OR headers IS NULL OR current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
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
    IF current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
      RETURN (public.outbox_write(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1];
    END IF;
  END IF;

  PERFORM ARRAY[public.outbox_append(aggregate_type, aggregate_id, event_type, payload, headers, id)];
  RETURN id;
END
$function$;

-- ===== After: SELECT outbox_set_relay('switching')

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
  -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
  IF current_setting('transaction_read_only') = 'on' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'read_only_sql_transaction',
      MESSAGE = concat('cannot execute ', 'outbox_write', ' in a read-only transaction'),
      HINT = 'Use the primary, and a transaction that may write.';
  END IF;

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

  PERFORM public.outbox_flag_fallback('public.outbox'::regclass, public.outbox_append(ids, aggregate_types, aggregate_ids, event_types, payloads, headers), ids, aggregate_ids, false);
  RETURN ids;
END
$function$;

CREATE OR REPLACE FUNCTION public.outbox_write(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}'::jsonb, id uuid DEFAULT NULL::uuid)
 RETURNS uuid
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET plan_cache_mode TO 'force_generic_plan'
 SET stats_fetch_consistency TO 'none'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  -- Each statement costs microseconds, so an ordinary call makes only this test.
  IF id IS NULL OR headers IS NULL OR current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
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
    IF current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
      RETURN (public.outbox_write(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1];
    END IF;
  END IF;

  PERFORM public.outbox_flag_fallback('public.outbox'::regclass, ARRAY[public.outbox_append(aggregate_type, aggregate_id, event_type, payload, headers, id)], ARRAY[id], ARRAY[aggregate_id], false);
  RETURN id;
END
$function$;

-- ===== After: UPDATE outbox_registry SET retired_after = 0; SELECT outbox_regenerate()

CREATE OR REPLACE FUNCTION public.outbox_append(ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[])
 RETURNS bigint[]
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET plan_cache_mode TO 'force_generic_plan'
AS $function$-- Made by outbox_create; a change is lost when it is called again.
#variable_conflict use_column
BEGIN
  -- Also on a standby. PostgreSQL itself would not mind a WAL message in a read-only transaction.
  IF current_setting('transaction_read_only') = 'on' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'read_only_sql_transaction',
      MESSAGE = concat('cannot execute ', 'outbox_append', ' in a read-only transaction'),
      HINT = 'Use the primary, and a transaction that may write.';
  END IF;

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
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers)

        SELECT given.id, given.aggregate_type, given.aggregate_id, given.event_type,
               given.payload::jsonb AS payload, coalesce(given.headers, '{}')::jsonb AS headers
        FROM (
          SELECT unnest(ids) AS id, unnest(aggregate_types) AS aggregate_type, unnest(aggregate_ids) AS aggregate_id,
                 unnest(event_types) AS event_type, unnest(payloads) AS payload, unnest(headers) AS headers
        ) AS given
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;

    -- A trigger or a rule can skip a row.
    IF cardinality(positions) <> cardinality(ids) THEN
      PERFORM public.outbox_refuse_trigger('public.outbox'::text, cardinality(ids)::bigint, cardinality(positions)::bigint);
    END IF;
    -- The slot is retired, so the next relay has to read these rows from the table.
    PERFORM public.outbox_flag_fallback('public.outbox'::regclass, positions, ids, aggregate_ids, true);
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
  IF id IS NULL OR headers IS NULL OR current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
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
    IF current_setting('transaction_read_only') = 'on' OR headers ?| '{__connect.outbox.topic, __connect.outbox.payload}'::text[] THEN
      RETURN (public.outbox_append(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1];
    END IF;
  END IF;

  DECLARE
    positions bigint[];
  BEGIN
    WITH inserted AS (
      INSERT INTO public.outbox AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers)
      SELECT id, aggregate_type, aggregate_id, event_type, payload, headers
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;

    -- A trigger or a rule can skip a row.
    IF cardinality(positions) <> 1 THEN
      PERFORM public.outbox_refuse_trigger('public.outbox'::text, 1::bigint, cardinality(positions)::bigint);
    END IF;
    -- The slot is retired, so the next relay has to read these rows from the table.
    PERFORM public.outbox_flag_fallback('public.outbox'::regclass, positions, ARRAY[id], ARRAY[aggregate_id], true);
    RETURN positions[1];
  END;
END
$function$;

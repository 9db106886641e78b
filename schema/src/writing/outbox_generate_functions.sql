-- Generates all write functions of an outbox. "entry" is the outbox's row in outbox_registry. outbox_regenerate calls this
-- function. The steps are:
--
-- 1. Relax the table's constraints, so that they allow binary payloads, and add the columns that an older table lacks.
-- 2. Generate <table>_write and <table>_append. Each has a row form, which writes one event, and an array form, which
--    writes several. Also generate <table>_names.
-- 3. Create the triggers that publish a row again when its published_at is set to NULL, keep the order, and keep pending rows.
-- 4. Create the wrappers, such as <table>_write_bytes. They write a binary payload, a tombstone (a record with a null
--    value), or an event for a topic that the writer names.
-- 5. Create overloads of the row form that take the aggregate ID as a bigint or a uuid.
-- 6. Create an overload of the array form that takes the event IDs as text[] instead of uuid[].
--
-- The overload of step 6 must not make calls of the original array form ambiguous. Suppose that a call passes the IDs
-- without a type, and the other arrays as text[]. The original takes those other arrays as text[]. If the overload did too,
-- both functions would fit the call equally well. The overload therefore takes them as varchar[], so that the original fits
-- better and PostgreSQL chooses it.
CREATE FUNCTION outbox_generate_functions(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mode text;
  id_type text;
  routed CONSTANT text :=
    $sql$coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, ''))$sql$;
BEGIN
  PERFORM outbox_home.outbox_relax_constraints(entry.outbox_table);
  PERFORM outbox_home.outbox_generate_writers(entry);
  PERFORM outbox_home.outbox_generate_names(entry);
  PERFORM outbox_home.outbox_create_replay_trigger(entry.outbox_table);
  PERFORM outbox_home.outbox_generate_order(entry);
  PERFORM outbox_home.outbox_create_keep_triggers(entry.outbox_table);
  FOREACH mode IN ARRAY '{_write, _append}'::text[] LOOP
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

COMMENT ON FUNCTION outbox_generate_functions(outbox_registry) IS 'Private: part of outbox_regenerate.';

-- Changes an outbox's constraints on the headers and the payload's size, so that they allow binary payloads and tombstones.
-- outbox_generate_functions calls this function. The function edits the existing conditions, so a size limit that the user
-- has changed is kept. Every existing row meets the relaxed conditions. The new constraints are therefore added as NOT
-- VALID, which avoids a needless scan of the table. The exception is an empty table that is not partitioned, which gets
-- valid constraints. A table from an older installation, such as a restored one, also gets the columns that it lacks.
--
-- ALTER TABLE needs an exclusive lock, and writers queue behind a request for that lock. To keep their wait short, the
-- function takes two locks, one after the other:
--
-- 1. It first requests SHARE UPDATE EXCLUSIVE. If an autovacuum of the table is running, this request waits until
--    PostgreSQL has canceled the autovacuum. Neither the request nor the lock blocks writers.
-- 2. ALTER TABLE then requests the exclusive lock, and no autovacuum can delay it. This request does block writers, so it
--    times out after 200 ms.
CREATE FUNCTION outbox_relax_constraints(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  no_scan CONSTANT text := (SELECT ' NOT VALID' FROM pg_class WHERE oid = outbox AND (relkind = 'p' OR pg_relation_size(oid) > 0));
  new_columns CONSTANT text := (
    SELECT string_agg(format('ADD COLUMN %s %s', name, type), ', ') FROM (VALUES ('transient', 'boolean'), ('first_position', 'bigint')) AS later (name, type)
    WHERE NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = outbox AND attname = name));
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
  IF num_nonnulls(new_columns, changes) > 0 THEN
    -- This lock lets writers pass while it waits for autovacuum to yield. They queue behind the next one.
    EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', outbox);
    SET LOCAL lock_timeout = '200ms';
    EXECUTE format('ALTER TABLE %s %s', outbox, concat_ws(', ', new_columns, changes));
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_relax_constraints(regclass) IS 'Private: part of outbox_regenerate.';

-- Creates or replaces the wrapper <table><mode><suffix>, such as <table>_write_bytes, which calls the write function
-- <table><mode> for one event. A new wrapper is given the owner and the privileges of that write function.
-- outbox_generate_functions calls outbox_create_wrapper.
--
-- - "parameters" lists the wrapper's parameters that follow aggregate_type, aggregate_id and event_type.
-- - "arguments" lists the two expressions that the wrapper passes as the payload and the headers.
-- - "purpose" becomes the beginning of the wrapper's COMMENT.
--
-- No wrapper is created if the write function is missing, or if the wrapper's name is too long or is taken by a function
-- that is not a generated wrapper. A generated wrapper is recognized by two signs: its source begins with the comment line
-- in the constant made_here, and it has the same owner as the write function.
--
-- A relay also runs this code, and a PostgreSQL event trigger may refuse DDL from the relay's role. To avoid needless DDL,
-- a wrapper that would not change is not replaced. outbox_create_writer follows the same rule.
CREATE FUNCTION outbox_create_wrapper(outbox regclass, mode text, suffix text, parameters text, arguments text, purpose text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  wrapped CONSTANT pg_proc := (
    SELECT pg_proc FROM pg_proc JOIN pg_class AS class ON pronamespace = relnamespace AND proname = relname || mode
    WHERE class.oid = outbox AND oidvectortypes(proargtypes) = 'text, text, text, jsonb, jsonb, uuid');
  plain_name CONSTANT text := wrapped.proname || suffix;
  name text;
  body text;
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

  body := format(E'%s\nBEGIN\n  RETURN %s.%I(aggregate_type, aggregate_id, event_type,\n    %s, id);\nEND\n',
                 made_here, wrapped.pronamespace::regnamespace, wrapped.proname, arguments);
  IF EXISTS (SELECT FROM pg_proc WHERE pronamespace = wrapped.pronamespace AND proname = plain_name AND prosrc = body) THEN
    RETURN; -- as in outbox_create_writer
  END IF;

  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s(aggregate_type text, aggregate_id text, event_type text, %s) RETURNS %s
     LANGUAGE plpgsql VOLATILE SET search_path = pg_catalog, pg_temp AS %L',
    name, parameters, wrapped.prorettype::regtype, body);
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

COMMENT ON FUNCTION outbox_create_wrapper(regclass, text, text, text, text, text) IS
  'Private: part of outbox_regenerate.';

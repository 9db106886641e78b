-- The write functions accept the types that the drivers of other languages send: an integer or a UUID as the aggregate
-- ID, and event IDs as text. Calls that worked before resolve to the same functions.
--
-- It does not block writers. Run it in one transaction, in the schema of V1. Then run admin/1_roles.sql again.

DO $block$
BEGIN
  EXECUTE pg_catalog.replace($definitions$

CREATE FUNCTION outbox_create_overload(
  outbox regclass, mode text, wrapped_types text, parameters text, types text, arguments text, purpose text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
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
COMMENT ON FUNCTION outbox_create_overload IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION outbox_generate_functions(entry outbox_registry) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mode text;
  id_type text;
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

-- Six untyped arguments fit the row form and the array form equally well. Only a form that takes text throughout wins
-- against both, and it also wins if just one of the first three is typed. A driver would then infer text for the last
-- three, and could no longer pass an object or a UUID. So this form exists only on request.
CREATE FUNCTION outbox_allow_untyped(outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mode text;
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_allow_untyped'::text, 1, outbox);
  PERFORM outbox_home.outbox_regenerate(outbox);
  FOREACH mode IN ARRAY '{_write, _append, _emit}'::text[] LOOP
    -- Without names, so that no call in named notation finds it.
    PERFORM outbox_home.outbox_create_overload(
      outbox, mode, 'text, text, text, jsonb, jsonb, uuid'::text, 'text, text, text, text, text, text'::text,
      'text, text, text, text, text, text'::text, '$1, $2, $3, $4::jsonb, $5::jsonb, $6::uuid'::text,
      'The row form for six untyped arguments.'::text);
  END LOOP;
END
$function$;
COMMENT ON FUNCTION outbox_allow_untyped IS
  'Lets the write functions of an outbox take six positional arguments without any cast. Afterwards, a call that casts none of the last three passes them as text, which matters to drivers that encode by the inferred type.';

$definitions$, 'outbox_home.', pg_catalog.quote_ident(current_schema()) || '.');
END
$block$;

SELECT outbox_secure_objects(ARRAY['outbox_create_overload', 'outbox_allow_untyped']::text[]);

SELECT outbox_alter_each('outbox_regenerate(regclass)'::regprocedure);

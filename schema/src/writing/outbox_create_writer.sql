-- Creates or replaces one overload of the write function <table><suffix>, such as outbox_write. That overload is either the
-- row form, which writes one event, or the array form, which writes several. outbox_generate_writers calls this function.
--
-- - entry is the outbox's row in outbox_registry.
-- - element_type is the result type of the row form. The array form returns an array of that type.
-- - settings holds further SET clauses for the write function.
-- - statements is the PL/pgSQL code that writes the events.
-- - purpose is the part of the write function's COMMENT that describes its write mode.
--
-- The source of each generated function contains the comment line in the constant made_here. A function counts as ours if
-- its source contains that line. The steps are:
--
-- 1. Fail if the schema has a function with this name that is not ours, even if it has other argument types. PostgreSQL
--    would call that function in place of ours whenever it fits a caller's arguments better. Also fail if our function
--    belongs to a role other than the table's owner. A write function runs with its owner's privileges, and CREATE OR
--    REPLACE would not change that owner.
-- 2. Build the signature and the body. The parameters of the row form have the names of the table's columns, so callers can
--    pass them by name.
-- 3. Return if the existing function would not change. This avoids needless DDL, because a relay also runs this code, and a
--    PostgreSQL event trigger may refuse DDL from the relay's role.
-- 4. Create or replace the function. An existing function keeps its privileges. A new function gets the same owner as the
--    table, and PUBLIC may not call it.
CREATE FUNCTION outbox_create_writer(
  entry outbox_registry, suffix text, is_row_form boolean, element_type regtype, settings text, statements text, purpose text
) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  class CONSTANT pg_class := (SELECT pg_class FROM pg_class WHERE oid = entry.outbox_table);
  plain_name CONSTANT text := class.relname || suffix;
  name CONSTANT text := format('%s.%I', class.relnamespace::regnamespace, plain_name);
  parts CONSTANT jsonb := outbox_home.outbox_template_parts(entry.outbox_table, is_row_form)
    || jsonb_build_object('function', name, 'function_literal', quote_literal(plain_name));
  stranger regprocedure;
  signature text;
  parameters text;
  result text;
  body text;
  is_new boolean;
BEGIN
  -- Also one of other types would be called in place of ours, if it fits a caller's arguments better. And
  -- one of ours that belongs to somebody else would stay theirs.
  SELECT oid::regprocedure INTO stranger
  FROM pg_proc
  WHERE pronamespace = class.relnamespace AND proname = plain_name AND (position(made_here IN prosrc) = 0 OR proowner <> class.relowner)
  LIMIT 1;
  IF FOUND THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_function',
      MESSAGE = format('Function %s exists, and was not created by outbox_create or does not belong to %s.', stranger, class.relowner::regrole),
      HINT = format('Outbox %s needs that name: choose another name for the table, or rename that function.', entry.outbox_table);
  END IF;

  IF is_row_form THEN
    signature := name || '(text, text, text, jsonb, jsonb, uuid)';
    -- They are named as the columns, so that they can be given by name.
    parameters := $sql$aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$;
    result := element_type::text;
    body := outbox_home.outbox_template_row_form(entry, parts, statements);
    purpose := 'Writes one event. ' || purpose;
  ELSE
    signature := name || '(uuid[], text[], text[], text[], text[], text[])';
    parameters := 'ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[]';
    result := element_type::text || '[]';
    body := outbox_home.outbox_template_array_form(entry, parts, statements);
    purpose := 'Writes events in array order. ' || purpose;
  END IF;

  IF EXISTS (
    SELECT FROM pg_proc
    WHERE oid = to_regprocedure(signature) AND prosrc = made_here || body AND prosecdef AND provolatile = 'v'
      AND proconfig = ARRAY['search_path=pg_catalog, pg_temp']
        || ARRAY(SELECT setting[1] || '=' || setting[2] FROM regexp_matches(settings, 'SET ([a-z_]+) = ([a-z_]+)', 'g') AS setting))
  THEN
    RETURN;
  END IF;

  is_new := to_regprocedure(signature) IS NULL;
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s(%s) RETURNS %s LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp %s AS %L',
    name, parameters, result, settings, made_here || body);
  EXECUTE format('COMMENT ON FUNCTION %s IS %L', signature, purpose || ' A NULL ID becomes a UUIDv7, and NULL headers become {}.');
  IF is_new THEN
    IF class.relowner NOT IN (SELECT oid FROM pg_roles WHERE rolname = current_user) THEN
      EXECUTE format('ALTER FUNCTION %s OWNER TO %s', signature, class.relowner::regrole);
    END IF;
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', signature);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_create_writer(outbox_registry, text, boolean, regtype, text, text, text) IS
  'Private: part of outbox_regenerate.';

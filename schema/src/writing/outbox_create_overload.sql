-- Creates an overload of the write function <table><mode>, where "mode" is a suffix such as _write. The new overload
-- converts its arguments, and forwards the call to an existing overload. It is given the owner and the privileges of that
-- existing overload. outbox_generate_functions and outbox_allow_untyped call this function.
--
-- - wrapped_types lists the argument types of the existing overload.
-- - parameters is the parameter list of the new overload, and types lists only the types of those parameters.
-- - arguments lists the expressions that the new overload passes to the existing one.
-- - purpose becomes the COMMENT of the new overload.
--
-- The function does nothing if the overload with wrapped_types is missing, or is not one of our generated functions. It
-- recognizes a generated function by its source, which begins with the line in the constant made_here. The function also
-- does nothing if the new overload has already been created. That overload only forwards the call, so it never has to be
-- replaced.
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

COMMENT ON FUNCTION outbox_create_overload(regclass, text, text, text, text, text, text) IS
  'Private: part of outbox_regenerate.';

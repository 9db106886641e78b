-- Generates the function <table>_names, whose source has the names of an outbox's slot and publication. If a test or an
-- operator truncates outbox_registry, outboxctl restores the outbox's entry from that source. outbox_generate_functions
-- calls this function. It creates nothing if a user's function has that name.
CREATE FUNCTION outbox_generate_names(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  made_here CONSTANT text := '-- Made by outbox_create; a change is lost when it is called again.';
  class CONSTANT pg_class := (SELECT pg_class FROM pg_class WHERE oid = entry.outbox_table);
  signature CONSTANT text := format('%s.%I()', class.relnamespace::regnamespace, class.relname || '_names');
  existing CONSTANT pg_proc := (SELECT pg_proc FROM pg_proc WHERE oid = to_regprocedure(signature));
  body CONSTANT text := format(E'%s\nSELECT %L::jsonb\n', made_here, jsonb_build_object(
    'slot', entry.slot_name, 'publication', entry.publication_name, 'shards', entry.shards, 'is_polled', entry.relay = 'polling'));
BEGIN
  IF existing.prosrc = body OR NOT starts_with(existing.prosrc, made_here) OR existing.proowner <> class.relowner THEN
    RETURN;
  END IF;
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s RETURNS jsonb LANGUAGE sql IMMUTABLE SET search_path = pg_catalog, pg_temp AS %L', signature, body);
  IF existing.oid IS NULL THEN
    EXECUTE format('COMMENT ON FUNCTION %s IS %L', signature, 'Private: the names from which outboxctl restores a truncated registry.');
    EXECUTE format('ALTER FUNCTION %s OWNER TO %s', signature, class.relowner::regrole);
    EXECUTE format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', signature);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_generate_names(outbox_registry) IS 'Private: part of outbox_regenerate.';

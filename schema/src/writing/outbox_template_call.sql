CREATE FUNCTION outbox_template_call(outbox regclass, suffix text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('%s.%I(ids, aggregate_types, aggregate_ids, event_types, payloads, headers)', relnamespace::regnamespace, relname || suffix)
  FROM pg_class WHERE oid = outbox
$function$;

COMMENT ON FUNCTION outbox_template_call(regclass, text) IS 'Private: part of outbox_regenerate.';

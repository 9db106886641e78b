-- Returns the statement with which the array form of a write function calls outbox_refuse_trigger. The tools of earlier
-- releases detect schema version V20 by the existence of this function, so it must not be removed.
CREATE FUNCTION outbox_template_refusal(outbox regclass, refuse_trigger regproc, seen text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('PERFORM %s(%L::text, cardinality(ids)::bigint, %s::bigint);', refuse_trigger, outbox, seen)
$function$;

COMMENT ON FUNCTION outbox_template_refusal(regclass, regproc, text) IS 'Private: part of outbox_regenerate.';

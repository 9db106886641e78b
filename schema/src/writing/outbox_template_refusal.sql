-- Returns the statement with which an array form calls outbox_refuse_trigger. Released tools recognize V20 by this
-- function, so it has to stay.
CREATE FUNCTION outbox_template_refusal(outbox regclass, refuse_trigger regproc, seen text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('PERFORM %s(%L::text, cardinality(ids)::bigint, %s::bigint);', refuse_trigger, outbox, seen)
$function$;

COMMENT ON FUNCTION outbox_template_refusal(regclass, regproc, text) IS 'Private: part of outbox_regenerate.';

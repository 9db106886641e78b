CREATE FUNCTION outbox_template_fallback(outbox regclass) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('PERFORM %s(%L::regclass, %s, ids, aggregate_ids, false);',
                $name$outbox_home.outbox_flag_fallback$name$, outbox, outbox_home.outbox_template_call(outbox, '_append'::text))
$function$;

COMMENT ON FUNCTION outbox_template_fallback(regclass) IS 'Private: part of outbox_regenerate.';

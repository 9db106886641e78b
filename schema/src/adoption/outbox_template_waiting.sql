CREATE FUNCTION outbox_template_waiting(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('(%s) IS TRUE', coalesce(adoption.waiting, (outbox_home.outbox_template_marker(adoption)).unpublished))
$function$;

COMMENT ON FUNCTION outbox_template_waiting(outbox_adoptions) IS
  'Private: the condition for rows that the previous relay would send.';

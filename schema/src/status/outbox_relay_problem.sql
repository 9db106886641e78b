-- Returns only the message of outbox_find_problem, which the relays log as a warning.
CREATE FUNCTION outbox_relay_problem(outbox regclass) RETURNS text
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT message FROM outbox_home.outbox_find_problem(outbox)
$function$;

COMMENT ON FUNCTION outbox_relay_problem(regclass) IS 'Private: part of outbox_status.';

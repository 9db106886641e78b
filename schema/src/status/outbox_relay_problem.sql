-- Returns the message of the first problem that outbox_find_problem finds with an outbox, or NULL if there is none. The
-- relays log that message as a warning. The view outbox_status also gets its problems from outbox_find_problem.
CREATE FUNCTION outbox_relay_problem(outbox regclass) RETURNS text
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT message FROM outbox_home.outbox_find_problem(outbox)
$function$;

COMMENT ON FUNCTION outbox_relay_problem(regclass) IS 'Private: part of outbox_status.';

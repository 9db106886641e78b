CREATE FUNCTION outbox_role(purpose text) RETURNS name
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat('outbox_', purpose, (
    SELECT suffix FROM pg_class, substring(pg_get_userbyid(relowner) FROM '^outbox_owner(_[a-z0-9_]+)$') AS suffix
    WHERE oid = $name$outbox_home.outbox$name$::regclass AND to_regrole('outbox_relay' || suffix) IS NOT NULL))::name
$function$;

COMMENT ON FUNCTION outbox_role(text) IS
  'The name of this installation''s owner, writer, inserter, relay, poller, monitor or housekeeper role.';

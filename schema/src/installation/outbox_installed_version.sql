-- Returns the schema's version number, which scripts/migration sets in the body. Roles that may not call this function read
-- the number from its source text in pg_proc, so the SELECT line must keep its form.
CREATE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 32 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';

-- scripts/migration sets the version number in the body. Roles that may not call this function read the number from its
-- source text in pg_proc, so the SELECT line must keep its form. The second comment in the body exists for migration V8,
-- which drops a leftover copy of this function only if its source contains the quoted text.
CREATE FUNCTION inbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 10 -- of Outbox Connect
  -- V8 removes a leftover of this function only if it has the text "SELECT 8 -- of Outbox Connect".
$function$;

COMMENT ON FUNCTION inbox_installed_version() IS 'Returns the number of the last inbox migration that this schema has.';

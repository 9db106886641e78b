-- Returns the number of the last inbox migration that was applied to this schema. scripts/migration sets the number in the
-- body. Roles that may not call this function read the number from its source text in pg_proc, so the SELECT line must keep
-- its form, including the comment at its end.
--
-- The uninstall command of release 0.6.0 and earlier leaves this function behind. On a later installation, migration V8
-- drops that leftover, but only if its source contains the SELECT line of version 8. The second comment in the body quotes
-- that line, so that V8 also recognizes the leftover of a later version.
CREATE FUNCTION inbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 10 -- of Outbox Connect
  -- V8 removes a leftover of this function only if it has the text "SELECT 8 -- of Outbox Connect".
$function$;

COMMENT ON FUNCTION inbox_installed_version() IS 'Returns the number of the last inbox migration that this schema has.';

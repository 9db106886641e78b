-- Returns the number of the last inbox migration that was applied to this schema. scripts/migration sets the number in the
-- body. A role that lacks the privilege to call this function reads the number from the function's source text in pg_proc.
-- The SELECT line must therefore keep its form, including the comment at its end.
--
-- The second comment in the body makes it possible to install the inbox again after an incomplete uninstall:
-- 1. The uninstall command of release 0.6.0 and earlier does not know this function, and leaves it behind.
-- 2. A later installation runs migration V8, which creates this function. V8 therefore has to drop the leftover first.
-- 3. V8 recognizes the leftover by searching its source for the SELECT line with the number 8.
-- 4. If the leftover comes from a migration after V8, its SELECT line has a higher number. The second comment quotes the
--    line with the number 8, so that V8 recognizes such a leftover too.
CREATE FUNCTION inbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 12 -- of Outbox Connect
  -- V8 removes a leftover of this function only if it has the text "SELECT 8 -- of Outbox Connect".
$function$;

COMMENT ON FUNCTION inbox_installed_version() IS 'Returns the number of the last inbox migration that this schema has.';

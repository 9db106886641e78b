-- Allows the reason reused_id for a dead letter.
--
-- Run it in one transaction, in the schema of V1. Consumers wait while it checks the rows of inbox_parked.

DO $block$
DECLARE
  callers_timeout CONSTANT text := pg_catalog.current_setting('lock_timeout');
BEGIN
  IF callers_timeout = '0' THEN
    SET LOCAL lock_timeout = '3s'; -- consumers queue behind this statement while it waits for its lock
  END IF;
  ALTER TABLE inbox_parked DROP CONSTRAINT IF EXISTS inbox_parked_reason,
    ADD CONSTRAINT inbox_parked_reason CHECK (reason IN ('failed', 'process_ended', 'unreadable', 'waits', 'reused_id'));
  PERFORM pg_catalog.set_config('lock_timeout', callers_timeout, true);
END
$block$;

COMMENT ON COLUMN inbox_parked.reason IS
  'failed (every attempt failed), process_ended (the process crashed during the last attempt), unreadable (no valid ID, or not text), waits (an earlier record of its key is a dead letter) or reused_id (a record with another key or event type has the same event ID).';

-- scripts/migration writes the lines from here to the next such comment.
DO $schema$
DECLARE
  home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
  checks_bodies CONSTANT text := pg_catalog.current_setting('check_function_bodies');
BEGIN
IF home IS NULL THEN
  RAISE invalid_schema_name USING MESSAGE = 'The search_path has no schema that this role can use.',
    HINT = 'Create the schema first, or correct search_path.';
END IF;
SET LOCAL check_function_bodies = off;

EXECUTE pg_catalog.replace($source$
DO $block$
BEGIN
  IF inbox_home.inbox_installed_version() <> 10 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 10 of the inbox.',
      HINT = 'SELECT inbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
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
CREATE OR REPLACE FUNCTION inbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 11 -- of Outbox Connect
  -- V8 removes a leftover of this function only if it has the text "SELECT 8 -- of Outbox Connect".
$function$;

COMMENT ON FUNCTION inbox_installed_version() IS 'Returns the number of the last inbox migration that this schema has.';
$source$, 'inbox_home', home);

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.

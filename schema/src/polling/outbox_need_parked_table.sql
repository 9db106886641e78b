-- Returns the table <outbox>_parked, in which the polling relay tracks an outbox's parked events. A parked event is one
-- that the relay cannot send, and that waits for an operator. The public functions outbox_release, outbox_discard and
-- outbox_correct call this function. Each of them passes its own name as "called", so that the error messages can show that
-- name.
--
-- A missing table is not always an error, because the CDC relay parks events in outbox_held instead. If the table is
-- missing, the result depends on whether outbox_held could have the events:
--
-- - If the outbox has a CDC relay, or the size of outbox_held on disk is not 0, the function returns NULL.
-- - Otherwise, the function fails.
CREATE FUNCTION outbox_need_parked_table(called text, outbox regclass)
RETURNS regclass
LANGUAGE plpgsql
STABLE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_parked_table(outbox);
BEGIN
  PERFORM outbox_check_arguments(called, 1, outbox);
  IF parked IS NULL AND (outbox_entry(outbox)).relay IS DISTINCT FROM 'cdc' AND pg_catalog.pg_relation_size('outbox_held') = 0 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_table',
      MESSAGE = pg_catalog.format('%s: outbox %s has no table of parked events.', called, outbox),
      HINT = 'Create it with outbox_create_polling.';
  END IF;
  RETURN parked;
END
$function$;

COMMENT ON FUNCTION outbox_need_parked_table(text, regclass) IS 'Part of outbox_release and outbox_discard.';

-- Returns an outbox's table of parked events. If there is no such table, it fails, unless the CDC relay may have parked
-- events in outbox_held instead. In that case it returns NULL. The parameter "outbox" has the same name and meaning as in
-- the public functions outbox_release and outbox_discard. "called" is the name of the public function
-- that the user has called, which error messages show.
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

-- Fails unless "batch" is at least 1 and "outbox" is an outbox table. The housekeeping functions and other public functions
-- call it to validate the arguments that a user has given them.
--
-- "batch" is the maximum number of rows that the public function may process in one call. A function that has no such
-- argument passes 1. "called" is the name of the public function, which the error messages show.
CREATE FUNCTION outbox_check_arguments(called text, batch integer, outbox regclass) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
BEGIN
  IF (batch >= 1) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = pg_catalog.format('%s: expected a batch of at least 1 row, found %s.', called, coalesce(batch::text, 'NULL')),
      HINT = 'The batch is the maximum number of rows per call. Omit it to use the default.';
  END IF;
  IF outbox_is_outbox(outbox) IS NOT TRUE THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = pg_catalog.format('%s: expected an outbox, found %s.', called, coalesce(outbox::text, 'NULL')),
      HINT = 'An outbox is the table of migrations/outbox, or one that outbox_create has created.';
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_check_arguments(text, integer, regclass) IS 'Part of the housekeeping functions.';

-- Raises the error for a write that has affected fewer rows than it was given events. That happens if a user's trigger or
-- rule on the outbox table skips rows. "given" is the number of events, and "seen" is the number of affected rows. The
-- write functions call this function when the two numbers differ.
CREATE FUNCTION outbox_refuse_trigger(outbox text, given bigint, seen bigint) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'triggered_data_change_violation',
    MESSAGE = format('Outbox %s was given %s events, but only %s were inserted.', outbox, given, seen),
    HINT = 'Look for a trigger or rule on the table that skips or changes rows.';
END
$function$;

COMMENT ON FUNCTION outbox_refuse_trigger(text, bigint, bigint) IS 'Private: part of the write functions.';

-- Raises the error for a write that has affected fewer rows than it was given events, as happens if a trigger or a rule
-- skips rows.
CREATE FUNCTION outbox_refuse_trigger(outbox text, given bigint, seen bigint) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'triggered_data_change_violation',
    MESSAGE = format('Outbox %s was given %s events, but only %s were inserted (and deleted, if transient).', outbox, given, seen),
    HINT = 'Look for a trigger or rule on the table that skips or changes rows.';
END
$function$;

COMMENT ON FUNCTION outbox_refuse_trigger(text, bigint, bigint) IS 'Private: part of the write functions.';

-- Returns the deadline for a wait that begins at this moment. The setting outbox.recovery_timeout gives the duration, by
-- default 60 seconds. The functions that wait for a slot or for open transactions call it, for example outbox_await_slot.
CREATE FUNCTION outbox_recovery_deadline() RETURNS timestamptz
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT clock_timestamp() + coalesce(nullif(current_setting('outbox.recovery_timeout', true), ''), '60s')::interval
$function$;

COMMENT ON FUNCTION outbox_recovery_deadline() IS 'Private: part of the files in recovery/.';

-- Returns the deadline for a wait that begins now. The setting outbox.recovery_timeout gives the duration, by
-- default 60 seconds.
CREATE FUNCTION outbox_recovery_deadline() RETURNS timestamptz
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT clock_timestamp() + coalesce(nullif(current_setting('outbox.recovery_timeout', true), ''), '60s')::interval
$function$;

COMMENT ON FUNCTION outbox_recovery_deadline() IS 'Private: part of the files in recovery/.';

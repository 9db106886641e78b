-- Returns the last position that the outbox's sequence has handed out. It does not use max(position), because rows that
-- are not committed yet have positions too.
CREATE FUNCTION outbox_last_position(outbox regclass) RETURNS bigint
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
DECLARE
  last_position bigint;
BEGIN
  EXECUTE pg_catalog.format(
    'SELECT CASE WHEN is_called THEN last_value ELSE last_value - 1 END FROM %s',
    pg_catalog.pg_get_serial_sequence(outbox::text, 'position'))
  INTO STRICT last_position;
  RETURN last_position;
END
$function$;

COMMENT ON FUNCTION outbox_last_position(regclass) IS 'Part of outbox_mark_published and outbox_resend.';

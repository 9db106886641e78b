-- Returns the last value that the sequence of the outbox's column "position" has handed out. The status and the
-- CDC relay's checks use it to find out how far writers have got. The function does not use max(position), because that
-- would miss the positions of rows that are not committed yet.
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

COMMENT ON FUNCTION outbox_last_position(regclass) IS 'Private: the last position that an outbox has handed out.';

CREATE FUNCTION inbox_record_local(consumer text, message_ids uuid[]) RETURNS SETOF uuid
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
BEGIN
  RETURN QUERY SELECT inbox_record(consumer, message_ids);
END
$function$;

COMMENT ON FUNCTION inbox_record_local(text, uuid[]) IS
  'Like inbox_record, but always uses the inbox in the schema of this function.';

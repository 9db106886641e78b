-- Records message IDs in the inbox of this function's schema, and returns those that were already recorded. The function
-- inbox_record does the work, and looks for the table inbox on the search_path. This function therefore calls inbox_record
-- with a fixed search_path that includes the inbox's schema.
--
-- Consumers call inbox_record_local if the inbox is not on their own search_path. The Java client does so when it is
-- configured with a schema.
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

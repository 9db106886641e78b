-- inbox_first_time answers for one message what inbox_record answers for many, as a boolean.

CREATE FUNCTION inbox_first_time(consumer text, message_id uuid) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $function$
BEGIN
  RETURN (SELECT count(*) = 0 FROM inbox_record(consumer, ARRAY[message_id]));
END
$function$;

-- Like inbox_record_local, it always uses the inbox of its own schema.
DO $block$
BEGIN
  EXECUTE pg_catalog.format(
    'ALTER FUNCTION inbox_first_time(text, uuid) SET search_path = pg_catalog, %I, pg_temp', pg_catalog.current_schema());
END
$block$;

COMMENT ON FUNCTION inbox_first_time(text, uuid) IS
  'Records that the consumer applies this message. Returns true the first time, and false for a duplicate. Call it in the transaction that applies the message.';

GRANT EXECUTE ON FUNCTION inbox_first_time(text, uuid) TO PUBLIC; -- it runs with the caller's privileges

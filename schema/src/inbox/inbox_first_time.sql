-- Records one message ID in the inbox, and returns true if the ID is new for this consumer, or false for a duplicate. A
-- consumer calls it in the transaction that applies the message. inbox_record returns the IDs that were already recorded,
-- so an empty result means that the ID is new.
CREATE FUNCTION inbox_first_time(consumer text, message_id uuid) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, inbox_home, pg_temp
AS $function$
BEGIN
  RETURN (SELECT count(*) = 0 FROM inbox_record(consumer, ARRAY[message_id]));
END
$function$;

COMMENT ON FUNCTION inbox_first_time(text, uuid) IS
  'Records that the consumer applies this message. Returns true the first time, and false for a duplicate. Call it in the transaction that applies the message.';

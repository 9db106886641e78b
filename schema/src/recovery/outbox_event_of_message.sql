-- Converts the content of a logical decoding message into the format of a safety copy in outbox_copies, which is a JSON
-- object with one member per outbox column. Returns NULL if the content is not a valid event. outbox_restore_events and
-- outbox_cdc_copy call it for the messages that they read from a slot.
--
-- The message's commit time becomes the event's created_at, but only if the outbox is not partitioned. In a partitioned
-- outbox, the partition for that time may have been dropped already. The function then omits created_at, so that the
-- restored row gets the column's default.
CREATE FUNCTION outbox_event_of_message(outbox regclass, content bytea, committed_at timestamptz) RETURNS json
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  message jsonb;
BEGIN
  message := convert_from(content, 'UTF8');
  RETURN (
    SELECT json_object_agg(key, value) FROM jsonb_each(message || jsonb_build_object('created_at', committed_at))
    WHERE key IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers')
       OR key = 'created_at' AND (SELECT relkind = 'r' FROM pg_class WHERE oid = outbox) -- its partition may be gone
    HAVING num_nulls((message ->> 'id')::uuid, message ->> 'aggregate_type', message ->> 'aggregate_id', message ->> 'event_type',
                     message -> 'payload', message ->> 'headers') = 0);
EXCEPTION WHEN data_exception THEN
  RETURN NULL;
END
$function$;

COMMENT ON FUNCTION outbox_event_of_message(regclass, bytea, timestamp with time zone) IS
  'Private: a logical decoding message as outbox_copies stores it, or NULL if it is not an event.';

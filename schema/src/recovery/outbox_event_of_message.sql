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

-- Returns the headers of the event for a row of an adopted table (see outbox_adopt). outbox_queue_rows and the table's
-- forwarding trigger call it. "stored" is the JSON text in the row's own headers column, and may be NULL or empty. "added"
-- contains the headers that the adoption adds, for example from other columns of the row. An added header replaces a stored
-- header with the same name. The stored headers id, eventId, eventType and createdAt are dropped, because the relay sets
-- these itself.
CREATE FUNCTION outbox_merge_headers(stored text, added jsonb) RETURNS jsonb
LANGUAGE plpgsql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(nullif(nullif(stored, ''), 'null'), '{}')::jsonb - '{id, eventId, eventType, createdAt}'::text[] || added;
END
$function$;

COMMENT ON FUNCTION outbox_merge_headers(text, jsonb) IS 'Private: part of outbox_adopt.';

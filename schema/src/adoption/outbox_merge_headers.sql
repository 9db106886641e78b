-- Returns the headers of the event for a row of an adopted table (see outbox_adopt). outbox_queue_rows calls it for the
-- existing rows, and the trigger on the adopted table calls it for new rows. The function merges two sets of headers:
--
-- - "stored" is the JSON text in the row's own headers column, and may be NULL or empty. The stored headers id, eventId,
--   eventType and createdAt are dropped, because the relay sets these itself.
-- - "added" contains the headers that the adoption adds, for example from other columns of the row. An added header
--   replaces a stored header with the same name.
CREATE FUNCTION outbox_merge_headers(stored text, added jsonb) RETURNS jsonb
LANGUAGE plpgsql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(nullif(nullif(stored, ''), 'null'), '{}')::jsonb - '{id, eventId, eventType, createdAt}'::text[] || added;
END
$function$;

COMMENT ON FUNCTION outbox_merge_headers(text, jsonb) IS 'Private: part of outbox_adopt.';

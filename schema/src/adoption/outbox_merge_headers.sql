CREATE FUNCTION outbox_merge_headers(stored text, added jsonb) RETURNS jsonb
LANGUAGE plpgsql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(nullif(nullif(stored, ''), 'null'), '{}')::jsonb - '{id, eventId, eventType, createdAt}'::text[] || added;
END
$function$;

COMMENT ON FUNCTION outbox_merge_headers(text, jsonb) IS 'Private: part of outbox_adopt.';

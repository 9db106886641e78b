-- Combines the headers that are stored in a row of an adopted table (see outbox_adopt) with the headers that the adoption
-- adds. The added headers take precedence. It drops the stored
-- headers that the relay sets itself.
CREATE FUNCTION outbox_merge_headers(stored text, added jsonb) RETURNS jsonb
LANGUAGE plpgsql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN coalesce(nullif(nullif(stored, ''), 'null'), '{}')::jsonb - '{id, eventId, eventType, createdAt}'::text[] || added;
END
$function$;

COMMENT ON FUNCTION outbox_merge_headers(text, jsonb) IS 'Private: part of outbox_adopt.';

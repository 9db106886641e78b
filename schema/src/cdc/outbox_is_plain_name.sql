-- Returns whether a publication's name is free of capitals, whitespace, commas, quotes and backslashes. Debezium sends the
-- name to the decoding plugin pgoutput without quoting it, so pgoutput does not find a publication whose name has such
-- characters. outbox_create and outbox_slot_check use this function to detect such a name.
CREATE FUNCTION outbox_is_plain_name(publication text) RETURNS boolean
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT publication COLLATE "C" !~ $pattern$[A-Z[:space:],'"\\]$pattern$
$function$;

COMMENT ON FUNCTION outbox_is_plain_name(text) IS
  'Private: whether pgoutput finds a publication by this name when it is sent unquoted.';

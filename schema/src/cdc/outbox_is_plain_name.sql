CREATE FUNCTION outbox_is_plain_name(publication text) RETURNS boolean
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT publication COLLATE "C" !~ $pattern$[A-Z[:space:],'"\\]$pattern$
$function$;

COMMENT ON FUNCTION outbox_is_plain_name(text) IS
  'Private: whether pgoutput finds a publication by this name when it is sent unquoted.';

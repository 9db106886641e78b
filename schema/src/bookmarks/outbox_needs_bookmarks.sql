CREATE FUNCTION outbox_needs_bookmarks(scanned regclass) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN pg_relation_size(scanned) > 128 * 1024;
END
$function$;

COMMENT ON FUNCTION outbox_needs_bookmarks(regclass) IS
  'Private: false for a table that is cheap to read, together with its deleted rows.';

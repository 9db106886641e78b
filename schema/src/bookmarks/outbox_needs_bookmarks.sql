-- Returns whether a table is large enough for its repeated scans to need bookmarks, which are stored points at which these
-- scans can start (see the table outbox_bookmarks). A table of up to 128 kB is cheap to read from the beginning. That size
-- includes the deleted rows that VACUUM has not removed. The functions that maintain bookmarks call this function to skip
-- that work for a small table.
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

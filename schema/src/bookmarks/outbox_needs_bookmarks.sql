-- Returns whether a table is large enough to need bookmarks. A bookmark is a stored point at which a repeated scan of the
-- table can start, so that the scan does not have to step over deleted rows (see the table outbox_bookmarks).
--
-- A table of up to 128 kB is cheap to read from the beginning. That size includes the deleted rows that VACUUM has not
-- removed. The functions that maintain bookmarks call this function, and skip their work for such a small table.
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

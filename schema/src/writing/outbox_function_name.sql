-- Returns the qualified name of an outbox's write function <table><suffix>, where "suffix" is _write or _append. A
-- partitioned outbox has no function <table>_write, so for such an outbox the name of <table>_append is returned instead.
-- The functions that forward the rows of an adopted table to an outbox use this name.
CREATE FUNCTION outbox_function_name(outbox regclass, suffix text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('%s.%I', relnamespace::regnamespace, relname || CASE WHEN relkind = 'p' AND suffix = '_write' THEN '_append' ELSE suffix END)
  FROM pg_class WHERE oid = outbox
$function$;

COMMENT ON FUNCTION outbox_function_name(regclass, text) IS 'Private: part of outbox_adopt.';

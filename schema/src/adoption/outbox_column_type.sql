-- Returns the type of a column, or NULL if the column does not exist. For a column of a domain type, it returns the
-- domain's base type. The functions behind outbox_adopt use it to examine an application's table.
CREATE FUNCTION outbox_column_type(source_table regclass, column_name text) RETURNS regtype
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT coalesce(nullif(typbasetype, 0), atttypid)::regtype FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid
  WHERE attrelid = source_table AND attname = column_name AND attnum > 0
$function$;

COMMENT ON FUNCTION outbox_column_type(regclass, text) IS 'Private: part of outbox_adopt.';

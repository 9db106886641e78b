-- Returns the table that currently has the schema and name that outbox_adopt recorded for an adopted table, or NULL if no
-- table has that name. adoption.source_table identifies the adopted table by its OID. Callers compare the result with that
-- OID, to notice that the adopted table was renamed, or that another table has replaced it.
CREATE FUNCTION outbox_adoption_named(adoption outbox_adoptions) RETURNS regclass
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT pg_class.oid::regclass FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
  WHERE nspname = adoption.source_schema AND relname = adoption.source_name AND relkind IN ('r', 'p')
$function$;

COMMENT ON FUNCTION outbox_adoption_named(outbox_adoptions) IS
  'Private: the table that now has the name of an adopted table.';

-- Raises the error that PostgreSQL raises for a NULL in a NOT NULL column, with the same fields, but without the event's
-- content. The write function <table>_emit writes a logical decoding message, which PostgreSQL does not check against the
-- table's constraints. <table>_emit therefore checks the event itself, and uses this function to raise the error.
--
-- The overload of <table>_emit that takes arrays checks and writes each event in one expression of this form:
--   coalesce(outbox_refuse_null(...), outbox_refuse(...), <write the message>)
--
-- If a required column is NULL, <table>_emit passes that column's name as null_column, and this function raises the error.
-- Otherwise null_column is NULL. This function is STRICT, so PostgreSQL then returns NULL without running it, and coalesce
-- goes on to its next argument. The result type is pg_lsn only because writing the message returns that type.
CREATE FUNCTION outbox_refuse_null(schema_name text, table_name text, null_column text) RETURNS pg_lsn
LANGUAGE plpgsql STRICT
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'not_null_violation', SCHEMA = schema_name, TABLE = table_name, COLUMN = null_column,
    MESSAGE = format('null value in column "%s" of relation "%s" violates not-null constraint', null_column, table_name);
END
$function$;

COMMENT ON FUNCTION outbox_refuse_null(text, text, text) IS 'Private: part of the write functions.';

-- Raises the error that PostgreSQL raises for a violated check constraint, with the same fields, but without the event's
-- content. broken_rule is the name of the constraint. <table>_emit calls this function in the same way as
-- outbox_refuse_null. It is STRICT too, so it does not run if broken_rule is NULL.
CREATE FUNCTION outbox_refuse(schema_name text, table_name text, broken_rule text) RETURNS pg_lsn
LANGUAGE plpgsql STRICT
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RAISE EXCEPTION USING
    ERRCODE = 'check_violation', SCHEMA = schema_name, TABLE = table_name, CONSTRAINT = broken_rule,
    MESSAGE = format('new row for relation "%s" violates check constraint "%s"', table_name, broken_rule);
END
$function$;

COMMENT ON FUNCTION outbox_refuse(text, text, text) IS 'Private: part of the write functions.';

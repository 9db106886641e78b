-- What PostgreSQL says when it refuses a row, with the same fields, but nothing of the event. Strict: when
-- no column is null and no rule broken, they are not called, and give the NULL that coalesce passes over.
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

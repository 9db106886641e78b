-- Returns a comma-separated list of the columns by which the waiting rows of an adopted table are sorted, or NULL if no
-- column is suitable. The waiting rows are the existing rows that still have to be sent (see outbox_adopt).
-- outbox_template_backlog_order builds its ORDER BY list from the result, and outbox_adopt shows the result in its
-- messages.
--
-- The list has up to three parts:
-- 1. The columns that the user has given in the argument order_by of outbox_adopt.
-- 2. The column with the creation time. This part is omitted if the ID is a serial or identity column, because the ID alone
--    then orders the rows.
-- 3. The ID column, provided that the ID is a number. An ID that comes from a sequence is always included. An ID that the
--    application assigns may be random, so it is included only if the table has no column with the creation time.
CREATE FUNCTION outbox_template_order(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  -- A number that the application assigns may be random, so it counts only in a table without a time.
  SELECT nullif(concat_ws(', ', adoption.order_by,
    CASE WHEN NOT is_number OR pg_get_serial_sequence(adoption.source_table::text, id) IS NULL THEN quote_ident(created_at) END,
    CASE WHEN is_number AND (is_counter OR created_at IS NULL) THEN quote_ident(id) END), '')
  FROM (SELECT adoption.columns ->> 'id', adoption.columns ->> 'created_at') AS key (id, created_at),
  LATERAL (SELECT outbox_home.outbox_column_type(adoption.source_table, id) = ANY ('{int4, int8, numeric}'::regtype[]), EXISTS (
    SELECT FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE attrelid = adoption.source_table AND attname = id AND (attidentity <> '' OR pg_get_expr(adbin, adrelid) ~ 'nextval\(')
  ) OR pg_get_serial_sequence(adoption.source_table::text, id) IS NOT NULL) AS type (is_number, is_counter)
$function$;

COMMENT ON FUNCTION outbox_template_order(outbox_adoptions) IS
  'Private: the columns that order the waiting rows of a table. NULL if there are none.';

-- Returns the columns of an adopted table, except those that supply a field of the event, such as the ID or the payload. An
-- adopted table is an application's own table whose inserts a trigger forwards to an outbox.
--
-- outbox_adopt searches the result for columns that may decide whether, when or in which order the table's rows have to be
-- sent. Examples are a status and a sequence number.
--
-- Each result row describes one column:
-- - number: the column's number in the table (attnum).
-- - words: the column's name in lower case, with camelCase converted to snake_case.
-- - kind: the category of the column's type, which is boolean, enum, time, number, text or other.
-- - is_optional: the column is nullable and has no default.
-- - is_header: the adoption sends the column as a header of the event.
-- - is_counter: the database fills the column from a sequence or with a transaction ID.
-- - default_value: the column's default expression, as SQL text.
CREATE FUNCTION outbox_adoption_other_columns(adoption outbox_adoptions)
RETURNS TABLE (name text, number smallint, words text, kind text, is_optional boolean, is_header boolean, is_counter boolean, default_value text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT attname::text, attnum, lower(regexp_replace(attname, '([a-z0-9])([A-Z])', '\1_\2', 'g')),
         CASE typcategory WHEN 'B' THEN 'boolean' WHEN 'E' THEN 'enum' WHEN 'D' THEN 'time' WHEN 'N' THEN 'number' WHEN 'S' THEN 'text' ELSE 'other' END,
         NOT attnotnull AND adbin IS NULL, EXISTS (SELECT FROM jsonb_each_text(adoption.header_columns) WHERE value = attname),
         attidentity <> '' OR coalesce(pg_get_expr(adbin, adrelid) ~ 'nextval\(|txid_current|pg_current_xact_id', false), pg_get_expr(adbin, adrelid)
  FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
  WHERE attrelid = adoption.source_table AND attnum > 0 AND NOT attisdropped
    AND NOT EXISTS (SELECT FROM jsonb_each_text(adoption.columns) WHERE value = attname)
  ORDER BY attnum
$function$;

COMMENT ON FUNCTION outbox_adoption_other_columns(outbox_adoptions) IS
  'Private: the columns of a table that are not a field of its events.';

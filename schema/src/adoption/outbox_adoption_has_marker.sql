-- Returns whether an adopted table (see outbox_adopt) has a usable marker. The marker is the table's own column that shows
-- whether a row has been published, and adoption.columns names it under the key published_at. The column is usable only if
-- it is unset in a newly inserted row. A boolean column must therefore not default to true. A timestamp column must be
-- nullable, and must not have a default other than NULL. The expression of a generated column does not count as a default.
--
-- outbox_map_adoption, outbox_check_adoptions and outbox_cleanup_adopted call this function before they rely on the marker.
CREATE FUNCTION outbox_adoption_has_marker(adoption outbox_adoptions) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (
    SELECT FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE attrelid = adoption.source_table AND attname = adoption.columns ->> 'published_at'
      AND CASE outbox_home.outbox_column_type(attrelid::regclass, attname::text)
        WHEN 'bool'::regtype THEN attgenerated <> '' OR pg_get_expr(adbin, 0) IS DISTINCT FROM 'true'
        ELSE NOT attnotnull AND (adbin IS NULL OR attgenerated <> '' OR starts_with(pg_get_expr(adbin, 0), 'NULL')) END)
$function$;

COMMENT ON FUNCTION outbox_adoption_has_marker(outbox_adoptions) IS
  'Private: whether the column for published_at exists, and is unset in a new row.';

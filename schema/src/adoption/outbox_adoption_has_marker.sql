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

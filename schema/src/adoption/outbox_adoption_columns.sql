CREATE FUNCTION outbox_adoption_columns(adoption outbox_adoptions) RETURNS text[]
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT array_agg(DISTINCT name) FROM (
    SELECT value FROM jsonb_each_text(adoption.columns) UNION ALL SELECT value FROM jsonb_each_text(adoption.header_columns)
    UNION ALL SELECT unnest(adoption.waiting_columns)) AS used (name)
  WHERE name IS NOT NULL
$function$;

COMMENT ON FUNCTION outbox_adoption_columns(outbox_adoptions) IS
  'Private: the columns that the trigger of an adoption reads.';

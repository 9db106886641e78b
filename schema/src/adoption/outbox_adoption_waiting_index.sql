CREATE FUNCTION outbox_adoption_waiting_index(adoption outbox_adoptions) RETURNS regclass
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT indexrelid::regclass
  FROM pg_index JOIN pg_depend ON classid = 'pg_class'::regclass AND objid = indexrelid AND refobjid = indrelid
  JOIN pg_attribute AS used ON attrelid = indrelid AND attnum = refobjsubid
  WHERE adoption.tracking = 'list' AND indrelid = ANY (outbox_home.outbox_adoption_tables(adoption.source_table))
    AND (indisunique OR indisexclusion) AND attname = ANY (adoption.waiting_columns || (adoption.columns ->> 'published_at'))
    AND NOT EXISTS (
      SELECT FROM pg_attribute AS key
      WHERE key.attrelid = indrelid AND key.attnum = ANY (indkey[0:indnkeyatts - 1])
        AND key.attname IN (adoption.columns ->> 'id', adoption.columns ->> 'created_at'))
  LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_adoption_waiting_index(outbox_adoptions) IS
  'Private: a unique index that limits the number of waiting rows, although forwarded rows stay waiting.';

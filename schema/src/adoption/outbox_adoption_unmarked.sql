CREATE FUNCTION outbox_adoption_unmarked(INOUT adoption outbox_adoptions, reason text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RAISE NOTICE 'Column "%" of % will not be set, because %.', adoption.columns ->> 'published_at', adoption.source_table, reason;
  adoption.tracking := CASE adoption.backlog WHEN 'table' THEN 'list' ELSE 'none' END;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_unmarked(outbox_adoptions, text) IS
  'Private: changes an adoption so that it does not write to its table.';

CREATE FUNCTION outbox_list_adopted(adoption outbox_adoptions, condition text, ids text[] DEFAULT NULL) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
BEGIN
  EXECUTE format(
    'INSERT INTO %s SELECT DISTINCT ON (2) $2, new.%I::text, %s FROM %s AS new WHERE %s
     ON CONFLICT (adoption_id, source_id) DO UPDATE SET fingerprint = excluded.fingerprint, listed_at = excluded.listed_at',
    $name$outbox_home.outbox_adoption_rows$name$, adoption.columns ->> 'id', outbox_home.outbox_template_fingerprint(adoption), adoption.source_table, condition)
  USING ids, adoption.id;
END
$function$;

COMMENT ON FUNCTION outbox_list_adopted(outbox_adoptions, text, text[]) IS
  'Private: lists rows as forwarded. The condition can read ids as $1.';

-- Records that rows of an adopted table have been forwarded to the outbox, by listing their IDs in outbox_adoption_rows. An
-- adopted table is an application's own table whose inserts a trigger forwards to an outbox. outbox_adopt uses this
-- function if it does not mark the forwarded rows as published in the adopted table itself. It also uses the function to
-- list the rows that it treats as already sent.
--
-- Each entry of the list also gets a fingerprint, which consists of hashes of the row's content. If the application later
-- reuses the ID for another event, the fingerprint tells the two events apart.
--
-- "condition" is an SQL condition that selects the rows. It refers to the table by the alias "new", and can read the
-- argument "ids" as the parameter $1.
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

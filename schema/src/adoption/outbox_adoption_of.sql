-- Returns the row of outbox_adoptions for the table "source", or NULL if there is none. The row holds the settings that
-- outbox_adopt has stored. outbox_adopt, outbox_end_adoption and outbox_check_adoptions look up adoptions with this
-- function.
--
-- An application can replace an adopted table with a new table of the same name. The new table has another OID, so it has
-- no row of its own. If "source" is such a table, the function returns the row of the table that it has replaced.
CREATE FUNCTION outbox_adoption_of(source regclass) RETURNS outbox_adoptions
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT * FROM outbox_home.outbox_adoptions AS adoption WHERE source IN (source_table, outbox_home.outbox_adoption_named(adoption))
  ORDER BY source_table = source DESC LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_adoption_of(regclass) IS
  'Private: the adoption of a table, or of the table that it has replaced.';

-- Returns the row of outbox_adoptions, which holds the settings that outbox_adopt has stored, for the table "source". If
-- "source" is not adopted itself, but has taken the name of an adopted table, the function returns the row of that replaced
-- table. Returns NULL if there is neither. outbox_adopt, outbox_end_adoption and outbox_check_adoptions look up adoptions
-- with this function.
CREATE FUNCTION outbox_adoption_of(source regclass) RETURNS outbox_adoptions
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT * FROM outbox_home.outbox_adoptions AS adoption WHERE source IN (source_table, outbox_home.outbox_adoption_named(adoption))
  ORDER BY source_table = source DESC LIMIT 1
$function$;

COMMENT ON FUNCTION outbox_adoption_of(regclass) IS
  'Private: the adoption of a table, or of the table that it has replaced.';

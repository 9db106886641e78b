-- Returns the OIDs of a table and of its partitions at all levels. Child tables that use plain inheritance are included
-- too. The checks of outbox_adopt use this function to include the triggers, indexes and constraints of the partitions.
CREATE FUNCTION outbox_adoption_tables(source regclass) RETURNS oid[]
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH RECURSIVE tree (member) AS (SELECT source::oid UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = member)
  SELECT array_agg(member) FROM tree
$function$;

COMMENT ON FUNCTION outbox_adoption_tables(regclass) IS 'Private: a table and its partitions at all levels.';

-- Returns whether a publication publishes the inserts into a table, either because it lists the table or because it is FOR
-- ALL TABLES and does not exclude it. The connector's functions use it to find the tables that a slot carries. Despite
-- the argument's name, the table does not have to be an outbox.
--
-- The entries that pg_publication_rel has for a publication FOR ALL TABLES are the tables of its EXCEPT clause.
CREATE FUNCTION outbox_is_published(outbox regclass, publication text) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (
    SELECT FROM pg_publication AS p
    WHERE p.pubname = publication::name AND p.pubinsert
      AND CASE WHEN p.puballtables
        THEN NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid IN (outbox, pg_partition_root(outbox)))
        ELSE EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = outbox)
      END)
$function$;

COMMENT ON FUNCTION outbox_is_published(regclass, text) IS 'Private: whether a publication contains a table.';

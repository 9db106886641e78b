-- Adds the column "position" to the column lists with which the registered publications publish an outbox. The CDC relay
-- settles a row by its position and ID. admin/2_publication.sql calls this function.
--
-- A table is dropped from a publication and added again in one transaction, so the slot misses no row. The identifiers in
-- the catalog change nevertheless. The function therefore updates the two stored copies of them, if they were current.
-- Otherwise the change would be reported as a possible gap, and the baseline in outbox_marks would be void.
CREATE FUNCTION outbox_publish_position(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry outbox_home.outbox_registry;
  lacking record;
  earlier text;
  later text;
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_lacking_position(outbox)) THEN
    RETURN;
  END IF;
  SELECT * INTO STRICT entry FROM outbox_home.outbox_registry WHERE outbox_table = outbox FOR UPDATE;
  earlier := outbox_home.outbox_publication_entry(outbox, entry.publication_name::name, entry.shards);
  FOR lacking IN SELECT * FROM outbox_home.outbox_lacking_position(outbox) LOOP
    EXECUTE format('ALTER PUBLICATION %I DROP TABLE %s', lacking.name, outbox);
    EXECUTE format('ALTER PUBLICATION %I ADD TABLE %s (%s, position)%s', lacking.name, outbox, lacking.columns, ' WHERE (' || lacking.filter || ')');
  END LOOP;
  later := outbox_home.outbox_publication_entry(outbox, entry.publication_name::name, entry.shards);
  UPDATE outbox_home.outbox_registry SET publication_entry = later WHERE outbox_table = outbox AND publication_entry = earlier;
  UPDATE outbox_home.outbox_marks SET publication_entry = later WHERE outbox_table = outbox AND publication_entry = earlier;
END
$function$;

COMMENT ON FUNCTION outbox_publish_position(regclass) IS 'Private: part of admin/2_publication.sql.';

-- Lists the registered publications of an outbox whose column list lacks "position", with that list and the row filter.
-- PostgreSQL 14 has no column lists. There, the names prattrs and prqual resolve to the subquery postgres_14.
CREATE FUNCTION outbox_lacking_position(outbox regclass) RETURNS TABLE (name text, columns text, filter text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT lacking.* FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14, LATERAL (
    SELECT publication_name,
           (SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) FROM pg_attribute
            WHERE attrelid = outbox AND attnum = ANY (prattrs::smallint[])),
           pg_get_expr(prqual, prrelid)
    FROM outbox_home.outbox_shards JOIN pg_publication AS p ON pubname = publication_name
    JOIN pg_publication_rel ON prpubid = p.oid AND prrelid = outbox
    WHERE outbox_table = outbox
      AND (SELECT attnum FROM pg_attribute WHERE attrelid = outbox AND attname = 'position') <> ALL (prattrs::smallint[])) AS lacking
$function$;

COMMENT ON FUNCTION outbox_lacking_position(regclass) IS 'Private: the publications that leave out the position of an outbox''s rows.';

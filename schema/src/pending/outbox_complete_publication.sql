-- Adds the columns that the CDC relay needs to the column lists with which the registered publications publish an outbox.
-- admin/2_publication.sql calls this function. A table is dropped from a publication and added again in one transaction,
-- so the slot misses no row.
--
-- PostgreSQL 14 has no column lists. There, the names prattrs and prqual resolve to the subquery postgres_14.
CREATE FUNCTION outbox_complete_publication(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  lacking record;
BEGIN
  FOR lacking IN
    SELECT listed.* FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14, LATERAL (
      SELECT publication_name, string_agg(quote_ident(attname), ', ' ORDER BY attnum), min(pg_get_expr(prqual, prrelid))
      FROM outbox_home.outbox_shards JOIN pg_publication AS p ON pubname = publication_name
      JOIN pg_publication_rel ON prpubid = p.oid AND prrelid = outbox
      JOIN pg_attribute ON attrelid = outbox AND (attnum = ANY (prattrs::smallint[]) OR attname IN (
        'id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'position', 'transient'))
      WHERE outbox_table = outbox
      GROUP BY publication_name HAVING bool_or(attnum <> ALL (prattrs::smallint[]))) AS listed (name, columns, filter)
  LOOP
    EXECUTE format('ALTER PUBLICATION %I DROP TABLE %s', lacking.name, outbox);
    EXECUTE format('ALTER PUBLICATION %I ADD TABLE %s (%s)%s', lacking.name, outbox, lacking.columns, ' WHERE (' || lacking.filter || ')');
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_complete_publication(regclass) IS 'Private: part of admin/2_publication.sql.';

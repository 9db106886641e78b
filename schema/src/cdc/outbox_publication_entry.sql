-- Returns a string that identifies how an outbox is included in a publication. The string consists of the OIDs and versions
-- (xmin) of the rows in pg_publication and pg_publication_rel. It changes if the publication is altered, or if the table is
-- removed from it and added again. The slot can then have missed rows, so a baseline applies only while the string stays
-- the same.
CREATE FUNCTION outbox_publication_entry(outbox regclass, publication text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat_ws(' ', p.oid, p.xmin, entry.oid, entry.xmin)
  FROM pg_publication AS p LEFT JOIN pg_publication_rel AS entry ON entry.prpubid = p.oid AND entry.prrelid = outbox
  WHERE p.pubname = publication::name
$function$;

COMMENT ON FUNCTION outbox_publication_entry(regclass, text) IS 'Private: part of outbox_cdc_baselines.';

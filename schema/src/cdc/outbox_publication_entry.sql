-- Returns a string that identifies how an outbox is included in the publications of all its shards. The string consists of
-- the OIDs and versions (xmin) of the rows in pg_publication and pg_publication_rel. It changes if a publication is
-- altered, or if the table is removed from a publication and added again.
--
-- Such a change can lose events. For example, the slot does not deliver the events that were written while the table was
-- not in the publication. To notice a change, callers store the string in outbox_registry and outbox_marks, and later
-- compare it with the current result.
CREATE FUNCTION outbox_publication_entry(outbox regclass, publication name, shards integer) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, outbox_home, pg_temp
AS $function$
  SELECT pg_catalog.string_agg(pg_catalog.concat_ws(' ', p.oid, p.xmin, entry.oid, entry.xmin), ' ' ORDER BY shard)
  FROM pg_catalog.generate_series(0, shards - 1) AS shard
  JOIN pg_catalog.pg_publication AS p ON p.pubname = outbox_shard_name(publication::text, shards, shard)
  LEFT JOIN pg_catalog.pg_publication_rel AS entry
    ON entry.prpubid = p.oid AND entry.prrelid OPERATOR(pg_catalog.=) outbox
$function$;

COMMENT ON FUNCTION outbox_publication_entry(regclass, name, integer) IS
  'Part of outbox_mark_published and outbox_resend.';

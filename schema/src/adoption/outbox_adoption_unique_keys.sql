-- Returns the unique indexes and exclusion constraints of an adopted table and of its partitions.
--
-- The "marker" is the column in which the adopted table records that a row is published. To "mark" a row is to set that
-- column. The checks of outbox_adopt use this function's result to judge whether the table's IDs are unique, whether a
-- writer could upsert, and whether rows can safely be marked.
--
-- Each result row describes one index:
-- - keys: the names of the index's key columns.
-- - is_partial: true if the index does not prove that these columns are unique in the whole table. That is the case if the
--   index has a predicate or an expression, is invalid, or covers only one partition.
-- - uses_marker: true if the index's predicate or one of its expressions mentions the marker.
-- - needs_unmarked: true if only unmarked rows satisfy the predicate, so that marking a row removes the row from the index.
CREATE FUNCTION outbox_adoption_unique_keys(adoption outbox_adoptions)
RETURNS TABLE (index regclass, keys text[], is_partial boolean, uses_marker boolean, needs_unmarked boolean)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT indexrelid::regclass, ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = indrelid AND attnum = ANY (indkey[0:indnkeyatts - 1])),
         indpred IS NOT NULL OR indexprs IS NOT NULL OR NOT indisvalid OR indrelid <> adoption.source_table,
         outbox_home.outbox_adoption_mentions(concat(predicate, ' ', pg_get_expr(indexprs, indrelid)), marker),
         coalesce(predicate !~ ' OR |NOT \(|CASE' AND EXISTS (
           SELECT FROM unnest('{"(%I IS NULL)", "(NOT %I)", "(%I = false)", "(%I IS FALSE)", "(%I IS NOT TRUE)"}'::text[]) AS form
           WHERE strpos(predicate, format(form, coalesce(marker, ''))) > 0), false)
  FROM pg_index, pg_get_expr(indpred, indrelid) AS predicate, (SELECT adoption.columns ->> 'published_at') AS mapped (marker)
  WHERE indrelid = ANY (outbox_home.outbox_adoption_tables(adoption.source_table)) AND (indisunique OR indisexclusion)
    AND NOT EXISTS (SELECT FROM pg_inherits WHERE inhrelid = indexrelid)
$function$;

COMMENT ON FUNCTION outbox_adoption_unique_keys(outbox_adoptions) IS
  'Private: the unique indexes of a table. needs_unmarked: marking a row removes it from the index.';

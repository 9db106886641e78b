-- Deletes old rows from an adopted table, and returns their number. An adopted table is an application's own table whose
-- inserts a trigger forwards to an outbox (see outbox_adopt). outbox_cleanup calls this function for such a table. The
-- function deletes up to "batch" rows that have been forwarded and are older than "cutoff". It raises an error if a fault
-- keeps inserts from being forwarded, because the table's rows may then be unpublished.
--
-- If the adoption has tracking = 'list', the function also cleans up the table outbox_adoption_rows. That table has an
-- entry for each forwarded row. It also has an entry, with NULL in the column "fingerprint", for each skipped row. A row is
-- skipped if it does not meet the adoption's condition for the rows to send (the argument "waiting" of outbox_adopt). When
-- a row is deleted from the adopted table, a row trigger deletes the row's entry. This function deletes two further kinds
-- of entries:
--
-- 1. The entries of skipped rows. When the function deletes forwarded rows, their entries disappear too, so only entries of
--    skipped rows might remain. outbox_adoption_fault looks at the newest entries. If they all belong to skipped rows, it
--    reports that the adoption's condition may be wrong. Deleting the entries of skipped rows prevents that false report.
-- 2. The entries whose rows were removed by TRUNCATE or by dropping a partition. Those commands do not fire the row
--    trigger.
CREATE FUNCTION outbox_cleanup_adopted(source regclass, cutoff timestamptz, batch integer) RETURNS integer
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = on
AS $function$
DECLARE
  adoption outbox_home.outbox_adoptions;
  fault record;
  marker text;
  is_flag boolean;
  marked text;
  entry text;
  age_columns text;
  deleted integer;
BEGIN
  SELECT * INTO adoption FROM outbox_home.outbox_adoptions WHERE source_table = source;
  fault := outbox_home.outbox_adoption_fault(adoption);
  marker := quote_ident(adoption.columns ->> 'published_at');
  is_flag := outbox_home.outbox_column_type(source, adoption.columns ->> 'published_at') = 'bool'::regtype;
  marked := marker || CASE WHEN is_flag THEN '' ELSE ' IS NOT NULL' END;
  entry := format('FROM %s AS listed WHERE listed.adoption_id = $3 AND listed.source_id = new.%I::text COLLATE "C" AND listed.fingerprint IS NOT NULL',
                  $name$outbox_home.outbox_adoption_rows$name$, adoption.columns ->> 'id');
  age_columns := coalesce(nullif(concat_ws(', ', CASE WHEN NOT is_flag THEN marker END, quote_ident(adoption.columns ->> 'created_at')), ''),
                          CASE adoption.tracking WHEN 'list' THEN format('(SELECT listed.listed_at %s)', entry) END);
  IF adoption.id IS NULL OR fault.code IS NOT NULL OR adoption.tracking = 'marker' AND adoption.backlog = 'table' AND NOT outbox_home.outbox_adoption_has_marker(adoption) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('outbox_cleanup: some inserts of %s are not being forwarded, so its rows may be unpublished.', source),
      HINT = coalesce(fault.message, 'Call outbox_adopt for it.');
  ELSIF age_columns IS NULL AND cutoff < now() THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_cleanup: %s has no column that shows the age of a row.', source),
      HINT = 'Adopt it again with a column for created_at. To delete all forwarded rows, use a retention of 0s.';
  END IF;
  EXECUTE format(
    'DELETE FROM %1$s AS new WHERE %2$I = ANY (ARRAY(SELECT %2$I FROM %1$s AS new WHERE %3$s LIMIT $2)) AND %3$s', source, adoption.columns ->> 'id',
    concat_ws(' AND ', coalesce('coalesce(' || age_columns || ') < $1', 'true'), CASE adoption.tracking
      WHEN 'marker' THEN marked
      WHEN 'list' THEN format('(EXISTS (SELECT %s)%s)', entry, CASE WHEN adoption.waiting IS NULL THEN ' OR ' || marked END) END))
  USING cutoff, batch, adoption.id;
  GET DIAGNOSTICS deleted = ROW_COUNT;
  -- Without the forwarded rows between them, the skipped ones would look like a wrong condition.
  IF deleted > 0 AND adoption.tracking = 'list' THEN
    DELETE FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption.id AND fingerprint IS NULL;
  END IF;
  -- TRUNCATE and dropped partitions fire no row trigger.
  IF deleted < batch AND adoption.tracking = 'list' AND NOT row_security_active(source) THEN
    EXECUTE format('DELETE FROM %s AS listed WHERE adoption_id = $1 AND NOT EXISTS (SELECT FROM %s AS new WHERE new.%I::text COLLATE "C" = listed.source_id)',
                   $name$outbox_home.outbox_adoption_rows$name$, source, adoption.columns ->> 'id')
    USING adoption.id;
  END IF;
  RETURN deleted;
END
$function$;

COMMENT ON FUNCTION outbox_cleanup_adopted(regclass, timestamp with time zone, integer) IS
  'Private: part of outbox_adopt.';

-- Moves the oldest events of an adopted table from outbox_adoption_queue to the outbox, and returns their number in
-- "forwarded". While outbox_adopt is setting up the adoption, the table's events wait in that queue. outbox_adopt empties
-- the queue by calling this function repeatedly, through outbox_adoption_step. It also calls this function when it tests
-- the adoption with a trial row.
--
-- Each event comes from a row of the adopted table. After moving the events, the function records that their rows have been
-- forwarded. The setting adoption.tracking selects the method:
-- - "marker": the function marks the rows, which means that it sets the adopted table's own column for published rows.
-- - "list": the function lists the IDs of the rows in outbox_adoption_rows.
-- - "none": the function records nothing.
--
-- If marking fails with a lock timeout or a deadlock, the function raises that error, so that the caller can retry. If
-- marking fails for any other reason, the function gives up on marking. It changes "tracking" to "list" or "none" (see
-- outbox_adoption_unmarked), and returns the changed settings in "adoption".
CREATE FUNCTION outbox_adoption_forward(INOUT adoption outbox_adoptions, OUT forwarded integer)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
DECLARE
  ids CONSTANT text[] := outbox_home.outbox_drain_queue(adoption);
  marker CONSTANT record := outbox_home.outbox_template_marker(adoption);
  selected CONSTANT text := format('new.%I IN (SELECT unnest($1)::%s)', adoption.columns ->> 'id',
    format_type(outbox_home.outbox_column_type(adoption.source_table, adoption.columns ->> 'id'), -1));
  unmarked bigint;
BEGIN
  forwarded := cardinality(ids);
  IF forwarded > 0 AND adoption.tracking = 'marker' THEN
    BEGIN
      SET CONSTRAINTS ALL IMMEDIATE;
      EXECUTE format('UPDATE %s AS new SET %s WHERE %s AND %s', adoption.source_table, marker.mark, marker.unpublished, selected) USING ids;
      EXECUTE format('SELECT count(*) FROM %s AS new WHERE %s AND %s', adoption.source_table, marker.unpublished, selected) INTO unmarked USING ids;
      IF unmarked > 0 THEN
        RAISE EXCEPTION 'a trigger or rule prevents it';
      END IF;
    EXCEPTION
      WHEN lock_not_available OR deadlock_detected THEN
        RAISE;
      WHEN OTHERS THEN
        adoption := outbox_home.outbox_adoption_unmarked(adoption, 'updating it failed: ' || SQLERRM);
    END;
  END IF;
  IF forwarded > 0 AND adoption.tracking = 'list' THEN
    PERFORM outbox_home.outbox_list_adopted(adoption, selected, ids);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_forward(outbox_adoptions) IS
  'Private: forwards queued events, and marks or lists their rows. If marking fails, the adoption stops marking.';

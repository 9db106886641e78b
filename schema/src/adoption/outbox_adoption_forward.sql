-- Moves the oldest events of an adopted table from outbox_adoption_queue to the outbox, and returns their number in
-- "forwarded". Events wait in that queue until outbox_adopt has finished. outbox_adopt calls this function, through
-- outbox_adoption_step, until the queue is empty, and also when it tests the adoption with a trial row.
--
-- The function then records that the rows of these events have been forwarded. adoption.tracking says how:
-- - "marker": it marks the rows, which means that it sets the table's own column for published rows.
-- - "list": it lists the IDs of the rows in outbox_adoption_rows.
-- - "none": it records nothing.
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

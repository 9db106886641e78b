-- Queues the events for the rows that an adopted table's trigger could not forward, and returns the number of queued
-- events. An adopted table is an application's own table whose inserts a trigger forwards to an outbox. The procedure
-- outbox_adopt sets up the adoption, and calls this function through outbox_queue_backlog and outbox_adoption_step. Until
-- the adoption has finished, its events are queued in the table outbox_adoption_queue.
--
-- If the trigger cannot forward a row, it stores a JSON copy of the row in outbox_adoption_held. That happens in two cases:
-- - An inserted row does not fit the mapping from the table's columns to the fields of an event, for example because a
--   column was renamed. The table's columns may change again before this function runs. Such a change affects the row in
--   the adopted table, but not the JSON copy. This function therefore reads the row from the adopted table, and uses the
--   copy only if the row has been deleted.
-- - An updated row describes a different event than before, or does not fit the mapping. The operator decides whether
--   updates are sent, with the argument send_updates of outbox_adopt. If send_updates is true, this function queues the
--   updated row as a new event. If send_updates is false, the function only deletes the copy. If send_updates is NULL, the
--   operator has not decided yet, and the update stays held in outbox_adoption_held.
CREATE FUNCTION outbox_queue_held(adoption outbox_adoptions) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  queued bigint := 0;
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id) THEN
    -- An inserted row that still exists is read from the table, which follows every change of its columns.
    queued := outbox_home.outbox_queue_rows(
      adoption,
      format(
        '(SELECT new.*, held.is_update AS outbox_is_update
          FROM %1$s AS held CROSS JOIN json_populate_record(NULL::%2$s, held.source_row) AS saved
          LEFT JOIN %2$s AS stored ON stored.%3$I = saved.%3$I AND NOT held.is_update
          CROSS JOIN LATERAL (SELECT (CASE WHEN stored.%3$I IS NULL THEN saved ELSE stored END).* OFFSET 0) AS new
          WHERE held.adoption_id = %4$L AND (NOT held.is_update OR %5$L::boolean) AND (SELECT %6$s FROM (SELECT new.*) AS new)
          ORDER BY held.held_order) AS new',
        $name$outbox_home.outbox_adoption_held$name$, adoption.source_table, adoption.columns ->> 'id', adoption.id, adoption.send_updates,
        CASE WHEN adoption.waiting IS NULL THEN 'true' ELSE outbox_home.outbox_template_waiting(adoption) END),
      'Correct the mapping or the row. A deleted row is in the table outbox_adoption_held.', 'new.outbox_is_update');
    -- An update stays held until send_updates says what it means.
    DELETE FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id AND (NOT is_update OR adoption.send_updates IS NOT NULL);
  END IF;
  RETURN queued;
END
$function$;

COMMENT ON FUNCTION outbox_queue_held(outbox_adoptions) IS 'Private: part of outbox_adopt.';

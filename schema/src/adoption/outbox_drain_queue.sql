-- Moves the oldest events of an adopted table from outbox_adoption_queue to the outbox. Events wait in that queue until
-- outbox_adopt has finished. Returns the IDs that the rows of these events have in the adopted table.
-- outbox_adoption_forward and outbox_end_adoption call this function.
--
-- One call writes at most 20 batches. A batch has only 250 events, because its payloads are passed to the write function as
-- one array. Each payload can be as large as 900 kB, and PostgreSQL limits the size of an array.
--
-- The queue can hold a resent event, which is an event that has been written to the outbox before. If that event is still
-- in the outbox table, the function does not write it again, because its ID would violate the table's primary key.
CREATE FUNCTION outbox_drain_queue(adoption outbox_adoptions) RETURNS text[]
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  batch CONSTANT integer := 250; -- 900 kB each must fit into one array
  taken text[];
  ids text[] := '{}';
BEGIN
  LOOP
    -- A resent event can still be in the outbox, where its ID is the primary key.
    EXECUTE format($sql$
      WITH taken AS (
        DELETE FROM %1$s WHERE adoption_id = $1
          AND queue_order = ANY (ARRAY(SELECT queue_order FROM %1$s WHERE adoption_id = $1 ORDER BY queue_order LIMIT $2))
        RETURNING *)
      SELECT ARRAY(SELECT coalesce(headers ->> '__outbox.id', event_id::text) FROM taken), (
        SELECT %2$s(array_agg(event_id), array_agg(aggregate_type), array_agg(aggregate_id), array_agg(event_type),
                    array_agg(payload::text), array_agg(headers::text))
        FROM (SELECT * FROM taken WHERE NOT EXISTS (
          SELECT FROM %3$s AS kept WHERE kept.id = taken.event_id AND kept.aggregate_id = taken.aggregate_id) ORDER BY queue_order) AS ordered
        HAVING count(*) > 0)$sql$,
      $name$outbox_home.outbox_adoption_queue$name$, outbox_home.outbox_function_name(adoption.outbox_table, '_write'::text), adoption.outbox_table)
    INTO taken USING adoption.id, batch;
    ids := ids || taken;
    EXIT WHEN cardinality(taken) < batch OR cardinality(ids) >= 20 * batch;
  END LOOP;
  RETURN ids;
END
$function$;

COMMENT ON FUNCTION outbox_drain_queue(outbox_adoptions) IS
  'Private: writes the oldest queued events to the outbox, and returns the IDs of their rows.';

-- Moves events from outbox_adoption_queue, where they wait until outbox_adopt has finished, to the outbox. It writes at
-- most 20 batches per call. A batch has only 250 events, because each event can be as large as 900 kB, and the whole batch
-- must fit into one array.
-- An event that is being sent again is skipped if it is still in the outbox, because its ID would violate the primary key.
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

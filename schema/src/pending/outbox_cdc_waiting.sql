-- Examines the next pending rows of an outbox in the order of their positions, and returns those that wait for the relay of
-- a slot. The range begins after the position "after_position", and ends with "until_position". The function leaves out the
-- positions in "skipped", whose events the relay has already read.
--
-- The limit max_rows applies to the examined rows, so a call takes about the same time however many events are held.
-- scanned_until is the position up to which the result is complete. first_positions has the position with which the slot
-- names each row, and "aggregates" has the first 100 characters of each row's aggregate ID.
CREATE FUNCTION outbox_cdc_waiting(
  slot text, outbox regclass, after_position bigint, until_position bigint, skipped bigint[], max_rows integer,
  OUT positions bigint[], OUT first_positions bigint[], OUT ids uuid[], OUT aggregates text[], OUT scanned_until bigint)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $function$
DECLARE
  is_wanted CONSTANT text := outbox_home.outbox_served_filter(slot, outbox) || ' AND ' || outbox_home.outbox_waiting_condition(outbox);
BEGIN
  -- Two rows can share a position after the sequence was reset, so a page must not end between them.
  EXECUTE format(
    $query$SELECT coalesce(array_agg(position) FILTER (WHERE is_waiting), '{}'), coalesce(array_agg(first) FILTER (WHERE is_waiting), '{}'),
       coalesce(array_agg(id) FILTER (WHERE is_waiting), '{}'), coalesce(array_agg(aggregate) FILTER (WHERE is_waiting), '{}'),
       CASE WHEN count(*) >= $4 THEN max(position) ELSE $2 END
     FROM (
       SELECT position, coalesce(first_position, position) AS first, id, left(aggregate_id, 100) AS aggregate,
              position NOT IN (SELECT unnest($3)) AND %2$s AS is_waiting
       FROM (
         SELECT position, first_position, id, aggregate_id, published_at FROM %1$s
         WHERE published_at IS NULL AND position > $1 AND position <= $2
         ORDER BY position FETCH FIRST ($4) ROWS WITH TIES) AS event
       OFFSET 0) AS examined$query$,
    outbox, is_wanted)
  INTO positions, first_positions, ids, aggregates, scanned_until USING after_position, until_position, skipped, max_rows;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_waiting(text, regclass, bigint, bigint, bigint[], integer) IS
  'Private: the next rows of an outbox that wait for the relay of a slot.';

-- Lets a connector of 0.9.0 keep delivering between the migration and the replacement of its plugin.
CREATE FUNCTION outbox_cdc_pending(
  slot text, outbox regclass, after_position bigint, until_position bigint, skipped bigint[], max_rows integer,
  OUT positions bigint[], OUT ids uuid[], OUT aggregates text[], OUT scanned_until bigint)
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT positions, ids, aggregates, scanned_until FROM outbox_home.outbox_cdc_waiting(slot, outbox, after_position, until_position, skipped, max_rows)
$function$;

COMMENT ON FUNCTION outbox_cdc_pending(text, regclass, bigint, bigint, bigint[], integer) IS
  'Private: outbox_cdc_waiting for a connector of 0.9.0.';

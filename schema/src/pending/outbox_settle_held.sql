-- Settles the rows of held events that Kafka has acknowledged, or that an operator has discarded. The caller has deleted
-- the events from outbox_held. An event that was held without its position is settled by its ID.
--
-- Marking a row runs the triggers of its table with the privileges of the calling function's owner. This function therefore
-- does nothing unless the table is a registered outbox of that owner. It also does nothing for a second slot on the table,
-- because the registered slot may not have delivered the event.
CREATE FUNCTION outbox_settle_held(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  without_position CONSTANT uuid[] := ARRAY(SELECT id FROM unnest(positions, ids) AS given (position, id) WHERE position IS NULL);
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_shards WHERE outbox_table = outbox AND slot_name = slot)
     OR NOT outbox_home.outbox_is_owned(outbox)
  THEN
    RETURN;
  ELSIF cardinality(without_position) > 0 THEN
    EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND num_nulls(published_at) = 1', outbox)
    USING without_position;
  END IF;
  PERFORM outbox_home.outbox_settle_rows(outbox, array_agg(position), array_agg(id))
  FROM unnest(positions, ids) AS given (position, id) WHERE position IS NOT NULL HAVING count(*) > 0;
END
$function$;

COMMENT ON FUNCTION outbox_settle_held(text, regclass, bigint[], uuid[]) IS
  'Private: marks the rows of held events that were delivered or discarded.';

-- Settles the rows of held events that Kafka has acknowledged, or that an operator has discarded. The caller has deleted
-- the events from outbox_held. An event without a position has no row.
--
-- Settling a row runs the triggers of its table with the privileges of the calling function's owner. This function
-- therefore does nothing unless the table is a registered outbox of that owner. It also does nothing for a second slot on
-- the table, because the registered slot may not have delivered the event.
CREATE FUNCTION outbox_settle_held(slot text, outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_settle_rows(outbox, array_agg(position), array_agg(id))
  FROM unnest(positions, ids) AS given (position, id)
  WHERE position IS NOT NULL AND outbox_home.outbox_is_owned(outbox)
    AND EXISTS (SELECT FROM outbox_home.outbox_shards WHERE outbox_table = outbox AND slot_name = slot)
  HAVING count(*) > 0
$function$;

COMMENT ON FUNCTION outbox_settle_held(text, regclass, bigint[], uuid[]) IS
  'Private: settles the rows of held events that were delivered or discarded.';

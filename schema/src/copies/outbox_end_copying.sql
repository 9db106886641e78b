-- Removes the safety copies of a slot that OutboxCdcSource will not read any more. A safety copy is a row of outbox_copies
-- from which an event can be restored if the slot is lost. outbox_set_relay calls this function when another kind of relay
-- takes over, and outbox_forget_slots calls it when the slot is dropped on purpose.
--
-- 1. Some copies may belong to lost events, which the slot can no longer deliver and is not known to have delivered. The
--    function restores those events to the outbox table as fallback rows, so that the events are still published.
-- 2. It deletes the remaining copies.
-- 3. It deletes the slot's row in outbox_copying. Without that row, writers store no further copies for the slot.
CREATE FUNCTION outbox_end_copying(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_restore_copies(slot, NULL::integer) WHERE outbox_home.outbox_has_copies(slot);
  DELETE FROM outbox_home.outbox_copies AS copy USING outbox_home.outbox_shards AS served
  WHERE served.slot_name = slot AND (copy.outbox_table, copy.shards, copy.shard) = (served.outbox_table, served.shards, served.shard);
  DELETE FROM outbox_home.outbox_copying WHERE slot_name = slot;
$function$;

COMMENT ON FUNCTION outbox_end_copying(text) IS
  'Private: for a slot that OutboxCdcSource leaves, restores the safety copies of lost events and deletes the others.';

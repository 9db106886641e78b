-- Makes the relays pick up the events that an operator has corrected or discarded. outboxctl passes such events in batches
-- to outbox_correct_pending or outbox_discard_pending, and both call this function after the last batch, because it takes
-- locks that block the relays.
--
-- 1. For the CDC relay, the function increments the counter outbox_held_slots.operator_changes. When the relay sees the new
--    number, it rereads outbox_held, the table of the events that it could not send yet.
-- 2. The polling relay "parks" an event that it cannot send, by listing the event in the table <outbox>_parked. The
--    function deletes the entries of the corrected and discarded events, so that those events are not parked any more. This
--    cannot be done batch by batch. Until this transaction commits, the relay sees the events unchanged, so it may park an
--    event whose batch has already run. The function therefore locks <outbox>_parked, and then deletes the entries for all
--    batches.
--
-- Step 2 has to find the changed rows of all batches. Such a row is gone, or its xmin is the ID of the current
-- transaction. All batches must therefore share one transaction. They must not use savepoints either, because a row that is
-- changed after a savepoint gets the ID of a subtransaction as its xmin.
CREATE FUNCTION outbox_resume_repaired(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
BEGIN
  UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1;

  IF parked IS NOT NULL THEN
    -- This includes the events that the relay has parked since this transaction changed them.
    EXECUTE format('LOCK TABLE %s IN SHARE ROW EXCLUSIVE MODE', parked);
    EXECUTE format(
      'DELETE FROM %s AS parked WHERE coalesce((SELECT bool_or(xmin = pg_current_xact_id()::xid) FROM %s WHERE id = parked.event_id), true)',
      parked, outbox);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_resume_repaired(regclass) IS
  'Private: part of outbox_correct_pending and outbox_discard_pending. Their batches share one transaction, without savepoints.';

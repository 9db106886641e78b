-- Finishes a batch of outbox_correct_pending or outbox_discard_pending. is_last is true for the last batch of the
-- transaction.
--
-- For every batch, it deletes the events' safety copies. Recovery after the loss of the slot would otherwise restore a
-- discarded event, or the original of a corrected event, from its copy. Two more steps take locks that block the relays, so
-- they run only after the last batch:
--
-- 1. It increments outbox_held_slots.operator_changes, which makes the CDC relay read its held events again. It also calls
--    outbox_delete_repeats, which keeps that relay from sending a discarded or corrected fallback row again.
-- 2. It releases the changed events that the polling relay has parked, by deleting their entries from <outbox>_parked.
--    Until this transaction commits, the relay sees the old rows and can still park them. The function locks that table
--    first, so that it also deletes those new entries.
--
-- Step 2 recognizes a changed row by its xmin, which equals the ID of the current transaction. All batches must therefore
-- share one transaction, and must not use savepoints, under which a row would get the ID of a subtransaction.
CREATE FUNCTION outbox_resume_repaired(outbox regclass, event_ids uuid[], is_last boolean) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
BEGIN
  -- Recovery would bring a discarded event back, or the original of a corrected one.
  DELETE FROM outbox_home.outbox_copies WHERE outbox_table = outbox AND (event_id IN (SELECT unnest(event_ids))) IS TRUE;
  -- The relays wait for the following locks, so only the last batch takes them.
  IF is_last THEN
    UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1;
    PERFORM outbox_home.outbox_delete_repeats(outbox);
  END IF;
  IF is_last AND parked IS NOT NULL THEN
    -- This includes the events that the relay has parked since this transaction changed them.
    EXECUTE format('LOCK TABLE %s IN SHARE ROW EXCLUSIVE MODE', parked);
    EXECUTE format(
      'DELETE FROM %s AS parked WHERE EXISTS (SELECT FROM %s WHERE id = parked.event_id AND xmin = pg_current_xact_id()::xid OFFSET 0)', parked, outbox);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_resume_repaired(regclass, uuid[], boolean) IS
  'Private: part of outbox_correct_pending and outbox_discard_pending. Their batches share one transaction, without savepoints.';

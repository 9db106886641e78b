-- Keeps the relay from publishing the original of an event that an operator has discarded or corrected, if that event was a
-- fallback row. A fallback row is an event that the relay reads from the outbox table, because the slot may be unable to
-- deliver it. After a correction, only the corrected version may be published. outbox_resolve_held and
-- outbox_resume_repaired call this function.
--
-- The table outbox_held_discards lists the discarded and corrected events. For each one that was a fallback row, the
-- function deletes the two things that could make the relay send the original:
--
-- 1. The row's entry in outbox_fallback. This entry is called a "flag", and tells the relay to publish the row.
-- 2. A second copy of the event in outbox_held, the table of the events that the relay cannot send yet. A fallback row can
--    reach the relay twice: the relay reads the row from the outbox table, and the slot can also deliver the row's insert.
--    After a restart, the relay may have read that insert, and queued it in outbox_held behind the fallback row. This
--    queued copy stays only if an operator has corrected the copy itself.
--
-- The caller has locked the slot's row in outbox_held_slots, so that no relay queues another copy meanwhile.
CREATE FUNCTION outbox_delete_repeats(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_held_discards WHERE fallback_of = outbox) THEN
    RETURN;
  END IF;
  DELETE FROM outbox_home.outbox_fallback AS flag USING outbox_home.outbox_held_discards AS remembered
  WHERE flag.outbox_table = outbox AND remembered.fallback_of = outbox AND remembered.event_id = flag.id AND flag.lsn <= remembered.lsn;
  -- A copy that was itself corrected stays.
  DELETE FROM outbox_home.outbox_held AS held USING outbox_home.outbox_held_discards AS remembered
  WHERE remembered.fallback_of = outbox AND held.event_id = remembered.event_id
    AND (held.outbox_table = outbox AND held.slot_name = remembered.slot_name AND held.lsn < remembered.lsn AND held.state = 'queued') IS TRUE
    AND NOT EXISTS (
      SELECT FROM outbox_home.outbox_held_discards AS own
      WHERE own.event_id = held.event_id AND (own.slot_name = held.slot_name AND own.lsn = held.lsn) IS TRUE);
END
$function$;

COMMENT ON FUNCTION outbox_delete_repeats(regclass) IS
  'Private: deletes the flags and the queued copies of the fallback rows that an operator has discarded or corrected.';

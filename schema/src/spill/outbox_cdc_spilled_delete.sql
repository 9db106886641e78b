-- Deletes a range of a slot's spilled changes from outbox_held. A spilled change is an event or a heartbeat that outboxctl
-- spill has moved from a stalled slot into that table. The connector OutboxCdcSource calls this function once it has dealt
-- with each change in the range. It has either delivered the change, or stored it again as a held event, which waits in
-- outbox_held until it can be sent.
--
-- The column "place" numbers the spilled changes in the order in which the slot has sent them. These numbers are negative.
-- The range consists of the places that are greater than the argument "after", and at most the argument "upto". The
-- function returns the end of the range that it actually deleted, and the number of deleted events, not counting
-- heartbeats. It takes three steps:
--
-- 1. It lowers "upto" if the range would otherwise split a group of changes that have the same transaction and LSN. Such a
--    group must be deleted together, because the connector's offset identifies a change by its number within the group.
--    Suppose that the group consists of A, B and C, and that the offset refers to the second change, B. If only A were
--    deleted, the second change would be C, so the offset would refer to the wrong change.
-- 2. It deletes the changes.
-- 3. It sets published_at in the outbox rows of some delivered RETAINED events. Normally the housekeeping function
--    outbox_mark_published does that. But that function skips the rows whose position is at most outbox_marks.baseline,
--    because they may have been written before the current slot was created. A skipped row would be reported as missed by
--    the slot, although its event has been delivered. This step therefore marks the delivered rows that
--    outbox_mark_published would skip.
CREATE FUNCTION outbox_cdc_spilled_delete(slot text, after bigint, INOUT upto bigint, OUT events bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  following record;
  sent record;
BEGIN
  -- An offset numbers the changes that share an LSN, so they are deleted together.
  SELECT transaction_id, lsn INTO following FROM outbox_home.outbox_held WHERE slot_name = slot AND place > upto AND place < 0 ORDER BY place LIMIT 1;
  IF FOUND THEN
    upto := coalesce((
      SELECT place FROM outbox_home.outbox_held
      WHERE slot_name = slot AND place > after AND place <= upto AND (transaction_id, lsn) <> (following.transaction_id, following.lsn)
      ORDER BY place DESC LIMIT 1), after);
  END IF;
  events := 0;
  FOR sent IN
    WITH deleted AS (
      DELETE FROM outbox_home.outbox_held WHERE slot_name = slot AND place > after AND place <= upto AND place < 0 RETURNING outbox_table, event_id)
    SELECT outbox_table, array_agg(event_id) AS ids FROM deleted WHERE outbox_table <> $name$outbox_home.outbox_heartbeat$name$::regclass GROUP BY outbox_table
  LOOP
    events := events + cardinality(sent.ids);
    -- outbox_mark_published leaves the retained rows from before a new slot, and they would count as missed.
    IF outbox_home.outbox_entry(sent.outbox_table) IS DISTINCT FROM NULL AND outbox_home.outbox_is_owned(sent.outbox_table) THEN
      EXECUTE format(
        'UPDATE %s AS event SET published_at = now()
         WHERE id = ANY ($1) AND published_at IS NULL AND position <= $2
           AND NOT EXISTS (SELECT FROM %s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $3) OFFSET 0)',
        sent.outbox_table, $name$outbox_home.outbox_held$name$)
      USING sent.ids, (SELECT baseline FROM outbox_home.outbox_marks WHERE outbox_table = sent.outbox_table), sent.outbox_table;
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_spilled_delete(text, bigint, bigint) IS
  'Private: deletes the first spilled changes of a slot, which the relay has delivered or held. Returns the place up to which it did.';

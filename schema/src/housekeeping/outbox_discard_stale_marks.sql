-- Deletes an outbox's entry in outbox_marks if that entry is stale, and returns whether it did so.
--
-- The entry contains the "baseline", which is a value of the outbox's column "position". outbox_mark_published and
-- outbox_resend assume that every outbox row with a higher position has reached the slot. If that assumption is wrong, the
-- entry is stale: a row that the relay never received could be marked as published, or left out of a resend. Both functions
-- therefore call this function first. It detects two cases:
--
-- 1. There are fallback rows above the baseline, and no relay has registered for the outbox. A fallback row is an event
--    that stays in the outbox table because the slot cannot deliver it. This case occurs if Debezium's PostgresConnector
--    reads the slot, because that connector does not register. Suppose that its slot is lost and then recreated. The events
--    that were written while the slot was lost are fallback rows, which PostgresConnector does not publish. These rows are
--    the only sign that the slot was recreated.
-- 2. A table was attached to the outbox as a partition, and already had unpublished rows above the baseline. Those rows
--    were not inserted into the outbox, so they have not reached any slot. Attaching the table created its row in
--    pg_inherits. The function therefore looks for outbox rows whose xmin is at least as old as the xmin of that catalog
--    row.
CREATE FUNCTION outbox_discard_stale_marks(outbox regclass) RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  seen_after CONSTANT bigint := (SELECT baseline FROM outbox_home.outbox_marks WHERE outbox_table = outbox);
  is_stale boolean := (outbox_home.outbox_entry(outbox)).relay = 'unknown'
    AND seen_after < (SELECT max(position) FROM outbox_home.outbox_fallback WHERE outbox_table = outbox);
BEGIN
  -- No slot has seen the rows that a table had before it was attached as a partition.
  IF is_stale IS NOT TRUE AND outbox_home.outbox_entry(outbox) IS DISTINCT FROM NULL AND outbox_home.outbox_is_owned(outbox)
     AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = outbox) THEN
    EXECUTE format(
      'SELECT EXISTS (
         SELECT FROM %s AS event JOIN pg_inherits AS attached ON inhrelid = event.tableoid
         WHERE published_at IS NULL AND position > $1 AND age(event.xmin) >= age(attached.xmin) AND age(attached.xmin) >= 0)', outbox)
    INTO is_stale USING seen_after;
  END IF;
  IF is_stale THEN
    DELETE FROM outbox_home.outbox_marks WHERE outbox_table = outbox;
  END IF;
  RETURN is_stale IS TRUE;
END
$function$;

COMMENT ON FUNCTION outbox_discard_stale_marks(regclass) IS
  'Private: discards what outbox_mark_published knew if rows have since entered the table without passing the slot.';

-- Deletes an outbox's row in outbox_marks if that row is stale, and returns whether it did so. outbox_mark_published and
-- outbox_resend call it before they rely on the row. The row contains the baseline, which is the value of the column
-- "position" above which the slot is assumed to have seen every row. That assumption is wrong in two cases:
--
-- 1. There are fallback rows above the baseline, and no relay has registered. No relay registers if Debezium's
--    PostgresConnector reads the slot. That connector does not publish fallback rows, and these rows are the only sign that
--    its slot was recreated.
-- 2. A table that already had unpublished rows above the baseline was attached as a partition. No slot has seen those rows.
--    They are recognized by an xmin that is at least as old as that of the partition's entry in pg_inherits.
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

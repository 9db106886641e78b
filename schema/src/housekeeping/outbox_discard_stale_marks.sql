-- Discards an outbox's baseline, the position above which the slot is assumed to have seen every row, if that assumption no
-- longer holds. This happens in two cases. In the first, there are fallback rows above the baseline and no relay has
-- registered, which is the case if Debezium's PostgresConnector reads the slot. That connector does not publish fallback
-- rows, and these rows are the only sign that its slot was recreated. In the second case, a table that already had rows
-- above the baseline was attached as a partition. No slot has seen those rows.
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

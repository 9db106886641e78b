-- Returns those of an outbox's next pending rows that the relay of a slot must not read from the table. Such a row belongs to
-- another shard, is held or acknowledged, or comes through the slot. The range and the limit are those of outbox_cdc_waiting.
--
-- The relay calls this function in the statement that reads the rows. It is STABLE, so it has that statement's snapshot. In
-- the usual case, no row can be excluded, and it reads none.
CREATE FUNCTION outbox_cdc_excluded(slot text, outbox regclass, after_position bigint, until_position bigint, max_rows integer)
RETURNS TABLE (row_position bigint, row_id uuid)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $function$
DECLARE
  of_shard CONSTANT text := outbox_home.outbox_served_filter(slot, outbox);
  from_table CONSTANT text := outbox_home.outbox_table_condition(slot, outbox);
BEGIN
  IF of_shard = 'true' AND from_table = 'true' AND pg_relation_size($name$outbox_home.outbox_held$name$) = 0
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox) THEN
    RETURN;
  END IF;
  RETURN QUERY EXECUTE format(
    $query$SELECT position, id FROM (
       SELECT position, first_position, id, aggregate_id, created_at, published_at, xmin FROM %s
       WHERE published_at IS NULL AND position > $1 AND position <= $2 ORDER BY position FETCH FIRST ($3) ROWS WITH TIES) AS event
     WHERE NOT (%s AND %s AND %s)$query$,
    outbox, of_shard, from_table, outbox_home.outbox_waiting_condition(outbox))
  USING after_position, until_position, max_rows;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_excluded(text, regclass, bigint, bigint, integer) IS
  'Private: the next pending rows of an outbox that the relay of a slot must not read from the table.';

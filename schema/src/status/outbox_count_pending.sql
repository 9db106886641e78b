-- Returns the number of an outbox's pending rows, for the view outbox_status. Above 10,000 rows, it assumes that every
-- later position belongs to a pending row, so that a call takes about the same time with any backlog.
CREATE FUNCTION outbox_count_pending(outbox regclass) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $function$
DECLARE
  max_counted CONSTANT integer := 10000;
  counted bigint;
  last_counted bigint;
BEGIN
  EXECUTE format(
    'SELECT count(*), max(position) FROM (SELECT position FROM %s WHERE published_at IS NULL AND position >= $1 ORDER BY position LIMIT $2) AS oldest',
    outbox)
  INTO counted, last_counted USING outbox_home.outbox_first_waiting(outbox), max_counted;
  IF counted < max_counted THEN
    RETURN counted;
  END IF;
  RETURN counted + greatest(0, outbox_home.outbox_last_position(outbox) - greatest(last_counted, 0));
END
$function$;

COMMENT ON FUNCTION outbox_count_pending(regclass) IS 'Private: part of outbox_status. A number above 10,000 is an estimate.';

-- Returns the size of an outbox on disk, including its indexes, TOAST tables and partitions.
CREATE FUNCTION outbox_table_bytes(outbox regclass) RETURNS bigint
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT sum(pg_total_relation_size(part))::bigint FROM (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AS parts (part)
$function$;

COMMENT ON FUNCTION outbox_table_bytes(regclass) IS 'Private: part of outbox_status.';

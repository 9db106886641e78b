-- Returns the first max_rows safety copies of one shard whose LSN is at least "start" and below "before", in the order of
-- their LSNs. A safety copy is a copy of an event in the table outbox_copies, from which the event can be restored if the
-- slot is lost.
--
-- "of_shards" is the outbox's number of shards, and "of_shard" selects one of them. In the result, row_id is the copy's
-- ctid, and "bytes" is the stored size of its event.
--
-- The functions that restore, delete and report copies call this function. Its SET clauses make the planner read the
-- primary key's index in order, even if the table's statistics are outdated.
CREATE FUNCTION outbox_next_copies(outbox regclass, of_shards integer, of_shard integer, start pg_lsn, before pg_lsn, max_rows integer)
RETURNS TABLE (row_id tid, lsn pg_lsn, written_at timestamptz, bytes integer)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off SET enable_sort = off
AS $function$
  SELECT ctid, lsn, written_at, pg_column_size(event) FROM outbox_home.outbox_copies
  WHERE outbox_table = outbox AND shards = of_shards AND shard = of_shard AND lsn >= start AND lsn < before
  ORDER BY lsn, tiebreaker LIMIT max_rows
$function$;

COMMENT ON FUNCTION outbox_next_copies(regclass, integer, integer, pg_lsn, pg_lsn, integer) IS
  'Private: the first safety copies of a shard between two LSNs, read by the index whatever the statistics say.';

-- Returns why rows can still be added to a partition of an outbox, or NULL if no more rows can be added. "ends" is the
-- partition's upper bound. The procedure outbox_drop_partitions drops a partition only if this function returns NULL.
--
-- The partition key, created_at, is the start time of the writer's transaction. A transaction that began before the upper
-- bound can therefore still add a row after the upper bound has passed. So can a prepared transaction that has a lock on
-- the partition. If pg_stat_activity hides the start time of a transaction from the caller, the function assumes that the
-- transaction can add a row.
--
-- The function checks whether the upper bound has passed by comparing it with now(), the start of the caller's transaction.
-- clock_timestamp() would not be safe, because PostgreSQL takes a snapshot of pg_stat_activity when a transaction first
-- reads that view, and keeps the snapshot until the transaction ends. Suppose that the snapshot is taken at 23:59:58, that
-- a writer begins at 23:59:59, and that the upper bound is midnight. After midnight, clock_timestamp() would show that the
-- upper bound has passed, but the snapshot would not show the writer. The partition could then be dropped too early. now()
-- is safe, because the snapshot is never older than the start of the caller's transaction.
CREATE FUNCTION outbox_partition_open_because(partition regclass, ends timestamptz) RETURNS text
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE
    -- now(), because pg_stat_activity doesn't change any more once this transaction has looked at it.
    WHEN (ends <= now()) IS NOT TRUE THEN 'it has not ended'
    WHEN EXISTS (
      SELECT FROM pg_locks
      WHERE locktype = 'relation' AND relation = partition AND pid IS NULL
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database()))
    THEN 'a prepared transaction has rows in it (see pg_prepared_xacts)'
    ELSE (
      SELECT CASE WHEN xact_start IS NOT NULL THEN format('process %s is in a transaction that began before the end', pid)
             ELSE format('the transaction of process %s is hidden and may have begun before the end (GRANT pg_read_all_stats TO %I)', pid, current_user)
             END
      FROM pg_locks JOIN pg_stat_activity USING (pid)
      WHERE locktype = 'virtualxid' AND mode = 'ExclusiveLock'
        AND datname = current_database() AND pid <> pg_backend_pid()
        AND backend_type IS DISTINCT FROM 'autovacuum worker'
        AND (xact_start < ends OR xact_start IS NULL AND (query = '<insufficient privilege>' OR state = 'disabled'))
      ORDER BY xact_start
      LIMIT 1)
  END
$function$;

COMMENT ON FUNCTION outbox_partition_open_because(regclass, timestamp with time zone) IS
  'Part of outbox_drop_partitions.';

-- Stops vacuum from truncating the empty pages at the end of the table "kept". Truncation takes an exclusive lock on the
-- table. A standby has to take the same lock when it applies the WAL. To get the lock, the standby cancels the queries that
-- use the table, such as those of pg_dump. The installation script and migrations call this function, as do the functions
-- that create a partition or a table of parked events.
--
-- The function sets vacuum_truncate = off on the table, its partitions, its table of parked events, and their TOAST tables.
-- If one of those tables already has the option vacuum_truncate, its value is kept.
--
-- A TOAST table inherits the autovacuum settings of its main table only while the TOAST table has no options of its own.
-- When the function gives a TOAST table its first option, it therefore also copies those settings to the TOAST table.
--
-- Setting these options takes a lock that blocks neither readers nor writers, but that conflicts with an autovacuum of the
-- table. PostgreSQL cancels an autovacuum that has blocked a lock request for deadlock_timeout (1 second by default). The
-- function's lock_timeout is long enough to wait for that.
CREATE FUNCTION outbox_keep_pages(kept regclass) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '3s'
AS $function$
DECLARE
  command text;
BEGIN
  FOR command IN
    SELECT format('ALTER TABLE %s SET (%s)', class.oid::regclass, string_agg(option, ', '))
    FROM pg_class AS class LEFT JOIN pg_class AS toast ON toast.oid = class.reltoastrelid, LATERAL (
      SELECT class.oid, 'vacuum_truncate = off'
      UNION ALL
      SELECT toast.oid, 'toast.vacuum_truncate = off'
      UNION ALL
      -- Autovacuum applies the table's settings to its TOAST table only while that has none of its own.
      SELECT toast.oid, 'toast.' || inherited FROM unnest(class.reloptions) AS inherited
      WHERE toast.reloptions IS NULL AND inherited ~ '^(log_)?autovacuum_(?!analyze)') AS part (relation, option)
      JOIN pg_class AS stored ON stored.oid = part.relation
    WHERE class.oid IN (SELECT kept UNION SELECT outbox_home.outbox_parked_table(kept) UNION SELECT relid FROM pg_partition_tree(kept))
      AND class.relkind = 'r' AND pg_has_role(class.relowner, 'USAGE')
      AND NOT EXISTS (SELECT FROM pg_options_to_table(stored.reloptions) WHERE option_name = 'vacuum_truncate')
    GROUP BY class.oid ORDER BY class.oid
  LOOP
    EXECUTE command;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_keep_pages(regclass) IS 'Private: sets vacuum_truncate = off, unless the table has that option.';

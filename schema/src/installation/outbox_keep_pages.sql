-- Stops vacuum from truncating a table, its TOAST table, its partitions and its table of parked events. Truncation takes
-- an exclusive lock, and to replay that lock, a standby cancels queries such as those of pg_dump. If a table already has
-- the option vacuum_truncate, its value is kept. A TOAST table inherits the autovacuum settings of its table only while it
-- has no options of its own, so the function also copies those settings when it gives the TOAST table its first option.
--
-- The lock that this function takes blocks neither readers nor writers. The lock_timeout is long enough for PostgreSQL to
-- cancel an autovacuum that is in the way.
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

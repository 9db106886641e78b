-- Takes the locks of V41 before that migration begins, and does nothing before any other. Run it in the migration's
-- transaction, as Flyway does by itself.
--
-- V41 locks outbox_slots, and later the outboxes. A writer's trigger reads that table at its commit, so the writer would wait
-- for the migration while it keeps the migration waiting. Each attempt here pauses the writers for at most 200 ms per table.
DO $block$
DECLARE
  deadline CONSTANT timestamptz := pg_catalog.clock_timestamp() + interval '1 minute';
  outboxes regclass[];
  outbox regclass;
BEGIN
  IF NOT EXISTS (
    SELECT FROM pg_catalog.pg_proc JOIN pg_catalog.pg_namespace ON pg_namespace.oid = pronamespace
    WHERE nspname = pg_catalog.current_schema() AND proname = 'outbox_installed_version' AND prosrc ~ 'SELECT 40 -- of Outbox Connect')
  THEN
    RETURN;
  END IF;
  outboxes := ARRAY(SELECT outbox_table FROM outbox_registry WHERE outbox_is_outbox(outbox_table) AND outbox_is_owned(outbox_table) ORDER BY 1);
  LOOP
    BEGIN
      -- This mode waits for a vacuum without blocking writers.
      SET LOCAL lock_timeout = '3s';
      FOREACH outbox IN ARRAY outboxes LOOP
        EXECUTE pg_catalog.concat('LOCK TABLE ', outbox, ' IN SHARE UPDATE EXCLUSIVE MODE');
      END LOOP;
      SET LOCAL lock_timeout = '200ms';
      FOREACH outbox IN ARRAY outboxes LOOP
        EXECUTE pg_catalog.concat('LOCK TABLE ', outbox, ' IN SHARE ROW EXCLUSIVE MODE');
      END LOOP;
      LOCK TABLE outbox_slots, outbox_baselines IN ACCESS EXCLUSIVE MODE;
      RETURN;
    EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
      IF pg_catalog.clock_timestamp() > deadline THEN
        RAISE;
      END IF;
      PERFORM pg_catalog.pg_sleep(0.5);
    END;
  END LOOP;
END
$block$;

-- Sends the unpublished rows of an outbox through its slot, oldest first. The last step of
-- docs/operations/slot-recovery.md: run it only after repair_slot.sql has succeeded, and outside a transaction.
--
-- Reads the same settings as repair_slot.sql. With outbox.keep_rows = false the rows are deleted as they are
-- sent. The search_path must contain the schema of the migrations, unless the only installation is in outbox_connect.

DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
BEGIN
  -- For the session, because this block commits.
  PERFORM pg_catalog.set_config('search_path', pg_catalog.concat_ws(', ', nullif(callers_path, ''), 'outbox_connect'), false)
  FROM pg_catalog.pg_tables WHERE tablename = 'outbox_marks' HAVING pg_catalog.bool_and(schemaname = 'outbox_connect');
  WHILE outbox_resend(
    keep_rows   => coalesce(nullif(pg_catalog.current_setting('outbox.keep_rows', true), ''), 'true')::boolean,
    outbox      => coalesce(nullif(pg_catalog.current_setting('outbox.table_name', true), ''), 'outbox')::regclass,
    slot        => nullif(pg_catalog.current_setting('outbox.slot_name', true), '')::name,
    publication => nullif(pg_catalog.current_setting('outbox.publication_name', true), '')::name,
    shards      => nullif(pg_catalog.current_setting('outbox.shards', true), '')::integer) > 0
  LOOP
    COMMIT;
  END LOOP;
  PERFORM pg_catalog.set_config('search_path', callers_path, false);
END
$block$;

-- Sends the unpublished rows of an outbox through its slot, oldest first. The last step of
-- docs/operations/slot-recovery.md: run it only after repair_slot.sql has succeeded, and outside a transaction.
--
-- Reads the same settings as repair_slot.sql. With outbox.keep_rows = false the rows are deleted as they are
-- sent. The search_path must contain the schema of the migrations.

DO $block$
BEGIN
  WHILE outbox_resend(
    keep_rows   => coalesce(nullif(pg_catalog.current_setting('outbox.keep_rows', true), ''), 'true')::boolean,
    outbox      => coalesce(nullif(pg_catalog.current_setting('outbox.table_name', true), ''), 'outbox')::regclass,
    slot        => nullif(pg_catalog.current_setting('outbox.slot_name', true), '')::name,
    publication => nullif(pg_catalog.current_setting('outbox.publication_name', true), '')::name,
    shards      => nullif(pg_catalog.current_setting('outbox.shards', true), '')::integer) > 0
  LOOP
    COMMIT;
  END LOOP;
END
$block$;

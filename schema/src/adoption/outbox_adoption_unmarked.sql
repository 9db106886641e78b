-- Changes the settings of an adoption so that it does not mark forwarded rows, and reports the reason in a notice. An
-- adopted table can have its own column that shows which rows are published. To "mark" a row is to set that column.
-- outbox_adopt uses this function when it finds that marking is unsafe or fails. The function only returns the changed
-- settings, and does not store them.
--
-- The function changes the setting "tracking", which specifies how the adoption records the rows that it has forwarded. The
-- new value depends on the setting "backlog", which specifies where the unsent events were when the table was adopted:
-- - If the unsent events were in the table (backlog = 'table'), tracking becomes 'list'. The adoption then lists the
--   forwarded rows in outbox_adoption_rows.
-- - If they were in a slot ('slot'), or no existing row was to be sent ('none'), tracking becomes 'none'. The adoption then
--   keeps no record of the forwarded rows.
CREATE FUNCTION outbox_adoption_unmarked(INOUT adoption outbox_adoptions, reason text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RAISE NOTICE 'Column "%" of % will not be set, because %.', adoption.columns ->> 'published_at', adoption.source_table, reason;
  adoption.tracking := CASE adoption.backlog WHEN 'table' THEN 'list' ELSE 'none' END;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_unmarked(outbox_adoptions, text) IS
  'Private: changes an adoption so that it does not write to its table.';

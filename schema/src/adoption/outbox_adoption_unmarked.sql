-- Changes the settings of an adoption so that it does not mark forwarded rows, and reports the reason in a notice. An
-- adopted table can have its own column that shows which rows are published. To "mark" a row is to set that column.
-- outbox_adopt uses this function when it finds that marking is unsafe or fails. The function only returns the changed
-- settings, and does not store them.
--
-- The setting "tracking" says how the adoption records its forwarded rows. Its new value depends on the setting "backlog",
-- which says where the unsent events were when the table was adopted:
-- - If they were in the table (backlog = 'table'), the adoption lists the forwarded rows in outbox_adoption_rows.
-- - If the backlog is 'slot' or 'none', the adoption keeps no record of the forwarded rows.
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

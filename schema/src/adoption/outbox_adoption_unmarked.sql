-- Changes the settings of an adoption so that it does not mark forwarded rows, and reports the reason in a notice. To
-- "mark" a row is to set the adopted table's own column for published rows. outbox_adopt uses this function when it finds
-- that marking is unsafe or fails. The function only returns the changed settings, and does not store them.
--
-- If the adoption finds the unsent events by reading the table (backlog = 'table'), it then lists the forwarded rows in
-- outbox_adoption_rows instead. In the other cases, it keeps no record of the forwarded rows.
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

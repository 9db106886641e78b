-- Returns the names of the columns that the trigger on an adopted table reads. An adopted table is an application's own
-- table whose inserts a trigger forwards to an outbox.
--
-- The trigger reads the columns that supply the event's fields and headers, and the columns in the condition that selects
-- the rows to send (the argument "waiting" of outbox_adopt). The result is used to generate the trigger, to notice a
-- renamed or dropped column, and to recognize a table that may have replaced the adopted table.
CREATE FUNCTION outbox_adoption_columns(adoption outbox_adoptions) RETURNS text[]
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT array_agg(DISTINCT name) FROM (
    SELECT value FROM jsonb_each_text(adoption.columns) UNION ALL SELECT value FROM jsonb_each_text(adoption.header_columns)
    UNION ALL SELECT unnest(adoption.waiting_columns)) AS used (name)
  WHERE name IS NOT NULL
$function$;

COMMENT ON FUNCTION outbox_adoption_columns(outbox_adoptions) IS
  'Private: the columns that the trigger of an adoption reads.';

-- Stores an invalid event in the table outbox_quarantined, and returns whether it did. The CDC connector sends a record for
-- such an event to the quarantine topic. If that record cannot hold the whole event, the connector calls this function.
-- "table_name" is the outbox as schema.table, and "event" is a JSON object with the texts of the event's columns.
--
-- If "if_registered" is true, the event is stored only if its outbox is in this schema's registry. A database can have
-- several schemas, each with its own registry and its own copy of this function. The connector calls the function in one
-- schema after another, until one call stores the event. For the last schema, it passes if_registered = false, so that the
-- event is stored even if no registry lists the outbox.
CREATE FUNCTION outbox_cdc_keep_quarantined(table_name text, event_id uuid, event jsonb, if_registered boolean) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  INSERT INTO outbox_home.outbox_quarantined
  SELECT table_name, event_id, event
  WHERE NOT if_registered OR EXISTS (
    SELECT FROM outbox_home.outbox_registry JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace
    WHERE nspname || '.' || relname = table_name)
  ON CONFLICT ON CONSTRAINT outbox_quarantined_pkey DO UPDATE SET column_texts = excluded.column_texts;
  RETURN FOUND;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_keep_quarantined(text, uuid, jsonb, boolean) IS
  'Private: stores an event that does not fit its quarantine record, and returns whether it did.';

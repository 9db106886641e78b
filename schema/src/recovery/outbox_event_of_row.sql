-- Converts an insert that was decoded from a slot into the format in which outbox_copies stores an event. That format is a
-- JSON object with one member per outbox column. "column_texts" maps each column's name to its value as text.
-- outbox_restore_events and outbox_cdc_copy call this function.
--
-- It returns NULL if the insert lacks one of the six columns of an event, which happens if the publication's column list
-- omits that column. Such an event is not lost. While the publication lacks an event column, writers keep their rows in the
-- outbox table, and the relay later publishes the events from there.
CREATE FUNCTION outbox_event_of_row(outbox regclass, column_texts jsonb) RETURNS json
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN (
    SELECT json_object_agg(key, CASE WHEN typoutput IN ('json_out'::regproc, 'jsonb_out'::regproc) THEN value::json ELSE to_json(value) END)
    FROM jsonb_each_text(column_texts) JOIN pg_attribute ON attrelid = outbox AND attname = key::name JOIN pg_type ON pg_type.oid = atttypid
    -- While a publication lacks event columns, writers keep their rows.
    HAVING column_texts ?& '{id, aggregate_type, aggregate_id, event_type, payload, headers}');
END
$function$;

COMMENT ON FUNCTION outbox_event_of_row(regclass, jsonb) IS
  'Private: a decoded insert as outbox_copies stores it, or NULL.';

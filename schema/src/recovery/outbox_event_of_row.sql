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

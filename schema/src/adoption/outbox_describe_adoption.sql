-- Returns a text for the operator that describes how the rows of an adopted table become events. The text lists the column
-- for each field of an event, the columns that are not sent, and the requirements that an inserted row must meet.
-- outbox_adopt shows the text after a dry run, and when an adoption has finished.
CREATE FUNCTION outbox_describe_adoption(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT concat(
    'Columns: ', jsonb_strip_nulls(adoption.columns), '.',
    (SELECT ' Not sent (see header_columns): ' || string_agg(name, ', ') || '.' FROM outbox_home.outbox_adoption_other_columns(adoption) WHERE NOT is_header),
    (SELECT ' An insert fails if one of these is NULL: ' || string_agg(attname, ', ' ORDER BY attnum) || '.'
     FROM pg_attribute JOIN jsonb_each_text(adoption.columns) ON value = attname
     WHERE attrelid = adoption.source_table AND NOT attnotnull AND key IN ('aggregate_type', 'aggregate_id', 'event_type', 'payload')),
    CASE WHEN outbox_home.outbox_column_type(adoption.source_table, adoption.columns ->> 'payload') <> ALL ('{jsonb, bytea}'::regtype[])
         THEN ' The payload must be JSON, and is sent with the whitespace and member order of jsonb.' END)
$function$;

COMMENT ON FUNCTION outbox_describe_adoption(outbox_adoptions) IS 'Private: part of outbox_adopt.';

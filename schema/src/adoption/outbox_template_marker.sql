-- Returns two SQL fragments for the marker of an adopted table (see outbox_adopt). The marker is the boolean or timestamp
-- column in which the table records that a row is published. The functions that generate an adoption's queries and its
-- trigger use these fragments:
-- - "unpublished" is the condition for the rows whose marker is not set. If the table has no marker, the condition is
--   "true".
-- - "mark" is the assignment that sets the marker. If the table has no marker, it is NULL.
CREATE FUNCTION outbox_template_marker(adoption outbox_adoptions, OUT unpublished text, OUT mark text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE WHEN name IS NULL THEN 'true' WHEN is_flag THEN format('%I IS NOT TRUE', name) ELSE format('%I IS NULL', name) END,
         quote_ident(name) || CASE WHEN is_flag THEN ' = true' ELSE ' = now()' END
  FROM (SELECT adoption.columns ->> 'published_at') AS marker (name),
  LATERAL (SELECT outbox_home.outbox_column_type(adoption.source_table, name) = 'bool'::regtype) AS type (is_flag)
$function$;

COMMENT ON FUNCTION outbox_template_marker(outbox_adoptions) IS 'Private: part of outbox_adopt.';

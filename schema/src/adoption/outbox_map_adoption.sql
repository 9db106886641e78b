-- Builds the settings with which outbox_adopt forwards the inserts of the table "source" to an outbox. The function starts
-- from the stored settings if the table is already adopted, and from new settings if it is not. It then applies the
-- arguments, and returns the result without storing it. It raises an error if the table cannot be adopted or an argument is
-- invalid.
--
-- The caller of outbox_adopt can give aggregate_type and event_type a fixed value, instead of reading them from a column.
-- "constants" is a JSON object with those fixed values. The remaining arguments are those of outbox_adopt. If an argument
-- is NULL, the stored setting stays in effect.
--
-- The setting order_by names the columns by which the table's existing rows are sorted before they are sent. Suppose that
-- the stored order_by names a column that the table no longer has, and that the caller gives no new order_by. The function
-- then clears the setting instead of failing. That lets outbox_adopt ask the operator again how to order the rows, as it
-- does for a table that is adopted for the first time.
CREATE FUNCTION outbox_map_adoption(
  source regclass, outbox regclass, constants jsonb, columns jsonb, header_columns text[], waiting text, order_by text)
RETURNS outbox_adoptions
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  adoption outbox_home.outbox_adoptions := outbox_home.outbox_adoption_of(source);
  class pg_class;
BEGIN
  SELECT * INTO class FROM pg_class WHERE oid = source;
  outbox := coalesce(outbox, adoption.outbox_table, $name$outbox_home.outbox$name$::regclass);
  IF (class.relkind = 'p' OR class.relkind = 'r' AND NOT EXISTS (SELECT FROM pg_inherits WHERE inhparent = source)) IS NOT TRUE
     OR class.relispartition OR class.relpersistence = 't' THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, 'it is not a plain or partitioned table', 'Name the table that the application inserts into. Views, single partitions and inheritance are not supported.');
  ELSIF outbox_home.outbox_is_outbox(source) THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, 'it is already a standard outbox', 'Write the name of your own table with its schema, such as ''public.outbox''.');
  ELSIF outbox_home.outbox_entry(outbox) IS NULL OR outbox <> adoption.outbox_table THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('%s is not a registered outbox, or not the one that receives its events', outbox), 'Leave the argument outbox out, or name one from outbox_status.');
  ELSIF NOT EXISTS (SELECT FROM pg_class WHERE oid = outbox AND pg_get_userbyid(relowner) = outbox_home.outbox_role('owner'::text)) THEN
    PERFORM outbox_home.outbox_refuse_adoption(source, format('%s does not belong to outbox_owner', outbox), 'Run admin/1_roles.sql first.');
  ELSIF NOT outbox_home.outbox_is_owned(source) THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('it belongs to %s', class.relowner::regrole), format('Use a superuser, or a member of both that role and %I.', outbox_home.outbox_role('owner'::text)));
  ELSIF row_security_active(source) THEN
    PERFORM outbox_home.outbox_refuse_adoption(source, 'row security can hide waiting rows from this role', 'Use a superuser, or a role with BYPASSRLS.');
  ELSIF adoption.id IS NULL AND EXISTS (SELECT FROM pg_trigger WHERE tgrelid = source AND tgname IN ('outbox_forward', 'outbox_forward_mark')) THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, 'it has a trigger named outbox_forward or outbox_forward_mark', 'If another installation has adopted it, call outbox_end_adoption there. Otherwise rename the trigger.');
  ELSIF (constants ->> 'aggregate_type') COLLATE "C" !~ '^(?!\.\.?$)[a-zA-Z0-9._-]{1,242}$' OR constants ->> 'event_type' !~ '\S' THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('one of the constants %s is invalid', constants),
      'aggregate_type becomes part of a topic name, so it has 1 to 242 characters from a-z A-Z 0-9 . _ -. event_type must not be blank.');
  ELSIF jsonb_typeof(columns) <> 'object' THEN
    PERFORM outbox_home.outbox_refuse_adoption(source, 'columns must be a JSON object', 'For example: columns => ''{"aggregate_id": "order_id"}''.');
  END IF;

  adoption.source_table := source;
  adoption.source_schema := (SELECT nspname FROM pg_namespace WHERE oid = class.relnamespace);
  adoption.source_name := class.relname;
  adoption.outbox_table := outbox;
  adoption.is_salted := coalesce(adoption.is_salted, adoption.id IS NULL);
  adoption.id := coalesce(adoption.id, gen_random_uuid());
  adoption.trigger_version := 2;
  adoption.constants := coalesce(adoption.constants - ARRAY(SELECT jsonb_object_keys(columns)), '{}') || constants;
  adoption.columns := outbox_home.outbox_map_columns(source, coalesce(adoption.columns, '{}') || coalesce(columns, '{}'), adoption.constants);
  IF NOT outbox_home.outbox_adoption_has_marker(adoption) THEN
    adoption.columns := adoption.columns || '{"published_at": null}';
  END IF;
  adoption.header_columns := outbox_home.outbox_map_headers(source, coalesce(
    header_columns, ARRAY(SELECT value || ':' || key FROM jsonb_each_text(adoption.header_columns))));
  IF outbox_home.outbox_column_type(source, adoption.columns ->> 'payload') = 'bytea'::regtype
     AND NOT outbox_home.outbox_accepts_binary(outbox_home.outbox_entry(outbox)) THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('its payload is binary, and the relay of %s has not declared that it carries such payloads', outbox),
      'Give the connector value.converter=org.outboxconnect.connect.OutboxConverter. If it has not started yet, call outbox_allow_binary.');
  END IF;
  BEGIN
    adoption.order_by := outbox_home.outbox_adoption_order(source, coalesce(order_by, adoption.order_by));
  EXCEPTION WHEN object_not_in_prerequisite_state THEN
    IF order_by IS NOT NULL THEN
      RAISE;
    END IF;
    adoption.order_by := NULL; -- the column is gone, so the question is open again
  END;
  IF coalesce(waiting, adoption.waiting) IS NOT NULL THEN
    adoption := outbox_home.outbox_adoption_condition(adoption, coalesce(waiting, adoption.waiting));
  END IF;
  RETURN adoption;
END
$function$;

COMMENT ON FUNCTION outbox_map_adoption(regclass, regclass, jsonb, jsonb, text[], text, text) IS
  'Private: the stored or new adoption of a table, with the arguments that describe its columns.';

-- Returns, for outbox_map_adoption, a JSON object that maps each field of an event to a column of the table. It raises an
-- error if a required column is missing, or if a column has an unsuitable type.
--
-- "given" is a JSON object that maps some fields to their columns. Its entries come from the caller of outbox_adopt, or
-- from the stored settings. A JSON null in "given" means that the field has no column. A field in "constants" has a fixed
-- value, and needs no column. For any other field, the function looks for a column with one of the field's usual names,
-- ignoring case and underscores.
CREATE FUNCTION outbox_map_columns(source_table regclass, given jsonb, constants jsonb) RETURNS jsonb
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  texts CONSTANT regtype[] := '{text, varchar, bpchar}';
  times CONSTANT regtype[] := '{timestamptz, timestamp}';
  known CONSTANT text := (
    SELECT string_agg(attname, ', ' ORDER BY attnum) FROM pg_attribute WHERE attrelid = source_table AND attnum > 0 AND NOT attisdropped);
  mapped jsonb := '{}';
  field record;
  name text;
  type regtype;
BEGIN
  FOR field IN SELECT * FROM (VALUES
    ('id', true, '{id, eventid}'::text[], texts || '{uuid, int4, int8, numeric}'),
    ('aggregate_type', true, '{aggregatetype}', NULL),
    ('aggregate_id', true, '{aggregateid}', NULL),
    ('event_type', true, '{eventtype, type}', NULL),
    ('payload', true, '{payload}', texts || '{jsonb, json, bytea}'),
    ('headers', false, '{headers}', texts || '{jsonb, json}'),
    ('trace_context', false, '{tracingspancontext}', texts),
    ('created_at', false, '{createdat, timestamp}', times),
    ('published_at', false, '{publishedat, processedat, sentat, published, processed, sent}', times || '{bool}'))
    AS fields (name, is_required, usual_names, types)
  LOOP
    name := CASE WHEN constants ? field.name THEN NULL WHEN given ? field.name THEN given ->> field.name ELSE (
      SELECT attname FROM pg_attribute, array_position(field.usual_names, replace(lower(attname), '_', '')) AS rank
      WHERE attrelid = source_table AND rank > 0
        AND (field.name <> 'created_at' OR outbox_home.outbox_column_type(source_table, attname::text) = ANY (field.types))
      ORDER BY rank LIMIT 1) END;
    type := outbox_home.outbox_column_type(source_table, name);
    IF type IS NULL AND (name IS NOT NULL OR field.is_required AND NOT constants ? field.name) THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source_table, format('it has no column %sfor %s; its columns are %s', '"' || name || '" ', field.name, known),
        format('Name the column with columns => ''{"%s": "<column>"}''%s.', field.name,
               CASE WHEN field.name LIKE '%type' THEN format(', or give a constant with %s => ''<value>''', field.name) END));
    ELSIF type <> ALL (field.types) OR type = 'bytea'::regtype AND field.types IS NULL THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source_table, format('column "%s" has type %s, but %s needs %s', name, type, field.name,
                             coalesce('one of ' || array_to_string(field.types, ', '), 'a type with a text form')),
        format('Name another column with columns => ''{"%s": "<column>"}''%s.', field.name,
               CASE WHEN NOT field.is_required THEN ', or null to ignore it' END));
    END IF;
    mapped := mapped || jsonb_build_object(field.name, name);
  END LOOP;
  IF EXISTS (SELECT FROM jsonb_object_keys(given) AS key WHERE NOT mapped ? key) THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source_table, format('the keys of columns must be among %s', (SELECT string_agg(key, ', ') FROM jsonb_object_keys(mapped) AS key)),
      'For example: columns => ''{"aggregate_id": "order_id"}''. Send other columns with header_columns.');
  END IF;
  RETURN mapped;
END
$function$;

COMMENT ON FUNCTION outbox_map_columns(regclass, jsonb, jsonb) IS 'Private: part of outbox_adopt.';

-- Checks the argument header_columns of outbox_adopt, and converts it to a JSON object that maps each header name to its
-- column. Each element of the argument is either "column:header", or just "column" if the header has the column's name.
-- outbox_map_adoption calls this function.
CREATE FUNCTION outbox_map_headers(source_table regclass, header_columns text[]) RETURNS jsonb
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mapped jsonb := '{}';
  element text;
  name text;
  header text;
BEGIN
  FOREACH element IN ARRAY header_columns LOOP
    name := CASE WHEN outbox_home.outbox_column_type(source_table, element) IS NULL THEN split_part(element, ':', 1) ELSE element END;
    header := coalesce(nullif(substr(element, length(name) + 2), ''), name);
    IF outbox_home.outbox_column_type(source_table, name) IS NULL THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source_table, format('it has no column "%s"', name), 'Give header_columns as ''{column, column:header}'', with names as in the catalog.');
    ELSIF header ~ '^(id|eventId|eventType|createdAt)$|^__(debezium|connect|outbox)' THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source_table, format('the header name "%s" is reserved', header), 'The relay sets id, eventId and eventType itself. Leave it out, or write column:header.');
    END IF;
    mapped := mapped || jsonb_build_object(header, name);
  END LOOP;
  RETURN mapped;
END
$function$;

COMMENT ON FUNCTION outbox_map_headers(regclass, text[]) IS 'Private: part of outbox_adopt.';

-- Checks the argument order_by of outbox_adopt, which is a comma-separated list of column names, each with an optional ASC
-- or DESC. Returns it as an ORDER BY list in which the names are quoted where necessary. Raises an error if a column does
-- not exist. outbox_map_adoption calls this function.
CREATE FUNCTION outbox_adoption_order(source regclass, order_by text) RETURNS text
LANGUAGE plpgsql STABLE STRICT
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  term text;
  name text;
  terms text[];
BEGIN
  FOREACH term IN ARRAY regexp_split_to_array(btrim(order_by), '\s*,\s*') LOOP
    SELECT attname INTO name FROM pg_attribute, regexp_replace(term, '\s+(asc|desc)$', '', 'i') AS given
    WHERE attrelid = source AND attnum > 0 AND (given IN (attname, '"' || replace(attname, '"', '""') || '"') OR lower(given) = attname)
    ORDER BY given = attname DESC LIMIT 1;
    IF NOT FOUND THEN
      PERFORM outbox_home.outbox_refuse_adoption(
        source, format('it has no column "%s" to order by', term), 'Give column names with commas between them, such as order_by => ''created_at, id''.');
    END IF;
    terms := terms || (quote_ident(name) || CASE WHEN term ~* '\sdesc$' THEN ' DESC' ELSE '' END);
  END LOOP;
  RETURN array_to_string(terms, ', ');
END
$function$;

COMMENT ON FUNCTION outbox_adoption_order(regclass, text) IS 'Private: checks and normalizes the argument order_by.';

-- Checks the argument "waiting" of outbox_adopt, which is the SQL condition that selects the rows to send. Returns the
-- adoption with the normalized condition in adoption.waiting, and with the columns that the condition reads in
-- adoption.waiting_columns. outbox_map_adoption calls this function.
--
-- The trigger that forwards the table's inserts to the outbox evaluates the condition, so the condition must be immutable
-- and read only one row. PostgreSQL requires the same of the predicate of a partial index. The function therefore lets
-- PostgreSQL check the condition:
--
-- 1. It creates an empty copy of the table, and a partial index on the copy with the condition as its predicate.
-- 2. It reads the predicate back as the normalized condition. PostgreSQL prints the predicate in a form that does not
--    depend on the settings of the caller's session.
-- 3. It raises and catches the private SQLSTATE OB001, which rolls back the copy and its index.
CREATE FUNCTION outbox_adoption_condition(INOUT adoption outbox_adoptions, waiting text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET DateStyle = ISO
AS $function$
DECLARE
  scratch CONSTANT text := $name$outbox_home.outbox_adoption_scratch$name$;
BEGIN
  -- An index predicate is immutable and reads only its row, and PostgreSQL prints it independently of the session.
  EXECUTE format('CREATE TABLE %s (LIKE %s)', scratch, adoption.source_table);
  EXECUTE format(E'CREATE INDEX ON %s ((1)) WHERE (%s\n)', scratch, waiting);
  SELECT coalesce(pg_get_expr(indpred, indrelid), 'true'), ARRAY(
    SELECT DISTINCT attname::text FROM pg_depend JOIN pg_attribute ON attrelid = refobjid AND attnum = refobjsubid
    WHERE classid = 'pg_class'::regclass AND objid = indexrelid AND refobjid = indrelid)
  INTO STRICT adoption.waiting, adoption.waiting_columns FROM pg_index WHERE indrelid = scratch::regclass;
  RAISE SQLSTATE 'OB001';
EXCEPTION
  WHEN SQLSTATE 'OB001' THEN
    RETURN;
  WHEN syntax_error_or_access_rule_violation OR data_exception OR feature_not_supported OR too_many_rows THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      adoption.source_table, format('the condition %s is invalid: %s', waiting, replace(SQLERRM, 'index predicate', 'it')),
      CASE WHEN waiting = adoption.waiting THEN 'The table has changed, so give the condition again, in the form waiting => $$state = ''pending''$$.'
      ELSE 'Give a condition on the columns of one row, such as waiting => $$state = ''pending''$$. It is evaluated when the row is written, so it cannot use now() or subqueries.' END);
END
$function$;

COMMENT ON FUNCTION outbox_adoption_condition(outbox_adoptions, text) IS
  'Private: checks and normalizes the argument waiting.';

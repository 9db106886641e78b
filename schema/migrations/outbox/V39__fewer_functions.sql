-- Run it in one transaction, in the schema of V1. It does not block writers.
--
-- It drops no function that a running service may call. outboxctl install drops <table>_emit and outbox_mark_published.

-- Removes the constant columns fallback_rows and fallback_age from outbox_status. PostgreSQL cannot drop a column of a view
-- or of a function's result, so both are created again, with the same owner, privileges and comments.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
  removed CONSTANT name[] := '{fallback_rows, fallback_age}';
  status text;
  reader text;
  commands text[];
  command text;
  dependents text;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  status := home || '.outbox_status';
  reader := home || '.outbox_read_status()';
  IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass(status) AND attname = ANY (removed)) THEN
    PERFORM set_config('search_path', callers_path, true);
    RETURN; -- The check of the version follows below.
  END IF;

  commands := ARRAY(
    WITH objects (object, columns, owner, acl) AS (
      SELECT 'TABLE ' || status, '', relowner, relacl FROM pg_class WHERE oid = status::regclass
      UNION ALL
      SELECT 'TABLE ' || status, format('(%I)', attname), NULL, attacl FROM pg_attribute WHERE attrelid = status::regclass AND attname <> ALL (removed)
      UNION ALL
      SELECT 'FUNCTION ' || reader, '', proowner, proacl FROM pg_proc WHERE oid = reader::regprocedure)
    SELECT format('ALTER %s OWNER TO %s', object, owner::regrole) FROM objects WHERE owner IS NOT NULL
    UNION ALL
    SELECT format('GRANT %s %s ON %s TO %s %s', privilege_type, columns, object,
                  CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
    FROM objects, aclexplode(acl) WHERE grantee IS DISTINCT FROM owner
    UNION ALL
    SELECT format('COMMENT ON VIEW %s IS %L', status, obj_description(status::regclass, 'pg_class'))
    UNION ALL
    SELECT format('COMMENT ON COLUMN %s.%I IS %L', status, attname, col_description(attrelid, attnum))
    FROM pg_attribute WHERE attrelid = status::regclass AND attname <> ALL (removed));

  BEGIN
    EXECUTE format('DROP VIEW %s; DROP FUNCTION %s', status, reader);
  EXCEPTION WHEN dependent_objects_still_exist THEN
    GET STACKED DIAGNOSTICS dependents = PG_EXCEPTION_DETAIL;
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state', CONSTRAINT = 'outbox_upgrade_obstacle',
      MESSAGE = format('Cannot apply outbox V39, because outbox_status loses two columns, and %s. V39 has changed nothing.', replace(dependents, chr(10), '; ')),
      HINT = 'Drop your object, and create it again after the upgrade, without fallback_rows and fallback_age.';
  END;
  EXECUTE format(
    $sql$CREATE FUNCTION %2$s RETURNS TABLE(outbox_table text, relay text, slot_name text, publication_name text, shards integer, max_event_age interval, problem text, possible_gap text, possible_gap_at timestamptz, slots text[], relay_delay interval, heartbeat_age interval, parked_events bigint, parked_event_id uuid, parked_reason text, publish_errors bigint, last_publish_error text, last_publish_error_at timestamptz, quarantined_events bigint, problem_code text, parked_events_estimated boolean, pending_rows bigint, table_bytes bigint)
    LANGUAGE plpgsql AS 'BEGIN END'; -- The body follows below.
    CREATE VIEW %1$s AS SELECT * FROM %2$s$sql$, status, reader);

  -- The new objects can have got default privileges.
  commands := ARRAY(
    SELECT DISTINCT format('REVOKE ALL ON %s FROM %s', object, CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END)
    FROM (
      SELECT 'TABLE ' || status, relowner, relacl FROM pg_class WHERE oid = status::regclass
      UNION ALL
      SELECT 'FUNCTION ' || reader, proowner, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc WHERE oid = reader::regprocedure
    ) AS objects (object, owner, acl), aclexplode(acl)
    WHERE grantee <> owner) || commands;
  FOREACH command IN ARRAY commands LOOP
    EXECUTE command;
  END LOOP;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;

COMMENT ON TABLE outbox IS
  'Events to publish to Kafka. Write them in the business transaction, with the functions <table>_write or <table>_append.';

-- scripts/migration writes the lines from here to the next such comment.
DO $schema$
DECLARE
  home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
  checks_bodies CONSTANT text := pg_catalog.current_setting('check_function_bodies');
BEGIN
IF home IS NULL THEN
  RAISE invalid_schema_name USING MESSAGE = 'The search_path has no schema that this role can use.',
    HINT = 'Create the schema first, or correct search_path.';
END IF;
SET LOCAL check_function_bodies = off;

EXECUTE pg_catalog.replace($source$
DO $block$
BEGIN
  IF outbox_home.outbox_installed_version() <> 38 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 38 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Adds an overload with six text arguments to each write function of an outbox. The outbox's owner calls
-- outbox_allow_untyped if an application cannot cast the arguments of its calls.
--
-- A write function has a "row form", which writes one event, and an "array form", which writes several events. A call with
-- six untyped arguments fits both forms equally well, so PostgreSQL rejects the call as ambiguous. The only overload that
-- PostgreSQL prefers to both forms is one with six text arguments. This text overload converts its arguments and calls the
-- row form.
--
-- The text overload is created only on request, because it can break calls that work without it. Suppose that a call gives
-- a type for just one of the first three arguments, and none for the payload, the headers and the event ID. PostgreSQL
-- chooses the text overload for this call too, and so infers the type text for the last three arguments. A driver that
-- encodes each value by its inferred type can then pass only strings for them, and not a JSON object or a UUID.
--
-- The parameters of the text overload have no names, so that a call in named notation (payload => ...) never resolves to
-- it.
CREATE OR REPLACE FUNCTION outbox_allow_untyped(outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mode text;
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_allow_untyped'::text, 1, outbox);
  PERFORM outbox_home.outbox_regenerate(outbox);
  FOREACH mode IN ARRAY '{_write, _append}'::text[] LOOP
    -- Without names, so that no call in named notation finds it.
    PERFORM outbox_home.outbox_create_overload(
      outbox, mode, 'text, text, text, jsonb, jsonb, uuid'::text, 'text, text, text, text, text, text'::text,
      'text, text, text, text, text, text'::text, '$1, $2, $3, $4::jsonb, $5::jsonb, $6::uuid'::text,
      'The row form for six untyped arguments.'::text);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_allow_untyped(regclass) IS
  'Lets the write functions of an outbox take six positional arguments without any cast. Afterwards, a call that casts none of the last three passes them as text, which matters to drivers that encode by the inferred type.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates all write functions of an outbox. "entry" is the outbox's row in outbox_registry. outbox_regenerate calls this
-- function. The steps are:
--
-- 1. Relax the table's constraints, so that they allow binary payloads, and add the column "transient" if it is missing.
-- 2. Generate <table>_write and <table>_append. Each has a row form, which writes one event, and an array form, which
--    writes several. Also generate <table>_names.
-- 3. Create the trigger that publishes a row again when its published_at is set to NULL.
-- 4. Create the wrappers, such as <table>_write_bytes. They write a binary payload, a tombstone (a record with a null
--    value), or an event for a topic that the writer names.
-- 5. Create overloads of the row form that take the aggregate ID as a bigint or a uuid.
-- 6. Create an overload of the array form that takes the event IDs as text[] instead of uuid[].
--
-- The overload of step 6 must not make calls of the original array form ambiguous. Suppose that a call passes the IDs
-- without a type, and the other arrays as text[]. The original takes those other arrays as text[]. If the overload did too,
-- both functions would fit the call equally well. The overload therefore takes them as varchar[], so that the original fits
-- better and PostgreSQL chooses it.
CREATE OR REPLACE FUNCTION outbox_generate_functions(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  mode text;
  id_type text;
  routed CONSTANT text :=
    $sql$coalesce(headers, '{}') || jsonb_build_object('__connect.outbox.payload', 'bytes', '__connect.outbox.topic', coalesce(topic, ''))$sql$;
BEGIN
  PERFORM outbox_home.outbox_relax_constraints(entry.outbox_table);
  PERFORM outbox_home.outbox_generate_writers(entry);
  PERFORM outbox_home.outbox_generate_names(entry);
  PERFORM outbox_home.outbox_create_replay_trigger(entry.outbox_table);
  FOREACH mode IN ARRAY '{_write, _append}'::text[] LOOP
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_bytes'::text,
      $sql$payload bytea, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL, content_type text DEFAULT NULL$sql$::text,
      $sql$to_jsonb(replace(encode(payload, 'base64'), chr(10), '')),
    '{"content-type": "application/octet-stream"}' || coalesce(headers, '{}')
      || jsonb_strip_nulls(jsonb_build_object('content-type', content_type, '__connect.outbox.payload', 'bytes'))$sql$::text,
      'Writes one event whose record value is exactly these bytes, with the header content-type: the argument, else the member of headers, else application/octet-stream.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_tombstone'::text,
      $sql$headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$'null'::jsonb, coalesce(headers, '{}') || '{"__connect.outbox.payload": "tombstone"}'$sql$::text,
      'Writes one event whose record value is null.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_to'::text,
      $sql$payload jsonb, topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'json', payload) END, $sql$ || routed,
      'Writes one event for a topic in the relay''s explicit.topics.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_bytes_to'::text,
      $sql$payload bytea, topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL, content_type text DEFAULT NULL$sql$::text,
      $sql$CASE WHEN payload IS NOT NULL THEN jsonb_build_object('topic', topic, 'value', replace(encode(payload, 'base64'), chr(10), '')) END,
    '{"content-type": "application/octet-stream"}' || $sql$ || routed || $sql$ || jsonb_strip_nulls(jsonb_build_object('content-type', content_type))$sql$,
      'Writes one event with exact bytes for a topic in the relay''s explicit.topics.'::text);
    PERFORM outbox_home.outbox_create_wrapper(
      entry.outbox_table, mode, '_tombstone_to'::text,
      $sql$topic text, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$::text,
      $sql$jsonb_build_object('topic', topic, 'value', NULL), $sql$ || routed,
      'Writes one event with a null value for a topic in the relay''s explicit.topics.'::text);
    FOREACH id_type IN ARRAY '{bigint, uuid}'::text[] LOOP
      PERFORM outbox_home.outbox_create_overload(
        entry.outbox_table, mode, 'text, text, text, jsonb, jsonb, uuid'::text,
        format($sql$aggregate_type text, aggregate_id %s, event_type text, payload jsonb, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL$sql$, id_type),
        format('text, %s, text, jsonb, jsonb, uuid', id_type),
        'aggregate_type, aggregate_id::text, event_type, payload, headers, id'::text,
        'The same with an aggregate ID that is converted to text.'::text);
    END LOOP;
    -- With varchar, a call that leaves only the IDs untyped still fits the form with uuid[] better.
    PERFORM outbox_home.outbox_create_overload(
      entry.outbox_table, mode, 'uuid[], text[], text[], text[], text[], text[]'::text,
      'ids text[], aggregate_types varchar[], aggregate_ids varchar[], event_types varchar[], payloads varchar[], headers varchar[]'::text,
      'text[], varchar[], varchar[], varchar[], varchar[], varchar[]'::text,
      'ids::uuid[], aggregate_types::text[], aggregate_ids::text[], event_types::text[], payloads::text[], headers::text[]'::text,
      'The array form with IDs as text.'::text);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_generate_functions(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates an outbox's write functions <table>_append and <table>_write. Each gets two overloads: the row form writes one
-- event, and the array form writes several. "entry" is the outbox's row in outbox_registry. outbox_generate_functions calls
-- this function.
--
-- Both functions insert pending rows. <table>_append implements the write mode RETAINED, whose rows the relay marks as
-- published. <table>_write implements TRANSIENT, whose rows the CDC relay deletes.
--
-- With a polling relay, both write retained rows. A partitioned outbox keeps its rows until their partition is dropped, so
-- it has no <table>_write.
--
-- An upgraded outbox has <table>_emit until outboxctl install drops it. Running services may call it, so it has to follow
-- the relay and the constraints too. It is never created.
CREATE OR REPLACE FUNCTION outbox_generate_writers(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox CONSTANT regclass := entry.outbox_table;
  is_partitioned CONSTANT boolean := (SELECT relkind = 'p' FROM pg_class WHERE oid = outbox);
  has_emit CONSTANT boolean := EXISTS (
    SELECT FROM pg_proc JOIN pg_class AS class ON pronamespace = relnamespace AND proname = relname || '_emit'
    WHERE class.oid = outbox AND proowner = relowner AND starts_with(prosrc, '-- Made by outbox_create'));
  generic_plans CONSTANT text := 'SET plan_cache_mode = force_generic_plan';
  is_row_form boolean;
  parts jsonb;
  settings text;
  write text;
BEGIN
  FOREACH is_row_form IN ARRAY ARRAY[false, true] LOOP
    parts := outbox_home.outbox_template_parts(outbox, is_row_form);
    -- The array form looks its IDs up, and the planner would scan a table that it considers empty.
    settings := CASE WHEN is_row_form THEN generic_plans ELSE 'SET enable_seqscan = off ' || generic_plans END;
    write := CASE entry.relay
      WHEN 'polling' THEN outbox_home.outbox_fill(E'\n  PERFORM {{append}}{{arguments}};\n  RETURN {{id_result}};'::text, parts)
      ELSE outbox_home.outbox_template_transient(outbox, parts) END;
    PERFORM outbox_home.outbox_create_writer(
      entry, '_append'::text, is_row_form, 'bigint'::regtype, generic_plans, outbox_home.outbox_template_retained(parts),
      'RETAINED: the row stays. Returns the position, or an array of positions.'::text);
    IF NOT is_partitioned THEN
      PERFORM outbox_home.outbox_create_writer(
        entry, '_write'::text, is_row_form, 'uuid'::regtype, settings, write,
        'TRANSIENT: the CDC relay deletes the row when Kafka has the event, and the polling relay marks it. Returns the event ID, or an array of IDs.'::text);
    END IF;
    IF has_emit THEN
      PERFORM outbox_home.outbox_create_writer(
        entry, '_emit'::text, is_row_form, 'uuid'::regtype, settings, write, 'Obsolete: outboxctl install drops this function.'::text);
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_generate_writers(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Creates the functions <table>_write and <table>_append in the schema of the adopted table. These functions
-- are aliases, which call the corresponding write functions of the outbox. outbox_create_aliases also grants the privileges
-- that the aliases and housekeeping need. OutboxWriter and housekeeping can then be given the adopted table's name instead
-- of the outbox's name. outbox_adoption_step calls this function in its step "finish".
--
-- The adopted table's ID column may have a sequence. As long as that sequence exists, an event that is written through an
-- alias takes its ID from the sequence.
CREATE OR REPLACE FUNCTION outbox_create_aliases(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  generated CONSTANT text := E'-- Generated by outbox_adopt.\n';
  source CONSTANT regclass := adoption.source_table;
  sequence CONSTANT text := pg_get_serial_sequence(source::text, adoption.columns ->> 'id');
  writer CONSTANT name := outbox_home.outbox_role('writer'::text);
  poller CONSTANT name := outbox_home.outbox_role('poller'::text);
  housekeeper CONSTANT name := outbox_home.outbox_role('housekeeper'::text);
  class pg_class;
  suffix text;
  alias text;
  result text;
BEGIN
  SELECT * INTO STRICT class FROM pg_class WHERE oid = source;
  IF NOT has_schema_privilege(writer, class.relnamespace, 'USAGE') OR NOT has_schema_privilege(poller, class.relnamespace, 'USAGE') THEN
    EXECUTE format('GRANT USAGE ON SCHEMA %s TO %I, %I, %I', class.relnamespace::regnamespace, writer, poller, housekeeper);
  END IF;
  EXECUTE format('GRANT SELECT (%s), DELETE ON %s TO %I', concat_ws(', ',
    quote_ident(adoption.columns ->> 'id'), quote_ident(adoption.columns ->> 'created_at'), quote_ident(adoption.columns ->> 'published_at')), source, housekeeper);

  IF octet_length(class.relname::text) > 56 OR NOT has_schema_privilege(class.relnamespace, 'CREATE') OR EXISTS (
    SELECT FROM pg_proc WHERE pronamespace = class.relnamespace AND NOT starts_with(prosrc, generated)
      AND proname IN (class.relname || '_write', class.relname || '_append'))
  THEN
    RAISE WARNING 'The write functions of % cannot be created beside it.', source
      USING HINT = format('Their names are taken or too long, or you may not create functions there. Give OutboxWriter the table %s.', adoption.outbox_table);
    RETURN;
  END IF;
  IF sequence IS NOT NULL THEN
    EXECUTE format('GRANT USAGE ON SEQUENCE %s TO %I', sequence, writer);
  END IF;
  FOREACH suffix IN ARRAY '{_write, _append}'::text[] LOOP
    CONTINUE WHEN suffix = '_write' AND (SELECT relkind = 'p' FROM pg_class WHERE oid = adoption.outbox_table);
    alias := format('%s.%I', class.relnamespace::regnamespace, class.relname || suffix);
    result := CASE suffix WHEN '_append' THEN 'bigint' ELSE 'uuid' END;
    EXECUTE format($sql$
      CREATE OR REPLACE FUNCTION %1$s(ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[])
      RETURNS %2$s[] LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS %3$L;
      CREATE OR REPLACE FUNCTION %1$s(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL)
      RETURNS %2$s LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS %4$L;
      REVOKE ALL ON FUNCTION %1$s(uuid[], text[], text[], text[], text[], text[]), %1$s(text, text, text, jsonb, jsonb, uuid) FROM PUBLIC;
      GRANT EXECUTE ON FUNCTION %1$s(uuid[], text[], text[], text[], text[], text[]), %1$s(text, text, text, jsonb, jsonb, uuid) TO $sql$ || quote_ident(writer),
      alias, result,
      generated || format(
        'BEGIN RETURN %s(ids, aggregate_types, aggregate_ids, event_types, payloads, %s); END',
        outbox_home.outbox_function_name(adoption.outbox_table, suffix),
        CASE WHEN sequence IS NULL THEN 'headers' ELSE format(
          $sql$ARRAY(SELECT (coalesce(given, '{}')::jsonb || jsonb_build_object('__outbox.id', nextval(to_regclass(%L))::text))::text FROM unnest(headers) AS given)$sql$,
          sequence) END),
      generated || format(
        'BEGIN RETURN (%s(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1]; END',
        alias));
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_create_aliases(outbox_adoptions) IS 'Private: part of outbox_adopt.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Refuses to adopt the table of a one-table setup (docs/guides/one-table.md) while the adoption would hide a loss:
--
-- - A row has "stayed" if no slot would have carried it. The writer marks such a row with a published_at in the far future,
--   so the adoption would take it for a published row.
-- - The setup's repair notes a possible gap in the publication's comment, which the full installation does not read.
--
-- outbox_plan_adoption calls this function. The step "start" of outbox_adoption_step calls it again while the table is
-- locked, because rows can stay until the trigger exists.
CREATE OR REPLACE FUNCTION outbox_check_one_table(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  is_new CONSTANT boolean := (outbox_home.outbox_adoption_of(source)).id IS NULL;
  stayed bigint;
  noted record;
BEGIN
  IF outbox_home.outbox_is_forwarded(source) OR (
    SELECT count(*) < 6 FROM pg_attribute
    WHERE attrelid = source AND (attname IN ('aggregate_type', 'aggregate_id', 'event_type', 'headers')
      OR attname = 'id' AND atttypid = 'uuid'::regtype OR attname = 'published_at' AND atttypid = 'timestamptz'::regtype))
  THEN
    RETURN;
  END IF;
  EXECUTE format('SELECT count(*) FROM %s WHERE published_at >= ''3000-01-01 00:00:00+00''', source) INTO stayed;
  IF stayed > 0 THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('%s of its rows have stayed because no slot would have carried them, and the adoption would skip them', stayed),
      CASE WHEN is_new THEN 'Send them with schema/one-table/repair.sql, and try again (docs/guides/one-table.md#rows-that-stay).'
           ELSE 'Their published_at is in the year 3000 or later. Set it to NULL, and give send_unpublished => true.' END);
  END IF;

  -- The times have one format, so they can be compared as text.
  SELECT pubname, max(note[2] COLLATE "C") FILTER (WHERE note[1] = 'possible gap') AS gap_until INTO noted
  FROM pg_publication AS publication JOIN pg_publication_rel ON prpubid = publication.oid,
    regexp_matches(obj_description(publication.oid, 'pg_publication'), '^Outbox Connect: (possible gap|gaps acknowledged) until (\S+)', 'gn') AS note
  WHERE prrelid = source AND NOT puballtables AND is_new
  GROUP BY pubname
  HAVING max(note[2] COLLATE "C") FILTER (WHERE note[1] = 'possible gap')
       > coalesce(max(note[2] COLLATE "C") FILTER (WHERE note[1] = 'gaps acknowledged'), '');
  IF FOUND THEN
    PERFORM outbox_home.outbox_refuse_adoption(
      source, format('publication "%s" notes a possible gap until %s, which the full installation would not report', noted.pubname, noted.gap_until),
      'Deal with that gap, acknowledge it with schema/one-table/acknowledge.sql, and try again (docs/guides/one-table.md#a-possible-gap).');
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_check_one_table(outbox_adoptions) IS
  'Private: refuses to adopt a table of the one-table setup that has rows that stayed, or a possible gap.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns whether a publication publishes the inserts into a table, either because it lists the table or because it is FOR
-- ALL TABLES and does not exclude it. The connector's functions use it to find the tables that a slot carries. Despite
-- the argument's name, the table does not have to be an outbox.
--
-- The entries that pg_publication_rel has for a publication FOR ALL TABLES are the tables of its EXCEPT clause.
CREATE OR REPLACE FUNCTION outbox_is_published(outbox regclass, publication text) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (
    SELECT FROM pg_publication AS p
    WHERE p.pubname = publication::name AND p.pubinsert
      AND CASE WHEN p.puballtables
        THEN NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid IN (outbox, pg_partition_root(outbox)))
        ELSE EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = outbox)
      END)
$function$;

COMMENT ON FUNCTION outbox_is_published(regclass, text) IS 'Private: whether a publication contains a table.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Checks whether a slot would deliver a row that is inserted into the given table now. It returns NULL if so, and otherwise
-- a code such as slot_missing, which outbox_shard_obstacle turns into a message. "filter" is the row filter that the
-- publication of a shard must have, or NULL for an outbox without shards.
--
-- The query reads the columns prqual and prattrs of pg_publication_rel, which PostgreSQL 14 lacks. There, these names
-- resolve to the subquery postgres_14.
CREATE OR REPLACE FUNCTION outbox_slot_check(outbox regclass, slot text, publication text, filter text) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN (
    SELECT CASE
      WHEN known.is_dropped THEN 'slot_dropped'
      WHEN s.slot_name IS NULL THEN 'slot_missing'
      WHEN s.temporary THEN 'slot_temporary'
      WHEN s.plugin <> 'pgoutput' THEN 'slot_plugin'
      WHEN s.wal_status = 'lost' THEN 'slot_invalidated'
      WHEN s.confirmed_flush_lsn IS NULL THEN 'slot_incomplete'
      WHEN p.oid IS NULL THEN 'publication_missing'
      WHEN known.undecodable_at = s.confirmed_flush_lsn THEN 'slot_undecodable'
      WHEN NOT outbox_home.outbox_is_plain_name(publication) THEN 'publication_name'
      WHEN filter IS NOT NULL AND outbox_home.outbox_filter_obstacle(outbox, publication, filter) IS NOT NULL
        THEN 'publication_filter'
      WHEN NOT outbox_home.outbox_is_published(outbox, publication) OR NOT p.puballtables AND NOT EXISTS (
        SELECT FROM pg_publication_rel
        WHERE prpubid = p.oid AND prrelid = outbox AND (filter IS NOT NULL OR prqual IS NULL)
          AND (prattrs IS NULL OR prattrs::smallint[] @> ARRAY(
            SELECT attnum FROM pg_attribute
            WHERE attrelid = outbox
              AND attname IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers', 'position', 'transient'))))
        THEN 'publication_incomplete'
      WHEN known.relay_publication <> publication THEN 'publication_unread'
    END
    FROM (SELECT NULL::pg_node_tree AS prqual, NULL::int2vector AS prattrs) AS postgres_14
    LEFT JOIN pg_replication_slots AS s ON s.slot_name = slot::name AND s.database = current_database()
    LEFT JOIN pg_publication AS p ON p.pubname = publication::name
    LEFT JOIN outbox_home.outbox_slots AS known ON known.slot_name = slot);
END
$function$;

COMMENT ON FUNCTION outbox_slot_check(regclass, text, text, text) IS
  'Private: NULL if the slot would deliver a row that is inserted now, otherwise a code that outbox_shard_obstacle explains.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the current end of the WAL. Callers such as outbox_cdc_hold store this LSN as a boundary. Everything that
-- has already been written lies before the boundary, and later changes that a slot reads lie after it.
--
-- On Aurora, pg_current_wal_insert_lsn() raises an error while logical decoding is off. The function then returns the LSN
-- of the last checkpoint instead.
--
-- Before PostgreSQL 19, that LSN is good enough as a boundary. Turning decoding on or off takes a restart, which writes a
-- checkpoint. The last checkpoint therefore lies after all WAL that an earlier logical slot has read, and before all WAL
-- that a future one will read. From 19 on, dropping the last logical slot turns decoding off without a checkpoint. So
-- even then, the function uses the checkpoint only if the server refuses the call.
CREATE OR REPLACE FUNCTION outbox_wal_end() RETURNS pg_lsn
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF coalesce(current_setting('effective_wal_level', true), current_setting('wal_level')) = 'logical' THEN
    RETURN pg_current_wal_insert_lsn();
  ELSIF current_setting('server_version_num')::integer >= 190000 THEN
    BEGIN
      RETURN pg_current_wal_insert_lsn();
    EXCEPTION WHEN object_not_in_prerequisite_state THEN
      NULL;
    END;
  END IF;
  RETURN (pg_control_checkpoint()).checkpoint_lsn;
END
$function$;

COMMENT ON FUNCTION outbox_wal_end() IS
  'Private: an LSN that separates what has been written from what a logical slot reads later.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Lists the tables, views and routines that the outbox migrations have created, and looks up each of them in the catalog.
-- Migrations, admin/1_roles.sql and outboxctl use the result to tell our objects from the user's objects in the same
-- schema.
--
-- scripts/migration generates the list in the body. The list is kept in a function instead of a table, because tests
-- truncate tables and a dump can omit their rows. Each entry has a signature, which is the argument types of a routine, or
-- the columns of a table or view. An object counts as ours only if it has both the name and the signature. The result
-- columns relation and routine identify that object, and are NULL if it is missing.
--
-- The result also includes the trigger functions outbox_forward_*, which outbox_adopt generates for adopted tables. An
-- upgraded installation has outbox_mark_published until outboxctl install drops it, and the result includes it until then.
CREATE OR REPLACE FUNCTION outbox_installed_objects()
RETURNS TABLE (kind text, name name, arguments text, relation regclass, routine regprocedure)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH listed (kind, name, signature) AS (VALUES
    ('function', 'outbox_accepts_binary', 'outbox_registry'),
    ('procedure', 'outbox_adopt', 'regclass, text, text, jsonb, text[], text, text, boolean, regclass, integer, interval, interval, text, text, boolean, boolean, boolean'),
    ('procedure', 'outbox_adopt_must_be_called_outside_a_transaction_block', ''),
    ('function', 'outbox_adoption_attempt', 'outbox_adoptions, text[]'),
    ('function', 'outbox_adoption_bypass', 'regclass'),
    ('function', 'outbox_adoption_columns', 'outbox_adoptions'),
    ('function', 'outbox_adoption_condition', 'outbox_adoptions, text'),
    ('function', 'outbox_adoption_fault', 'outbox_adoptions'),
    ('function', 'outbox_adoption_findings', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_flags', 'text'),
    ('function', 'outbox_adoption_forward', 'outbox_adoptions'),
    ('function', 'outbox_adoption_hand_back', 'outbox_adoptions'),
    ('function', 'outbox_adoption_has_marker', 'outbox_adoptions'),
    ('function', 'outbox_adoption_has_triggers', 'outbox_adoptions'),
    ('table', 'outbox_adoption_held', 'adoption_id, held_order, is_update, source_row'),
    ('function', 'outbox_adoption_id_problem', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_is_schedule', 'text'),
    ('function', 'outbox_adoption_mentions', 'text, text'),
    ('function', 'outbox_adoption_named', 'outbox_adoptions'),
    ('function', 'outbox_adoption_of', 'regclass'),
    ('function', 'outbox_adoption_order', 'regclass, text'),
    ('function', 'outbox_adoption_order_columns', 'outbox_adoptions'),
    ('function', 'outbox_adoption_other_columns', 'outbox_adoptions'),
    ('function', 'outbox_adoption_problem', 'regclass'),
    ('table', 'outbox_adoption_queue', 'event_id, aggregate_type, aggregate_id, event_type, payload, headers, adoption_id, queue_order'),
    ('table', 'outbox_adoption_rows', 'adoption_id, source_id, fingerprint, listed_at'),
    ('function', 'outbox_adoption_state_columns', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_step', 'outbox_adoptions, text, interval, timestamp with time zone'),
    ('function', 'outbox_adoption_tables', 'regclass'),
    ('function', 'outbox_adoption_trial', 'outbox_adoptions, boolean, interval, timestamp with time zone'),
    ('function', 'outbox_adoption_trial_rows', 'outbox_adoptions, boolean'),
    ('function', 'outbox_adoption_unique_keys', 'outbox_adoptions'),
    ('function', 'outbox_adoption_unmarked', 'outbox_adoptions, text'),
    ('function', 'outbox_adoption_waiting_index', 'outbox_adoptions'),
    ('function', 'outbox_adoption_warn_order', 'outbox_adoptions'),
    ('table', 'outbox_adoptions', 'source_table, outbox_table, id, columns, constants, header_columns, backlog, slot_name, publication_name, state, source_schema, source_name, waiting, waiting_columns, order_by, send_updates, send_early, tracking, presumed_sent, has_gap, is_salted, trigger_version'),
    ('function', 'outbox_advance_bookmarks', 'text'),
    ('function', 'outbox_advance_held_bookmark', 'regclass'),
    ('function', 'outbox_advance_waiting_bookmark', 'regclass'),
    ('function', 'outbox_age', 'timestamp with time zone'),
    ('function', 'outbox_allow_binary', 'regclass'),
    ('function', 'outbox_allow_dump', 'regclass'),
    ('function', 'outbox_allow_topics', 'text[], regclass'),
    ('function', 'outbox_allow_untyped', 'regclass'),
    ('function', 'outbox_alter_each', 'regprocedure'),
    ('function', 'outbox_await_writers', 'regclass[]'),
    ('table', 'outbox_baselines', 'slot_name, outbox_table, baseline, system_identifier, publication_entry, confirmed_lsn'),
    ('function', 'outbox_beat', 'text, timestamp with time zone'),
    ('function', 'outbox_bookmark', 'text, text, text, boolean'),
    ('table', 'outbox_bookmarks', 'subject, scope, basis, start, noted_at, server_started'),
    ('function', 'outbox_cdc_baselines', 'text, text, boolean'),
    ('function', 'outbox_cdc_check', 'text, text'),
    ('function', 'outbox_cdc_confirm', 'text, pg_lsn'),
    ('function', 'outbox_cdc_discards_of', 'text, uuid[]'),
    ('function', 'outbox_cdc_failed_events', 'text'),
    ('function', 'outbox_cdc_held_aggregates', 'text, bigint, integer'),
    ('function', 'outbox_cdc_held_among', 'text, bigint[]'),
    ('function', 'outbox_cdc_held_begin', 'text, uuid'),
    ('function', 'outbox_cdc_held_changes', 'text, bigint'),
    ('function', 'outbox_cdc_held_outcomes', 'text, bigint[], text[], text[], text[]'),
    ('function', 'outbox_cdc_held_page', 'text, bigint, integer, bigint'),
    ('function', 'outbox_cdc_hold', 'text, uuid, jsonb'),
    ('function', 'outbox_cdc_keep_quarantined', 'text, uuid, jsonb, boolean'),
    ('function', 'outbox_cdc_parked_event', 'text, bigint'),
    ('function', 'outbox_cdc_pending', 'text, regclass, bigint, bigint, bigint[], integer'),
    ('function', 'outbox_cdc_precedes_drop', 'text, pg_lsn, timestamp with time zone'),
    ('function', 'outbox_cdc_register', 'text, text, boolean'),
    ('function', 'outbox_cdc_retried', 'text, bigint, bigint'),
    ('function', 'outbox_cdc_row_states', 'text, regclass, bigint[], uuid[]'),
    ('function', 'outbox_cdc_settle', 'text, text, bigint[], uuid[], bigint[]'),
    ('function', 'outbox_cdc_slot_fault', 'text, text'),
    ('function', 'outbox_cdc_sort_held', 'text, uuid, regclass, bigint'),
    ('function', 'outbox_cdc_standby_behind', 'text, pg_lsn'),
    ('function', 'outbox_cdc_tidy', 'text, integer'),
    ('function', 'outbox_cdc_undecodable', 'text'),
    ('function', 'outbox_cdc_writers', 'text, regclass'),
    ('function', 'outbox_check_adoptions', ''),
    ('function', 'outbox_check_arguments', 'text, integer, regclass'),
    ('function', 'outbox_check_event', 'oid, text, text, text, jsonb, jsonb, timestamp with time zone'),
    ('function', 'outbox_check_names', 'text, text, text, integer'),
    ('function', 'outbox_check_one_table', 'outbox_adoptions'),
    ('function', 'outbox_cleanup', 'interval, integer, regclass'),
    ('function', 'outbox_cleanup_adopted', 'regclass, timestamp with time zone, integer'),
    ('function', 'outbox_clear_gap', 'regclass'),
    ('function', 'outbox_clear_quarantine', 'regclass'),
    ('function', 'outbox_cluster', ''),
    ('function', 'outbox_column_type', 'regclass, text'),
    ('function', 'outbox_complete_publication', 'regclass'),
    ('function', 'outbox_correct', 'uuid, jsonb, regclass'),
    ('function', 'outbox_correct_pending', 'regclass, uuid[], bigint[], boolean, text[], text[], text[], jsonb[], jsonb[]'),
    ('function', 'outbox_count_held', 'regclass, text[]'),
    ('function', 'outbox_count_pending', 'regclass'),
    ('function', 'outbox_count_unsent', 'outbox_adoptions'),
    ('function', 'outbox_create', 'text, text, text, text, integer'),
    ('function', 'outbox_create_aliases', 'outbox_adoptions'),
    ('function', 'outbox_create_overload', 'regclass, text, text, text, text, text, text'),
    ('function', 'outbox_create_partitioned', 'text, text, integer, text, text, integer'),
    ('function', 'outbox_create_partitions', 'regclass, integer, date'),
    ('function', 'outbox_create_polling', 'regclass'),
    ('function', 'outbox_create_replay_trigger', 'regclass'),
    ('function', 'outbox_create_table', 'regclass, text, text'),
    ('function', 'outbox_create_wrapper', 'regclass, text, text, text, text, text'),
    ('function', 'outbox_create_writer', 'outbox_registry, text, boolean, regtype, text, text, text'),
    ('function', 'outbox_describe_adoption', 'outbox_adoptions'),
    ('function', 'outbox_direct_writers', 'regclass'),
    ('function', 'outbox_discard', 'uuid[], regclass'),
    ('function', 'outbox_discard_pending', 'regclass, uuid[], bigint[], boolean'),
    ('table', 'outbox_discarded', 'outbox_table, id'),
    ('function', 'outbox_drain_queue', 'outbox_adoptions'),
    ('function', 'outbox_drop_partition', 'regclass, regclass'),
    ('procedure', 'outbox_drop_partitions', 'regclass, interval, name[], integer'),
    ('function', 'outbox_dump_roles', ''),
    ('function', 'outbox_end_adoption', 'regclass, text'),
    ('function', 'outbox_entry', 'regclass'),
    ('function', 'outbox_event_id', 'uuid, text'),
    ('function', 'outbox_expired_partitions', 'regclass, interval, name[]'),
    ('function', 'outbox_explicit_topics', 'regclass'),
    ('function', 'outbox_fill', 'text, jsonb'),
    ('function', 'outbox_filter_obstacle', 'regclass, text, text'),
    ('function', 'outbox_find_problem', 'regclass'),
    ('function', 'outbox_first_held', 'regclass'),
    ('function', 'outbox_first_waiting', 'regclass'),
    ('function', 'outbox_function_name', 'regclass, text'),
    ('function', 'outbox_generate_functions', 'outbox_registry'),
    ('function', 'outbox_generate_names', 'outbox_registry'),
    ('function', 'outbox_generate_writers', 'outbox_registry'),
    ('function', 'outbox_give_up_slots', 'regclass'),
    ('function', 'outbox_grants', 'regclass'),
    ('table', 'outbox_heartbeat', 'slot_name, beat_at, lsn, system_identifier, acknowledged'),
    ('table', 'outbox_held', 'slot_name, place, outbox_table, event_id, lsn, committed_at, aggregate_hash, topic, state, reason, attempts, first_at, last_at, is_refused, holds_topic, column_names, column_types, column_texts, bytes, stored_lsn, row_position'),
    ('function', 'outbox_held_basis', ''),
    ('function', 'outbox_held_condition', 'regclass'),
    ('table', 'outbox_held_discards', 'slot_name, lsn, event_id, table_of'),
    ('function', 'outbox_held_problem', 'regclass'),
    ('table', 'outbox_held_slots', 'slot_name, relay_session, is_served, last_place, operator_changes'),
    ('function', 'outbox_highest_position', 'regclass'),
    ('function', 'outbox_installed_objects', ''),
    ('function', 'outbox_installed_version', ''),
    ('function', 'outbox_is_forwarded', 'regclass'),
    ('function', 'outbox_is_outbox', 'regclass'),
    ('function', 'outbox_is_owned', 'regclass'),
    ('function', 'outbox_is_plain_name', 'text'),
    ('function', 'outbox_is_published', 'regclass, text'),
    ('function', 'outbox_is_replaying', 'regclass, bigint'),
    ('function', 'outbox_is_replaying_day', 'regclass, timestamp with time zone, timestamp with time zone'),
    ('function', 'outbox_keep_pages', 'regclass'),
    ('function', 'outbox_last_position', 'regclass'),
    ('function', 'outbox_list_adopted', 'outbox_adoptions, text, text[]'),
    ('function', 'outbox_map_adoption', 'regclass, regclass, jsonb, jsonb, text[], text, text'),
    ('function', 'outbox_map_columns', 'regclass, jsonb, jsonb'),
    ('function', 'outbox_map_headers', 'regclass, text[]'),
    ('function', 'outbox_marker_obstacle', 'outbox_adoptions'),
    ('function', 'outbox_merge_constraints', ''),
    ('function', 'outbox_merge_headers', 'text, jsonb'),
    ('function', 'outbox_need_owned', 'regclass'),
    ('function', 'outbox_need_parked_table', 'text, regclass'),
    ('function', 'outbox_note_gap', 'text, text'),
    ('function', 'outbox_note_payloads', 'regclass, text, boolean'),
    ('function', 'outbox_note_spill_check', 'text'),
    ('function', 'outbox_note_topics', 'regclass, text, text[]'),
    ('function', 'outbox_note_unmarked', ''),
    ('function', 'outbox_notify', 'boolean, regclass'),
    ('function', 'outbox_notify_relay', ''),
    ('function', 'outbox_oldest_held', 'regclass, text'),
    ('function', 'outbox_open_writers', 'regclass'),
    ('function', 'outbox_parked_table', 'regclass'),
    ('function', 'outbox_partition_kept_because', 'regclass, regclass'),
    ('function', 'outbox_partition_open_because', 'regclass, timestamp with time zone'),
    ('function', 'outbox_partitions', 'regclass'),
    ('function', 'outbox_pause_writers', 'regclass, interval, timestamp with time zone, text'),
    ('function', 'outbox_pending_events', 'regclass'),
    ('function', 'outbox_plan_adoption', 'outbox_adoptions, text, text, boolean'),
    ('function', 'outbox_plan_backlog', 'outbox_adoptions, boolean'),
    ('function', 'outbox_polled_until', 'regclass'),
    ('function', 'outbox_polling_register', 'regclass, boolean'),
    ('function', 'outbox_properties', 'text'),
    ('function', 'outbox_publication_entry', 'regclass, text'),
    ('table', 'outbox_quarantine_resolved', 'record, outcome, resolved_at'),
    ('table', 'outbox_quarantined', 'table_name, event_id, column_texts'),
    ('function', 'outbox_queue_backlog', 'outbox_adoptions'),
    ('function', 'outbox_queue_held', 'outbox_adoptions'),
    ('function', 'outbox_queue_rows', 'outbox_adoptions, text, text, text'),
    ('function', 'outbox_read_integer', 'bytea, integer, integer'),
    ('function', 'outbox_read_slot', 'text, text, pg_lsn, name, oid[]'),
    ('function', 'outbox_read_status', ''),
    ('function', 'outbox_read_string', 'bytea'),
    ('function', 'outbox_read_until', 'text'),
    ('function', 'outbox_refuse_adoption', 'regclass, text, text'),
    ('function', 'outbox_refuse_trigger', 'text, bigint, bigint'),
    ('function', 'outbox_regenerate', 'regclass'),
    ('table', 'outbox_registry', 'outbox_table, slot_name, publication_name, shards, relay, relay_since, possible_gap, possible_gap_at, adopted_publication, publish_errors, publish_error, publish_error_at, quarantined_events, binary_payloads, text_only_relays'),
    ('function', 'outbox_relax_constraints', 'regclass'),
    ('function', 'outbox_relay_obstacle', 'regclass, name, name, integer'),
    ('function', 'outbox_relay_problem', 'regclass'),
    ('function', 'outbox_relay_report', 'regclass, text, integer, text, integer'),
    ('table', 'outbox_relay_topics', 'outbox_table, relay_name, topics, declared_at'),
    ('function', 'outbox_release', 'uuid[], regclass'),
    ('function', 'outbox_renew_baseline', 'text, text, regclass, text, boolean'),
    ('function', 'outbox_replay_as_copies', 'regclass, uuid[], timestamp with time zone[], jsonb'),
    ('function', 'outbox_replay_cancel', 'regclass'),
    ('function', 'outbox_replay_check_payloads', 'regclass, uuid[]'),
    ('function', 'outbox_replay_events', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass'),
    ('function', 'outbox_replay_fits', 'text, text, jsonb'),
    ('table', 'outbox_replay_queue', 'outbox_table, position, id, created_at'),
    ('function', 'outbox_replay_start', 'uuid[], text, text, text, timestamp with time zone, timestamp with time zone, regclass, text, text'),
    ('function', 'outbox_replay_step', 'integer, regclass'),
    ('function', 'outbox_replay_unmarked', ''),
    ('table', 'outbox_replays', 'id, outbox_table, label, for_consumer, events, sent, state, started_by, started_at, ended_at, rate'),
    ('function', 'outbox_report_adoption', 'outbox_adoptions'),
    ('function', 'outbox_report_grants', 'regclass'),
    ('function', 'outbox_resolve_held', 'regclass, uuid[], boolean'),
    ('function', 'outbox_resume_repaired', 'regclass'),
    ('function', 'outbox_retry_unsettled', 'regclass, integer'),
    ('function', 'outbox_role', 'text'),
    ('function', 'outbox_rules', 'regclass'),
    ('function', 'outbox_save_adoption', 'outbox_adoptions'),
    ('function', 'outbox_served_by', 'text'),
    ('function', 'outbox_served_filter', 'text, regclass'),
    ('function', 'outbox_set_bookmark', 'text, text, text, numeric, boolean'),
    ('function', 'outbox_set_relay', 'text, regclass'),
    ('function', 'outbox_settle_held', 'text, regclass, bigint[], uuid[]'),
    ('function', 'outbox_settle_rows', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_shard_filter', 'integer, integer'),
    ('function', 'outbox_shard_name', 'text, integer, integer'),
    ('function', 'outbox_shard_obstacle', 'regclass, text, text, text'),
    ('view', 'outbox_shards', 'outbox_table, relay, shards, shard, slot_name, publication_name, row_filter'),
    ('function', 'outbox_slot_check', 'regclass, text, text, text'),
    ('table', 'outbox_slots', 'slot_name, undecodable_at, relay_publication, relay_cluster, is_dropped, dropped_lsn, dropped_at, spill_checked_at'),
    ('function', 'outbox_spill_obstacle', 'text'),
    ('function', 'outbox_start_baselines', 'regclass'),
    ('view', 'outbox_status', 'outbox_table, relay, slot_name, publication_name, shards, max_event_age, problem, possible_gap, possible_gap_at, slots, relay_delay, heartbeat_age, parked_events, parked_event_id, parked_reason, publish_errors, last_publish_error, last_publish_error_at, quarantined_events, problem_code, parked_events_estimated, pending_rows, table_bytes'),
    ('function', 'outbox_table_bytes', 'regclass'),
    ('function', 'outbox_take_slot', 'outbox_adoptions'),
    ('function', 'outbox_takeover_problem', 'text, text'),
    ('function', 'outbox_template_array_form', 'outbox_registry, jsonb, text'),
    ('function', 'outbox_template_backlog', 'outbox_adoptions'),
    ('function', 'outbox_template_backlog_order', 'outbox_adoptions'),
    ('function', 'outbox_template_fingerprint', 'outbox_adoptions'),
    ('function', 'outbox_template_forwarder', 'outbox_adoptions'),
    ('function', 'outbox_template_mapping', 'outbox_adoptions, text'),
    ('function', 'outbox_template_marker', 'outbox_adoptions'),
    ('function', 'outbox_template_order', 'outbox_adoptions'),
    ('function', 'outbox_template_parts', 'regclass, boolean'),
    ('function', 'outbox_template_retained', 'jsonb'),
    ('function', 'outbox_template_row_form', 'outbox_registry, jsonb, text'),
    ('function', 'outbox_template_transient', 'regclass, jsonb'),
    ('function', 'outbox_template_unsent', 'outbox_adoptions'),
    ('function', 'outbox_template_waiting', 'outbox_adoptions'),
    ('function', 'outbox_topic_condition', 'regclass'),
    ('function', 'outbox_try_adoption', 'outbox_adoptions, integer, interval, interval'),
    ('function', 'outbox_try_settling', 'regclass, bigint[], uuid[]'),
    ('function', 'outbox_unadopted_tables', 'text'),
    ('table', 'outbox_unmarked', 'outbox_table, position, id, created_at'),
    ('table', 'outbox_unsettled', 'outbox_table, position, id, transaction_id, reason, acknowledged_at, retries'),
    ('function', 'outbox_uuidv7', ''),
    ('function', 'outbox_waiting_basis', 'regclass'),
    ('function', 'outbox_waiting_condition', 'regclass'),
    ('function', 'outbox_wal_end', '')
  ), home AS (SELECT to_regnamespace($name$outbox_home$name$) AS schema)
  SELECT kind, name::name, CASE WHEN kind IN ('function', 'procedure') THEN signature END,
    (SELECT oid::regclass FROM pg_class
     WHERE relnamespace = schema AND relname = name::name
       AND (kind = 'table' AND relkind IN ('r', 'p') OR kind = 'view' AND relkind = 'v')
       AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = oid) @> string_to_array(signature, ', ')),
    (SELECT oid::regprocedure FROM pg_proc
     WHERE pronamespace = schema AND proname = name::name AND kind IN ('function', 'procedure')
       AND replace(replace(oidvectortypes(proargtypes), schema || '.', ''), '"', '') = signature)
  FROM listed, home
  UNION ALL
  SELECT 'function', proname, '', NULL, pg_proc.oid::regprocedure FROM pg_proc JOIN home ON pronamespace = schema
  WHERE proname ~ '^outbox_forward_[0-9a-f]{8}$' AND prorettype = 'trigger'::regtype AND prosecdef
  UNION ALL
  SELECT 'function', proname, oidvectortypes(proargtypes), NULL, pg_proc.oid::regprocedure FROM pg_proc JOIN home ON pronamespace = schema
  WHERE proname = 'outbox_mark_published' AND proargnames = '{batch, outbox, slot, publication, shards}'
    AND prosrc ~ '^[[:space:]]*SELECT 0[[:space:]]*$'
$function$;

COMMENT ON FUNCTION outbox_installed_objects() IS
  'Lists the tables, views and routines that all outboxes of this schema share, with the argument types of each routine. relation and routine are NULL if the object is missing. Each outbox in outbox_registry also has its table, its write functions and its table of parked events.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the schema's version, which is the number of its last outbox migration. scripts/migration writes that number into
-- the body. Our tools also read the number from the function's source text in pg_proc, because their role may lack the
-- privilege to call the function. The line with the number, including its comment, must therefore keep its form.
CREATE OR REPLACE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 39 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Fails unless the table name, the slot name, the publication name and the number of shards are valid for an outbox.
-- outbox_create calls it.
--
-- With several shards, the name of each shard's slot and publication ends with the shard's index. The last shard has the
-- highest index and therefore the longest names, so the function checks the length of those names.
CREATE OR REPLACE FUNCTION outbox_check_names(table_name text, slot_name text, publication_name text, shards integer) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  -- The last shard has the longest names.
  last_slot CONSTANT text := outbox_home.outbox_shard_name(slot_name, shards, shards - 1);
  last_publication CONSTANT text := outbox_home.outbox_shard_name(publication_name, shards, shards - 1);
BEGIN
  IF table_name ~ '[^[:space:]]' IS NOT TRUE OR octet_length(table_name) > 56 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Outbox table %L: expected a name of 1 to 56 bytes, found %s bytes.', table_name, octet_length(table_name)),
      HINT = 'PostgreSQL truncates names to 63 bytes, and the functions are named <table>_write and <table>_append.';
  ELSIF shards NOT BETWEEN 1 AND 64 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Outbox table %L: expected 1 to 64 shards, found %s.', table_name, shards),
      HINT = 'Each shard needs its own slot and connector, and each slot reads the whole WAL.';
  ELSIF shards > 1 AND current_setting('server_version_num')::integer < 150000 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'feature_not_supported',
      MESSAGE = format('Outbox table %L: %s shards need row filters, which require PostgreSQL 15 or later.', table_name, shards),
      HINT = 'Use one shard, or a newer server.';
  ELSIF last_slot !~ '^[a-z0-9_]{1,63}$' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Slot %L: expected 1 to 63 characters, each one of a-z, 0-9 and _.', last_slot),
      HINT = 'PostgreSQL allows no other characters in the name of a replication slot.';
  ELSIF publication_name !~ '[^[:space:]]' OR octet_length(last_publication) > 63 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Publication %L: expected a name of 1 to 63 bytes, found %s bytes.', last_publication, octet_length(last_publication)),
      HINT = 'Give the name as it appears in the catalog, without quotes.';
  ELSIF NOT outbox_home.outbox_is_plain_name(publication_name) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Publication %L: expected a name without capitals, whitespace, commas, quotes or backslashes.', publication_name),
      HINT = 'Debezium sends the name unquoted, so the slot would skip every event. Pass another publication_name, such as order_events.';
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_check_names(text, text, text, integer) IS 'Private: part of outbox_create.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code and the message of the first problem with an outbox, or NULLs if there is none. The view outbox_status
-- shows the result, and the relays log the message. The function checks, in this order:
--
-- 1. The outbox's adopted tables, which are application tables whose new rows a trigger forwards to the outbox.
-- 2. The state in the registry. It is a problem if a switch between relays is unfinished, or if a polled outbox still has
--    a slot.
-- 3. The slot and the publication of each shard. This takes two calls. First, outbox_slot_check returns a problem's code.
--    Then outbox_shard_obstacle checks the slot again, and returns the explanation. Slots are not transactional, so a slot
--    can change between the two calls. If the second call finds no problem, its newer result counts, and the code from the
--    first call is ignored.
-- 4. Whether the CDC relay's publications include the heartbeat table.
-- 5. Whether the CDC relay has been unable to settle a delivered row for more than a minute.
-- 6. Whether rows have waited for ten minutes although no relay has registered.
--
-- A problem of step 3 is reported only if the outbox is in use, which means that it has unpublished rows, has a CDC relay
-- or is listed in a publication. The reason is that the migrations always create the table "outbox", even in a database
-- that uses only other outboxes. Such an unused outbox needs no slot and no publication.
CREATE OR REPLACE FUNCTION outbox_find_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  obstacle text;
  is_used boolean;
  unsettled outbox_home.outbox_unsettled;
BEGIN
  SELECT * INTO code, message FROM outbox_home.outbox_adoption_problem(outbox);
  IF code IS NOT NULL THEN
    RETURN;
  ELSIF entry.relay = 'switching' THEN
    code := 'relay_switching';
    message := format('%s is switching between relays. Stop one of them, and end the switch with outbox_set_relay (docs/operations/switching-relays.md).', outbox);
    RETURN;
  ELSIF entry.relay = 'polling' THEN
    SELECT 'polled_with_slot',
           format('%s is polled, but slot "%s" still retains WAL for it. Run outboxctl drop-slot (docs/operations/switching-relays.md).', outbox, slot_name)
    INTO code, message
    FROM outbox_home.outbox_shards AS shard
    WHERE outbox_table = outbox AND outbox_home.outbox_is_published(outbox, publication_name)
      AND EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = shard.slot_name AND s.database = current_database())
    LIMIT 1;
    RETURN;
  END IF;

  SELECT * INTO unsettled FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox ORDER BY position LIMIT 1;
  -- Slots are not transactional, so the two calls can disagree. The second one is the newer.
  SELECT checked, outbox_home.outbox_shard_obstacle(outbox, slot_name, publication_name, row_filter) INTO code, obstacle
  FROM outbox_home.outbox_shards, outbox_home.outbox_slot_check(outbox, slot_name, publication_name, row_filter) AS checked
  WHERE outbox_table = outbox AND checked IS NOT NULL ORDER BY shard LIMIT 1;
  IF obstacle IS NOT NULL THEN
    -- The migrations always create table outbox, also where only other outboxes are used.
    is_used := entry.relay = 'cdc' OR EXISTS (
      SELECT FROM pg_publication_rel JOIN pg_publication AS p ON p.oid = prpubid WHERE prrelid = outbox AND NOT puballtables);
    IF NOT is_used THEN
      EXECUTE format('SELECT (SELECT min(position) FROM %s WHERE published_at IS NULL) IS NOT NULL', outbox) INTO is_used;
    END IF;
    IF is_used THEN
      message := format('Events of %s do not arrive through a slot, because %s. They stay in the table, from which a running connector sends them. See docs/operations/slot-recovery.md.', outbox, obstacle);
    END IF;
  ELSIF entry.relay = 'cdc' AND EXISTS (
    SELECT FROM outbox_home.outbox_shards
    WHERE outbox_table = outbox AND NOT outbox_home.outbox_is_published($name$outbox_home.outbox_heartbeat$name$::regclass, publication_name))
  THEN
    code := 'heartbeat_unpublished';
    message := format('The connector of %s cannot use its slot, because its publication lacks outbox_heartbeat. Run admin/2_publication.sql.', outbox);
  ELSIF unsettled.acknowledged_at < now() - interval '1 minute' THEN
    code := 'rows_unsettled';
    message := format(
      'Rows of %s stay pending although Kafka has their events, because %s. The connector does not send them again, and keeps trying to delete or mark them. Check the table''s triggers, rules and locks. Triggers run as the outbox''s owner, without a search path.',
      outbox, unsettled.reason);
  ELSIF entry.relay = 'unknown' AND (outbox_home.outbox_polled_until(outbox)).oldest < now() - interval '10 minutes' THEN
    code := 'relay_unknown';
    message := format(
      'Rows of %s are pending, but no relay has registered. Start OutboxCdcSource. If Debezium''s PostgresConnector reads the slot, it deletes no rows, so replace it with outboxctl install.',
      outbox);
  END IF;
  code := CASE WHEN message IS NOT NULL THEN code END;
END
$function$;

COMMENT ON FUNCTION outbox_find_problem(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Computes the rows of the view outbox_status, one for each registered outbox. The comments on that view describe the
-- columns. For each outbox, the function does the following:
--
-- 1. It looks for problems, such as a missing slot, and reports the first one that it finds. It also counts the pending
--    rows.
-- 2. It counts the events that the polling relay has parked, that is, has stopped trying to send. Unless the CDC relay has
--    registered, it also finds the oldest pending row that is not parked. Its age shows whether the relay is late.
-- 3. For the CDC relay, it uses the heartbeats to find the time up to which the slowest shard has delivered events.
-- 4. It includes the CDC relay's events in the table outbox_held. These events are parked, or are waiting behind a parked
--    event or for their topic.
--
-- Step 2 uses a single statement, so that both of its results come from one snapshot. Suppose that an operator is releasing
-- a parked event for a retry at that moment. With two statements, the first could count the event as parked, and the second
-- could then report the same event as late.
--
-- Steps 2 to 4 store the times that they find in two variables:
-- - waiting_since is the time since which the oldest undelivered event may have been waiting. Parked events count.
-- - relayed_until is the time since which the oldest undelivered event that is not parked may have been waiting.
CREATE OR REPLACE FUNCTION outbox_read_status() RETURNS TABLE(outbox_table text, relay text, slot_name text, publication_name text, shards integer, max_event_age interval, problem text, possible_gap text, possible_gap_at timestamptz, slots text[], relay_delay interval, heartbeat_age interval, parked_events bigint, parked_event_id uuid, parked_reason text, publish_errors bigint, last_publish_error text, last_publish_error_at timestamptz, quarantined_events bigint, problem_code text, parked_events_estimated boolean, pending_rows bigint, table_bytes bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET jit = off
AS $function$
#variable_conflict use_column
DECLARE
  entry outbox_home.outbox_registry;
  parked regclass;
  waiting_since timestamptz;
  relayed_until timestamptz;
  last_beat timestamptz;
  first_pending timestamptz;
  held record;
BEGIN
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry WHERE outbox_home.outbox_is_outbox(outbox_table) ORDER BY outbox_table::text
  LOOP
    SELECT NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL
    INTO waiting_since, relayed_until, last_beat, pending_rows, table_bytes, parked_events, parked_event_id, parked_reason;

    IF NOT outbox_home.outbox_is_owned(entry.outbox_table) THEN
      problem_code := 'not_owned';
      problem := format('%s does not belong to %I. Run admin/1_roles.sql for it.', entry.outbox_table, current_user);
    ELSE
      SELECT * INTO problem_code, problem FROM outbox_home.outbox_find_problem(entry.outbox_table);
      pending_rows := outbox_home.outbox_count_pending(entry.outbox_table);
      table_bytes := outbox_home.outbox_table_bytes(entry.outbox_table);

      parked := outbox_home.outbox_parked_table(entry.outbox_table);
      IF parked IS NOT NULL THEN
        -- One statement has one snapshot: an event that is being released counts as parked or as late, never as both.
        EXECUTE format(
          'SELECT * FROM (
             SELECT count(*), (array_agg(event_id ORDER BY first_at, event_id))[1], (array_agg(reason ORDER BY first_at, event_id))[1]
             FROM %s WHERE state = ''parked'') AS parked (events, event_id, reason)
           LEFT JOIN %s($1) ON $2', parked, $name$outbox_home.outbox_polled_until$name$)
        INTO parked_events, parked_event_id, parked_reason, waiting_since, relayed_until
        USING entry.outbox_table, entry.relay IN ('polling', 'unknown');
      ELSIF entry.relay IN ('polling', 'unknown') THEN
        SELECT * INTO waiting_since, relayed_until FROM outbox_home.outbox_polled_until(entry.outbox_table);
      END IF;
    END IF;

    IF entry.relay <> 'polling' THEN
      first_pending := nullif(waiting_since, 'infinity');
      SELECT CASE WHEN count(read_until) = count(*) THEN min(read_until) END,
             CASE WHEN count(beats.newest) = count(*) THEN min(beats.newest) END
      INTO relayed_until, last_beat
      FROM outbox_home.outbox_shards AS shard,
      LATERAL (
        SELECT min(beat_at), max(beat_at), max(acknowledged)
        FROM outbox_home.outbox_heartbeat AS beat
        WHERE beat.slot_name = shard.slot_name AND beat_at <= clock_timestamp()) AS beats (oldest, newest, acknowledged),
      LATERAL (SELECT coalesce(
        greatest(outbox_home.outbox_read_until(shard.slot_name), beats.acknowledged), beats.oldest,
        CASE WHEN entry.relay <> 'unknown' AND entry.relay_since <= clock_timestamp() THEN entry.relay_since END)) AS progress (read_until)
      WHERE shard.outbox_table = entry.outbox_table;
      waiting_since := least(relayed_until, first_pending);
    END IF;

    SELECT min(oldest.committed_at) AS since, min(oldest.committed_at) FILTER (WHERE kind <> 'parked') AS sendable_since,
           max(oldest.event_id::text) FILTER (WHERE kind = 'parked') AS event_id, max(oldest.reason) FILTER (WHERE kind = 'parked') AS reason,
           outbox_home.outbox_count_held(entry.outbox_table, '{parked}'::text[]) AS parked
    INTO held
    FROM unnest('{parked, queued, topic_denied, topic_missing}'::text[]) AS kind, outbox_home.outbox_oldest_held(entry.outbox_table, kind) AS oldest;
    IF held.since IS NOT NULL THEN
      waiting_since := least(waiting_since, held.since);
      relayed_until := least(relayed_until, held.sendable_since);
      parked_events := parked_events + held.parked;
      parked_event_id := coalesce(parked_event_id, held.event_id::uuid);
      parked_reason := coalesce(parked_reason, held.reason);
      IF problem IS NULL THEN
        SELECT * INTO problem_code, problem FROM outbox_home.outbox_held_problem(entry.outbox_table);
      END IF;
    END IF;

    outbox_table := entry.outbox_table::text;
    relay := entry.relay;
    slot_name := entry.slot_name;
    publication_name := entry.publication_name;
    shards := entry.shards;
    slots := ARRAY(SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = entry.outbox_table ORDER BY shard);
    relay_delay := outbox_home.outbox_age(relayed_until);
    heartbeat_age := outbox_home.outbox_age(last_beat);
    max_event_age := outbox_home.outbox_age(waiting_since);
    possible_gap := entry.possible_gap;
    possible_gap_at := entry.possible_gap_at;
    parked_events_estimated := held.parked > 10000;
    publish_errors := entry.publish_errors;
    last_publish_error := entry.publish_error;
    last_publish_error_at := entry.publish_error_at;
    quarantined_events := entry.quarantined_events;
    RETURN NEXT;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_read_status() IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
DO $block$
BEGIN
  PERFORM outbox_alter_each('outbox_regenerate(regclass)'::pg_catalog.regprocedure);
EXCEPTION WHEN duplicate_function THEN -- a function of the user's has the name of a write function
  RAISE WARNING 'The write functions were not regenerated: %', SQLERRM USING HINT = 'Correct that, then run SELECT outbox_regenerate().';
END
$block$;
$source$, 'outbox_home', home);

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.

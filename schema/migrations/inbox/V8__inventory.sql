-- The schema states its version and lists its objects.
--
-- It does not block consumers. Run it in one transaction, in the schema of V1.

DO $block$
BEGIN
  IF pg_catalog.to_regprocedure(pg_catalog.concat(pg_catalog.quote_ident(pg_catalog.current_schema()), '.inbox_first_time(text, uuid)')) IS NULL THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 7 of the inbox.',
      HINT = 'Put its schema first on the search_path, and apply the migrations in order.';
  END IF;
END
$block$;

-- The uninstall of 0.6.0 and earlier does not know these two functions, and leaves them behind.
DO $block$
BEGIN
  IF EXISTS (
    SELECT FROM pg_catalog.pg_proc JOIN pg_catalog.pg_namespace ON pg_namespace.oid = pronamespace
    WHERE nspname = pg_catalog.current_schema() AND proname = 'inbox_installed_version' AND prosrc ~ 'SELECT 8 -- of Outbox Connect')
  THEN
    DROP FUNCTION inbox_installed_version(), inbox_installed_objects();
  END IF;
END
$block$;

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
-- scripts/migration writes the list. It is not a table, because tests truncate tables and a dump can omit their rows.
-- A signature is the argument types of a routine, or the columns of a table or view.
CREATE FUNCTION inbox_installed_objects()
RETURNS TABLE (kind text, name name, arguments text, relation regclass, routine regprocedure)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH listed (kind, name, signature) AS (VALUES
    ('table', 'inbox', 'consumer, message_id, received_at'),
    ('table', 'inbox_attempt', 'consumer, topic, partition, record_offset, attempts, error, last_at'),
    ('function', 'inbox_create_partitioned', 'integer'),
    ('function', 'inbox_create_partitions', 'integer, date'),
    ('function', 'inbox_delete_rows', 'regclass, timestamp with time zone, timestamp with time zone, integer'),
    ('function', 'inbox_drop_partition', 'regclass'),
    ('procedure', 'inbox_drop_partitions', 'integer'),
    ('function', 'inbox_empty_partition', 'timestamp with time zone'),
    ('function', 'inbox_first_id', 'timestamp with time zone'),
    ('function', 'inbox_first_time', 'text, uuid'),
    ('function', 'inbox_id_time', 'uuid'),
    ('function', 'inbox_installed_objects', ''),
    ('function', 'inbox_installed_version', ''),
    ('table', 'inbox_parked', 'consumer, topic, partition, record_offset, message_key, message_id, reason, error, attempts, parked_at, key_hash, retry'),
    ('function', 'inbox_partitions', ''),
    ('table', 'inbox_progress', 'consumer, topic, partition, finished_to, started_to, run, started_at'),
    ('function', 'inbox_prune', 'interval, integer'),
    ('function', 'inbox_prune_until', 'timestamp with time zone, timestamp with time zone, integer'),
    ('function', 'inbox_record', 'text, uuid[]'),
    ('function', 'inbox_record_local', 'text, uuid[]'),
    ('function', 'inbox_unpark_applied', 'timestamp with time zone')
  ), home AS (SELECT to_regnamespace($name$inbox_home$name$) AS schema)
  SELECT kind, name::name, CASE WHEN kind IN ('function', 'procedure') THEN signature END,
    (SELECT oid::regclass FROM pg_class
     WHERE relnamespace = schema AND relname = name::name
       AND (kind = 'table' AND relkind IN ('r', 'p') OR kind = 'view' AND relkind = 'v')
       AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = oid) @> string_to_array(signature, ', ')),
    (SELECT oid::regprocedure FROM pg_proc
     WHERE pronamespace = schema AND proname = name::name AND kind IN ('function', 'procedure')
       AND replace(replace(oidvectortypes(proargtypes), schema || '.', ''), '"', '') = signature)
  FROM listed, home
$function$;

COMMENT ON FUNCTION inbox_installed_objects() IS
  'Lists the tables and routines of the inbox, with the argument types of each routine. relation and routine are NULL if the object is missing.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- scripts/migration sets the number. Roles without privileges read it from pg_proc, so that line must keep its form.
CREATE FUNCTION inbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 8 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION inbox_installed_version() IS 'Returns the number of the last inbox migration that this schema has.';
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- PostgreSQL accepts two routines that differ only in optional arguments, but then rejects calls as ambiguous.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{inbox_installed_objects, inbox_installed_version}';
  ambiguous text;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT string_agg(other.oid::regprocedure::text, ', ' ORDER BY other.proname) INTO ambiguous
  FROM inbox_home.inbox_installed_objects() AS object
  JOIN pg_proc AS ours ON ours.oid = object.routine
  JOIN pg_proc AS other ON (other.pronamespace, other.proname) = (ours.pronamespace, ours.proname) AND other.oid <> ours.oid,
  greatest(ours.pronargs - ours.pronargdefaults, other.pronargs - other.pronargdefaults) AS required
  WHERE object.name = ANY (new_names) AND required <= least(ours.pronargs, other.pronargs)
    AND ours.proargtypes[0 : required - 1] = other.proargtypes[0 : required - 1];
  IF ambiguous IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'duplicate_function',
      MESSAGE = format('Calls of your %s would become ambiguous, because the inbox has a routine with the same name.', ambiguous),
      HINT = 'Rename yours, or choose another schema for a new installation, such as outbox_connect.';
  END IF;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'inbox_home', home);

EXECUTE pg_catalog.replace($source$
-- The owner and the privileges of new objects. Every routine of the inbox runs with its caller's privileges.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  new_names CONSTANT name[] := '{inbox_installed_objects, inbox_installed_version}';
  for_everyone CONSTANT name[] := '{
    inbox_record, inbox_record_local, inbox_first_time, inbox_installed_version, inbox_installed_objects}';
  keeps_default_privileges CONSTANT name[] := '{
    inbox, inbox_progress, inbox_attempt, inbox_parked, inbox_first_id, inbox_id_time, inbox_partitions,
    inbox_prune_until, inbox_delete_rows, inbox_empty_partition, inbox_unpark_applied}';
  owner regrole;
  object record;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  SELECT relowner INTO STRICT owner FROM pg_class WHERE oid = $name$inbox_home.inbox$name$::regclass;
  FOR object IN
    SELECT name, coalesce('TABLE ' || relation, 'ROUTINE ' || routine) AS identity
    FROM inbox_home.inbox_installed_objects() WHERE name = ANY (new_names)
  LOOP
    IF object.name = ANY (for_everyone) THEN
      EXECUTE format('GRANT EXECUTE ON %s TO PUBLIC', object.identity);
    ELSIF object.name <> ALL (keeps_default_privileges) THEN
      EXECUTE format('REVOKE ALL ON %s FROM PUBLIC', object.identity);
    END IF;
    EXECUTE format('ALTER %s OWNER TO %s', object.identity, owner);
  END LOOP;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'inbox_home', home);

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.

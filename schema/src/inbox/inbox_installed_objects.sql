-- scripts/migration writes the list. It is not a table, because tests truncate tables and a dump can omit their rows.
CREATE FUNCTION inbox_installed_objects()
RETURNS TABLE (kind text, name name, arguments text, relation regclass, routine regprocedure)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH listed (kind, name, arguments) AS (VALUES
    ('table', 'inbox', NULL),
    ('table', 'inbox_attempt', NULL),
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
    ('table', 'inbox_parked', NULL),
    ('function', 'inbox_partitions', ''),
    ('table', 'inbox_progress', NULL),
    ('function', 'inbox_prune', 'interval, integer'),
    ('function', 'inbox_prune_until', 'timestamp with time zone, timestamp with time zone, integer'),
    ('function', 'inbox_record', 'text, uuid[]'),
    ('function', 'inbox_record_local', 'text, uuid[]'),
    ('function', 'inbox_unpark_applied', 'timestamp with time zone')
  ), home AS (SELECT $name$inbox_home$name$::regnamespace AS schema)
  SELECT kind, name::name, arguments,
    (SELECT oid::regclass FROM pg_class
     WHERE relnamespace = schema AND relname = name::name
       AND (kind = 'table' AND relkind IN ('r', 'p') OR kind = 'view' AND relkind = 'v')),
    (SELECT oid::regprocedure FROM pg_proc
     WHERE pronamespace = schema AND proname = name::name AND replace(oidvectortypes(proargtypes), schema || '.', '') = arguments)
  FROM listed, home
$function$;

COMMENT ON FUNCTION inbox_installed_objects() IS
  'Lists the tables and routines of the inbox, with the argument types of each routine. relation and routine are NULL if the object is missing.';

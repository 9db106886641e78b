-- Lists the tables and routines that the inbox migrations have created, for the code that manages their privileges.
-- scripts/migration generates the list. The list is kept in a function instead of a table, because tests truncate tables,
-- and a dump can omit the rows of a table.
--
-- In the list, the signature is the argument types of a routine, or the columns of a table or view. The result columns
-- "relation" and "routine" refer to the installed object with that name and signature. Both are NULL if there is no such
-- object.
CREATE FUNCTION inbox_installed_objects()
RETURNS TABLE (kind text, name name, arguments text, relation regclass, routine regprocedure)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH listed (kind, name, signature) AS (VALUES
    ('table', 'inbox', 'consumer, message_id, received_at, key_hash, type_hash'),
    ('table', 'inbox_attempt', 'consumer, topic, partition, record_offset, attempts, error, last_at'),
    ('function', 'inbox_claim', 'text, uuid[], uuid[], bigint[], bigint[]'),
    ('function', 'inbox_claim_local', 'text, uuid[], uuid[], bigint[], bigint[]'),
    ('function', 'inbox_create_partitioned', 'integer'),
    ('function', 'inbox_create_partitions', 'integer, date'),
    ('function', 'inbox_delete_rows', 'regclass, timestamp with time zone, timestamp with time zone, integer'),
    ('function', 'inbox_drop_partition', 'regclass'),
    ('procedure', 'inbox_drop_partitions', 'integer'),
    ('function', 'inbox_empty_partition', 'timestamp with time zone'),
    ('function', 'inbox_first_id', 'timestamp with time zone'),
    ('function', 'inbox_first_record', 'text, uuid, text, text, text'),
    ('function', 'inbox_first_time', 'text, uuid'),
    ('function', 'inbox_hashes', 'regclass, text, uuid[]'),
    ('function', 'inbox_id_time', 'uuid'),
    ('function', 'inbox_installed_objects', ''),
    ('function', 'inbox_installed_version', ''),
    ('table', 'inbox_parked', 'consumer, topic, partition, record_offset, message_key, message_id, reason, error, attempts, parked_at, key_hash, retry, own_id, record_key_hash, record_type_hash'),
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

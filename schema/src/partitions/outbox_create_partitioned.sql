-- Creates an outbox that is partitioned by day, and returns its table. An administrator calls it for an outbox whose rows
-- stay in the table after they are published (the write mode RETAINED). Old rows can then be removed by dropping whole
-- partitions.
--
-- The function creates the table unless it exists, and the partitions from today (UTC) to days_ahead days later. It then
-- calls outbox_create, which registers the outbox with slot_name, publication_name and the number of shards, and generates
-- its write functions.
CREATE FUNCTION outbox_create_partitioned(
  schema_name text, table_name text, days_ahead integer DEFAULT 7,
  slot_name text DEFAULT NULL, publication_name text DEFAULT NULL, shards integer DEFAULT NULL
) RETURNS regclass
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  name text;
BEGIN
  IF table_name ~ '[^[:space:]]' IS NOT TRUE
     OR NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = schema_name AND nspname !~ '^pg_') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Partitioned outbox: expected a schema of database %I and a name for the table, found schema %L and table %L.',
                       current_database(), schema_name, table_name),
      HINT = 'Create the schema first, and give the names as they appear in the catalog, without quotes.';
  END IF;
  name := format('%I.%I', schema_name, table_name);

  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  IF to_regclass(name) IS NULL THEN
    EXECUTE format(
      'CREATE TABLE %s (LIKE %s INCLUDING CONSTRAINTS INCLUDING DEFAULTS INCLUDING IDENTITY INCLUDING STORAGE INCLUDING COMPRESSION INCLUDING COMMENTS, PRIMARY KEY (id, created_at)) PARTITION BY RANGE (created_at)',
      name, $name$outbox_home.outbox$name$);
    EXECUTE format('CREATE INDEX ON %s (position) WHERE published_at IS NULL', name);
    EXECUTE format('COMMENT ON TABLE %s IS %L', name,
      'Events to publish on Kafka, partitioned by day. Write through the function with suffix _append, and run outbox_create_partitions every day.');
    PERFORM outbox_home.outbox_allow_dump(name::regclass);
  END IF;
  PERFORM outbox_home.outbox_create_partitions(name::regclass, days_ahead, (now() AT TIME ZONE 'UTC')::date);
  RETURN outbox_home.outbox_create(schema_name, table_name, slot_name, publication_name, shards);
END
$function$;

COMMENT ON FUNCTION outbox_create_partitioned(text, text, integer, text, text, integer) IS
  'Like outbox_create, for an outbox of retained events that is partitioned by day. It also creates the first partitions. The table name has at most 50 bytes.';

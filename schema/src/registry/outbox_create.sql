-- Creates an outbox table with its write functions, adds it to outbox_registry, and returns the table. For an outbox that
-- is already registered, it changes the slot, the publication or the number of shards. Administrators call it, as do
-- functions such as outbox_create_partitioned. It does not create the slot or the publication.
--
-- 1. It takes an advisory lock. Without the lock, two concurrent calls would both find no table, and both would try to
--    create it.
-- 2. It replaces omitted arguments with the registered values. For a new outbox, the slot and the publication are both
--    named "outbox" by default, and there is one shard.
-- 3. It checks the names, and creates the table unless the table exists.
-- 4. It inserts or updates the registry's row.
-- 5. It generates the write functions. For a new outbox, it also warns about unexpected privileges.
--
-- After a change of the slot, the publication or the number of shards, the pending rows come from the table, so no event
-- stays behind in the former slot. Held events belong to their slot, however, so the function refuses while there are any.
-- The relay stays registered, so that outbox_keep applies until the new slot exists.
CREATE FUNCTION outbox_create(
  schema_name text, table_name text, slot_name text DEFAULT NULL, publication_name text DEFAULT NULL,
  shards integer DEFAULT NULL
) RETURNS regclass
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
#variable_conflict use_variable
DECLARE
  registered outbox_home.outbox_registry;
  outbox regclass;
BEGIN
  -- Two concurrent calls would both find no table.
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  registered := outbox_home.outbox_entry((
    SELECT class.oid::regclass FROM pg_class AS class JOIN pg_namespace AS home ON home.oid = class.relnamespace
    WHERE home.nspname = schema_name AND class.relname = table_name));
  slot_name := coalesce(slot_name, registered.slot_name, 'outbox');
  publication_name := coalesce(publication_name, registered.publication_name, 'outbox');
  shards := coalesce(shards, registered.shards, 1);
  PERFORM outbox_home.outbox_check_names(table_name, slot_name, publication_name, shards);
  outbox := outbox_home.outbox_create_table($name$outbox_home.outbox$name$::regclass, schema_name, table_name);

  IF registered IS NULL THEN
    INSERT INTO outbox_home.outbox_registry (outbox_table, slot_name, publication_name, shards)
    VALUES (outbox, slot_name, publication_name, shards);
  ELSIF (slot_name, publication_name, shards) <> (registered.slot_name, registered.publication_name, registered.shards) THEN
    IF (slot_name, shards) <> (registered.slot_name, registered.shards) AND EXISTS (
      SELECT FROM outbox_home.outbox_held AS held JOIN outbox_home.outbox_shards AS shard USING (outbox_table, slot_name)
      WHERE outbox_table = outbox)
    THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('%s has held events, which the connector of another slot would not send. Nothing was changed.', outbox),
        HINT = 'Let the connector deliver them, and retry or discard parked ones (docs/operations/undeliverable-events.md).';
    END IF;
    UPDATE outbox_home.outbox_registry AS entry
    SET slot_name = slot_name, publication_name = publication_name, shards = shards, relay_since = now()
    WHERE entry.outbox_table = outbox;
  END IF;
  PERFORM outbox_home.outbox_regenerate(outbox);
  IF registered IS NULL THEN
    PERFORM outbox_home.outbox_report_grants(outbox);
  END IF;
  RETURN outbox;
END
$function$;

COMMENT ON FUNCTION outbox_create(text, text, text, text, integer) IS
  'Creates and registers an outbox with its write functions, or changes the slot, publication or shard count of an existing one. Names are unquoted, and the table name has at most 56 bytes. Omitted arguments keep their registered values; for a new outbox they are `outbox`, `outbox` and 1. Owner and privileges stay. It refuses to change the slot or the shards while events are held.';

-- Fails unless the table name, the slot name, the publication name and the number of shards are valid for an outbox.
-- outbox_create calls it.
--
-- With several shards, the name of each shard's slot and publication ends with the shard's index. The last shard has the
-- highest index and therefore the longest names, so the function checks the length of those names.
CREATE FUNCTION outbox_check_names(table_name text, slot_name text, publication_name text, shards integer) RETURNS void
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

-- Creates an empty copy of the table "original", and returns the copy. outbox_create calls it, and passes the table
-- "outbox" that the migrations have created.
--
-- If a table with the requested name exists, the function returns that table instead. The existing table can be one of our
-- outboxes, perhaps partitioned or with more columns, or it can be somebody's unrelated table. The function therefore first
-- checks that the existing table meets these conditions:
--
-- 1. Its owner is "one of us", which means the current user or the owner of the original table. The write functions run
--    with the privileges of the table's owner, so only these two roles are trusted.
-- 2. It has the first nine columns of the original table, which are the standard columns of an outbox. Any further columns
--    of the original table were added by a service for its own use, so the existing table does not need them.
-- 3. It has those CHECK constraints of the original table whose names begin with "outbox_".
-- 4. It is a logged table.
CREATE FUNCTION outbox_create_table(original regclass, schema_name text, table_name text) RETURNS regclass
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  name text;
  copy regclass;
  unlike text;
  options text;
  owner regrole;
BEGIN
  IF schema_name ~ '^pg_|^information_schema$' OR NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = schema_name) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_schema_name',
      MESSAGE = format('Cannot use schema %L for an outbox in database %I.', schema_name, current_database()),
      HINT = 'Give the name as it appears in the catalog, without quotes, and create the schema first.';
  END IF;
  name := format('%I.%I', schema_name, table_name);
  copy := to_regclass(name);

  IF copy IS NULL THEN
    EXECUTE format('CREATE TABLE %s (LIKE %s INCLUDING ALL)', name, original);
    copy := name::regclass;
    SELECT string_agg(option, ', ') INTO options
    FROM (
      SELECT unnest(reloptions) FROM pg_class WHERE oid = original
      UNION ALL
      SELECT 'toast.' || unnest(toast.reloptions)
      FROM pg_class AS class JOIN pg_class AS toast ON toast.oid = class.reltoastrelid
      WHERE class.oid = original
    ) AS of_original (option);
    IF options IS NOT NULL THEN
      EXECUTE format('ALTER TABLE %s SET (%s)', copy, options);
    END IF;
    EXECUTE format('COMMENT ON TABLE %s IS %L', copy, obj_description(original, 'pg_class'));
    PERFORM outbox_home.outbox_allow_dump(copy);
    RETURN copy;
  END IF;

  -- One of ours, perhaps with more columns or partitioned, or somebody's own table. The functions run with
  -- the rights of its owner, so it must be one of us.
  SELECT relowner::regrole INTO STRICT owner FROM pg_class WHERE oid = copy;
  IF owner NOT IN (SELECT relowner FROM pg_class WHERE oid = original
                   UNION ALL SELECT oid FROM pg_roles WHERE rolname = current_user) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'insufficient_privilege',
      MESSAGE = format('%s exists and belongs to %s; expected %I or the owner of %s.', copy, owner, current_user, original),
      HINT = 'Choose another name, or change its owner with ALTER TABLE.';
  END IF;
  SELECT string_agg(format('column %I %s', attname, format_type(atttypid, atttypmod)), ', ' ORDER BY attnum) INTO unlike
  FROM pg_attribute AS expected
  WHERE attrelid = original AND attnum BETWEEN 1 AND 9 AND NOT EXISTS ( -- later ones are the service's
    SELECT FROM pg_attribute AS found
    WHERE found.attrelid = copy AND NOT found.attisdropped
      AND found.attname = expected.attname AND found.atttypid = expected.atttypid);
  SELECT concat_ws(', ', unlike, string_agg(format('constraint %I', conname), ', ' ORDER BY conname)) INTO unlike
  FROM pg_constraint AS expected
  WHERE conrelid = original AND contype = 'c' AND starts_with(conname, 'outbox_') AND NOT EXISTS (
    SELECT FROM pg_constraint AS found
    WHERE found.conrelid = copy AND found.contype = 'c' AND found.conname = expected.conname);
  IF unlike <> '' OR NOT EXISTS (SELECT FROM pg_class WHERE oid = copy AND relkind IN ('r', 'p') AND relpersistence = 'p') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s exists and is not an outbox%s.', copy,
                       coalesce(': it lacks ' || nullif(unlike, ''), ', but must be an ordinary logged table')),
      HINT = 'Choose another name: outbox_create creates the table itself.';
  END IF;
  RETURN copy;
END
$function$;

COMMENT ON FUNCTION outbox_create_table(regclass, text, text) IS 'Part of outbox_create.';

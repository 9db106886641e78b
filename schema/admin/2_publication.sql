-- The outbox's registered publication, or that of setting outbox.publication_name: inserts into the outbox and
-- the heartbeat table, nothing else. Before the slot, because a slot decodes with the publication as it was when the event was
-- written. May be repeated; for a further outbox it adds the table. It adds "position" and "transient" to a column list that
-- lacks them, because the connector needs them to delete or mark a delivered row.
--
-- With setting outbox.shards = 3, the publications "outbox_3_0" to "outbox_3_2", each with a third of the
-- aggregates: from PostgreSQL 15 on, and each for a connector of its own.
--
-- Before PostgreSQL 14.18, 15.13, 16.9 and 17.5, adding a table waits for its open write transactions, up to
-- outbox.recovery_timeout (default 60s). Each attempt pauses writers for at most half a second.
--
-- Works on table "outbox", or on that of setting outbox.table_name, as the search_path finds it. Needs its
-- owner's rights (a superuser, or a member of outbox_owner) and CREATE on the database; to add a table,
-- those of the publication's owner, too.
-- The setting outbox.publication_name does not register that name. To give an outbox another publication, call outbox_create first.
-- If the search_path has no table "outbox", and the only installation is in schema outbox_connect, it uses that one.

DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  setting CONSTANT text := coalesce(nullif(pg_catalog.current_setting('outbox.table_name', true), ''), (
    SELECT 'outbox_connect.outbox' FROM pg_catalog.pg_tables WHERE tablename IN ('outbox_registry', 'outbox_marks') AND pg_catalog.to_regclass('outbox') IS NULL
    HAVING pg_catalog.bool_and(schemaname = 'outbox_connect')), 'outbox');
  outbox CONSTANT regclass := pg_catalog.to_regclass(setting);
  publication_name text := nullif(pg_catalog.current_setting('outbox.publication_name', true), '');
  shards integer := nullif(pg_catalog.current_setting('outbox.shards', true), '');
  home regnamespace;
  registered record;
  adopted text;
  heartbeat regclass;
  registry regclass;
  other regclass;
  excluded regclass;
  publication pg_catalog.pg_publication;
  name text;
  filter text;
  found_filter text;
  has_other_rows boolean := false;
  is_partitioned boolean;
  columns text := '';
  added regclass[];
  await_writers regprocedure;
  complete_publication regprocedure;
BEGIN
  SET LOCAL search_path = pg_catalog; -- from here on nothing that others have made is used

  IF outbox IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_table',
      MESSAGE = format('Table "%s" was not found in database %I with search_path %s.', setting, current_database(), callers_path),
      HINT = 'Run migrations/outbox first, or correct search_path or outbox.table_name.';
  END IF;
  IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = outbox AND attname = 'position' AND attidentity <> '') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s was not created by the outbox migrations or by outbox_create. Nothing was changed.', outbox),
      HINT = 'Set search_path to the schema in which the migrations ran, for example with PGOPTIONS=''-c search_path=outbox_connect''. For your own table, see docs/guides/existing-tables.md.';
  END IF;
  SELECT relkind = 'p' INTO STRICT is_partitioned FROM pg_class WHERE oid = outbox;

  -- The schema in which the migrations ran. A database can have several.
  FOR home IN
    SELECT pronamespace FROM pg_proc
    WHERE proname = 'outbox_entry' AND proargnames = '{outbox}'
      AND prorettype IN (SELECT oid FROM pg_type WHERE typname = 'outbox_registry') AND has_function_privilege(oid, 'EXECUTE')
      AND (pg_get_userbyid(proowner) ~ '^outbox_owner(_|$)' OR proowner = (SELECT relowner FROM pg_class WHERE oid = outbox))
  LOOP
    EXECUTE format('SELECT * FROM %s.outbox_entry($1)', home) INTO registered USING outbox;
    CONTINUE WHEN registered.outbox_table IS NULL;
    publication_name := coalesce(publication_name, registered.publication_name);
    shards := coalesce(shards, registered.shards);
    adopted := registered.adopted_publication;
    heartbeat := to_regclass(home || '.outbox_heartbeat');
    registry := to_regclass(home || '.outbox_shards');
    await_writers := to_regprocedure(home || '.outbox_await_writers(regclass[])');
    complete_publication := to_regprocedure(home || '.outbox_complete_publication(regclass)');
  END LOOP;
  publication_name := coalesce(publication_name, 'outbox');
  shards := coalesce(shards, 1);

  IF publication_name COLLATE "C" ~ $pattern$[A-Z[:space:],'"\\]$pattern$
     OR octet_length(publication_name || CASE WHEN shards > 1 THEN format('_%s_%s', shards, shards - 1) ELSE '' END) > 63 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_name',
      MESSAGE = format('Publication %L: expected at most 63 bytes, without capitals, whitespace, commas, quotes or backslashes.', publication_name),
      HINT = 'Debezium sends the name unquoted, so the slot would skip every event. Register another name with outbox_create(schema, table, publication_name => ...), then run this file again.';
  END IF;

  -- PostgreSQL 14 knows no column lists. The columns left out are read by no relay, and decoding
  -- timestamps costs about a fifth of its throughput.
  IF current_setting('server_version_num')::integer >= 150000 THEN
    columns := format('(id, aggregate_type, aggregate_id, event_type, payload, headers, position%s)',
                      (SELECT ', transient' FROM pg_attribute WHERE attrelid = outbox AND attname = 'transient'));
  END IF;

  IF shards < 1 OR shards > 1 AND current_setting('server_version_num')::integer < 150000 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Setting outbox.shards: expected 1, or more on PostgreSQL 15 and later, found %s.', shards),
      HINT = 'Shards need row filters, which older servers do not have.';
  END IF;

  FOR shard IN 0 .. shards - 1 LOOP
    name := publication_name;
    IF shards > 1 THEN
      name := format('%s_%s_%s', publication_name, shards, shard);
      -- As the server prints it, because outbox_slot_check compares the text.
      filter := format(
        '(mod((hashtextextended(aggregate_id, (0)::bigint) & ''9223372036854775807''::bigint), (%s)::bigint) = %s)',
        shards, shard);
    END IF;

    IF current_setting('server_version_num')::integer >= 150000 THEN
      SELECT pg_get_expr(prqual, prrelid) INTO found_filter
      FROM pg_publication_rel JOIN pg_publication ON pg_publication.oid = prpubid
      WHERE pubname = name AND prrelid = outbox;
    END IF;

    IF shards > 1 THEN -- statements of their own, because PostgreSQL 14 has none of these columns and tables
      has_other_rows := EXISTS (
        SELECT FROM pg_publication AS p
        WHERE pubname = name AND (
          puballtables
          OR EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = outbox)
             AND found_filter IS DISTINCT FROM filter
          OR EXISTS (
            SELECT FROM pg_publication_namespace JOIN pg_class ON relnamespace = pnnspid
            WHERE pnpubid = p.oid AND pg_class.oid = outbox)));
    END IF;

    -- The entries of a publication FOR ALL TABLES are the tables that it excludes.
    SELECT prrelid INTO excluded FROM pg_publication_rel JOIN pg_publication AS p ON p.oid = prpubid
    WHERE pubname = name AND puballtables AND prrelid IN (outbox, heartbeat);
    IF FOUND THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('Publication "%s" exists, but excludes %s. Nothing was changed.', name, excluded),
        HINT = format('Run ALTER PUBLICATION %I SET ALL TABLES, with an EXCEPT clause that omits this table, then this file again.', name);
    END IF;

    SELECT * INTO publication FROM pg_publication WHERE pubname = name;
    IF NOT FOUND THEN
      -- Rows of partitions come as rows of the outbox itself. Makes no difference to other tables, and a
      -- partitioned outbox can be added later.
      EXECUTE format('CREATE PUBLICATION %I FOR TABLE %s %s%s WITH (publish = ''insert'', publish_via_partition_root = true)',
                     name, outbox, columns, ' WHERE ' || filter);
    ELSIF (publication.pubupdate OR publication.pubdelete OR publication.pubtruncate) AND name IS DISTINCT FROM adopted
          AND EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = publication.oid)
          AND NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = publication.oid AND prrelid IN (outbox, heartbeat)) THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('Publication "%s" exists, and publishes the changes of other tables than %s. Nothing was changed.', name, outbox),
        HINT = 'Register another name with outbox_create(schema, table, publication_name => ...), then run this file again.';
    -- One that is there may have been adapted on purpose: nothing else of it is changed.
    ELSIF NOT publication.pubinsert
          OR (publication.pubupdate OR publication.pubdelete OR publication.pubtruncate) AND name IS DISTINCT FROM adopted THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('Publication "%s" exists, but must publish only inserts for %s: its setting publish is not ''insert''.', name, outbox),
        HINT = format('Run ALTER PUBLICATION %I SET (publish = ''insert''), then this file again. Do not drop it: that can make its slot undecodable.', name);
    ELSIF is_partitioned AND NOT publication.pubviaroot THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('Publication "%s" exists, but would publish rows of %s under the names of its partitions.', name, outbox),
        HINT = format('Stop the connector, then ALTER PUBLICATION %I SET (publish_via_partition_root = true).', name);
    ELSIF shards = 1 AND found_filter IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('Publication "%s" exists, but filters the rows of %s, so some events would not be delivered.', name, outbox),
        HINT = 'Stop the connector and remove the WHERE clause with ALTER PUBLICATION … SET TABLE.';
    ELSIF has_other_rows THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('Publication "%s" exists, but does not publish exactly the rows of %s with %s.', name, outbox, filter),
        HINT = 'Each event has to belong to one shard. Correct the filter with ALTER PUBLICATION … SET TABLE. Drop the publication only if it has no slot yet.';
    ELSIF NOT publication.puballtables
          AND NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = publication.oid AND prrelid = outbox) THEN
      EXECUTE format('ALTER PUBLICATION %I ADD TABLE %s %s%s', name, outbox, columns, ' WHERE ' || filter);
      added := added || outbox;
    END IF;

    -- After the publication was dropped, one run restores every outbox that OutboxCdcSource had read through it.
    IF has_table_privilege(registry, 'SELECT') THEN
      FOR other IN EXECUTE format(
        'SELECT outbox_table FROM %s JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_publication AS p ON pubname = $1
         WHERE relay = ''cdc'' AND publication_name = $1 AND shards = $2 AND pg_has_role(relowner, ''USAGE'')
           AND NOT puballtables AND (pubviaroot OR relkind = ''r'')
           AND NOT EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = class.oid)', registry)
        USING name, shards
      LOOP
        EXECUTE format('ALTER PUBLICATION %I ADD TABLE %s %s%s', name, other, columns, ' WHERE ' || filter);
        added := added || other;
      END LOOP;
    END IF;

    IF heartbeat IS NOT NULL AND NOT EXISTS (
      SELECT FROM pg_publication AS p
      WHERE pubname = name AND (puballtables OR EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = heartbeat)))
    THEN
      EXECUTE format('ALTER PUBLICATION %I ADD TABLE %s', name, heartbeat);
      added := added || heartbeat;
    END IF;
  END LOOP;

  IF complete_publication IS NOT NULL THEN
    EXECUTE format('SELECT %s($1)', complete_publication::regproc) USING outbox;
  END IF;
  IF await_writers IS NOT NULL THEN
    EXECUTE format('SELECT %s($1)', await_writers::regproc) USING added;
  END IF;

  PERFORM set_config('search_path', callers_path, true);
END
$block$;

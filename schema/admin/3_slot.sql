-- The outbox's registered slot, or that of setting outbox.slot_name. May be repeated.
-- Until the slot exists, the connector reads the events from the table.
--
-- A file of its own, because a slot can't be made in a transaction that has written. Waits for
-- transactions that are open. Needs a role that may replicate, or a superuser, and before PostgreSQL 19
-- wal_level = logical. The login must be a member of outbox_owner, also if it has changed to another role
-- for this file.
--
-- It replaces a slot that PostgreSQL has invalidated or cannot decode, and ends the effect of outbox_give_up_slots.
--
-- Works on table "outbox", or on that of setting outbox.table_name. The settings outbox.publication_name and
-- outbox.shards also default to its registered values. Three shards have the slots "outbox_3_0" to "outbox_3_2".
-- The setting outbox.slot_name does not register that name. To give an outbox another slot, call outbox_create first.
-- If the search_path has no table "outbox", and the only installation is in schema outbox_connect, it uses that one.

DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  table_name CONSTANT text := coalesce(nullif(pg_catalog.current_setting('outbox.table_name', true), ''), (
    SELECT 'outbox_connect.outbox' FROM pg_catalog.pg_tables WHERE tablename = 'outbox_registry' AND pg_catalog.to_regclass('outbox') IS NULL
    HAVING pg_catalog.bool_and(schemaname = 'outbox_connect')));
  slot_name text := nullif(pg_catalog.current_setting('outbox.slot_name', true), '');
  publication_name text := nullif(pg_catalog.current_setting('outbox.publication_name', true), '');
  shards integer := nullif(pg_catalog.current_setting('outbox.shards', true), '');
  outbox regclass;
  registered record;
  callers_role CONSTANT name := current_user;
  owners regrole[];
  owner regrole;
  candidate regnamespace;
  home regnamespace;
  undecodable text[];
  name text;
  missing text[] := '{}';
  slot record;
  creation refcursor;
BEGIN
  SET LOCAL search_path = pg_catalog; -- from here on nothing that others have made is used

  SELECT array_agg(DISTINCT proowner::regrole) INTO owners
  FROM pg_proc WHERE proname = 'outbox_entry' AND proargnames = '{outbox}' AND pg_get_userbyid(proowner) ~ '^outbox_owner(_|$)';
  owner := owners[1];
  IF cardinality(owners) > 1 THEN -- installations with their own roles
    PERFORM set_config('search_path', callers_path, true);
    outbox := pg_catalog.to_regclass(coalesce(table_name, 'outbox'));
    SET LOCAL search_path = pg_catalog;
    owner := (SELECT relowner FROM pg_class WHERE oid = outbox AND relowner = ANY (owners::oid[]));
  END IF;
  -- As outbox_owner, because the role that may replicate need not have access to the schema.
  IF owner IS NOT NULL THEN
    PERFORM set_config('search_path', replace(callers_path, '"$user"', quote_ident(callers_role)), true);
    EXECUTE pg_catalog.format('SET LOCAL ROLE %s', owner);
    outbox := pg_catalog.to_regclass(coalesce(table_name, 'outbox'));
    SET LOCAL search_path = pg_catalog;
    IF outbox IS NULL AND table_name IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'undefined_table',
        MESSAGE = format('Table "%s" was not found in database %I with search_path %s.', table_name, current_database(), callers_path),
        HINT = 'Correct outbox.table_name or search_path.';
    END IF;
    FOR candidate IN SELECT pronamespace FROM pg_proc WHERE proname = 'outbox_entry' AND proargnames = '{outbox}' AND proowner = owner LOOP
      EXECUTE format('SELECT * FROM %s.outbox_entry($1)', candidate) INTO registered USING outbox;
      CONTINUE WHEN registered.outbox_table IS NULL OR to_regprocedure(candidate || '.outbox_use_slots(regclass)') IS NULL;
      home := candidate;
      slot_name := coalesce(slot_name, registered.slot_name);
      publication_name := coalesce(publication_name, registered.publication_name);
      shards := coalesce(shards, registered.shards);
      EXECUTE format(
        'SELECT ARRAY(SELECT slot_name FROM %s.outbox_slots JOIN pg_replication_slots USING (slot_name) WHERE undecodable_at = confirmed_flush_lsn)', home)
      INTO undecodable;
    END LOOP;
    EXECUTE format('SET LOCAL ROLE %I', callers_role);
  END IF;
  IF home IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_function',
      MESSAGE = format('Table "%s" is not a registered outbox of a current installation that belongs to outbox_owner, in database %I.',
                       coalesce(table_name, 'outbox'), current_database()),
      HINT = 'Run all files of migrations/outbox and then 1_roles.sql first, or run outboxctl install.';
  END IF;

  IF shards < 1 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Setting outbox.shards: expected 1 or more, found %s.', shards);
  END IF;
  FOR shard IN 0 .. shards - 1 LOOP
    name := CASE WHEN shards = 1 THEN publication_name ELSE format('%s_%s_%s', publication_name, shards, shard) END;
    IF NOT EXISTS (SELECT FROM pg_publication WHERE pubname = name) THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('Publication "%s" does not exist in database %I.', name, current_database()),
        HINT = 'Run 2_publication.sql first.';
    END IF;

    name := CASE WHEN shards = 1 THEN slot_name ELSE format('%s_%s_%s', slot_name, shards, shard) END;
    SELECT * INTO slot FROM pg_replication_slots AS found WHERE found.slot_name = name;
    IF NOT FOUND THEN
      missing := missing || name;
    ELSIF slot.database IS DISTINCT FROM current_database() OR slot.plugin IS DISTINCT FROM 'pgoutput' THEN
      RAISE EXCEPTION USING
        ERRCODE = 'duplicate_object',
        MESSAGE = format('Slot "%s" exists, but is a %s slot with plugin %s in database %s; expected pgoutput in %s.',
                         name, slot.slot_type, coalesce(slot.plugin, 'none'), coalesce(slot.database, 'none'), current_database()),
        HINT = 'Slot names are unique per server, and that slot may hold the events of another outbox. Register another name with outbox_create(schema, table, slot_name => ...), then run this file again.';
    ELSIF slot.wal_status = 'lost' OR name = ANY (undecodable) THEN
      PERFORM pg_drop_replication_slot(name::name);
      missing := missing || name;
    ELSIF slot.temporary THEN
      RAISE EXCEPTION USING
        ERRCODE = 'duplicate_object',
        MESSAGE = format('Slot "%s" exists, but is temporary: it is dropped when the session of process %s ends.', name, slot.active_pid),
        HINT = 'End that session and run this file again.';
    ELSIF to_jsonb(slot) ->> 'failover' = 'false' THEN
      RAISE WARNING 'Slot "%" was created without the failover flag, so it will be missing after a failover.', name
        USING HINT = format('Stop the connector and run: psql -d "replication=database" -c ''ALTER_REPLICATION_SLOT %I (FAILOVER)''.', name);
    END IF;
  END LOOP;

  FOREACH name IN ARRAY missing LOOP
    -- With the failover flag (17 and later) a standby that syncs slots takes it over.
    --
    -- A cursor, not a plain EXECUTE. If another transaction changes the catalog meanwhile, for example by
    -- creating a temporary table, the function returns with a different current resource owner. EXECUTE then
    -- fails with "snapshot reference is not owned by resource owner" (XX000); FETCH restores the owner.
    OPEN creation FOR EXECUTE CASE
      WHEN current_setting('server_version_num')::integer >= 170000
      THEN 'SELECT pg_create_logical_replication_slot($1, ''pgoutput'', false, false, true)'
      ELSE 'SELECT pg_create_logical_replication_slot($1, ''pgoutput'')'
    END USING name;
    FETCH creation INTO slot;
    CLOSE creation;
  END LOOP;

  EXECUTE format('SET LOCAL ROLE %s', owner);
  EXECUTE format('SELECT %s.outbox_use_slots($1)', home) USING outbox;
  EXECUTE format('SET LOCAL ROLE %I', callers_role);
  PERFORM set_config('search_path', callers_path, true);
END
$block$;

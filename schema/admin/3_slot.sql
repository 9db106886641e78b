-- The outbox's registered slot, or that of setting outbox.slot_name. Before the first write: until it exists
-- outbox_write leaves fallback rows in the table. May be repeated.
--
-- A file of its own, because a slot can't be made in a transaction that has written. Waits for
-- transactions that are open. Needs wal_level = logical, and a role that may replicate, or a superuser. The
-- login must be a member of outbox_owner, also if it has changed to another role for this file.
--
-- After a slot was lost, it first restores the safety copies. It commits them in batches, so an interrupted run can be
-- repeated. It pauses while another slot has less than half of max_slot_wal_keep_size left, each time for up to
-- outbox.recovery_timeout (default here: 2 minutes).
--
-- Works on table "outbox", or on that of setting outbox.table_name. The settings outbox.publication_name and
-- outbox.shards also default to its registered values. Three shards have the slots "outbox_3_0" to "outbox_3_2".
-- The setting outbox.slot_name does not register that name. To give an outbox another slot, call outbox_create first.
-- If the search_path has no table "outbox", and the only installation is in schema outbox_connect, it uses that one.

DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  table_name CONSTANT text := coalesce(nullif(pg_catalog.current_setting('outbox.table_name', true), ''), (
    SELECT 'outbox_connect.outbox' FROM pg_catalog.pg_tables WHERE tablename = 'outbox_marks' AND pg_catalog.to_regclass('outbox') IS NULL
    HAVING pg_catalog.bool_and(schemaname = 'outbox_connect')));
  slot_name text := nullif(pg_catalog.current_setting('outbox.slot_name', true), '');
  publication_name text := nullif(pg_catalog.current_setting('outbox.publication_name', true), '');
  shards integer := nullif(pg_catalog.current_setting('outbox.shards', true), '');
  outbox regclass;
  registered record;
  callers_role CONSTANT name := current_user;
  owners regrole[];
  owner regrole;
  marks_of regnamespace[];
  home regnamespace;
  had_marks boolean;
  any_had_marks boolean := false;
  name text;
  missing text[] := '{}';
  slot record;
  creation refcursor;
  own_slots text[] := '{}';
  reserves jsonb := '{}';
  has_copies boolean;
  waiting jsonb;
  batch bigint;
  restored bigint := 0;
  restored_before CONSTANT bigint := coalesce(nullif(pg_catalog.current_setting('outbox.restored_copies', true), '')::bigint, 0);
  reported_at timestamptz := pg_catalog.clock_timestamp();
BEGIN
  SET LOCAL search_path = pg_catalog; -- from here on nothing that others have made is used

  SELECT array_agg(DISTINCT proowner::regrole) INTO owners
  FROM pg_proc WHERE proname = 'outbox_slot_made' AND pg_get_userbyid(proowner) ~ '^outbox_owner(_|$)';
  owner := owners[1];
  IF cardinality(owners) > 1 THEN -- installations with their own roles
    PERFORM set_config('search_path', callers_path, true);
    outbox := pg_catalog.to_regclass(coalesce(table_name, 'outbox'));
    SET LOCAL search_path = pg_catalog;
    owner := (SELECT relowner FROM pg_class WHERE oid = outbox AND relowner = ANY (owners::oid[]));
  END IF;
  SELECT array_agg(pronamespace::regnamespace) INTO marks_of
  FROM pg_proc WHERE proname = 'outbox_slot_made' AND 'only_without_marks' = ANY (proargnames) AND proowner = owner;

  -- As outbox_owner, because the role that may replicate need not have access to the schema.
  IF marks_of IS NOT NULL THEN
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
    FOR home IN SELECT pronamespace FROM pg_proc WHERE proname = 'outbox_entry' AND proargnames = '{outbox}' AND proowner = owner LOOP
      EXECUTE format('SELECT * FROM %s.outbox_entry($1)', home) INTO registered USING outbox;
      slot_name := coalesce(slot_name, registered.slot_name);
      publication_name := coalesce(publication_name, registered.publication_name);
      shards := coalesce(shards, registered.shards);
    END LOOP;
    EXECUTE format('SET LOCAL ROLE %I', callers_role);
  END IF;
  slot_name := coalesce(slot_name, 'outbox');
  publication_name := coalesce(publication_name, 'outbox');
  shards := coalesce(shards, 1);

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
    own_slots := own_slots || name;
    SELECT * INTO slot FROM pg_replication_slots AS found WHERE found.slot_name = name;
    IF NOT FOUND THEN
      missing := missing || name;
    ELSIF slot.database IS DISTINCT FROM current_database() OR slot.plugin IS DISTINCT FROM 'pgoutput' THEN
      RAISE EXCEPTION USING
        ERRCODE = 'duplicate_object',
        MESSAGE = format('Slot "%s" exists, but is a %s slot with plugin %s in database %s; expected pgoutput in %s.',
                         name, slot.slot_type, coalesce(slot.plugin, 'none'), coalesce(slot.database, 'none'), current_database()),
        HINT = 'Slot names are unique per server, and that slot may hold the events of another outbox. Register another name with outbox_create(schema, table, slot_name => ...), then run this file again.';
    ELSIF slot.wal_status = 'lost' THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('Slot "%s" is lost (%s). outbox_write keeps its rows until the slot is replaced.', name, coalesce(to_jsonb(slot) ->> 'invalidation_reason', 'required WAL was removed')),
        HINT = 'Follow docs/operations/slot-recovery.md, which replaces the slot and resends those rows.';
    ELSIF slot.temporary THEN
      RAISE EXCEPTION USING
        ERRCODE = 'duplicate_object',
        MESSAGE = format('Slot "%s" exists, but is temporary: it is dropped when the session of process %s ends.', name, slot.active_pid),
        HINT = 'End that session and run this file again.';
    ELSIF to_jsonb(slot) ->> 'failover' = 'false' THEN
      RAISE WARNING 'Slot "%" was created without the failover flag, so it will be missing after a failover.', name
        USING HINT = format('Stop the connector and run: psql -d "replication=database" -c ''ALTER_REPLICATION_SLOT %I (FAILOVER)''. Do not drop the slot: it may hold undelivered events.', name);
    END IF;
  END LOOP;

  -- Before V25, outbox_slot_gone and outbox_slot_made restore all copies at once.
  FOR home IN
    SELECT pronamespace FROM pg_proc WHERE pronamespace = ANY (marks_of) AND proname = 'outbox_await_headroom' AND proowner = owner
  LOOP
    EXECUTE format('SET LOCAL ROLE %s', owner);
    FOREACH name IN ARRAY own_slots LOOP
      EXECUTE format('SELECT %s.outbox_has_lost_copies($1)', home) INTO has_copies USING name;
      CONTINUE WHEN NOT has_copies;
      IF name = ANY (missing) THEN
        EXECUTE format('SELECT %s.outbox_note_slot_gone($1, $2)', home) USING slot_name::name, shards;
      END IF;
      reserves := reserves || jsonb_build_object(name, NULL); -- its connector reads it only after the restore
      batch := NULL;
      LOOP
        COMMIT;
        SET LOCAL search_path = pg_catalog;
        EXECUTE format('SET LOCAL ROLE %I', callers_role);
        -- A logical slot releases WAL only at such a record, which the server otherwise writes every 15 seconds.
        IF waiting IS NOT NULL AND has_function_privilege(to_regprocedure('pg_log_standby_snapshot()'), 'EXECUTE') THEN
          PERFORM pg_log_standby_snapshot();
        END IF;
        EXECUTE format('SET LOCAL ROLE %s', owner);
        EXIT WHEN batch = 0;
        EXECUTE format('SELECT * FROM %s.outbox_await_headroom($1, $2)', home) INTO reserves, waiting USING reserves, waiting;
        CONTINUE WHEN waiting IS NOT NULL;
        EXECUTE format('SELECT %s.outbox_restore_copies($1, 1000)', home) INTO batch USING name;
        restored := restored + batch;
        IF clock_timestamp() > reported_at + interval '10 seconds' THEN
          RAISE NOTICE 'Restored % safety copies so far.', restored;
          reported_at := clock_timestamp();
        END IF;
      END LOOP;
    END LOOP;
    EXECUTE format('SET LOCAL ROLE %I', callers_role);
  END LOOP;

  IF cardinality(missing) > 0 THEN
    IF marks_of IS NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'undefined_function',
        MESSAGE = format('Function outbox_slot_made does not exist in database %I, or does not belong to outbox_owner.', current_database()),
        HINT = 'Run all files of migrations/outbox and then 1_roles.sql first.';
    END IF;

    -- What outbox_mark_published has noted about an earlier slot of that name must not survive it, also
    -- when this run is broken off after the slot was made: hence the COMMIT.
    EXECUTE pg_catalog.format('SET LOCAL ROLE %s', owner);
    FOREACH home IN ARRAY marks_of LOOP
      EXECUTE format('SELECT %s.outbox_slot_gone($1, $2)', home) INTO had_marks USING slot_name::name, shards;
      any_had_marks := any_had_marks OR had_marks;
    END LOOP;
    IF any_had_marks THEN
      COMMIT;
      SET LOCAL search_path = pg_catalog;
    END IF;
    EXECUTE format('SET LOCAL ROLE %I', callers_role);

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
    EXECUTE pg_catalog.format('SET LOCAL ROLE %s', owner);
    FOREACH home IN ARRAY marks_of LOOP
      EXECUTE format('SELECT %s.outbox_slot_made($1, $2, false, $3)', home) USING slot_name::name, publication_name::name, shards;
    END LOOP;
  ELSE
    -- An outbox that joins a slot which others use: from here on its rows are known to be published.
    EXECUTE pg_catalog.format('SET LOCAL ROLE %s', owner);
    FOREACH home IN ARRAY coalesce(marks_of, '{}') LOOP
      EXECUTE format('SELECT %s.outbox_slot_made($1, $2, true, $3)', home) USING slot_name::name, publication_name::name, shards;
    END LOOP;
  END IF;

  EXECUTE format('SET LOCAL ROLE %I', callers_role);
  restored := coalesce(nullif(current_setting('outbox.restored_copies', true), '')::bigint, 0) - restored_before;
  IF restored > 0 THEN
    RAISE NOTICE 'Restored % safety copies as fallback rows, which the connector sends before newer events.', restored;
  END IF;
  FOR slot IN
    SELECT * FROM pg_replication_slots AS other WHERE reserves ? other.slot_name AND other.wal_status IN ('unreserved', 'lost')
  LOOP
    RAISE WARNING 'After the restore, slot "%" is beyond max_slot_wal_keep_size, with the status %.', slot.slot_name, slot.wal_status
      USING HINT = 'If it is unreserved, raise that limit before the next checkpoint. If it is lost, the program that reads it needs a new slot.';
  END LOOP;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;

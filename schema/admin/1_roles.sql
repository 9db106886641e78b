-- Roles and their privileges. Run after the migrations, and again after each new one; may be repeated.
--
-- Works on table "outbox", or on that of setting outbox.table_name, as the search_path finds it. Run it for
-- the table of the migrations first. Needs a superuser, or a role with CREATEROLE that owns the schemas
-- and is (a member of) the role that ran the migrations.
-- If the search_path has no table "outbox", and the only installation is in schema outbox_connect, it uses that one.
--
--   outbox_owner        owns the tables and functions; has no login
--   outbox_writer       for services: may only call the write functions
--   outbox_inserter     for ORMs that must INSERT; those rows stay in the table. For RETURNING, it reads id, created_at,
--                       published_at and position
--   outbox_relay        for the login roles of the CDC connector and outboxctl spill, which also need REPLICATION
--   outbox_poller       for the polling connector's login role, which does not need REPLICATION
--   outbox_monitor      for monitoring: reads aggregate_type, created_at, published_at and position, and the reasons
--                       of parked events, but no payloads or headers
--   outbox_housekeeper  for schedulers and operators: may call outbox_cleanup, outbox_release and
--                       outbox_discard. They run with its privileges, so it may delete rows and set published_at,
--                       but it reads no payloads, headers or aggregates
--
-- Roles belong to the whole server, so a new installation gets its own, which are named after its database:
-- outbox_owner_shop, outbox_writer_shop and so on. If no other installation uses the roles without a suffix, their
-- members can use this one too. The members of outbox_monitor always can. An existing installation keeps its roles.
--
-- Two settings change that for a new installation. With outbox.role_suffix = 'orders', it gets only the roles with that
-- suffix. With outbox.shared_roles = on, it gets the roles without a suffix, which then reach every such installation.
--
-- It also repairs an installation whose objects have different owners, as after this script of an earlier release.
--
-- It revokes all privileges of PUBLIC on these objects, except on the function that checks each row, and
-- warns about other grantees.
--
-- The previous owner becomes a member of outbox_owner, so that it can run later migrations. A service that
-- migrates with its own login role can therefore do more than write events.

DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  callers_timeout CONSTANT text := pg_catalog.current_setting('lock_timeout');
  setting CONSTANT text := coalesce(nullif(pg_catalog.current_setting('outbox.table_name', true), ''), (
    SELECT 'outbox_connect.outbox' FROM pg_catalog.pg_tables WHERE tablename IN ('outbox_registry', 'outbox_marks') AND pg_catalog.to_regclass('outbox') IS NULL
    HAVING pg_catalog.bool_and(schemaname = 'outbox_connect')), 'outbox');
  outbox CONSTANT regclass := pg_catalog.to_regclass(setting);
  wanted_suffix CONSTANT text := '_' || nullif(pg_catalog.current_setting('outbox.role_suffix', true), '');
  shares_roles CONSTANT boolean := coalesce(nullif(pg_catalog.current_setting('outbox.shared_roles', true), ''), 'off');
  purposes CONSTANT text[] := '{owner, writer, inserter, relay, poller, monitor, housekeeper}';
  suffix text;
  suffix_stem text;
  taken_roles name[];
  owner regrole;
  new_roles text[];
  is_registered boolean;
  was_shared boolean;
  role_comments CONSTANT text[] := ARRAY[
    'Owns the outbox tables and their functions; no login.',
    'May call the outbox write functions. No INSERT, hence no COPY.',
    'May INSERT into the outbox, for ORMs. Such rows stay in the table.',
    'May read the outbox. The connector''s login is a member and has REPLICATION.',
    'May read the outbox, set published_at and maintain its table of parked events. The polling connector''s login is a member.',
    'May read outbox_status and the number and age of rows, but no payloads, headers or IDs.',
    'May run outbox_cleanup, outbox_release and outbox_discard. Sees no payload, headers or aggregates.'];
  is_superuser boolean;
  outbox_name name;
  outbox_schema regnamespace;
  parked regclass;
  former_owner regrole;
  homes regnamespace[];
  name text;
  is_write_function boolean;
  command text;
  home regnamespace;
  shared_names name[];
  our_tables oid[] := '{}';
  our_routines oid[] := '{}';
  tables_before_v24 CONSTANT name[] := '{
    outbox_adoption_held, outbox_adoption_queue, outbox_adoption_rows, outbox_adoptions, outbox_copies,
    outbox_copy_times, outbox_copying, outbox_discarded, outbox_fallback, outbox_gap_starts, outbox_heartbeat,
    outbox_held, outbox_held_slots, outbox_marks, outbox_partition_ends, outbox_quarantine_resolved, outbox_quarantined,
    outbox_reads, outbox_registry, outbox_relay_topics, outbox_replay_queue, outbox_replays, outbox_shards,
    outbox_slots, outbox_spills, outbox_status, outbox_unmarked}';
  names_before_v5 CONSTANT name[] := '{
    outbox_baseline, outbox_change_obstacle, outbox_change_shards, outbox_check_arguments, outbox_cleanup, outbox_cluster,
    outbox_confirmed, outbox_create, outbox_create_function, outbox_create_partitioned, outbox_create_partitions,
    outbox_create_polling, outbox_create_table, outbox_discard, outbox_drop_partition, outbox_drop_partitions,
    outbox_expired_partitions, outbox_filter_obstacle, outbox_is_outbox, outbox_last_position, outbox_mark_published,
    outbox_marks, outbox_need_parked_table, outbox_note_partition_ends, outbox_notify, outbox_notify_relay,
    outbox_parked_table, outbox_partition_ends, outbox_partition_kept_because, outbox_partition_open_because,
    outbox_partitions, outbox_publication_entry, outbox_refuse, outbox_refuse_null, outbox_refuse_trigger,
    outbox_relay_obstacle, outbox_release, outbox_resend, outbox_shard_filter, outbox_shard_name, outbox_shard_obstacle,
    outbox_slot_behind_because, outbox_slot_gone, outbox_slot_made, outbox_start_marks, outbox_template_append,
    outbox_template_emit, outbox_template_emit_refusal, outbox_template_events, outbox_template_relay,
    outbox_template_write, outbox_uuidv7}';
BEGIN
  SET LOCAL search_path = pg_catalog; -- from here on nothing that others have made is used

  IF outbox IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_table',
      MESSAGE = format('Table "%s" was not found in database %I with search_path %s.', setting, current_database(), callers_path),
      HINT = 'Run migrations/outbox first, or correct search_path or outbox.table_name. If the table exists, become a member of the role that ran the migrations.';
  END IF;
  IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = outbox AND attname = 'position' AND attidentity <> '') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'wrong_object_type',
      MESSAGE = format('%s was not created by the outbox migrations or by outbox_create. Nothing was changed.', outbox),
      HINT = 'Set search_path to the schema in which the migrations ran, for example with PGOPTIONS=''-c search_path=outbox_connect''. For your own table, see docs/guides/existing-tables.md.';
  END IF;
  -- A relay that registers replaces the write functions under this lock, and a GRANT on them would collide with that.
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  SELECT rolsuper INTO STRICT is_superuser FROM pg_roles WHERE rolname = current_user;
  SELECT relname, relnamespace::regnamespace, relowner::regrole INTO STRICT outbox_name, outbox_schema, former_owner
  FROM pg_class WHERE oid = outbox;

  -- The roles of the installation that the table belongs to, unless it has none yet.
  FOR name, suffix IN
    SELECT pronamespace::regnamespace, parts[1] FROM pg_proc, regexp_match(pg_get_userbyid(proowner), '^outbox_owner(|_[a-z0-9_]+)$') AS parts
    WHERE proname = 'outbox_create_table' AND proargnames = '{original, schema_name, table_name}'
      AND to_regrole('outbox_relay' || parts[1]) IS NOT NULL
      AND (proowner = former_owner OR pg_has_role(proowner, 'USAGE'))
    ORDER BY proowner <> former_owner
  LOOP
    is_registered := former_owner = to_regrole('outbox_owner' || suffix);
    IF NOT is_registered AND to_regclass(name || '.outbox_registry') IS NOT NULL THEN
      EXECUTE format('SELECT EXISTS (SELECT FROM %s.outbox_registry WHERE outbox_table = $1)', name) INTO is_registered USING outbox;
    END IF;
    EXIT WHEN is_registered;
  END LOOP;
  -- This script of an earlier release knows only the shared roles, and leaves newer tables with the installation's own.
  IF is_registered AND suffix = '' THEN
    suffix := coalesce((
      SELECT parts[1] FROM pg_class, regexp_match(pg_get_userbyid(relowner), '^outbox_owner(_[a-z0-9_]+)$') AS parts
      WHERE relnamespace = outbox_schema AND relname IN ('outbox_reads', 'outbox_baselines', 'outbox_runs') AND to_regrole('outbox_relay' || parts[1]) IS NOT NULL
      LIMIT 1), '');
  END IF;
  IF is_registered AND suffix <> wanted_suffix OR wanted_suffix !~ '^_[a-z0-9_]{1,44}$' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Cannot use outbox.role_suffix %L for %s. Nothing was changed.', substr(wanted_suffix, 2), outbox),
      HINT = 'Use up to 44 of the characters a-z, 0-9 and _. An installation that has roles keeps them, so omit the setting there.';
  END IF;
  IF is_registered IS NOT TRUE THEN
    -- The table's write functions name the schema of its installation.
    home := coalesce((
      SELECT min(candidate.oid) FROM pg_namespace AS candidate, pg_proc
      WHERE pronamespace = outbox_schema AND proowner = former_owner
        AND proname::text IN (outbox_name || '_write', outbox_name || '_append')
        AND strpos(prosrc, format('coalesce(given.id, %I.outbox_uuidv7()', nspname)) > 0), outbox_schema);
    -- The installation can have roles although the table does not belong to them. For example, a dump that was
    -- restored without its owners still has its grants.
    suffix := coalesce(wanted_suffix, (
      SELECT parts[1] FROM pg_class, LATERAL (SELECT relowner UNION ALL SELECT grantee FROM aclexplode(relacl)) AS holder (role),
        regexp_match(pg_get_userbyid(role), '^outbox_(?:owner|housekeeper)(|_[a-z0-9_]+)$') AS parts
      WHERE relnamespace = home AND relname IN ('outbox_registry', 'outbox_marks') AND to_regrole('outbox_relay' || parts[1]) IS NOT NULL
      ORDER BY role <> relowner LIMIT 1), CASE WHEN shares_roles THEN '' END);
  END IF;

  -- Names the roles of a new installation, by the same rules as outboxctl install.
  IF suffix IS NULL THEN
    -- A role is taken if it has objects or privileges in any database, or if this session could not grant it.
    taken_roles := ARRAY(
      SELECT rolname FROM pg_roles
      WHERE starts_with(rolname, 'outbox_') AND (
        rolcanlogin
        OR oid IN (SELECT refobjid FROM pg_shdepend WHERE refclassid = 'pg_authid'::regclass AND classid <> 'pg_auth_members'::regclass)
        OR current_setting('server_version_num')::integer >= 160000 AND NOT pg_has_role(oid, 'MEMBER WITH ADMIN OPTION')
        OR rolname ~ '^outbox_(owner|writer|inserter|relay|poller|housekeeper)$'
           AND oid IN (SELECT member FROM pg_auth_members WHERE starts_with(pg_get_userbyid(roleid), rolname || '_'))));
    SELECT '_' || left(regexp_replace(
      lower(concat_ws('_', current_database(), nullif(nullif(nspname, 'public'), 'outbox_connect')) COLLATE "C"), '[^a-z0-9]+', '_', 'g'), 36)
    INTO STRICT suffix_stem FROM pg_namespace WHERE oid = home;
    SELECT candidate INTO STRICT suffix
    FROM generate_series(1, cardinality(taken_roles) + 1) AS number, concat_ws('_', suffix_stem, nullif(number, 1)) AS candidate
    WHERE NOT EXISTS (SELECT FROM unnest(purposes) AS purpose WHERE 'outbox_' || purpose || candidate = ANY (taken_roles))
    ORDER BY number LIMIT 1;
  END IF;
  new_roles := ARRAY(SELECT 'outbox_' || purpose || suffix FROM unnest(purposes) AS purpose);

  -- Of outbox_create_polling. Another table may have such a name, too, but not these columns.
  SELECT oid::regclass INTO parked FROM pg_class
  WHERE relnamespace = outbox_schema AND relname = outbox_name || '_parked' AND relkind = 'r'
    AND relowner IN (former_owner, to_regrole(new_roles[1]))
    AND ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = oid)
        @> '{event_id, aggregate_type, aggregate_id, reason, attempts, first_at, last_at, state}';

  -- Without the grant option, GRANT only warns, and a later statement would fail with a misleading error.
  FOREACH name IN ARRAY '{USAGE, CREATE}'::text[] LOOP
    IF NOT has_schema_privilege(outbox_schema, name || ' WITH GRANT OPTION') AND EXISTS (
      SELECT FROM unnest(CASE name WHEN 'CREATE' THEN new_roles[1:1] ELSE new_roles END) AS wanted
      WHERE NOT has_schema_privilege(CASE WHEN to_regrole(wanted) IS NULL THEN 'public' ELSE wanted END::name, outbox_schema, name))
    THEN
      RAISE EXCEPTION USING
        ERRCODE = 'insufficient_privilege',
        MESSAGE = format('Role %I cannot pass %s on schema %s to the outbox roles. Nothing was changed.', current_user, name, outbox_schema),
        HINT = format('Have the owner of the schema run: GRANT USAGE, CREATE ON SCHEMA %s TO %I WITH GRANT OPTION', outbox_schema, current_user);
    END IF;
  END LOOP;

  FOR i IN 1 .. cardinality(new_roles) LOOP
    IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = new_roles[i]) THEN
      BEGIN
        EXECUTE format('CREATE ROLE %I NOLOGIN', new_roles[i]);
        EXECUTE format('COMMENT ON ROLE %I IS %L', new_roles[i], role_comments[i]);
      EXCEPTION WHEN duplicate_object OR unique_violation THEN
        -- A simultaneous installation was first. Locking another table refreshes this session's cache of role names.
        PERFORM FROM pg_auth_members LIMIT 1;
      END;
    END IF;
  END LOOP;

  -- Lets the members of the roles without a suffix use a new installation, unless those roles serve another one.
  IF suffix_stem IS NOT NULL THEN
    IF NOT EXISTS (SELECT FROM unnest(purposes) AS purpose WHERE 'outbox_' || purpose = ANY (taken_roles)) THEN
      BEGIN
        FOREACH name IN ARRAY array_remove(purposes, 'monitor') LOOP
          IF to_regrole('outbox_' || name) IS NULL THEN
            EXECUTE format('CREATE ROLE outbox_%s NOLOGIN', name);
          END IF;
          EXECUTE format('GRANT outbox_%1$s%2$s TO outbox_%1$s', name, suffix);
        END LOOP;
      EXCEPTION WHEN duplicate_object OR unique_violation THEN
        PERFORM FROM pg_auth_members LIMIT 1; -- a simultaneous installation was first, and keeps them
      END;
    END IF;
    IF to_regrole('outbox_monitor') IS NULL THEN
      BEGIN
        CREATE ROLE outbox_monitor NOLOGIN;
      EXCEPTION WHEN duplicate_object OR unique_violation THEN
        PERFORM FROM pg_auth_members LIMIT 1;
      END;
    END IF;
    EXECUTE format('GRANT outbox_monitor%s TO outbox_monitor', suffix);
    RAISE NOTICE 'The installation in schema % gets the roles %.', home, array_to_string(new_roles, ', ')
      USING HINT = 'Grant these names. A role without the suffix can belong to another outbox on this server.';
  END IF;

  owner := new_roles[1]::regrole;
  was_shared := former_owner <> owner AND former_owner::text = 'outbox_owner';

  -- Where the migrations ran: the functions of other tables need what is there.
  SELECT array_agg(pronamespace::regnamespace) INTO homes
  FROM pg_proc
  WHERE proname = 'outbox_create_table' AND proargnames = '{original, schema_name, table_name}'
    AND (proowner = owner OR proowner = former_owner AND (NOT was_shared OR pronamespace = outbox_schema));

  FOREACH name IN ARRAY new_roles LOOP
    IF NOT has_schema_privilege(name, outbox_schema, 'USAGE') THEN
      EXECUTE format('GRANT USAGE ON SCHEMA %s TO %I', outbox_schema, name);
    END IF;
  END LOOP;
  FOREACH name IN ARRAY coalesce(homes::text[], '{}') LOOP
    IF NOT has_schema_privilege(owner, name::regnamespace, 'USAGE')
       OR NOT has_schema_privilege('outbox_housekeeper' || suffix, name::regnamespace, 'USAGE') THEN
      EXECUTE format('GRANT USAGE ON SCHEMA %s TO outbox_owner%2$s, outbox_housekeeper%2$s', name, suffix);
    END IF;
  END LOOP;

  -- A superuser is a member already.
  IF NOT is_superuser THEN
    -- By name: a role specifier in this statement crashes unpatched Supabase servers.
    EXECUTE format('GRANT %s TO %I', owner, current_user);
  END IF;
  -- To be handed what is there, and because functions and partitions to come belong to it, whoever makes
  -- them.
  FOR name IN SELECT DISTINCT schema FROM unnest(homes || outbox_schema) AS schema LOOP
    IF NOT has_schema_privilege(owner, name::regnamespace, 'CREATE') THEN
      EXECUTE format('GRANT CREATE ON SCHEMA %s TO %s', name, owner);
    END IF;
  END LOOP;
  IF NOT (SELECT rolsuper FROM pg_roles WHERE oid = former_owner) AND former_owner <> owner AND NOT was_shared THEN
    EXECUTE format('GRANT %s TO %s', owner, former_owner);
  END IF;

  -- Only what the former owner has made. Otherwise anybody could plant a SECURITY DEFINER function of a
  -- fitting name and have it run with the rights of outbox_owner.
  IF former_owner <> owner THEN
    -- Changing the owner waits for open transactions, and writers would queue behind it.
    SET LOCAL lock_timeout = '200ms';
    FOR attempts_left IN REVERSE 85 .. 0 LOOP
      BEGIN
        EXECUTE format('LOCK TABLE %s', outbox);
        EXIT;
      EXCEPTION WHEN lock_not_available THEN
        IF attempts_left = 0 THEN
          RAISE EXCEPTION USING
            ERRCODE = 'lock_not_available',
            MESSAGE = format('Cannot give %s to %s, because other transactions have kept it locked for a minute. Nothing was changed.', outbox, owner),
            HINT = 'Run this again when no long transaction, such as pg_dump, uses the table.';
        END IF;
        PERFORM pg_sleep(0.5);
      END;
    END LOOP;
    PERFORM set_config('lock_timeout', callers_timeout, true);
  END IF;

  FOREACH home IN ARRAY coalesce(homes, '{}') LOOP
    IF EXISTS (
      SELECT FROM pg_proc WHERE oid = to_regprocedure(home || '.outbox_installed_objects()') AND proowner IN (former_owner, owner))
    THEN
      EXECUTE format('SELECT $1 || array_agg(relation::oid), $2 || array_agg(routine::oid) FROM %s.outbox_installed_objects()', home)
      INTO our_tables, our_routines USING our_tables, our_routines;
      CONTINUE;
    END IF;

    -- Before V24, there is only one list with the names of tables and routines.
    shared_names := names_before_v5;
    IF EXISTS (SELECT FROM pg_proc WHERE oid = to_regprocedure(home || '.outbox_object_names()') AND proowner IN (former_owner, owner)) THEN
      EXECUTE format('SELECT %s.outbox_object_names()', home) INTO shared_names;
    END IF;
    IF 'outbox_restore_copies' = ANY (shared_names) THEN
      shared_names := array_remove(shared_names, 'outbox_restore_event'); -- V21 has dropped it
    END IF;
    our_tables := our_tables || ARRAY(
      SELECT oid FROM pg_class WHERE relnamespace = home AND relname = ANY (shared_names) AND relname = ANY (tables_before_v24));
    our_routines := our_routines || ARRAY(
      SELECT oid FROM pg_proc WHERE pronamespace = home AND proname = ANY (shared_names) AND proname <> ALL (tables_before_v24));
    SELECT string_agg(oid::regprocedure::text, ' and ' ORDER BY oid) INTO name
    FROM pg_proc WHERE pronamespace = home AND oid = ANY (our_routines) AND proowner IN (former_owner, owner)
    GROUP BY proname HAVING count(*) > 1 AND bool_or(proowner <> owner);
    IF name IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'duplicate_function',
        MESSAGE = format('This version of the outbox does not record which of %s is its own. Nothing was changed.', name),
        HINT = 'Apply the missing migrations first, or rename your routine.';
    END IF;
  END LOOP;

  FOR name IN
    SELECT oid::regclass FROM pg_class
    WHERE relowner <> owner AND (
      relowner = former_owner AND (oid IN (outbox, parked) OR oid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = outbox))
      OR oid = ANY (our_tables))
  LOOP
    EXECUTE format('ALTER TABLE %s OWNER TO %s', name, owner);
  END LOOP;
  FOR name, is_write_function IN
    SELECT oid::regprocedure, is_of_table
    FROM pg_proc, LATERAL (
      SELECT pronamespace = outbox_schema AND starts_with(prosrc, '-- Made by outbox_create')
             AND coalesce(outbox_name::text = substring(proname FROM '^(.*)_(?:write|append|emit|names|order)(?:_bytes|_tombstone)?(?:_to)?$'), false)
    ) AS kind (is_of_table)
    WHERE proowner IN (former_owner, owner) AND (is_of_table OR oid = ANY (our_routines))
  LOOP
    EXECUTE format('ALTER ROUTINE %s OWNER TO %s', name, owner);
    IF is_write_function AND name !~ '_(names|order)"?\(\)$' THEN
      EXECUTE format('GRANT EXECUTE ON FUNCTION %s TO outbox_writer%2$s', name, suffix);
    END IF;
  END LOOP;

  EXECUTE format('GRANT INSERT, SELECT (id, created_at, published_at, position) ON %s TO outbox_inserter%2$s', outbox, suffix);
  EXECUTE format('GRANT SELECT ON %s TO outbox_relay%2$s', outbox, suffix);
  EXECUTE format('GRANT SELECT, UPDATE (published_at) ON %s TO outbox_poller%2$s', outbox, suffix);
  EXECUTE format('GRANT SELECT (aggregate_type, created_at, published_at, position) ON %s TO outbox_monitor%2$s', outbox, suffix);
  EXECUTE format('GRANT SELECT (id, created_at, published_at, position), UPDATE (published_at), DELETE ON %s TO outbox_housekeeper%2$s', outbox, suffix);
  IF EXISTS (SELECT FROM pg_attribute WHERE attrelid = outbox AND attname = 'transient') THEN
    EXECUTE format('GRANT SELECT (transient) ON %s TO outbox_housekeeper%2$s', outbox, suffix);
  END IF;
  EXECUTE format('GRANT SELECT ON SEQUENCE %s TO outbox_poller%2$s, outbox_housekeeper%2$s', pg_get_serial_sequence(outbox::text, 'position'), suffix);
  IF parked IS NOT NULL THEN
    EXECUTE format('GRANT SELECT, INSERT, UPDATE, DELETE ON %s TO outbox_poller%2$s', parked, suffix);
    EXECUTE format('GRANT SELECT (aggregate_type, reason, attempts, first_at, last_at, state) ON %s TO outbox_monitor%2$s', parked, suffix);
    EXECUTE format('GRANT SELECT (event_id, reason, attempts, first_at, last_at, state), UPDATE (attempts, state), DELETE ON %s TO outbox_housekeeper%2$s', parked, suffix);
  END IF;
  FOR name IN
    SELECT oid::regclass FROM pg_class
    WHERE oid = ANY (our_tables) AND relname IN ('outbox_adoption_rows', 'outbox_discarded') AND relowner = owner
  LOOP
    EXECUTE format('GRANT SELECT, INSERT, UPDATE, DELETE ON %s TO outbox_housekeeper%2$s', name, suffix);
  END LOOP;
  FOR name IN
    SELECT oid::regclass FROM pg_class WHERE oid = ANY (our_tables) AND relname = 'outbox_held' AND relowner = owner
  LOOP
    EXECUTE format(
      'GRANT SELECT (outbox_table, event_id, committed_at, topic, state, reason, attempts, first_at, last_at, holds_topic) ON %s TO outbox_monitor%2$s, outbox_housekeeper%2$s',
      name, suffix);
  END LOOP;
  FOR name IN
    SELECT oid::regclass FROM pg_class WHERE oid = ANY (our_tables) AND relname = 'outbox_slots' AND relowner = owner
      AND EXISTS (SELECT FROM pg_attribute WHERE attrelid = oid AND attname = 'spill_checked_at')
  LOOP
    EXECUTE format('GRANT SELECT (slot_name, spill_checked_at) ON %s TO outbox_relay%2$s, outbox_poller%2$s, outbox_monitor%2$s, outbox_housekeeper%2$s', name, suffix);
  END LOOP;
  FOR name IN
    SELECT oid::regclass FROM pg_class
    WHERE oid = ANY (our_tables) AND relname IN ('outbox_registry', 'outbox_adoptions', 'outbox_status') AND relowner = owner
  LOOP
    EXECUTE format('GRANT SELECT ON %s TO outbox_relay%2$s, outbox_poller%2$s, outbox_monitor%2$s, outbox_housekeeper%2$s', name, suffix);
  END LOOP;
  FOR name IN
    SELECT oid::regclass FROM pg_class
    WHERE oid = ANY (our_tables) AND relowner = owner AND relname IN ('outbox_shards', 'outbox_held', 'outbox_unsettled')
      AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = oid AND attname = 'column_texts')
  LOOP
    EXECUTE format('GRANT SELECT ON %s TO outbox_relay%2$s', name, suffix);
  END LOOP;
  FOR name IN
    SELECT format('GRANT EXECUTE ON FUNCTION %s TO %s', oid::regprocedure, replace(grantees, ',', suffix || ',') || suffix)
    FROM pg_proc JOIN (VALUES
      ('outbox_housekeeper', '{
        outbox_cleanup, outbox_mark_published, outbox_entry, outbox_check_arguments, outbox_is_outbox,
        outbox_relay_obstacle, outbox_release, outbox_discard, outbox_need_parked_table, outbox_parked_table,
        outbox_clear_gap, outbox_clear_quarantine, outbox_is_forwarded, outbox_cleanup_adopted, outbox_column_type,
        outbox_is_replaying, outbox_adoption_fault, outbox_adoption_has_marker, outbox_resolve_held,
        outbox_pending_events, outbox_discard_pending, outbox_shard_name, outbox_shard_filter}'::name[]),
      ('outbox_relay', '{
        outbox_beat, outbox_note_gap, outbox_cdc_check, outbox_cdc_register, outbox_cdc_undecodable, outbox_cdc_obstacle,
        outbox_cdc_outboxes, outbox_cdc_sequences, outbox_cdc_flush, outbox_cdc_standby_behind, outbox_cdc_slot_fault,
        outbox_cdc_settle_rows, outbox_cdc_tidy, outbox_cdc_number, outbox_cdc_forget, outbox_cdc_resume,
        outbox_cdc_list_held, outbox_cdc_next_held, outbox_cdc_held_results, outbox_cdc_refused_events, outbox_cdc_held_until,
        outbox_cdc_held_changes, outbox_cdc_held_aggregates, outbox_cdc_held_among, outbox_cdc_keep_quarantined,
        outbox_cdc_convert, outbox_cdc_convert_events, outbox_cdc_converted, outbox_read_slot, outbox_read_integer, outbox_read_string,
        outbox_note_spill_check,
        outbox_shard_name, outbox_shard_filter, outbox_is_outbox}'),
      ('outbox_poller', '{outbox_polling_register}'),
      ('outbox_inserter, outbox_poller, outbox_housekeeper', '{outbox_check_event}'),
      ('outbox_relay, outbox_poller', '{outbox_relay_report, outbox_explicit_topics}'),
      ('outbox_relay, outbox_poller, outbox_monitor, outbox_housekeeper', '{
        outbox_read_status, outbox_is_replaying, outbox_spill_obstacle,
        outbox_installed_version, outbox_installed_objects, outbox_count_held, outbox_first_waiting}')
    ) AS privilege (grantees, functions) ON proname = ANY (functions)
    WHERE oid = ANY (our_routines) AND proowner = owner
    UNION ALL
    SELECT format('GRANT EXECUTE ON FUNCTION %s TO PUBLIC', oid::regprocedure) FROM pg_proc
    WHERE oid = ANY (our_routines) AND proowner = owner AND proname = 'outbox_check_event'
  LOOP
    EXECUTE name;
  END LOOP;

  -- PUBLIC gains privileges from default privileges, and from pg_restore --no-acl. Those of the shared roles would let
  -- the services of another installation use this one.
  FOR name IN
    SELECT pronamespace::regnamespace FROM pg_proc
    WHERE oid = ANY (our_routines) AND proname = 'outbox_report_grants' AND proowner = owner
  LOOP
    FOR command IN EXECUTE format(
      $$SELECT concat_ws(' ', 'REVOKE ALL ON', kind, name, 'FROM', CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END)
        FROM %s.outbox_grants($1)
        WHERE grantee = 0 OR $2 AND grantee::regrole::text ~ '^outbox_(writer|inserter|relay|poller|monitor|housekeeper)$'$$, name)
      USING outbox, was_shared
    LOOP
      EXECUTE command;
    END LOOP;
    -- Such a restore also opens the write functions of an adopted table. Creating them again restores their privileges.
    IF EXISTS (SELECT FROM pg_proc WHERE oid = ANY (our_routines) AND proname = 'outbox_create_aliases' AND proowner = owner) THEN
      EXECUTE format(
        $$SELECT %1$s.outbox_create_aliases(adoption)
          FROM %1$s.outbox_adoptions AS adoption JOIN pg_class AS source ON source.oid = adoption.source_table
          WHERE adoption.outbox_table = $1 AND pg_has_role(source.relowner, 'USAGE') AND (
            SELECT bool_or(has_function_privilege('public', pg_proc.oid, 'EXECUTE')) AND bool_and(pg_has_role(proowner, 'USAGE'))
            FROM pg_proc
            WHERE pronamespace = source.relnamespace AND starts_with(prosrc, '-- Generated by outbox_adopt.')
              AND substring(proname FROM '^(.*)_(?:write|append|emit)$') = source.relname)$$, name)
        USING outbox;
    END IF;
    EXECUTE format('SELECT %s.outbox_report_grants($1)', name) USING outbox;
  END LOOP;

  IF was_shared AND pg_has_role(owner, former_owner, 'MEMBER') THEN
    EXECUTE format('REVOKE outbox_owner FROM %s', owner);
    EXECUTE format('REVOKE CREATE ON SCHEMA %s FROM outbox_owner', outbox_schema);
  END IF;

  PERFORM set_config('search_path', callers_path, true);
END
$block$;

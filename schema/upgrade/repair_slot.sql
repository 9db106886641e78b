-- Makes each replication slot of an outbox at V36 readable, before convert.sql saves its events. outboxctl install runs it
-- outside a transaction. Safe to repeat and to interrupt.
--
--   readable or missing  left as it is
--   invalidated          dropped
--   undecodable          Up to PostgreSQL 17, decoding always fails at a change that was written while the
--                        publication did not exist. Events before that change are copied into the outbox
--                        table. Then the slot is dropped if the publication is still missing. Otherwise it
--                        may hold later events, so it is advanced past the last such change.
--
-- Works on table "outbox", or on that of setting outbox.table_name, and needs the privileges of admin/3_slot.sql.
-- outbox.recovery_timeout (default 60s) limits each wait.
-- If the search_path has no table "outbox", and the only installation is in schema outbox_connect, it uses that one.

-- Calls a function of V8 as the outbox's owner, in every schema in which it owns the migrations' objects: they can share a slot.
CREATE OR REPLACE FUNCTION pg_temp.outbox_call(call text, VARIADIC arguments text[]) RETURNS SETOF text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  callers_role CONSTANT name := current_user;
  owner CONSTANT regrole := current_setting('outbox.owner_role');
  home regnamespace;
BEGIN
  EXECUTE format('SET LOCAL ROLE %s', owner);
  FOR home IN SELECT pronamespace FROM pg_proc WHERE proname = 'outbox_recovery_slots' AND proargnames = '{outbox}' AND proowner = owner LOOP
    RETURN QUERY EXECUTE format('SELECT concat(%s.%s)', home, format(call, VARIADIC arguments));
  END LOOP;
  EXECUTE format('SET LOCAL ROLE %I', callers_role);
END
$function$;

-- Cleans up after a decoding error in this session. The session may still hold the slot, and before PostgreSQL 15.15,
-- 16.11, 17.7 and 18.1 pgoutput keeps a table cache that points to freed memory, so the next decoded row can crash
-- the server. A call that stops before the first change releases the slot and discards that cache without reading it.
CREATE OR REPLACE FUNCTION pg_temp.outbox_reset_decoding(slot name, publication name) RETURNS void
LANGUAGE sql SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT count(*) FROM pg_logical_slot_peek_binary_changes(
    slot, '0/1', NULL, 'proto_version', '1', 'publication_names', quote_ident(publication))
$function$;

-- Whether a slot decodes up to an LSN; consumes nothing. Only the error for a missing publication means false.
CREATE OR REPLACE FUNCTION pg_temp.outbox_decodes(slot name, publication name, upto pg_lsn) RETURNS boolean
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  context text;
BEGIN
  PERFORM count(*) FROM pg_logical_slot_peek_binary_changes(
    slot, upto, NULL, 'proto_version', '1', 'publication_names', quote_ident(publication));
  RETURN true;
EXCEPTION WHEN undefined_object THEN
  GET STACKED DIAGNOSTICS context = PG_EXCEPTION_CONTEXT;
  IF strpos(context, 'pgoutput') = 0 THEN
    RAISE;
  END IF;
  PERFORM pg_temp.outbox_reset_decoding(slot, publication);
  RETURN false;
END
$function$;

-- Bisects for the first undecodable transaction, and moves every event before it from the slot to the table.
CREATE OR REPLACE PROCEDURE pg_temp.outbox_restore_decodable(slot name, publication name, wal_end pg_lsn)
LANGUAGE plpgsql
AS $procedure$
DECLARE
  good pg_lsn := (SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot);
  bad pg_lsn := wal_end + 1;
  middle pg_lsn;
BEGIN
  WHILE bad - good > 1 LOOP
    middle := good + div(bad - good, 2);
    IF pg_temp.outbox_decodes(slot, publication, middle) THEN
      PERFORM pg_temp.outbox_call('outbox_restore_events(%L::text, %L::text, %L::pg_lsn, %L::name)', slot, publication, middle::text, current_user);
      COMMIT; -- before the slot gives them up
      PERFORM pg_replication_slot_advance(slot, middle);
      good := middle;
    ELSE
      bad := middle;
    END IF;
  END LOOP;
END
$procedure$;

-- Bisects for the last undecodable transaction on temporary copies of the slot, and advances the slot past it.
CREATE OR REPLACE FUNCTION pg_temp.outbox_skip_undecodable(slot name, publication name, wal_end pg_lsn) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  probe CONSTANT name := 'outbox_recovery_' || pg_backend_pid();
  bad pg_lsn := (SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot);
  good pg_lsn := wal_end;
  middle pg_lsn;
BEGIN
  WHILE good - bad > 1 LOOP
    middle := bad + div(good - bad, 2);
    PERFORM pg_copy_logical_replication_slot(slot, probe, true);
    PERFORM pg_replication_slot_advance(probe, middle);
    IF pg_temp.outbox_decodes(probe, publication, good) THEN
      good := middle;
    ELSE
      bad := middle;
      PERFORM pg_replication_slot_advance(slot, bad);
    END IF;
    PERFORM pg_drop_replication_slot(probe);
  END LOOP;
  PERFORM pg_replication_slot_advance(slot, good);

  -- Only a checkpoint saves the new position. It would also invalidate a slot that retains too much WAL.
  BEGIN
    IF NOT EXISTS (SELECT FROM pg_replication_slots WHERE wal_status = 'unreserved') THEN
      CHECKPOINT;
      RETURN;
    END IF;
  EXCEPTION WHEN insufficient_privilege THEN
    NULL;
  END;
  RAISE NOTICE 'If the server crashes before its next checkpoint, slot "%" is undecodable again. Then repeat the recovery.', slot;
END
$function$;

DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  table_name CONSTANT text := coalesce(nullif(pg_catalog.current_setting('outbox.table_name', true), ''), (
    SELECT 'outbox_connect.outbox' FROM pg_catalog.pg_tables WHERE tablename = 'outbox_marks' AND pg_catalog.to_regclass('outbox') IS NULL
    HAVING pg_catalog.bool_and(schemaname = 'outbox_connect')), 'outbox');
  outbox CONSTANT regclass := pg_catalog.to_regclass(table_name);
  found_slots jsonb;
  slot record;
  publication_age integer;
  wal_end pg_lsn;
BEGIN
  -- For the session, because this block commits.
  PERFORM pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', false);
  PERFORM set_config('outbox.owner_role', coalesce(
    (SELECT relowner::regrole::text FROM pg_class WHERE oid = outbox AND pg_get_userbyid(relowner) ~ '^outbox_owner(_|$)'), 'outbox_owner'), false);
  SET synchronous_commit = on;

  SELECT jsonb_agg(shard::jsonb) INTO found_slots
  FROM pg_temp.outbox_call('outbox_recovery_slots(%L::regclass)', outbox::text) AS shard;
  IF found_slots IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Database %I has no registered outbox "%s". Nothing was changed.', current_database(), table_name),
      HINT = 'Check the database, search_path and outbox.table_name. Run all migrations and admin/1_roles.sql first.';
  END IF;
  -- With a slot, writers would start deleting the rows that an unregistered polling relay needs.
  IF NOT EXISTS (
    SELECT FROM jsonb_to_recordset(found_slots) AS shard (slot_name name, publication name, relay text)
    WHERE relay = 'cdc' OR slot_name IN (SELECT slot_name FROM pg_replication_slots)
       OR relay <> 'polling' AND publication IN (SELECT pubname FROM pg_publication))
  THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('Outbox %s is polled, or has neither a slot nor a publication. Nothing was changed.', outbox),
      HINT = 'A polling outbox needs neither. For a CDC outbox, run schema/admin/2_publication.sql and repeat the recovery.';
  END IF;

  FOR shard IN 0 .. jsonb_array_length(found_slots) - 1 LOOP
    SELECT * INTO slot
    FROM jsonb_to_record(found_slots -> shard) AS given (slot_name name, publication name)
    LEFT JOIN pg_replication_slots USING (slot_name);
    publication_age := (SELECT age(xmin) FROM pg_publication WHERE pubname = slot.publication);

    IF slot.plugin IS NULL THEN
      RAISE NOTICE 'Slot "%" is missing.', slot.slot_name;
    ELSIF slot.wal_status = 'lost' THEN
      PERFORM pg_temp.outbox_call('outbox_begin_repair(%L::text)', slot.slot_name);
      COMMIT;
      PERFORM pg_temp.outbox_call('outbox_await_slot(%L::text)', slot.slot_name);
      PERFORM pg_drop_replication_slot(slot.slot_name);
      RAISE WARNING 'Slot "%" was invalidated and has been dropped. Transient events that it held after LSN % are lost, unless they have safety copies.',
        slot.slot_name, slot.confirmed_flush_lsn;
    -- A publication that is older than everything in the slot needs no check, however large the backlog is.
    ELSIF current_setting('server_version_num')::integer >= 180000 OR publication_age > age(slot.catalog_xmin) THEN
      RAISE NOTICE 'Slot "%" is readable: kept.', slot.slot_name;
    ELSE
      PERFORM pg_temp.outbox_call('outbox_begin_repair(%L::text)', slot.slot_name);
      COMMIT;
      PERFORM pg_temp.outbox_call('outbox_await_slot(%L::text)', slot.slot_name);
      -- An open transaction may hold an undecodable change, which shows only after its commit.
      PERFORM pg_temp.outbox_call('outbox_await_transactions(%L::text)', slot.slot_name);
      -- Decoding reads flushed WAL only. This commit flushes earlier asynchronous commits.
      CREATE TEMPORARY TABLE outbox_flush () ON COMMIT DROP;
      COMMIT;
      wal_end := pg_current_wal_flush_lsn();
      PERFORM pg_temp.outbox_reset_decoding(slot.slot_name, slot.publication); -- an earlier run may have failed

      IF publication_age IS NOT NULL AND pg_temp.outbox_decodes(slot.slot_name, slot.publication, wal_end) THEN
        RAISE NOTICE 'Slot "%" is readable: kept.', slot.slot_name;
      ELSE
        -- Before the slot moves, so that an interruption cannot hide it.
        PERFORM pg_temp.outbox_call('outbox_note_undecodable(%L::text)', slot.slot_name);
        COMMIT;
        CALL pg_temp.outbox_restore_decodable(slot.slot_name, slot.publication, wal_end);
        COMMIT; -- a transaction that has written cannot copy a slot
        IF publication_age IS NULL THEN
          PERFORM pg_drop_replication_slot(slot.slot_name);
          RAISE WARNING 'Slot "%" is undecodable without publication "%": dropped, after its readable events were copied to the outbox table.',
            slot.slot_name, slot.publication;
        ELSE
          PERFORM pg_temp.outbox_skip_undecodable(slot.slot_name, slot.publication, wal_end);
          RAISE WARNING 'Slot "%" was undecodable: advanced past the changes written without publication "%", after earlier events were copied to the outbox table.',
            slot.slot_name, slot.publication;
        END IF;
      END IF;
    END IF;

    PERFORM pg_temp.outbox_call('outbox_end_repair(%L::text, %L::text)', slot.slot_name, slot.publication);
    COMMIT;
  END LOOP;

  PERFORM set_config('search_path', callers_path, false);
END
$block$;

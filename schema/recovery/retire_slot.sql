-- Drops the replication slots of an outbox without losing an event. See docs/operations/slot-recovery.md.
--
-- Makes the writers of every outbox on these slots keep their rows, waits for open transactions, copies the
-- undelivered events into the outbox tables, and drops the slots. admin/3_slot.sql resumes CDC.
--
-- Stop the CDC connector first, and run this outside a transaction. Safe to repeat and to interrupt. Works on table
-- "outbox", or on that of setting outbox.table_name, and needs the privileges of admin/3_slot.sql.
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

DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  table_name CONSTANT text := coalesce(nullif(pg_catalog.current_setting('outbox.table_name', true), ''), (
    SELECT 'outbox_connect.outbox' FROM pg_catalog.pg_tables WHERE tablename = 'outbox_marks' AND pg_catalog.to_regclass('outbox') IS NULL
    HAVING pg_catalog.bool_and(schemaname = 'outbox_connect')), 'outbox');
  outbox CONSTANT regclass := pg_catalog.to_regclass(table_name);
  found_slots jsonb;
  slot record;
  slots text[];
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
  slots := ARRAY(SELECT shard ->> 'slot_name' FROM jsonb_array_elements(found_slots) AS shard);

  FOR slot IN SELECT * FROM jsonb_to_recordset(found_slots) AS given (slot_name text, publication text) LOOP
    PERFORM pg_temp.outbox_call('outbox_await_slot(%L::text)', slot.slot_name);
    PERFORM pg_temp.outbox_call('outbox_begin_retirement(%L::text, %L::text)', slot.slot_name, slot.publication);
  END LOOP;
  COMMIT;

  -- An open transaction may still be running the old write functions.
  PERFORM pg_temp.outbox_call('outbox_await_transactions(%L::text)', slots[1]);
  -- Decoding reads flushed WAL only. This commit flushes earlier asynchronous commits.
  CREATE TEMPORARY TABLE outbox_flush () ON COMMIT DROP;
  COMMIT;
  wal_end := pg_current_wal_flush_lsn();

  FOR slot IN
    SELECT * FROM jsonb_to_recordset(found_slots) AS given (slot_name text, publication text)
    WHERE slot_name IN (SELECT slot_name FROM pg_replication_slots)
  LOOP
    -- An earlier run may have failed in this session: see outbox_reset_decoding in repair_slot.sql.
    PERFORM count(*) FROM pg_logical_slot_peek_binary_changes(
      slot.slot_name::name, '0/1', NULL, 'proto_version', '1', 'publication_names', quote_ident(slot.publication));
    PERFORM pg_temp.outbox_call(
      'outbox_restore_events(%L::text, %L::text, %L::pg_lsn, %L::name)', slot.slot_name, slot.publication, wal_end::text, current_user);
  END LOOP;
  COMMIT; -- before the slots give the events up

  PERFORM pg_temp.outbox_call('outbox_forget_slots(%L::text[])', slots::text);
  FOR slot IN SELECT * FROM unnest(slots) AS name LEFT JOIN pg_replication_slots ON slot_name = name LOOP
    IF slot.slot_name IS NULL THEN
      RAISE NOTICE 'Slot "%" does not exist.', slot.name;
    ELSE
      PERFORM pg_drop_replication_slot(slot.slot_name);
      RAISE NOTICE 'Slot "%" is retired and dropped. If it had undelivered events, they are in the outbox table.', slot.name;
    END IF;
  END LOOP;

  PERFORM set_config('search_path', callers_path, false);
END
$block$;

-- Decides what to do with each replication slot of an outbox. Part of docs/operations/slot-recovery.md, not of
-- the installation. Run it outside a transaction, followed by admin/2_publication.sql and admin/3_slot.sql.
-- Safe to repeat and to interrupt.
--
--   readable or missing  left as it is
--   invalidated          dropped
--   undecodable          Up to PostgreSQL 17, decoding always fails at a change that was written while the
--                        publication did not exist. Events before that change are copied into the outbox
--                        table. Then the slot is dropped if the publication is still missing. Otherwise
--                        writers rely on the slot again, so it is advanced past the last such change.
--
-- Reads the settings outbox.table_name, outbox.slot_name, outbox.publication_name and outbox.shards, and needs
-- the privileges of admin/3_slot.sql. outbox.recovery_timeout (default 60s) limits each wait.

-- Splits the next field off a pgoutput message: a string that ends with a zero byte.
CREATE OR REPLACE FUNCTION pg_temp.outbox_read_string(INOUT rest bytea, OUT value text)
LANGUAGE sql SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT substr(rest, terminator + 1), convert_from(substr(rest, 1, terminator - 1), 'UTF8')
  FROM position('\x00'::bytea IN rest) AS terminator
$function$;

-- Reads a big-endian unsigned integer. The first byte is number 1.
CREATE OR REPLACE FUNCTION pg_temp.outbox_read_integer(data bytea, first integer, bytes integer) RETURNS bigint
LANGUAGE sql SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT ('x' || lpad(encode(substr(data, first, bytes), 'hex'), 16, '0'))::bit(64)::bigint
$function$;

-- Inserts an event as a fallback row, unless the table has it. Negative positions make outbox_resend send
-- these rows first, in commit order.
CREATE OR REPLACE FUNCTION pg_temp.outbox_restore_event(outbox regclass, event jsonb) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  callers_role CONSTANT name := current_user;
BEGIN
  SET LOCAL ROLE outbox_owner;
  EXECUTE format($insert$
    INSERT INTO %1$s (id, aggregate_type, aggregate_id, event_type, payload, headers, position)
    OVERRIDING SYSTEM VALUE
    SELECT ($1 ->> 'id')::uuid, $1 ->> 'aggregate_type', $1 ->> 'aggregate_id', $1 ->> 'event_type',
           $1 -> 'payload', $1 -> 'headers',
           (SELECT coalesce(max(position), -4611686018427387904) + 1 FROM %1$s WHERE published_at IS NULL AND position < 0)
    WHERE NOT EXISTS (SELECT FROM %1$s WHERE id = ($1 ->> 'id')::uuid)$insert$, outbox)
  USING event;
  EXECUTE format('SET LOCAL ROLE %I', callers_role);
END
$function$;

-- Copies the events that a slot holds up to an LSN into their outbox tables. The message formats are those of
-- the logical replication protocol, version 1.
CREATE OR REPLACE FUNCTION pg_temp.outbox_restore_events(slot name, publication name, upto pg_lsn) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  event_columns CONSTANT text[] := '{id, aggregate_type, aggregate_id, event_type, payload, headers}';
  columns_of jsonb := '{}'; -- column names by table OID
  columns text[];
  message bytea;
  rest bytea;
  outbox regclass;
  event jsonb;
  value text;
  size integer;
BEGIN
  FOR message IN
    SELECT data FROM pg_logical_slot_peek_binary_changes(
      slot, upto, NULL, 'proto_version', '1', 'publication_names', quote_ident(publication), 'messages', 'true')
  LOOP
    CASE chr(get_byte(message, 0))
      WHEN 'R' THEN -- OID, schema, table, replica identity, column count; per column: flags, name, type, modifier
        rest := (pg_temp.outbox_read_string((pg_temp.outbox_read_string(substr(message, 6))).rest)).rest;
        rest := substr(rest, 4);
        columns := '{}';
        WHILE rest <> '' LOOP
          SELECT substr(field.rest, 9), columns || field.value INTO rest, columns
          FROM pg_temp.outbox_read_string(substr(rest, 2)) AS field;
        END LOOP;
        columns_of := columns_of || jsonb_build_object(pg_temp.outbox_read_integer(message, 2, 4), columns);
      WHEN 'I' THEN -- OID, 'N', column count; per column: 'n' for NULL, or 't', length, text
        outbox := pg_temp.outbox_read_integer(message, 2, 4);
        columns := ARRAY(SELECT jsonb_array_elements_text(columns_of -> outbox::oid::text));
        CONTINUE WHEN NOT columns @> event_columns; -- another table of the publication
        rest := substr(message, 9);
        event := '{}';
        FOR i IN 1 .. cardinality(columns) LOOP
          IF chr(get_byte(rest, 0)) = 't' THEN
            size := pg_temp.outbox_read_integer(rest, 2, 4);
            value := convert_from(substr(rest, 6, size), 'UTF8');
            event := event || jsonb_build_object(
              columns[i], CASE WHEN columns[i] IN ('payload', 'headers') THEN value::jsonb ELSE to_jsonb(value) END);
            rest := substr(rest, 6 + size);
          ELSE
            rest := substr(rest, 2);
          END IF;
        END LOOP;
        PERFORM pg_temp.outbox_restore_event(outbox, event);
      WHEN 'M' THEN -- flags, LSN, prefix, length, content
        SELECT field.rest, field.value INTO rest, value FROM pg_temp.outbox_read_string(substr(message, 11)) AS field;
        -- Every slot of the database sees every message. Take those of the outboxes that rely on this slot.
        SELECT class.oid INTO outbox
        FROM pg_class AS class
        JOIN pg_namespace AS home ON home.oid = class.relnamespace
        JOIN pg_proc ON pronamespace = home.oid AND proname = class.relname || '_emit'
        WHERE value = concat('outbox.', home.nspname, '.', class.relname)
          AND strpos(prosrc, format('slot.slot_name = %L', slot)) > 0;
        CONTINUE WHEN NOT FOUND;
        BEGIN
          PERFORM pg_temp.outbox_restore_event(outbox, convert_from(substr(rest, 5), 'UTF8')::jsonb);
        EXCEPTION WHEN data_exception OR not_null_violation THEN
          RAISE WARNING 'Skipped a logical decoding message with prefix "%": it is not an event.', value;
        END;
      ELSE -- begin, commit, type, origin, and changes other than inserts
    END CASE;
  END LOOP;
END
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
  -- After a caught error this session may still hold the slot. Advancing by zero bytes releases it.
  PERFORM pg_replication_slot_advance(slot, confirmed_flush_lsn) FROM pg_replication_slots WHERE slot_name = slot;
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
      PERFORM pg_temp.outbox_restore_events(slot, publication, middle);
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
END
$function$;

DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  table_name CONSTANT text := coalesce(nullif(pg_catalog.current_setting('outbox.table_name', true), ''), 'outbox');
  outbox CONSTANT regclass := pg_catalog.to_regclass(table_name);
  base_slot CONSTANT text := coalesce(nullif(pg_catalog.current_setting('outbox.slot_name', true), ''), 'outbox');
  base_publication CONSTANT text :=
    coalesce(nullif(pg_catalog.current_setting('outbox.publication_name', true), ''), 'outbox');
  shards CONSTANT integer := coalesce(nullif(pg_catalog.current_setting('outbox.shards', true), ''), '1');
  timeout CONSTANT interval := coalesce(nullif(pg_catalog.current_setting('outbox.recovery_timeout', true), ''), '60s');
  slots text[];
  publications text[];
  slot record;
  publication_age integer;
  home regnamespace;
  deadline timestamptz;
  newest_transaction xid8;
  wal_end pg_lsn;
BEGIN
  -- For the session, because this block commits.
  PERFORM pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', false);
  SET synchronous_commit = on;

  IF outbox IS NULL OR shards < 1 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Database %I has no outbox "%s" with %s shard(s). Nothing was changed.', current_database(), table_name, shards),
      HINT = 'Check the database, search_path, outbox.table_name and outbox.shards.';
  END IF;
  SELECT array_agg(base_slot || suffix ORDER BY shard), array_agg(base_publication || suffix ORDER BY shard)
  INTO slots, publications
  FROM generate_series(0, shards - 1) AS shard,
       concat(CASE WHEN shards > 1 THEN format('_%s_%s', shards, shard) END) AS suffix;

  -- With a wrong publication name, a healthy slot would look undecodable.
  IF EXISTS (
    SELECT FROM pg_class JOIN pg_proc ON pronamespace = relnamespace AND proname IN (relname || '_write', relname || '_emit')
    WHERE pg_class.oid = outbox AND strpos(prosrc, 'pg_replication_slots') > 0
      AND strpos(prosrc, format('(%L, %L, ', slots[1], publications[1])) = 0
      AND (strpos(prosrc, format('slot.slot_name = %L', slots[1])) = 0
           OR strpos(prosrc, format('publication.pubname = %L', publications[1])) = 0))
  THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('Outbox %s does not write to slot "%s" and publication "%s". Nothing was changed.', outbox, slots[1], publications[1]),
      HINT = 'Set outbox.slot_name, outbox.publication_name and outbox.shards to the values that were passed to outbox_create.';
  END IF;
  -- With a slot, writers would start deleting the rows that a polling relay needs.
  IF NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = ANY (slots))
     AND NOT EXISTS (SELECT FROM pg_publication WHERE pubname = ANY (publications)) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('Outbox %s has neither a slot nor a publication. Nothing was changed.', outbox),
      HINT = 'A polling outbox needs neither. For a CDC outbox, run schema/admin/2_publication.sql and repeat the recovery.';
  END IF;

  FOR slot IN SELECT * FROM pg_replication_slots WHERE slot_name = ANY (slots) LOOP
    IF slot.database IS DISTINCT FROM current_database() OR slot.plugin IS DISTINCT FROM 'pgoutput' OR slot.temporary THEN
      RAISE EXCEPTION USING
        ERRCODE = 'duplicate_object',
        MESSAGE = format('Slot "%s" is not a permanent pgoutput slot of database %I. Nothing was changed.', slot.slot_name, current_database()),
        HINT = 'Connect to the database of the outbox, and check outbox.slot_name.';
    END IF;
  END LOOP;

  -- Kafka Connect stops a task asynchronously.
  deadline := clock_timestamp() + timeout;
  LOOP
    SELECT * INTO slot FROM pg_replication_slots WHERE slot_name = ANY (slots) AND active;
    EXIT WHEN NOT FOUND;
    IF clock_timestamp() > deadline THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_in_use',
        MESSAGE = format('Slot "%s" is still in use by process %s. Nothing was changed.', slot.slot_name, slot.active_pid),
        HINT = 'Stop every connector that reads this outbox, then repeat the recovery.';
    END IF;
    PERFORM pg_sleep(0.1);
  END LOOP;

  FOR shard IN 1 .. shards LOOP
    SELECT * INTO slot FROM pg_replication_slots WHERE slot_name = slots[shard];
    publication_age := (SELECT age(xmin) FROM pg_publication WHERE pubname = publications[shard]);
    wal_end := NULL;

    -- A publication that is older than everything in the slot needs no check, however large the backlog is.
    IF slot.wal_status <> 'lost' AND current_setting('server_version_num')::integer < 180000
       AND (publication_age > age(slot.catalog_xmin)) IS NOT TRUE THEN
      -- An open transaction may hold an undecodable change, which shows only after its commit.
      newest_transaction := pg_current_xact_id();
      COMMIT;
      deadline := clock_timestamp() + timeout;
      WHILE pg_snapshot_xmin(pg_current_snapshot()) <= newest_transaction LOOP
        IF clock_timestamp() > deadline THEN
          RAISE EXCEPTION USING
            ERRCODE = 'object_in_use',
            MESSAGE = format('Cannot check slot "%s" while transaction %s is open. The slot was not changed.',
                             slot.slot_name, pg_snapshot_xmin(pg_current_snapshot())),
            HINT = 'Find it in pg_stat_activity.backend_xid or pg_prepared_xacts, let it finish, then repeat the recovery.';
        END IF;
        PERFORM pg_sleep(0.1);
        COMMIT;
      END LOOP;
      -- Decoding reads flushed WAL only. This commit flushes earlier asynchronous commits.
      CREATE TEMPORARY TABLE outbox_flush () ON COMMIT DROP;
      COMMIT;
      wal_end := pg_current_wal_flush_lsn();
    END IF;

    -- A slot that was recreated by hand never saw some rows. Without the old marks, outbox_resend sends every
    -- unpublished row, and outbox_mark_published does not mistake the advancing below for delivery.
    SET LOCAL ROLE outbox_owner;
    FOR home IN SELECT pronamespace FROM pg_proc WHERE proname = 'outbox_slot_gone' AND proowner = 'outbox_owner'::regrole LOOP
      EXECUTE format('SELECT %s.outbox_slot_gone($1, $2)', home) USING base_slot::name, shards;
    END LOOP;
    COMMIT;

    IF slot.slot_name IS NULL THEN
      RAISE NOTICE 'Slot "%" is missing.', slots[shard];
    ELSIF slot.wal_status = 'lost' THEN
      PERFORM pg_drop_replication_slot(slot.slot_name);
      RAISE WARNING 'Slot "%" was invalidated: dropped. Transient events that it held after LSN % are lost.',
        slot.slot_name, slot.confirmed_flush_lsn;
    ELSIF wal_end IS NOT NULL AND publication_age IS NULL THEN
      -- Even if it still decodes: the next write to any table ends that.
      CALL pg_temp.outbox_restore_decodable(slot.slot_name, publications[shard], wal_end);
      PERFORM pg_drop_replication_slot(slot.slot_name);
      RAISE WARNING 'Slot "%" is undecodable without publication "%": dropped, after its readable events were copied to the outbox table.',
        slot.slot_name, publications[shard];
    ELSIF wal_end IS NULL OR pg_temp.outbox_decodes(slot.slot_name, publications[shard], wal_end) THEN
      RAISE NOTICE 'Slot "%" is readable: kept.', slot.slot_name;
    ELSE
      CALL pg_temp.outbox_restore_decodable(slot.slot_name, publications[shard], wal_end);
      COMMIT; -- a transaction that has written cannot copy a slot
      PERFORM pg_temp.outbox_skip_undecodable(slot.slot_name, publications[shard], wal_end);
      RAISE WARNING 'Slot "%" was undecodable: advanced past the changes written without publication "%", after earlier events were copied to the outbox table.',
        slot.slot_name, publications[shard];
    END IF;
  END LOOP;

  PERFORM set_config('search_path', callers_path, false);
END
$block$;

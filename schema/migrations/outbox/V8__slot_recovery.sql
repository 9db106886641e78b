-- The private functions of recovery/repair_slot.sql and recovery/retire_slot.sql, which call them as outbox_owner.
--
-- Run it in one transaction, in the schema of V1.

DO $block$
BEGIN
  EXECUTE pg_catalog.replace($definitions$

-- The slots of an outbox, or those that the settings name, after checking that they are safe to work on.
CREATE FUNCTION outbox_recovery_slots(outbox regclass) RETURNS SETOF jsonb
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  base_slot CONSTANT text := coalesce(nullif(current_setting('outbox.slot_name', true), ''), entry.slot_name);
  base_publication CONSTANT text := coalesce(nullif(current_setting('outbox.publication_name', true), ''), entry.publication_name);
  shard_count CONSTANT integer := coalesce(nullif(current_setting('outbox.shards', true), '')::integer, entry.shards);
  registered regclass[] := '{}';
  home regnamespace;
  slot text;
  publication text;
  refusal text;
BEGIN
  IF entry IS NULL THEN
    RETURN;
  END IF;
  FOR home IN SELECT pronamespace FROM pg_proc WHERE proname = 'outbox_recovery_slots' AND pg_get_userbyid(proowner) = current_user LOOP
    EXECUTE format('SELECT $1 || array_agg(outbox_table) FROM %s.outbox_registry', home) INTO registered USING registered;
  END LOOP;

  FOR shard IN 0 .. shard_count - 1 LOOP
    slot := outbox_home.outbox_shard_name(base_slot, shard_count, shard);
    publication := outbox_home.outbox_shard_name(base_publication, shard_count, shard);
    refusal := CASE
      -- With a wrong publication, a slot would look undecodable or empty. An outbox can have left a slot, though.
      WHEN NOT EXISTS (
             SELECT FROM outbox_home.outbox_shards WHERE outbox_table = outbox AND slot_name = slot AND publication_name = publication)
           AND (EXISTS (SELECT FROM outbox_home.outbox_shards WHERE slot_name = slot AND publication_name <> publication)
                OR NOT outbox_home.outbox_is_published(outbox, publication)
                OR NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot))
        THEN format('Outbox %s does not write to slot "%s" and publication "%s".', outbox, slot, publication)
      WHEN EXISTS (
        SELECT FROM pg_replication_slots
        WHERE slot_name = slot AND (database = current_database() AND plugin = 'pgoutput' AND NOT temporary) IS NOT TRUE)
        THEN format('Slot "%s" is not a permanent pgoutput slot of database %I.', slot, current_database())
    END;
    IF refusal IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'invalid_parameter_value',
        MESSAGE = refusal || ' Nothing was changed.',
        HINT = 'Check the database. Unset outbox.slot_name, outbox.publication_name and outbox.shards to use the registered values.';
    END IF;

    SELECT string_agg(class.oid::regclass::text, ', ') INTO refusal
    FROM pg_class AS class
    WHERE class.relkind IN ('r', 'p') AND class.oid::regclass <> ALL (registered)
      AND outbox_home.outbox_is_published(class.oid::regclass, publication) AND outbox_home.outbox_is_outbox(class.oid::regclass);
    IF refusal IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('Publication "%s" contains unregistered outboxes, whose events would be lost: %s. Nothing was changed.', publication, refusal),
        HINT = 'Run all migrations and admin/1_roles.sql in their schemas, or register them with outbox_create.';
    END IF;
    RETURN NEXT jsonb_build_object('slot_name', slot, 'publication', publication, 'relay', entry.relay);
  END LOOP;
END
$function$;

CREATE FUNCTION outbox_recovery_deadline() RETURNS timestamptz
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT clock_timestamp() + coalesce(nullif(current_setting('outbox.recovery_timeout', true), ''), '60s')::interval
$function$;

-- Kafka Connect stops a task asynchronously.
CREATE FUNCTION outbox_await_slot(slot text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  deadline CONSTANT timestamptz := outbox_home.outbox_recovery_deadline();
  reader integer;
BEGIN
  LOOP
    reader := (SELECT active_pid FROM pg_replication_slots WHERE slot_name = slot);
    EXIT WHEN reader IS NULL;
    IF clock_timestamp() > deadline THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_in_use',
        MESSAGE = format('Slot "%s" is still in use by process %s. The slot was not changed.', slot, reader),
        HINT = 'Stop the connector that reads it, then run this file again.';
    END IF;
    PERFORM pg_sleep(0.1);
  END LOOP;
END
$function$;

-- Includes transactions that have not written yet. The second round catches those that the first saw being prepared.
CREATE FUNCTION outbox_await_transactions(slot text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  deadline CONSTANT timestamptz := outbox_home.outbox_recovery_deadline();
  awaited text[];
BEGIN
  FOR round IN 1 .. 2 LOOP
    awaited := NULL;
    LOOP
      PERFORM pg_stat_clear_snapshot();
      awaited := ARRAY(
        SELECT name FROM (
          SELECT format('transaction %s of process %s', virtualxid, pid) FROM pg_locks JOIN pg_stat_activity USING (pid)
          WHERE locktype = 'virtualxid' AND virtualxid = virtualtransaction
            AND datname = current_database() AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
          UNION ALL
          SELECT format('prepared transaction %L', gid) FROM pg_prepared_xacts WHERE database = current_database()
        ) AS open (name)
        WHERE awaited IS NULL OR name = ANY (awaited));
      EXIT WHEN awaited = '{}';
      IF clock_timestamp() > deadline THEN
        RAISE EXCEPTION USING
          ERRCODE = 'object_in_use',
          MESSAGE = format('Cannot read slot "%s" to its end while %s is open. The slot was not changed.', slot, awaited[1]),
          HINT = 'Let it finish, then run this file again. Until then, writers keep their rows.';
      END IF;
      PERFORM pg_sleep(0.05);
    END LOOP;
  END LOOP;
END
$function$;

-- Splits the next field off a pgoutput message: a string that ends with a zero byte.
CREATE FUNCTION outbox_read_string(INOUT rest bytea, OUT value text)
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT substr(rest, terminator + 1), convert_from(substr(rest, 1, terminator - 1), 'UTF8')
  FROM position('\x00'::bytea IN rest) AS terminator
$function$;

-- Reads a big-endian integer, which is unsigned unless it has 8 bytes. The first byte is number 1.
CREATE FUNCTION outbox_read_integer(data bytea, first integer, bytes integer) RETURNS bigint
LANGUAGE sql IMMUTABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT ('x' || lpad(encode(substr(data, first, bytes), 'hex'), 16, '0'))::bit(64)::bigint
$function$;

-- Inserts an event unless the table has it, and flags it. Negative positions make the polling relay and
-- outbox_resend send the inserted rows first, in commit order.
CREATE FUNCTION outbox_restore_event(entry outbox_registry, event jsonb, lsn pg_lsn) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
BEGIN
  EXECUTE format($insert$
    WITH existing AS (SELECT id, position, published_at FROM %1$s WHERE id = ($1 ->> 'id')::uuid),
    inserted AS (
      INSERT INTO %1$s (id, aggregate_type, aggregate_id, event_type, payload, headers, position)
      OVERRIDING SYSTEM VALUE
      SELECT ($1 ->> 'id')::uuid, $1 ->> 'aggregate_type', $1 ->> 'aggregate_id', $1 ->> 'event_type',
             $1 -> 'payload', $1 -> 'headers',
             (SELECT coalesce(max(position), -4611686018427387904) + 1 FROM %1$s WHERE published_at IS NULL AND position < 0)
      WHERE NOT EXISTS (SELECT FROM existing)
      RETURNING id, position)
    INSERT INTO %2$s (outbox_table, lsn, position, id, shard_hash, system_identifier, retained)
    SELECT $2, $3, position, id, hashtextextended($1 ->> 'aggregate_id', 0) & 9223372036854775807, system_identifier, retained
    FROM (SELECT id, position, true FROM existing WHERE published_at IS NULL
          UNION ALL SELECT id, position, false FROM inserted) AS undelivered (id, position, retained), pg_control_system()
    WHERE $4
    ON CONFLICT DO NOTHING$insert$, entry.outbox_table, $name$outbox_home.outbox_fallback$name$)
  USING event, entry.outbox_table, lsn, entry.relay <> 'polling';
END
$function$;

-- The inserts into some tables, and the transactional messages, that a slot holds up to an LSN. It consumes nothing. The
-- message formats are those of the logical replication protocol, version 1. "reader" is a role that may replicate.
CREATE FUNCTION outbox_read_slot(slot text, publication text, upto pg_lsn, reader name, tables oid[])
RETURNS TABLE (change_lsn pg_lsn, committed_at timestamptz, table_oid oid, column_texts jsonb, prefix text, content bytea)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET client_encoding = 'UTF8'
AS $function$
DECLARE
  callers_role CONSTANT name := current_user;
  changes NO SCROLL CURSOR FOR
    SELECT lsn, data FROM pg_logical_slot_peek_binary_changes(
      slot::name, upto, NULL, 'proto_version', '1', 'publication_names', quote_ident(publication), 'messages', 'true');
  columns_of jsonb := '{}'; -- column names by table OID
  columns text[];
  message bytea;
  rest bytea;
  size integer;
BEGIN
  -- The first FETCH decodes everything.
  EXECUTE format('SET LOCAL ROLE %I', reader);
  OPEN changes;
  FETCH changes INTO change_lsn, message;
  EXECUTE format('SET LOCAL ROLE %I', callers_role);

  WHILE message IS NOT NULL LOOP
    table_oid := NULL;
    prefix := NULL;
    content := NULL;
    CASE chr(get_byte(message, 0))
      WHEN 'B' THEN -- final LSN, commit time in microseconds since 2000
        committed_at := to_timestamp(946684800 + outbox_home.outbox_read_integer(message, 10, 8) / 1e6);
      WHEN 'R' THEN -- OID, schema, table, replica identity, column count; per column: flags, name, type, modifier
        rest := substr((outbox_home.outbox_read_string((outbox_home.outbox_read_string(substr(message, 6))).rest)).rest, 4);
        columns := '{}';
        WHILE rest <> '' LOOP
          SELECT substr(field.rest, 9), columns || field.value INTO rest, columns
          FROM outbox_home.outbox_read_string(substr(rest, 2)) AS field;
        END LOOP;
        columns_of := columns_of || jsonb_build_object(outbox_home.outbox_read_integer(message, 2, 4), columns);
      WHEN 'I' THEN -- OID, 'N', column count; per column: 'n' for NULL, or 't', length, text
        table_oid := outbox_home.outbox_read_integer(message, 2, 4);
        IF table_oid = ANY (tables) THEN
          columns := ARRAY(SELECT jsonb_array_elements_text(columns_of -> table_oid::text));
          rest := substr(message, 9);
          column_texts := '{}';
          FOR i IN 1 .. cardinality(columns) LOOP
            size := CASE chr(get_byte(rest, 0)) WHEN 't' THEN outbox_home.outbox_read_integer(rest, 2, 4) END;
            column_texts := column_texts || jsonb_build_object(columns[i], convert_from(substr(rest, 6, size), 'UTF8'));
            rest := substr(rest, coalesce(6 + size, 2));
          END LOOP;
          RETURN NEXT;
        END IF;
      WHEN 'M' THEN -- flags, LSN, prefix, length, content
        IF get_byte(message, 1) = 1 THEN
          SELECT field.value, substr(field.rest, 5) INTO prefix, content FROM outbox_home.outbox_read_string(substr(message, 11)) AS field;
          column_texts := NULL;
          RETURN NEXT;
        END IF;
      ELSE -- commit, type, origin, and changes other than inserts
    END CASE;
    FETCH changes INTO change_lsn, message;
  END LOOP;
  CLOSE changes;
END
$function$;

-- Copies the events that a slot holds up to an LSN into their outbox tables.
CREATE FUNCTION outbox_restore_events(slot text, publication text, upto pg_lsn, reader name) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outboxes CONSTANT oid[] := ARRAY(SELECT oid FROM outbox_home.outbox_registry JOIN pg_class ON pg_class.oid = outbox_table);
  -- Rises in commit order, and stays below the commit record of the event.
  flag_lsn pg_lsn := (SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot);
  change record;
  entry outbox_home.outbox_registry;
BEGIN
  FOR change IN SELECT * FROM outbox_home.outbox_read_slot(slot, publication, upto, reader, outboxes) LOOP
    -- While a publication lacks event columns, writers keep their rows.
    IF change.column_texts ?& '{id, aggregate_type, aggregate_id, event_type, payload, headers}' THEN
      flag_lsn := greatest(flag_lsn + 1, change.change_lsn);
      PERFORM outbox_home.outbox_restore_event(
        outbox_home.outbox_entry(change.table_oid::regclass),
        change.column_texts || jsonb_build_object(
          'payload', (change.column_texts ->> 'payload')::jsonb, 'headers', (change.column_texts ->> 'headers')::jsonb),
        flag_lsn);
    ELSIF change.prefix IS NOT NULL THEN
      -- Every slot sees every message. Take the ones that OutboxCdcSource would accept.
      SELECT registered.* INTO entry
      FROM outbox_home.outbox_registry AS registered
      JOIN pg_class AS class ON class.oid = outbox_table
      JOIN pg_namespace AS home ON home.oid = class.relnamespace
      WHERE change.prefix = concat('outbox.', home.nspname, '.', class.relname);
      IF FOUND AND change.committed_at <= outbox_home.outbox_cdc_messages_until(slot, publication, change.prefix) THEN
        BEGIN
          flag_lsn := greatest(flag_lsn + 1, change.change_lsn);
          PERFORM outbox_home.outbox_restore_event(entry, convert_from(change.content, 'UTF8')::jsonb, flag_lsn);
        EXCEPTION WHEN data_exception OR not_null_violation THEN
          RAISE WARNING 'Skipped a logical decoding message with prefix "%": it is not an event.', change.prefix;
        END;
      END IF;
    END IF;
  END LOOP;
END
$function$;

CREATE FUNCTION outbox_begin_repair(slot text) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  INSERT INTO outbox_home.outbox_slots (slot_name, in_repair) VALUES (slot, true)
  ON CONFLICT (slot_name) DO UPDATE SET in_repair = true
$function$;

CREATE FUNCTION outbox_note_undecodable(slot text) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_note_gap(
    slot, format('slot "%s" was undecodable, and recovery skipped the changes that were written without its publication', slot));
  UPDATE outbox_home.outbox_slots SET relay_lsn = NULL WHERE slot_name = slot;
  DELETE FROM outbox_home.outbox_marks
  WHERE outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_shards WHERE slot_name = slot);
$function$;

-- The slot is now either decodable or gone.
CREATE FUNCTION outbox_end_repair(slot text, publication text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  is_gone CONSTANT boolean := NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot);
BEGIN
  IF is_gone THEN
    PERFORM outbox_home.outbox_slot_gone(slot::name, 1);
  ELSE
    PERFORM outbox_home.outbox_note_slot_skip(slot);
    INSERT INTO outbox_home.outbox_slots (slot_name, decodable_with)
    VALUES (slot, (SELECT oid FROM pg_publication WHERE pubname = publication))
    ON CONFLICT (slot_name) DO UPDATE SET decodable_with = excluded.decodable_with, undecodable_at = NULL, in_repair = false;
  END IF;
  -- Without OutboxCdcSource, nothing shows that a slot was recreated by hand. With no marks, every unpublished row is resent.
  DELETE FROM outbox_home.outbox_marks
  WHERE outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_shards WHERE slot_name = slot AND (is_gone OR relay <> 'cdc'));
END
$function$;

CREATE FUNCTION outbox_begin_retirement(slot text, publication text) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  heartbeat CONSTANT regclass := $name$outbox_home.outbox_heartbeat$name$;
  code CONSTANT text := outbox_home.outbox_slot_check(heartbeat, slot, publication, NULL::text);
  outbox regclass;
BEGIN
  IF code IN ('slot_invalidated', 'slot_in_repair', 'slot_undecodable')
     OR code = 'publication_missing' AND current_setting('server_version_num')::integer < 180000 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('The events cannot be copied, because %s. Nothing was changed.',
                       outbox_home.outbox_shard_obstacle(heartbeat, slot, publication, NULL::text)),
      HINT = 'Run recovery/repair_slot.sql first.';
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  -- Retiring a slot must not hide an earlier gap.
  PERFORM outbox_home.outbox_note_slot_skip(slot);
  IF code = 'slot_missing' THEN
    PERFORM outbox_home.outbox_end_repair(slot, publication);
  END IF;
  FOR outbox IN
    UPDATE outbox_home.outbox_registry SET retired_after = outbox_home.outbox_last_position(outbox_table)
    WHERE retired_after IS NULL AND outbox_table IN (
      SELECT outbox_table FROM outbox_home.outbox_shards
      WHERE slot_name = slot
        AND (relay = 'cdc' OR code = 'publication_missing' OR outbox_home.outbox_is_published(outbox_table, publication_name)))
    RETURNING outbox_table
  LOOP
    PERFORM outbox_home.outbox_regenerate(outbox);
  END LOOP;
END
$function$;

-- Called when the undelivered events of the slots are in the tables, in the transaction that drops the slots.
CREATE FUNCTION outbox_forget_slots(slots text[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry outbox_home.outbox_registry;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  FOR entry IN
    SELECT * FROM outbox_home.outbox_registry
    WHERE outbox_table IN (
      SELECT outbox_table FROM outbox_home.outbox_shards
      WHERE slot_name = ANY (slots) AND outbox_home.outbox_is_published(outbox_table, publication_name))
  LOOP
    IF entry.retired_after IS NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('The writers of %s rely on slot "%s" again. The slot was not changed.', entry.outbox_table, entry.slot_name),
        HINT = 'Another session ran admin/3_slot.sql or added an outbox. Run this file again.';
    END IF;
    -- The slots have delivered the retained rows that they saw and no longer hold.
    IF entry.relay = 'cdc' THEN
      EXECUTE format(
        'UPDATE %s AS event SET published_at = now()
         WHERE published_at IS NULL AND position > $1 AND position <= $2
           AND NOT EXISTS (SELECT FROM %s WHERE (outbox_table, position, id) = ($3, event.position, event.id))',
        entry.outbox_table, $name$outbox_home.outbox_fallback$name$)
      USING outbox_home.outbox_baseline(entry.outbox_table, entry.slot_name::name, entry.publication_name::name, entry.shards),
            entry.retired_after, entry.outbox_table;
    END IF;
    DELETE FROM outbox_home.outbox_marks WHERE outbox_table = entry.outbox_table;
  END LOOP;
  DELETE FROM outbox_home.outbox_slots WHERE slot_name = ANY (slots);
END
$function$;

$definitions$, 'outbox_home.', pg_catalog.quote_ident(current_schema()) || '.');
END
$block$;

DO $block$
DECLARE
  names CONSTANT text[] := '{
    outbox_recovery_slots, outbox_recovery_deadline, outbox_await_slot, outbox_await_transactions, outbox_read_string,
    outbox_read_integer, outbox_read_slot, outbox_restore_event, outbox_restore_events, outbox_begin_repair, outbox_note_undecodable,
    outbox_end_repair, outbox_begin_retirement, outbox_forget_slots}';
  name text;
BEGIN
  FOR name IN
    SELECT oid::regprocedure FROM pg_catalog.pg_proc
    WHERE proname::text = ANY (names) AND pg_catalog.pg_get_userbyid(proowner) = current_user
      AND pronamespace = (SELECT oid FROM pg_catalog.pg_namespace WHERE nspname = current_schema())
  LOOP
    EXECUTE pg_catalog.concat('COMMENT ON FUNCTION ', name, ' IS ''Private: part of the files in recovery/.''');
  END LOOP;
  PERFORM outbox_secure_objects(names);
END
$block$;

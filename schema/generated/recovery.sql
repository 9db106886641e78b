-- One topic of the schema as it is installed on PostgreSQL 18, after all migrations and admin/1_roles.sql. For
-- review only: do not run or edit this file. SchemaDumpIT rewrites it with -Doutbox.regenerate=true.

CREATE OR REPLACE FUNCTION public.outbox_await_slot(slot text)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  deadline CONSTANT timestamptz := public.outbox_recovery_deadline();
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
ALTER ROUTINE outbox_await_slot(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_await_slot(text) IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_await_transactions(slot text)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  deadline CONSTANT timestamptz := public.outbox_recovery_deadline();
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
ALTER ROUTINE outbox_await_transactions(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_await_transactions(text) IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_begin_repair(slot text)
 RETURNS void
 LANGUAGE sql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  -- Another reader has moved the slot, so writers may have stopped copying. That is unknown once the slot is dropped.
  UPDATE public.outbox_copying SET healthy_age = NULL WHERE slot_name = slot AND public.outbox_slot_skip(slot) IS NOT NULL;
  INSERT INTO public.outbox_slots (slot_name, in_repair) VALUES (slot, true)
  ON CONFLICT (slot_name) DO UPDATE SET in_repair = true
$function$;
ALTER ROUTINE outbox_begin_repair(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_begin_repair(text) IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_begin_retirement(slot text, publication text)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  heartbeat CONSTANT regclass := $name$public.outbox_heartbeat$name$;
  code CONSTANT text := public.outbox_slot_check(heartbeat, slot, publication, NULL::text);
  outbox regclass;
BEGIN
  IF code IN ('slot_invalidated', 'slot_in_repair', 'slot_undecodable')
     OR code = 'publication_missing' AND current_setting('server_version_num')::integer < 180000 THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('The events cannot be copied, because %s. Nothing was changed.',
                       public.outbox_shard_obstacle(heartbeat, slot, publication, NULL::text)),
      HINT = 'Run recovery/repair_slot.sql first.';
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  -- Retiring a slot must not hide an earlier gap.
  PERFORM public.outbox_note_slot_skip(slot);
  IF code = 'slot_missing' THEN
    PERFORM public.outbox_end_repair(slot, publication);
  END IF;
  FOR outbox IN
    UPDATE public.outbox_registry SET retired_after = public.outbox_last_position(outbox_table)
    WHERE retired_after IS NULL AND outbox_table IN (
      SELECT outbox_table FROM public.outbox_shards
      WHERE slot_name = slot
        AND (relay = 'cdc' OR code = 'publication_missing' OR public.outbox_is_published(outbox_table, publication_name)))
    RETURNING outbox_table
  LOOP
    PERFORM public.outbox_regenerate(outbox);
  END LOOP;
END
$function$;
ALTER ROUTINE outbox_begin_retirement(text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_begin_retirement(text,text) IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_end_repair(slot text, publication text)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  is_gone CONSTANT boolean := NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot);
BEGIN
  IF is_gone THEN
    PERFORM public.outbox_slot_gone(slot::name, 1);
  ELSE
    PERFORM public.outbox_note_slot_skip(slot);
    INSERT INTO public.outbox_slots (slot_name, decodable_with)
    VALUES (slot, (SELECT oid FROM pg_publication WHERE pubname = publication))
    ON CONFLICT (slot_name) DO UPDATE SET decodable_with = excluded.decodable_with, undecodable_at = NULL, in_repair = false;
  END IF;
  -- Without OutboxCdcSource, nothing shows that a slot was recreated by hand. With no marks, every unpublished row is resent.
  DELETE FROM public.outbox_marks
  WHERE outbox_table IN (SELECT outbox_table FROM public.outbox_shards WHERE slot_name = slot AND (is_gone OR relay <> 'cdc'));
END
$function$;
ALTER ROUTINE outbox_end_repair(text,text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_end_repair(text,text) IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_end_retirement(slot text, shard_count integer)
 RETURNS void
 LANGUAGE plpgsql
 SECURITY DEFINER
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  outbox regclass;
BEGIN
  -- Taking the lock needlessly could deadlock with a connector that is registering several outboxes.
  IF NOT EXISTS (SELECT FROM public.outbox_registry WHERE retired_after IS NOT NULL AND slot_name = slot) THEN
    RETURN;
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  FOR outbox IN
    UPDATE public.outbox_registry SET retired_after = NULL, publication_entry = NULL
    WHERE retired_after IS NOT NULL AND slot_name = slot AND shards = shard_count
      AND public.outbox_relay_obstacle(outbox_table, NULL::name, NULL::name, NULL::integer) IS NULL
    RETURNING outbox_table
  LOOP
    PERFORM public.outbox_regenerate(outbox);
  END LOOP;
END
$function$;
ALTER ROUTINE outbox_end_retirement(text,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_end_retirement(text,integer) IS 'Private: lets writers rely on a slot again after recovery/retire_slot.sql.';

CREATE OR REPLACE FUNCTION public.outbox_forget_slots(slots text[])
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  entry public.outbox_registry;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  FOR entry IN
    SELECT * FROM public.outbox_registry
    WHERE outbox_table IN (
      SELECT outbox_table FROM public.outbox_shards
      WHERE slot_name = ANY (slots) AND public.outbox_is_published(outbox_table, publication_name))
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
           AND NOT EXISTS (SELECT FROM %s WHERE (outbox_table, position, id) = ($3, event.position, event.id))
           AND NOT EXISTS (SELECT FROM %s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $3))',
        entry.outbox_table, $name$public.outbox_fallback$name$, $name$public.outbox_held$name$)
      USING public.outbox_baseline(entry.outbox_table, entry.slot_name::name, entry.publication_name::name, entry.shards),
            entry.retired_after, entry.outbox_table;
    END IF;
    DELETE FROM public.outbox_marks WHERE outbox_table = entry.outbox_table;
  END LOOP;
  PERFORM public.outbox_end_copying(slot) FROM unnest(slots) AS slot;
  DELETE FROM public.outbox_slots WHERE slot_name = ANY (slots);
END
$function$;
ALTER ROUTINE outbox_forget_slots(text[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_forget_slots(text[]) IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_note_undecodable(slot text)
 RETURNS void
 LANGUAGE sql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT public.outbox_record_gap(
    slot, format('slot "%s" was undecodable, and recovery skipped the changes that were written without its publication', slot), true);
  UPDATE public.outbox_slots SET relay_lsn = NULL WHERE slot_name = slot;
  DELETE FROM public.outbox_marks
  WHERE outbox_table IN (SELECT outbox_table FROM public.outbox_shards WHERE slot_name = slot);
$function$;
ALTER ROUTINE outbox_note_undecodable(text) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_note_undecodable(text) IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_read_integer(data bytea, first integer, bytes integer)
 RETURNS bigint
 LANGUAGE sql
 IMMUTABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT ('x' || lpad(encode(substr(data, first, bytes), 'hex'), 16, '0'))::bit(64)::bigint
$function$;
ALTER ROUTINE outbox_read_integer(bytea,integer,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_read_integer(bytea,integer,integer) IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_read_slot(slot text, publication text, upto pg_lsn, reader name, tables oid[])
 RETURNS TABLE(change_lsn pg_lsn, committed_at timestamp with time zone, table_oid oid, column_texts jsonb, prefix text, content bytea)
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET client_encoding TO 'UTF8'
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
        committed_at := to_timestamp(946684800 + public.outbox_read_integer(message, 10, 8) / 1e6);
      WHEN 'R' THEN -- OID, schema, table, replica identity, column count; per column: flags, name, type, modifier
        rest := substr((public.outbox_read_string((public.outbox_read_string(substr(message, 6))).rest)).rest, 4);
        columns := '{}';
        WHILE rest <> '' LOOP
          SELECT substr(field.rest, 9), columns || field.value INTO rest, columns
          FROM public.outbox_read_string(substr(rest, 2)) AS field;
        END LOOP;
        columns_of := columns_of || jsonb_build_object(public.outbox_read_integer(message, 2, 4), columns);
      WHEN 'I' THEN -- OID, 'N', column count; per column: 'n' for NULL, or 't', length, text
        table_oid := public.outbox_read_integer(message, 2, 4);
        IF table_oid = ANY (tables) THEN
          columns := ARRAY(SELECT jsonb_array_elements_text(columns_of -> table_oid::text));
          rest := substr(message, 9);
          column_texts := '{}';
          FOR i IN 1 .. cardinality(columns) LOOP
            size := CASE chr(get_byte(rest, 0)) WHEN 't' THEN public.outbox_read_integer(rest, 2, 4) END;
            column_texts := column_texts || jsonb_build_object(columns[i], convert_from(substr(rest, 6, size), 'UTF8'));
            rest := substr(rest, coalesce(6 + size, 2));
          END LOOP;
          IF NOT column_texts @> '{"aggregate_type": "outbox-probe", "event_type": "org.outboxconnect.Probe"}' THEN
            RETURN NEXT;
          END IF;
        END IF;
      WHEN 'M' THEN -- flags, LSN, prefix, length, content
        IF get_byte(message, 1) = 1 THEN
          SELECT field.value, substr(field.rest, 5) INTO prefix, content FROM public.outbox_read_string(substr(message, 11)) AS field;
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
ALTER ROUTINE outbox_read_slot(text,text,pg_lsn,name,oid[]) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_read_slot(text,text,pg_lsn,name,oid[]) IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_read_string(INOUT rest bytea, OUT value text)
 RETURNS record
 LANGUAGE sql
 STABLE
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT substr(rest, terminator + 1), convert_from(substr(rest, 1, terminator - 1), 'UTF8')
  FROM position('\x00'::bytea IN rest) AS terminator
$function$;
ALTER ROUTINE outbox_read_string(bytea) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_read_string(bytea) IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_recovery_deadline()
 RETURNS timestamp with time zone
 LANGUAGE sql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
  SELECT clock_timestamp() + coalesce(nullif(current_setting('outbox.recovery_timeout', true), ''), '60s')::interval
$function$;
ALTER ROUTINE outbox_recovery_deadline() OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_recovery_deadline() IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_recovery_slots(outbox regclass)
 RETURNS SETOF jsonb
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  entry CONSTANT public.outbox_registry := public.outbox_entry(outbox);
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
    slot := public.outbox_shard_name(base_slot, shard_count, shard);
    publication := public.outbox_shard_name(base_publication, shard_count, shard);
    refusal := CASE
      -- With a wrong publication, a slot would look undecodable or empty. An outbox can have left a slot, though.
      WHEN NOT EXISTS (
             SELECT FROM public.outbox_shards WHERE outbox_table = outbox AND slot_name = slot AND publication_name = publication)
           AND (EXISTS (SELECT FROM public.outbox_shards WHERE slot_name = slot AND publication_name <> publication)
                OR NOT public.outbox_is_published(outbox, publication)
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
      AND public.outbox_is_published(class.oid::regclass, publication) AND public.outbox_is_outbox(class.oid::regclass);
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
ALTER ROUTINE outbox_recovery_slots(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_recovery_slots(regclass) IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_require_sequence_ahead(outbox regclass)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  highest bigint;
BEGIN
  PERFORM public.outbox_check_arguments('outbox_resend'::text, 1, outbox);
  highest := public.outbox_highest_position(outbox);
  IF highest > public.outbox_last_position(outbox) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('outbox_resend: no row was sent, because %s has a row at position %s, which is above its sequence.', outbox, highest),
      HINT = format('Run SELECT setval(%1$L, %2$s) WHERE nextval(%1$L) < %2$s, then resend again.', pg_get_serial_sequence(outbox::text, 'position'), highest);
  END IF;
  -- The sequence was restarted after the baseline was taken.
  UPDATE public.outbox_marks SET baseline = highest, noted_positions = NULL, noted_lsn = NULL
  WHERE outbox_table = outbox AND baseline > public.outbox_last_position(outbox);
END
$function$;
ALTER ROUTINE outbox_require_sequence_ahead(regclass) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_require_sequence_ahead(regclass) IS 'Private: part of outbox_resend.';

CREATE OR REPLACE FUNCTION public.outbox_resend(keep_rows boolean, batch integer DEFAULT 1000, outbox regclass DEFAULT 'outbox'::regclass, slot name DEFAULT NULL::name, publication name DEFAULT NULL::name, shards integer DEFAULT NULL::integer)
 RETURNS integer
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  entry CONSTANT public.outbox_registry := public.outbox_entry(outbox);
  polling_hint CONSTANT text := CASE entry.relay WHEN 'polling' THEN
    'The polling relay sends unpublished rows by itself. To send published events again, run outboxctl replay.' END;
  obstacle text;
  resent integer;
BEGIN
  IF NOT keep_rows AND entry.relay IN ('polling', 'switching') THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('outbox_resend: no row was sent, because the relay of %s is "%s", and a polling relay needs the rows.', outbox, entry.relay),
      HINT = coalesce(polling_hint, 'Pass keep_rows => true, or finish the switch to CDC with outbox_set_relay. The rows are unchanged.');
  ELSIF entry.retired_after IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('outbox_resend: no row was sent, because the slot of %s has been retired.', outbox),
      HINT = coalesce(polling_hint, 'Run admin/2_publication.sql and admin/3_slot.sql first. The rows are unchanged.');
  ELSIF entry.relay = 'polling' AND keep_rows AND batch > 0 THEN
    -- outbox_resend_rows refuses too, but its hint would create a slot that nothing reads.
    obstacle := public.outbox_relay_obstacle(outbox, slot, publication, shards);
    IF obstacle IS NOT NULL THEN
      RAISE EXCEPTION USING
        ERRCODE = 'object_not_in_prerequisite_state',
        MESSAGE = format('outbox_resend: no row was sent, because %s.', obstacle),
        HINT = polling_hint;
    END IF;
  END IF;
  PERFORM public.outbox_discard_stale_marks(outbox);
  IF keep_rows THEN
    PERFORM public.outbox_require_sequence_ahead(outbox);
  END IF;
  resent := public.outbox_resend_rows(
    keep_rows, batch, outbox, coalesce(slot, entry.slot_name::name, 'outbox'),
    coalesce(publication, entry.publication_name::name, 'outbox'), coalesce(shards, entry.shards, 1));
  IF resent < batch AND has_function_privilege($name$public.outbox_prune_flags(regclass)$name$, 'EXECUTE') THEN
    PERFORM public.outbox_prune_flags(outbox);
  END IF;
  RETURN resent;
END
$function$;
ALTER ROUTINE outbox_resend(boolean,integer,regclass,name,name,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_resend(boolean,integer,regclass,name,name,integer) IS 'Sends up to `batch` unpublished rows through the slot again, with the same IDs and in the order of `position`, and returns their number. Repeat until it returns 0. With keep_rows => true it takes only rows that the slot has not seen; with false it takes all, and deletes them. It refuses unless the slot works. Slot, publication and shards default to the registered ones.';

CREATE OR REPLACE FUNCTION public.outbox_resend_rows(keep_rows boolean, batch integer DEFAULT 1000, outbox regclass DEFAULT 'outbox'::regclass, slot name DEFAULT 'outbox'::name, publication name DEFAULT 'outbox'::name, shards integer DEFAULT 1)
 RETURNS integer
 LANGUAGE plpgsql
 SET enable_seqscan TO 'off'
 SET search_path TO 'pg_catalog', 'public', 'pg_temp'
AS $function$
DECLARE
  obstacle text;
  last_kept bigint := 9223372036854775807;
  columns text;
  taken bigint;
  resent_ids uuid[];
  deleted bigint;
BEGIN
  PERFORM outbox_check_arguments('outbox_resend', batch, outbox);
  IF keep_rows IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = 'outbox_resend: expected keep_rows to be true or false, found NULL.',
      HINT = 'True for an outbox whose rows are kept (RETAINED), false for one whose rows are deleted at once (TRANSIENT).';
  END IF;

  obstacle := outbox_relay_obstacle(outbox, slot, publication, shards);
  IF obstacle IS NULL AND keep_rows THEN
    -- The slot delivers the rows above the baseline. This lock also blocks outbox_mark_published.
    IF outbox_baseline(outbox, slot, publication, shards) IS NULL THEN
      PERFORM outbox_start_marks(outbox, slot, publication, shards);
    END IF;
    SELECT mark.baseline INTO STRICT last_kept FROM outbox_marks AS mark
    WHERE mark.outbox_table OPERATOR(pg_catalog.=) outbox FOR UPDATE;
  END IF;

  IF obstacle IS NULL THEN
    SELECT pg_catalog.string_agg(pg_catalog.quote_ident(attribute.attname), ', ' ORDER BY attribute.attnum) INTO columns
    FROM pg_catalog.pg_attribute AS attribute
    WHERE attribute.attrelid OPERATOR(pg_catalog.=) outbox AND attribute.attnum > 0 AND NOT attribute.attisdropped
      AND attribute.attidentity = '' AND attribute.attgenerated = '' AND attribute.attname <> 'published_at'::name;
    -- The sort reads all of "kept" before the first insert, so no id is there twice. Rows that will be
    -- deleted again get published_at, as those of outbox_write do.
    EXECUTE pg_catalog.format(
      'WITH taken AS (
         SELECT id FROM %1$s AS event
         WHERE published_at IS NULL AND position <= $1 %3$s
         ORDER BY position LIMIT $2
         FOR UPDATE),
       kept AS (
         DELETE FROM %1$s
         WHERE id = ANY (ARRAY(SELECT id FROM taken)) AND published_at IS NULL AND position <= $1
         RETURNING *),
       resent AS (
         INSERT INTO %1$s (%2$s, published_at)
         SELECT %2$s, CASE WHEN NOT $3 THEN created_at END FROM kept ORDER BY position
         RETURNING id)
       SELECT (SELECT pg_catalog.count(*) FROM taken), pg_catalog.array_agg(id) FROM resent', outbox, columns,
      CASE WHEN pg_catalog.pg_relation_size('outbox_held') > 0 THEN
        'AND NOT EXISTS (SELECT FROM outbox_held AS held WHERE held.event_id = event.id AND held.outbox_table OPERATOR(pg_catalog.=) $4 OFFSET 0)' END)
    INTO taken, resent_ids
    USING last_kept, batch, keep_rows, outbox;
    IF taken <> coalesce(pg_catalog.cardinality(resent_ids), 0) THEN
      RAISE EXCEPTION USING
        ERRCODE = 'triggered_action_exception',
        MESSAGE = pg_catalog.format('outbox_resend: deleted %s rows of %s, but reinserted %s.',
                                    taken, outbox, coalesce(pg_catalog.cardinality(resent_ids), 0)),
        HINT = 'Look for a trigger on the table that skips rows: an event would be lost. Nothing has been changed.';
    END IF;
    IF NOT keep_rows THEN
      EXECUTE pg_catalog.format('DELETE FROM %s WHERE id = ANY ($1) AND published_at = created_at', outbox) USING resent_ids;
      GET DIAGNOSTICS deleted = ROW_COUNT;
    END IF;
    IF deleted <> taken THEN
      RAISE EXCEPTION USING
        ERRCODE = 'triggered_action_exception',
        MESSAGE = pg_catalog.format('outbox_resend: sent %s rows of %s, but could delete only %s of them.', taken, outbox, deleted),
        HINT = 'Look for a trigger on the table that keeps or changes rows. Nothing has been changed.';
    END IF;
    -- Large rows take their time, and the slot may have been lost meanwhile.
    obstacle := outbox_relay_obstacle(outbox, slot, publication, shards);
  END IF;

  IF obstacle IS NOT NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = pg_catalog.format('outbox_resend: no row was sent, because %s.', obstacle),
      HINT = 'Run admin/2_publication.sql and admin/3_slot.sql first. The rows are unchanged.';
  END IF;
  RETURN coalesce(pg_catalog.cardinality(resent_ids), 0);
END
$function$;
ALTER ROUTINE outbox_resend_rows(boolean,integer,regclass,name,name,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_resend_rows(boolean,integer,regclass,name,name,integer) IS 'Private: part of outbox_resend.';

CREATE OR REPLACE FUNCTION public.outbox_restore_batch(entry outbox_registry, copies tid[], flag_lsn pg_lsn)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
 SET enable_nestloop TO 'off'
AS $function$
DECLARE
  defaults text;
  columns text;
  hstores text;
  repeats bigint;
BEGIN
  -- A default can depend on the writer's session, so it is evaluated only where it is needed.
  SELECT string_agg(CASE WHEN fill IS NULL THEN 'NULL' ELSE format('CASE WHEN event -> %L IS NULL THEN %s END', attname, fill) END, ', ' ORDER BY attnum),
         string_agg(quote_ident(attname), ', ' ORDER BY attnum)
           FILTER (WHERE attgenerated = '' AND attname NOT IN ('payload', 'position', 'published_at')),
         -- to_json makes an object of an hstore, which that type cannot read. Of two equal keys, the last counts.
         string_agg(format($sql$|| CASE json_typeof(event -> %1$L) WHEN 'object' THEN concat(',', to_json(%1$L::text), ':', (
           SELECT to_json(concat(%2$s.hstore(array_agg(key), array_agg(value)))) FROM json_each_text(event -> %1$L))) ELSE '' END$sql$,
           attname, typnamespace::regnamespace), ' ') FILTER (WHERE typname = 'hstore')
  INTO defaults, columns, hstores
  FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum),
  LATERAL (SELECT CASE
    WHEN attgenerated <> '' OR attname IN ('headers', 'position') THEN NULL
    WHEN attidentity <> '' THEN format('nextval(%L)', pg_get_serial_sequence(attrelid::regclass::text, attname))
    ELSE pg_get_expr(adbin, adrelid) END) AS own (fill)
  WHERE attrelid = entry.outbox_table AND attnum > 0 AND NOT attisdropped;

  -- A second row for a held or spilled event would change its place. Negative positions put the rows before all that writers have left in the table.
  EXECUTE format($restore$
    WITH taken AS (DELETE FROM %2$s WHERE ctid = ANY ($2) RETURNING lsn, tiebreaker, event_id AS id, event),
    numbered AS (
      SELECT *, row_number() OVER (PARTITION BY id ORDER BY lsn, tiebreaker) = 1 AS is_first FROM taken
      WHERE NOT EXISTS (SELECT FROM %6$s AS held WHERE held.event_id = taken.id AND held.outbox_table::oid::bigint = $1::oid::bigint OFFSET 0)),
    existing AS (
      SELECT id, position, aggregate_type, aggregate_id, event_type, payload, headers, published_at FROM %1$s
      WHERE id = ANY (ARRAY(SELECT id FROM taken))),
    inserted AS (
      INSERT INTO %1$s (%4$s, payload, position) OVERRIDING SYSTEM VALUE
      SELECT %4$s, coalesce(payload, 'null'), outbox_position
      FROM (
        SELECT (restored).*, number + (
                 SELECT coalesce(max(position), -4611686018427387904) FROM %1$s WHERE published_at IS NULL AND position < 0) AS outbox_position
        FROM (
          SELECT json_populate_record(ROW(%5$s)::%1$s, %7$s) AS restored, row_number() OVER (ORDER BY lsn, tiebreaker) AS number
          FROM numbered WHERE is_first AND id NOT IN (SELECT id FROM existing) OFFSET 0) AS parsed) AS restored
      RETURNING id, position, aggregate_type, aggregate_id, event_type, payload, headers, published_at),
    stored AS (SELECT *, false AS existed FROM inserted UNION ALL SELECT *, true FROM existing),
    flagged AS (
      INSERT INTO %3$s (outbox_table, lsn, position, id, shard_hash, system_identifier, retained)
      SELECT $1, coalesce($3, lsn), position, id, hashtextextended(aggregate_id, 0) & 9223372036854775807,
             (SELECT system_identifier FROM pg_control_system()), existed
      FROM stored JOIN numbered USING (id) WHERE $4 AND is_first AND published_at IS NULL
      ON CONFLICT DO NOTHING)
    SELECT count(*) FROM numbered LEFT JOIN stored USING (id)
    WHERE CASE WHEN is_first AND NOT existed THEN false
      ELSE (event ->> 'aggregate_type', event ->> 'aggregate_id', event ->> 'event_type', (event -> 'payload')::jsonb, (event -> 'headers')::jsonb)
        IS DISTINCT FROM (aggregate_type, aggregate_id, event_type, payload, headers) END$restore$,
    entry.outbox_table, $name$public.outbox_copies$name$, $name$public.outbox_fallback$name$, columns, defaults, $name$public.outbox_held$name$,
    coalesce('(left(event::text, -1) ' || hstores || $sql$ || '}')::json$sql$, 'event'))
  INTO repeats USING entry.outbox_table, copies, flag_lsn, entry.relay <> 'polling';
  RETURN repeats;
EXCEPTION WHEN integrity_constraint_violation OR data_exception OR syntax_error OR undefined_object THEN -- their details contain the event
  RAISE EXCEPTION USING
    ERRCODE = SQLSTATE,
    MESSAGE = format('Cannot restore an undelivered event, because %s does not accept it: %s. No event is lost.',
                     entry.outbox_table, CASE WHEN starts_with(SQLSTATE, '23') OR SQLSTATE = '42704' THEN SQLERRM ELSE 'a value does not fit its column' END),
    HINT = 'Drop or relax that constraint, default or column until the restored events are delivered, and repeat this step.';
END
$function$;
ALTER ROUTINE outbox_restore_batch(outbox_registry,tid[],pg_lsn) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_restore_batch(outbox_registry,tid[],pg_lsn) IS 'Private: turns safety copies into fallback rows, unless their events are held. Returns how many it dropped, because the table has another event with their ID.';

CREATE OR REPLACE FUNCTION public.outbox_restore_copies(slot text, max_rows integer)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  this_system CONSTANT bigint := (pg_control_system()).system_identifier;
  everything CONSTANT pg_lsn := 'FFFFFFFF/FFFFFFFF';
  state public.outbox_copying;
  confirmed pg_lsn;
  due_before pg_lsn;
  served public.outbox_shards;
  restored bigint := 0;
BEGIN
  PERFORM public.outbox_track_copies(slot);
  PERFORM public.outbox_note_slot_skip(slot);
  SELECT * INTO STRICT state FROM public.outbox_copying WHERE slot_name = slot FOR UPDATE;
  SELECT confirmed_flush_lsn INTO confirmed FROM pg_replication_slots
  WHERE slot_name = slot AND database = current_database() AND wal_status <> 'lost';

  IF confirmed IS NULL OR state.system_identifier <> this_system THEN
    due_before := everything;
  ELSIF NOT EXISTS (SELECT FROM public.outbox_slots WHERE slot_name = slot AND relay_lsn >= confirmed) THEN
    due_before := confirmed; -- no connector has taken the slot, and recovery may still move it
  ELSIF state.read_from IS NULL THEN
    UPDATE public.outbox_copying SET read_from = confirmed WHERE slot_name = slot;
    due_before := confirmed;
  ELSE
    due_before := state.read_from;
  END IF;

  FOR served IN SELECT * FROM public.outbox_shards WHERE slot_name = slot AND public.outbox_is_owned(outbox_table) LOOP
    UPDATE public.outbox_copies
    SET shards = served.shards, shard = mod(hashtextextended(event ->> 'aggregate_id', 0) & 9223372036854775807, served.shards)
    WHERE outbox_table = served.outbox_table AND (shards BETWEEN 1 AND served.shards - 1 OR shards > served.shards);
    -- The events of a restored dump or an upgraded cluster are older than everything in this WAL.
    restored := restored + public.outbox_restore_shard(
      slot, served.outbox_table, served.shards, served.shard, due_before, max_rows,
      CASE WHEN state.system_identifier <> this_system THEN '0/1'::pg_lsn END);
  END LOOP;

  IF state.system_identifier <> this_system AND (max_rows IS NULL OR restored = 0) THEN
    DELETE FROM public.outbox_copying WHERE slot_name = slot;
  END IF;
  RETURN restored;
END
$function$;
ALTER ROUTINE outbox_restore_copies(text,integer) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_restore_copies(text,integer) IS 'Private: turns the safety copies that a slot has not provably delivered, and no longer can, into fallback rows. Without max_rows, it takes all.';

CREATE OR REPLACE FUNCTION public.outbox_restore_events(slot text, publication text, upto pg_lsn, reader name)
 RETURNS void
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
AS $function$
DECLARE
  outboxes CONSTANT oid[] := ARRAY(SELECT oid FROM public.outbox_registry JOIN pg_class ON pg_class.oid = outbox_table);
  -- Rises in commit order, and stays below the commit record of the event.
  flag_lsn pg_lsn := (SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = slot);
  change record;
  outbox regclass;
  found_event json;
BEGIN
  PERFORM public.outbox_restore_copies(slot, NULL::integer) WHERE public.outbox_has_copies(slot); -- what the slot has skipped is older
  FOR change IN SELECT * FROM public.outbox_read_slot(slot, publication, upto, reader, outboxes) LOOP
    IF change.prefix IS NULL THEN
      outbox := change.table_oid;
      found_event := public.outbox_event_of_row(outbox, change.column_texts);
    ELSE
      -- Every slot sees every message. Take the ones that OutboxCdcSource would accept.
      SELECT outbox_table INTO outbox
      FROM public.outbox_registry
      JOIN pg_class AS class ON class.oid = outbox_table
      JOIN pg_namespace AS home ON home.oid = class.relnamespace
      WHERE change.prefix = concat('outbox.', home.nspname, '.', class.relname);
      CONTINUE WHEN NOT FOUND OR (change.committed_at <= public.outbox_cdc_messages_until(slot, publication, change.prefix)) IS NOT TRUE;
      found_event := public.outbox_event_of_message(outbox, change.content, change.committed_at);
      IF found_event IS NULL THEN
        RAISE WARNING 'Skipped a logical decoding message with prefix "%": it is not an event.', change.prefix;
      END IF;
    END IF;
    CONTINUE WHEN found_event IS NULL;
    flag_lsn := greatest(flag_lsn + 1, change.change_lsn);
    INSERT INTO public.outbox_copies (outbox_table, shards, shard, lsn, tiebreaker, written_at, event_id, event)
    VALUES (outbox, 0, 0, flag_lsn, 0, change.committed_at, (found_event ->> 'id')::uuid, found_event);
  END LOOP;
  PERFORM public.outbox_restore_shard(slot, registered::regclass, 0, 0, flag_lsn + 1, NULL::integer, NULL::pg_lsn) FROM unnest(outboxes) AS registered;
END
$function$;
ALTER ROUTINE outbox_restore_events(text,text,pg_lsn,name) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_restore_events(text,text,pg_lsn,name) IS 'Private: part of the files in recovery/.';

CREATE OR REPLACE FUNCTION public.outbox_restore_shard(slot text, outbox regclass, of_shards integer, of_shard integer, before pg_lsn, max_rows integer, flag_lsn pg_lsn)
 RETURNS bigint
 LANGUAGE plpgsql
 SET search_path TO 'pg_catalog', 'pg_temp'
 SET enable_seqscan TO 'off'
 SET jit TO 'off'
AS $function$
DECLARE
  batch tid[];
  reached pg_lsn := '0/0';
  restored bigint := 0;
BEGIN
  WHILE (restored >= max_rows) IS NOT TRUE LOOP
    SELECT array_agg(ctid), '0/0'::pg_lsn + max(lsn - '0/0') INTO batch, reached
    FROM (
      SELECT ctid, lsn FROM public.outbox_copies
      WHERE outbox_table = outbox AND shards = of_shards AND shard = of_shard AND lsn >= reached AND lsn < before
      ORDER BY lsn, tiebreaker LIMIT least(max_rows, 10000)) AS due;
    EXIT WHEN batch IS NULL;
    IF public.outbox_restore_batch(public.outbox_entry(outbox), batch, flag_lsn) > 0 THEN
      PERFORM public.outbox_note_gap(slot, format('recovery dropped events of %s that repeat the ID of another event with different content', outbox));
    END IF;
    restored := restored + cardinality(batch);
  END LOOP;
  RETURN restored;
END
$function$;
ALTER ROUTINE outbox_restore_shard(text,regclass,integer,integer,pg_lsn,integer,pg_lsn) OWNER TO outbox_owner;
COMMENT ON ROUTINE outbox_restore_shard(text,regclass,integer,integer,pg_lsn,integer,pg_lsn) IS 'Private: restores the copies of one shard before an LSN, oldest first. Each row is due at flag_lsn, or else where it was written.';

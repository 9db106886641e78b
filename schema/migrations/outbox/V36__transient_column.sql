-- Adds the column "transient" to every outbox. Writers and the connector of 0.8.0 ignore it.
--
-- Run it in one transaction, in the schema of V1. It rewrites no table. Each attempt to lock the outboxes pauses writers
-- for at most 200 ms. It refuses, and names the remedy, if the upgrade would break one of your own objects.

DO $schema$
DECLARE
  home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
BEGIN
EXECUTE pg_catalog.replace($source$
-- Refuses if a row that stays, or the new column, would break an object of the user's.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  obstacle record;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  IF outbox_home.outbox_installed_version() <> 35 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 35 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;

  WITH outboxes AS (
    SELECT outbox_table AS outbox, entry.*, relkind FROM outbox_home.outbox_registry AS entry JOIN pg_class ON oid = outbox_table
    WHERE outbox_home.outbox_is_outbox(outbox_table))
  SELECT * INTO obstacle FROM (
    SELECT format('%s is missing from outbox_registry', class.oid::regclass),
           'Register it again with outboxctl recover, or with outbox_create and the names of its slot and publication.'
    FROM pg_class AS class JOIN pg_proc ON pronamespace = relnamespace AND proname = (relname || '_append')::name AND proowner = relowner
    WHERE strpos(prosrc, $text$coalesce(given.id, outbox_home.outbox_uuidv7()$text$) > 0 AND outbox_home.outbox_is_outbox(class.oid::regclass)
      AND class.oid NOT IN (SELECT outbox FROM outboxes)
    UNION ALL
    SELECT format('%s belongs to another role', outbox), 'Run admin/1_roles.sql for it, or migrate as its owner.'
    FROM outboxes WHERE NOT outbox_home.outbox_is_owned(outbox)
    UNION ALL
    SELECT format('%s already has a column named "transient"', outbox), 'Rename your column.'
    FROM outboxes JOIN pg_attribute ON attrelid = outbox AND attname = 'transient'
    UNION ALL
    SELECT format('your view %s depends on outbox_status, which loses columns', ev_class::regclass), 'Drop your view, and create it again after the upgrade.'
    FROM pg_depend JOIN pg_rewrite ON classid = 'pg_rewrite'::regclass AND pg_rewrite.oid = objid
    WHERE refobjid = $name$outbox_home.outbox_status$name$::regclass AND ev_class <> refobjid
    UNION ALL
    SELECT format('%s has no partition for tomorrow, and every event now needs one', outbox),
           format('Run SELECT %s(%L), and schedule that call.', $name$outbox_home.outbox_create_partitions$name$, outbox)
    FROM outboxes
    WHERE CASE WHEN relkind = 'p' AND messages_until = 'infinity' THEN NOT EXISTS (
      SELECT FROM outbox_home.outbox_partitions(outbox) WHERE ends IS NULL OR ends > now() + interval '1 day') END
    UNION ALL
    SELECT format('%s of %s would also apply to transient events, whose rows now stay until Kafka has them, and could fail a write', name, outbox),
           'Drop it. If your events satisfy it while they are pending, run the upgrade with the setting outbox.keep_constraints = on.'
    FROM outboxes, LATERAL (
      SELECT 'index ' || indexrelid::regclass FROM pg_index
      WHERE indrelid = outbox AND (indisunique OR indisexclusion)
        AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = outbox AND attname IN ('id', 'position') AND attnum = ANY (indkey::smallint[]))
      UNION ALL
      SELECT format('foreign key %I', conname) FROM pg_constraint WHERE conrelid = outbox AND contype = 'f') AS own (name)
    WHERE relay <> 'polling' AND (relkind = 'r' OR messages_until = 'infinity')
      AND NOT coalesce(nullif(current_setting('outbox.keep_constraints', true), '')::boolean, false)
    UNION ALL
    SELECT format('publication "%s" would send the new column "transient" of %s to a subscriber that may lack it', pubname, outbox),
           'Finish or drop that subscription. Or add the column "transient boolean" on the subscriber, and run the upgrade with the setting outbox.subscribers_ready = on.'
    FROM outboxes JOIN pg_publication_tables ON format('%I.%I', schemaname, tablename) = outbox::text
    WHERE (pubname NOT IN (SELECT publication_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox) OR relay = 'polling')
      AND NOT EXISTS (
        SELECT FROM pg_publication_rel AS listed JOIN pg_publication AS p ON p.oid = prpubid
        WHERE p.pubname = pg_publication_tables.pubname AND prrelid = outbox AND to_jsonb(listed) ->> 'prattrs' IS NOT NULL)
      AND EXISTS (
        SELECT FROM pg_replication_slots AS s
        WHERE database = current_database() AND plugin = 'pgoutput' AND s.slot_name NOT IN (SELECT slot_name FROM outbox_home.outbox_shards))
      AND NOT coalesce(nullif(current_setting('outbox.subscribers_ready', true), '')::boolean, false)
  ) AS obstacles (problem, remedy) LIMIT 1;
  IF FOUND THEN
    RAISE object_not_in_prerequisite_state USING CONSTRAINT = 'outbox_upgrade_obstacle',
      MESSAGE = format('Cannot upgrade the outbox, because %s. Nothing was changed.', obstacle.problem), HINT = obstacle.remedy;
  END IF;
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Adds the column. A user's trigger can depend on the table's columns, so an insert and a delete are rehearsed before and
-- after the change, and rolled back. The upgrade may have to give a row another position, which GENERATED ALWAYS forbids.
DO $block$
DECLARE
  callers_path CONSTANT text := pg_catalog.current_setting('search_path');
  callers_timeout CONSTANT text := pg_catalog.current_setting('lock_timeout');
  outboxes regclass[];
  outbox regclass;
  is_altered boolean;
  own_triggers text;
  steps_before integer;
  steps integer;
  failure text;
BEGIN
  SET LOCAL search_path = pg_catalog, pg_temp;
  outboxes := ARRAY(SELECT outbox_table FROM outbox_home.outbox_registry WHERE outbox_home.outbox_is_outbox(outbox_table) ORDER BY 1);
  -- The first lock lets writers pass while it waits for autovacuum to yield. They queue behind the second one.
  FOR attempts_left IN REVERSE 85 .. 0 LOOP
    BEGIN
      SET LOCAL lock_timeout = '3s';
      EXECUTE format('LOCK TABLE %s IN SHARE UPDATE EXCLUSIVE MODE', array_to_string(outboxes, ', '));
      SET LOCAL lock_timeout = '200ms';
      EXECUTE format('LOCK TABLE %s', array_to_string(outboxes, ', '));
      EXIT;
    EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
      IF attempts_left = 0 THEN
        RAISE EXCEPTION USING
          ERRCODE = 'lock_not_available',
          MESSAGE = 'Cannot alter the outbox tables, because other transactions have kept one locked for a minute.',
          HINT = 'Run the migration again when no long transaction, such as pg_dump, uses an outbox.';
      END IF;
      PERFORM pg_sleep(0.5);
    END;
  END LOOP;

  FOREACH outbox IN ARRAY outboxes LOOP
    own_triggers := (
      SELECT string_agg(source, ' ') FROM (
        SELECT prosrc FROM pg_trigger JOIN pg_proc ON pg_proc.oid = tgfoid
        WHERE tgrelid IN (SELECT outbox UNION SELECT relid FROM pg_partition_tree(outbox)) AND NOT tgisinternal
          AND tgenabled IN ('O', 'A') AND tgname NOT IN ('outbox_notify', 'outbox_replay')
        UNION ALL
        SELECT '' FROM pg_rewrite WHERE ev_class = outbox) AS own (source));
    FOREACH is_altered IN ARRAY ARRAY[false, true] LOOP
      IF is_altered THEN
        EXECUTE format('ALTER TABLE %s ADD COLUMN transient boolean, ALTER position SET GENERATED BY DEFAULT', outbox);
      END IF;
      CONTINUE WHEN own_triggers IS NULL;
      EXECUTE 'DISCARD PLANS'; -- a cached plan of a trigger would still have the former columns
      steps_before := steps;
      steps := 0;
      BEGIN
        SET CONSTRAINTS ALL IMMEDIATE;
        EXECUTE format(
          $sql$INSERT INTO %s (id, aggregate_type, aggregate_id, event_type, payload, position) OVERRIDING SYSTEM VALUE
          VALUES (gen_random_uuid(), 'order', 'rehearsal', 'Rehearsal', '{}', 0) %s$sql$, outbox,
          CASE WHEN is_altered AND (outbox_home.outbox_entry(outbox)).relay <> 'polling' THEN 'ON CONFLICT DO NOTHING' END);
        steps := 1;
        EXECUTE format('DELETE FROM %s WHERE position = 0 AND published_at IS NULL', outbox);
        steps := 2;
        RAISE 'Rolls the rehearsal back.';
      EXCEPTION WHEN OTHERS THEN
        failure := SQLERRM;
      END;
    END LOOP;
    -- If the table refuses the rehearsed row for another reason, only the triggers' source can tell.
    IF own_triggers IS NOT NULL AND (steps < steps_before OR steps = 0 AND own_triggers ~* '\m(new|old)\)?\s*\.\s*\*') THEN
      RAISE object_not_in_prerequisite_state USING CONSTRAINT = 'outbox_upgrade_obstacle',
        MESSAGE = format('Cannot upgrade the outbox, because a trigger or rule of %s would not work with the new column "transient": %s. Nothing was changed.',
                         outbox, CASE WHEN steps < steps_before THEN failure ELSE 'it uses NEW.* or OLD.*' END),
        HINT = 'List the columns in the trigger instead of using NEW.* or OLD.*. Replace a rule with a trigger.';
    END IF;
  END LOOP;
  PERFORM set_config('lock_timeout', callers_timeout, true);
  PERFORM set_config('search_path', callers_path, true);
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Generates the write functions as before, with one addition. A call that waits for the lock of the next migration would
-- continue with its old body, and would then fail on the objects which that migration drops. Each such body therefore
-- first takes the table's lock, and starts again if the migration has run in the meantime.
CREATE OR REPLACE FUNCTION outbox_generate_writers(entry outbox_registry) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  outbox CONSTANT regclass := entry.outbox_table;
  -- A partitioned outbox has no _write, because ctid is not unique across partitions.
  has_write CONSTANT boolean := (SELECT relkind = 'r' FROM pg_class WHERE oid = outbox);
  -- Every shard would send every message, and a message cannot be checked against columns that it lacks.
  has_messages CONSTANT boolean :=
    entry.messages_until = 'infinity' AND entry.shards = 1 AND outbox_home.outbox_template_emit_refusal(outbox) IS NULL;
  generic_plans CONSTANT text := 'SET plan_cache_mode = force_generic_plan';
  -- Otherwise a long transaction keeps seeing the slot's statistics as it first read them.
  settings CONSTANT text := generic_plans
    || CASE WHEN current_setting('server_version_num')::integer >= 150000 THEN ' SET stats_fetch_consistency = none' ELSE '' END;
  is_row_form boolean;
  parts jsonb;
  keep_rows text;
  slot_check text;
  write text;
  emit text;
  append text;
  restart text;
BEGIN
  FOREACH is_row_form IN ARRAY ARRAY[false, true] LOOP
    parts := outbox_home.outbox_template_parts(outbox, is_row_form);
    parts := parts || jsonb_build_object('write_fallback', outbox_home.outbox_fill(
      'PERFORM {{flag_fallback}}({{table_literal}}::regclass, {{call_append}}, {{ids}}, {{aggregate_ids}}, false);'::text, parts));
    keep_rows := outbox_home.outbox_fill(E'\n  PERFORM {{call_append}};\n  RETURN {{id_result}};'::text, parts);
    emit := NULL;

    IF entry.relay = 'polling' THEN
      write := keep_rows;
    ELSIF entry.relay = 'switching' OR entry.retired_after IS NOT NULL THEN
      write := outbox_home.outbox_fill(E'\n  {{write_fallback}}\n  RETURN {{id_result}};'::text, parts);
    ELSE
      slot_check := outbox_home.outbox_template_slot_check(outbox, parts);
      write := slot_check || CASE WHEN has_write THEN outbox_home.outbox_template_transient(outbox, parts) ELSE keep_rows END;
      IF has_messages THEN
        emit := slot_check || outbox_home.outbox_template_message(outbox, parts, is_row_form);
      END IF;
    END IF;
    append := outbox_home.outbox_template_retained(entry, parts);
    IF entry.relay <> 'polling' THEN
      restart := format(E'\n  LOCK TABLE ONLY %s IN ROW EXCLUSIVE MODE;\n  IF to_regclass(%L) IS NULL THEN', outbox, $name$outbox_home.outbox_fallback$name$);
      append := restart || outbox_home.outbox_fill(
        CASE WHEN is_row_form THEN ' RETURN ({{call_append}})[1]; END IF;' ELSE ' RETURN {{call_append}}; END IF;' END::text, parts) || append;
      restart := restart || CASE WHEN has_write THEN outbox_home.outbox_fill(' RETURN {{call_write}};'::text, parts) ELSE keep_rows END || ' END IF;';
      write := restart || write;
      emit := restart || emit;
    END IF;
    IF emit IS NULL THEN
      emit := CASE WHEN has_write THEN outbox_home.outbox_fill(E'\n  RETURN {{call_write}};'::text, parts) ELSE write END;
    END IF;

    PERFORM outbox_home.outbox_create_writer(
      entry, '_append'::text, is_row_form, 'bigint'::regtype, generic_plans, append,
      'RETAINED: the row stays. Returns the position, or an array of positions.'::text);
    IF has_write THEN
      PERFORM outbox_home.outbox_create_writer(
        entry, '_write'::text, is_row_form, 'uuid'::regtype, 'SET enable_seqscan = off ' || settings, write,
        'TRANSIENT: the row is deleted at once if a CDC relay will read it from the WAL, and stays otherwise. Returns the event ID, or an array of IDs.'::text);
    END IF;
    PERFORM outbox_home.outbox_create_writer(
      entry, '_emit'::text, is_row_form, 'uuid'::regtype, settings, emit,
      'WAL_MESSAGE: a logical decoding message if the relay reads them, the outbox has one shard and its constraints use only the standard columns. Otherwise a row, which stays if the outbox is partitioned. Returns the event ID, or an array of IDs. A message is not checked for a duplicate ID.'::text);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_generate_writers(outbox_registry) IS 'Private: part of outbox_regenerate.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
CREATE OR REPLACE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 36 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
DO $block$
BEGIN
  PERFORM outbox_home.outbox_regenerate(NULL::pg_catalog.regclass);
EXCEPTION WHEN duplicate_function THEN -- a function of the user's has the name of a write function
  RAISE object_not_in_prerequisite_state USING CONSTRAINT = 'outbox_upgrade_obstacle',
    MESSAGE = 'Cannot upgrade the outbox, because its write functions cannot be replaced: ' || SQLERRM, HINT = 'Rename your function.';
END
$block$;
$source$, 'outbox_home', home);
END
$schema$;

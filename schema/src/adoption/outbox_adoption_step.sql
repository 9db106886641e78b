-- Runs one step of outbox_adopt, and returns the next step. Each step is one transaction. outbox_adopt adopts an
-- application's existing table, which means that a trigger forwards the table's inserts to an outbox. The "previous relay"
-- is the program that published the table before the adoption.
--
-- 1. "start" locks the table against writers, and creates the trigger. At first, the trigger writes new events to a queue,
--    the table outbox_adoption_queue.
-- 2. "queue" finds the events that the previous relay has not published, and adds them to the front of the queue.
-- 3. "drain" moves events from the queue to the outbox. This step is repeated until the queue is nearly empty.
-- 4. "finish" locks the table against writers again, moves the remaining events to the outbox, and changes the trigger to
--    write directly to the outbox.
--
-- If a step does not get a lock, the function returns the same step, and outbox_adopt retries it. After the deadline, every
-- step except "drain" raises an error instead. max_pause limits how long writers wait behind one attempt to lock the table.
--
-- The step "queue" may read the previous relay's replication slot, and a slot shows only the commits that have been flushed
-- to disk. The step "start" therefore commits synchronously, which also flushes all earlier commits.
--
-- The adopted table may have a column that records whether a row is published. The steps "drain" and "finish" can "mark"
-- each forwarded row by setting that column. Marking waits for row locks, and so can deadlock with a writer. PostgreSQL
-- might choose the writer as the victim of the deadlock, and abort the writer's transaction. These two steps therefore use
-- a short lock_timeout, so that they give up before PostgreSQL chooses a victim.
CREATE FUNCTION outbox_adoption_step(INOUT adoption outbox_adoptions, INOUT step text, max_pause interval, deadline timestamptz)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = 0
AS $function$
DECLARE
  given CONSTANT outbox_home.outbox_adoptions := adoption;
  stored outbox_home.outbox_adoptions;
  result record;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_adopt', 0));
  stored := outbox_home.outbox_adoption_of(adoption.source_table);
  IF stored.id <> adoption.id OR step <> 'start' AND (stored.state IS DISTINCT FROM adoption.state OR NOT outbox_home.outbox_adoption_has_triggers(stored)) THEN
    PERFORM outbox_home.outbox_refuse_adoption(adoption.source_table, 'another session has changed its adoption or its triggers', 'Wait for that session, and try again.');
  ELSIF step IN ('start', 'finish') AND NOT outbox_home.outbox_pause_writers(adoption.source_table, max_pause, deadline) THEN
    RETURN;
  ELSIF step IN ('drain', 'finish') THEN
    -- Marking waits for row locks. It yields before a writer could be chosen as the victim of a deadlock.
    PERFORM set_config('lock_timeout', CASE step WHEN 'drain' THEN '500' ELSE greatest(1, ceil(1000 * extract(epoch FROM max_pause)))::text END, true);
  END IF;

  CASE step
    WHEN 'start' THEN
      PERFORM outbox_home.outbox_check_one_table(adoption);
      -- The slot shows only flushed commits, so this commit has to flush the earlier ones.
      PERFORM set_config('synchronous_commit', 'local', true);
      adoption.state := 'queueing';
      PERFORM outbox_home.outbox_save_adoption(adoption);
      step := 'queue';
    WHEN 'queue' THEN
      RAISE NOTICE 'Found % unpublished events of %.', outbox_home.outbox_queue_backlog(adoption), adoption.source_table;
      IF adoption.presumed_sent IS NOT NULL THEN
        PERFORM outbox_home.outbox_list_adopted(adoption, format('%s AND %s', outbox_home.outbox_template_waiting(adoption), adoption.presumed_sent));
      END IF;
      DELETE FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption.id AND fingerprint IS NULL;
      UPDATE outbox_home.outbox_adoptions SET state = 'draining', presumed_sent = NULL, has_gap = NULL WHERE id = adoption.id RETURNING * INTO adoption;
      step := 'drain';
    WHEN 'drain' THEN
      result := outbox_home.outbox_adoption_forward(adoption);
      adoption := result.adoption;
      UPDATE outbox_home.outbox_adoptions SET tracking = adoption.tracking WHERE id = adoption.id;
      step := CASE WHEN result.forwarded < 250 THEN 'finish' ELSE 'drain' END;
    WHEN 'finish' THEN
      PERFORM outbox_home.outbox_queue_held(adoption);
      LOOP
        result := outbox_home.outbox_adoption_forward(adoption);
        adoption := result.adoption;
        EXIT WHEN result.forwarded = 0;
      END LOOP;
      adoption.state := 'done';
      PERFORM outbox_home.outbox_create_aliases(adoption);
      PERFORM outbox_home.outbox_report_adoption(adoption);
      PERFORM outbox_home.outbox_save_adoption(adoption);
      step := 'done';
  END CASE;
EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
  IF step <> 'drain' AND clock_timestamp() > deadline THEN
    PERFORM outbox_home.outbox_refuse_adoption(adoption.source_table, 'other transactions have kept its rows locked', 'Try again when they have ended.');
  END IF;
  adoption := given;
  PERFORM pg_sleep_for(max_pause);
END
$function$;

COMMENT ON FUNCTION outbox_adoption_step(outbox_adoptions, text, interval, timestamp with time zone) IS
  'Private: one transaction of outbox_adopt. It returns the same step if it did not get its lock.';

-- Creates the functions <table>_write and <table>_append in the schema of the adopted table. These functions
-- are aliases, which call the corresponding write functions of the outbox. outbox_create_aliases also grants the privileges
-- that the aliases and housekeeping need. OutboxWriter and housekeeping can then be given the adopted table's name instead
-- of the outbox's name. outbox_adoption_step calls this function in its step "finish".
--
-- The adopted table's ID column may have a sequence. As long as that sequence exists, an event that is written through an
-- alias takes its ID from the sequence.
CREATE FUNCTION outbox_create_aliases(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  generated CONSTANT text := E'-- Generated by outbox_adopt.\n';
  source CONSTANT regclass := adoption.source_table;
  sequence CONSTANT text := pg_get_serial_sequence(source::text, adoption.columns ->> 'id');
  writer CONSTANT name := outbox_home.outbox_role('writer'::text);
  poller CONSTANT name := outbox_home.outbox_role('poller'::text);
  housekeeper CONSTANT name := outbox_home.outbox_role('housekeeper'::text);
  class pg_class;
  suffix text;
  alias text;
  result text;
BEGIN
  SELECT * INTO STRICT class FROM pg_class WHERE oid = source;
  IF NOT has_schema_privilege(writer, class.relnamespace, 'USAGE') OR NOT has_schema_privilege(poller, class.relnamespace, 'USAGE') THEN
    EXECUTE format('GRANT USAGE ON SCHEMA %s TO %I, %I, %I', class.relnamespace::regnamespace, writer, poller, housekeeper);
  END IF;
  EXECUTE format('GRANT SELECT (%s), DELETE ON %s TO %I', concat_ws(', ',
    quote_ident(adoption.columns ->> 'id'), quote_ident(adoption.columns ->> 'created_at'), quote_ident(adoption.columns ->> 'published_at')), source, housekeeper);

  IF octet_length(class.relname::text) > 56 OR NOT has_schema_privilege(class.relnamespace, 'CREATE') OR EXISTS (
    SELECT FROM pg_proc WHERE pronamespace = class.relnamespace AND NOT starts_with(prosrc, generated)
      AND proname IN (class.relname || '_write', class.relname || '_append'))
  THEN
    RAISE WARNING 'The write functions of % cannot be created beside it.', source
      USING HINT = format('Their names are taken or too long, or you may not create functions there. Give OutboxWriter the table %s.', adoption.outbox_table);
    RETURN;
  END IF;
  IF sequence IS NOT NULL THEN
    EXECUTE format('GRANT USAGE ON SEQUENCE %s TO %I', sequence, writer);
  END IF;
  FOREACH suffix IN ARRAY '{_write, _append}'::text[] LOOP
    CONTINUE WHEN suffix = '_write' AND (SELECT relkind = 'p' FROM pg_class WHERE oid = adoption.outbox_table);
    alias := format('%s.%I', class.relnamespace::regnamespace, class.relname || suffix);
    result := CASE suffix WHEN '_append' THEN 'bigint' ELSE 'uuid' END;
    EXECUTE format($sql$
      CREATE OR REPLACE FUNCTION %1$s(ids uuid[], aggregate_types text[], aggregate_ids text[], event_types text[], payloads text[], headers text[])
      RETURNS %2$s[] LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS %3$L;
      CREATE OR REPLACE FUNCTION %1$s(aggregate_type text, aggregate_id text, event_type text, payload jsonb, headers jsonb DEFAULT '{}', id uuid DEFAULT NULL)
      RETURNS %2$s LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS %4$L;
      REVOKE ALL ON FUNCTION %1$s(uuid[], text[], text[], text[], text[], text[]), %1$s(text, text, text, jsonb, jsonb, uuid) FROM PUBLIC;
      GRANT EXECUTE ON FUNCTION %1$s(uuid[], text[], text[], text[], text[], text[]), %1$s(text, text, text, jsonb, jsonb, uuid) TO $sql$ || quote_ident(writer),
      alias, result,
      generated || format(
        'BEGIN RETURN %s(ids, aggregate_types, aggregate_ids, event_types, payloads, %s); END',
        outbox_home.outbox_function_name(adoption.outbox_table, suffix),
        CASE WHEN sequence IS NULL THEN 'headers' ELSE format(
          $sql$ARRAY(SELECT (coalesce(given, '{}')::jsonb || jsonb_build_object('__outbox.id', nextval(to_regclass(%L))::text))::text FROM unnest(headers) AS given)$sql$,
          sequence) END),
      generated || format(
        'BEGIN RETURN (%s(ARRAY[id], ARRAY[aggregate_type], ARRAY[aggregate_id], ARRAY[event_type], ARRAY[payload::text], ARRAY[headers::text]))[1]; END',
        alias));
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_create_aliases(outbox_adoptions) IS 'Private: part of outbox_adopt.';

-- Reports a finished adoption in a notice. outbox_adoption_step calls this function in its step "finish". The function also
-- raises a warning in each of these cases:
-- - The outbox has not taken over the previous relay's slot, so that slot retains WAL until it is dropped.
-- - The previous relay's publication has other tables that look like outboxes and are not adopted.
CREATE FUNCTION outbox_report_adoption(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  other regclass;
BEGIN
  RAISE NOTICE 'The inserts of % are forwarded to %.', adoption.source_table, adoption.outbox_table USING DETAIL = outbox_home.outbox_describe_adoption(adoption);
  IF EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = adoption.slot_name)
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_shards WHERE slot_name = adoption.slot_name AND relay <> 'polling') THEN
    RAISE WARNING 'Slot "%" was not taken over, because % has its own slot or relay. It retains WAL until it is dropped.', adoption.slot_name, adoption.outbox_table
      USING HINT = format('Its events of %s were copied. If it has no others: SELECT pg_drop_replication_slot(%L).', adoption.source_table, adoption.slot_name);
  END IF;
  FOR other IN SELECT * FROM outbox_home.outbox_unadopted_tables(adoption.publication_name) LOOP
    RAISE WARNING '% also looks like an outbox, and is in publication "%".', other, adoption.publication_name
      USING HINT = 'If the previous connector relayed it, adopt it before a connector reads the slot again.';
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_report_adoption(outbox_adoptions) IS 'Private: part of outbox_adopt.';

-- Adds the backlog of a table that outbox_adopt is adopting to outbox_adoption_queue, and returns the number of events.
-- outbox_adopt later moves the queued events to the outbox. The program that published the table before the adoption is
-- called the previous relay. The backlog consists of the events that the previous relay has not published.
-- outbox_adoption_step calls this function, and outbox_try_adoption calls it for a rehearsal that is rolled back.
--
-- 1. The function queues the rows in outbox_adoption_held, which the trigger of an earlier adoption could not forward.
-- 2. It queues the unpublished events from the table itself, or from the previous relay's slot.
-- 3. If the events come from a slot, it also lets the outbox take that slot over (see outbox_take_slot below).
CREATE FUNCTION outbox_queue_backlog(adoption outbox_adoptions) RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  queued bigint := outbox_home.outbox_queue_held(adoption);
BEGIN
  queued := queued + outbox_home.outbox_queue_rows(
    adoption, outbox_home.outbox_template_backlog(adoption),
    CASE adoption.backlog WHEN 'slot' THEN 'Let the previous connector deliver that event, then stop it again.'
                          ELSE 'Correct the row or the mapping, or mark the row as published.' END);
  IF adoption.backlog = 'slot' THEN
    PERFORM outbox_home.outbox_take_slot(adoption);
  END IF;
  RETURN queued;
END
$function$;

COMMENT ON FUNCTION outbox_queue_backlog(outbox_adoptions) IS 'Private: part of outbox_adopt.';

-- Returns the SQL text with which outbox_queue_backlog selects the unpublished events in their order. The text is the part
-- of a query after FROM, and gives each row the alias "new". It reads either the previous relay's slot or the adopted
-- table. When it reads the table, it leaves out the rows whose events are already in outbox_adoption_queue.
CREATE FUNCTION outbox_template_backlog(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE adoption.backlog
    WHEN 'slot' THEN format(
      '%s(%L::text, %L::text, NULL::pg_lsn, current_user, %L::oid[]) WITH ORDINALITY AS change, LATERAL (SELECT %s) AS new
       WHERE change.table_oid IS NOT NULL ORDER BY change.ordinality',
      $name$outbox_home.outbox_read_slot$name$, adoption.slot_name, adoption.publication_name,
      outbox_home.outbox_adoption_tables(adoption.source_table),
      (SELECT string_agg(format('(change.column_texts ->> %1$L)::%2$s AS %1$I', attname, format_type(atttypid, atttypmod)), ', ')
       FROM pg_attribute WHERE attrelid = adoption.source_table AND attnum > 0 AND NOT attisdropped))
    ELSE format(
      '(SELECT * FROM %s AS new WHERE %s AND NOT EXISTS (
          SELECT FROM %s AS queued WHERE queued.adoption_id = %L
            AND coalesce(queued.headers ->> ''__outbox.id'', queued.event_id::text) = new.%I::text)
        ORDER BY %s) AS new',
      adoption.source_table, outbox_home.outbox_template_unsent(adoption),
      $name$outbox_home.outbox_adoption_queue$name$, adoption.id, adoption.columns ->> 'id',
      outbox_home.outbox_template_backlog_order(adoption)) END
$function$;

COMMENT ON FUNCTION outbox_template_backlog(outbox_adoptions) IS 'Private: part of outbox_adopt.';

-- Makes the outbox use the previous relay's slot and publication, and adds the outbox and outbox_heartbeat to that
-- publication. The function does nothing if the outbox is sharded, or has a relay or a slot of its own.
--
-- The caller, outbox_queue_backlog, has just decoded the whole slot to read the unpublished events. That proves that the
-- slot can be read with this publication, and outbox_prove_slot records the proof.
CREATE FUNCTION outbox_take_slot(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(adoption.outbox_table);
  published regclass;
  added regclass[];
BEGIN
  IF entry.shards > 1 OR entry.relay IN ('polling', 'switching') OR entry.slot_name <> adoption.slot_name AND (
    entry.relay = 'cdc' OR EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = entry.slot_name AND database = current_database()))
  THEN
    RETURN;
  END IF;
  FOREACH published IN ARRAY ARRAY[adoption.outbox_table, $name$outbox_home.outbox_heartbeat$name$::regclass] LOOP
    IF NOT outbox_home.outbox_is_published(published, adoption.publication_name) THEN
      EXECUTE format('ALTER PUBLICATION %I ADD TABLE %s', adoption.publication_name, published);
      added := added || published;
    END IF;
  END LOOP;
  PERFORM outbox_home.outbox_await_writers(added);
  PERFORM outbox_home.outbox_create(nspname::text, relname::text, adoption.slot_name, adoption.publication_name, 1)
  FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = adoption.outbox_table;
  UPDATE outbox_home.outbox_registry SET adopted_publication = adoption.publication_name WHERE outbox_table = adoption.outbox_table;
  -- The whole slot has just been decoded.
  PERFORM outbox_home.outbox_prove_slot(adoption.slot_name, adoption.publication_name, true);
END
$function$;

COMMENT ON FUNCTION outbox_take_slot(outbox_adoptions) IS 'Private: part of outbox_adopt.';

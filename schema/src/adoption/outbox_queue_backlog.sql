-- Queues the backlog of a table that outbox_adopt is adopting, and returns the number of queued events. Before the
-- adoption, another program published the table's rows. That program is called the previous relay, and the "backlog"
-- consists of the events that it has not published. The queue is the table outbox_adoption_queue, from which outbox_adopt
-- later moves the events to the outbox.
--
-- 1. The function queues the rows in outbox_adoption_held. These are rows of the adopted table that the trigger of an
--    earlier adoption could not forward to the outbox.
-- 2. It queues the unpublished events, which it reads either from the adopted table or from the previous relay's slot.
-- 3. If the events come from a slot, it also makes the outbox use that slot (see outbox_take_slot below).
--
-- outbox_adoption_step calls this function. outbox_try_adoption also calls it, in a trial run that is rolled back.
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
-- publication. The function does nothing if the outbox is sharded, is read by a polling relay, or already uses another
-- slot.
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
  PERFORM outbox_home.outbox_use_slots(adoption.outbox_table);
END
$function$;

COMMENT ON FUNCTION outbox_take_slot(outbox_adoptions) IS 'Private: part of outbox_adopt.';

-- Converts existing rows of an adopted table (see outbox_adopt) to events, and adds the events to outbox_adoption_queue.
-- Returns the number of rows that it has read. outbox_queue_backlog, outbox_queue_held and outbox_try_adoption call it.
--
-- outbox_adoption_queue holds the table's events until outbox_adopt moves them to the outbox, sorted by queue_order. While
-- outbox_adopt runs, the trigger on the adopted table adds the events of new inserts to the same queue. The existing rows
-- have to be sent before those new events, so this function gives its events a negative queue_order. An event that is
-- already in the queue is not queued a second time.
--
-- - "source" is the part of a query after FROM. It selects the rows in the order in which they are to be sent, and gives
--   them the alias "new".
-- - "hint" is advice for the operator. If a row cannot be converted to a valid event, for example because its payload is
--   not JSON, the function refuses the adoption with an error that has this hint.
-- - "is_update" is an SQL condition. It is true for a row that stems from an UPDATE of the adopted table instead of an
--   INSERT. The event of such a row gets a new UUID as its ID, instead of one that is based on the row's ID.
CREATE FUNCTION outbox_queue_rows(adoption outbox_adoptions, source text, hint text, is_update text DEFAULT 'false') RETURNS bigint
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
DECLARE
  last CONSTANT bigint := (
    SELECT coalesce(max(queue_order), -4611686018427387904) FROM outbox_home.outbox_adoption_queue WHERE adoption_id = adoption.id AND queue_order < 0);
  queued bigint := 0;
  event record;
  source_id text;
  rule text;
  field text;
BEGIN
  FOR event IN EXECUTE format('SELECT %s FROM %s', outbox_home.outbox_template_mapping(adoption, is_update), source) LOOP
    source_id := event.source_id;
    INSERT INTO outbox_home.outbox_adoption_queue (adoption_id, queue_order, event_id, aggregate_type, aggregate_id, event_type, payload, headers)
    VALUES (adoption.id, last + queued + 1, event.id, event.aggregate_type, event.aggregate_id, event.event_type, event.payload::jsonb,
            outbox_home.outbox_merge_headers(event.stored_headers, event.added_headers))
    ON CONFLICT (adoption_id, event_id) DO NOTHING;
    queued := queued + 1;
  END LOOP;
  RETURN queued;
EXCEPTION WHEN data_exception OR not_null_violation OR check_violation THEN
  IF queued = 0 AND source_id IS NULL AND SQLSTATE LIKE '22%' THEN
    RAISE;
  END IF;
  GET STACKED DIAGNOSTICS rule = CONSTRAINT_NAME, field = COLUMN_NAME;
  PERFORM outbox_home.outbox_refuse_adoption(adoption.source_table, format('the row with ID %L %s', source_id, CASE
    WHEN rule <> '' THEN 'violates the rule ' || rule || ' (docs/reference/record-format.md#limits)'
    WHEN field <> '' THEN 'has no ' || field ELSE 'has a payload or headers that are not valid JSON' END), hint);
END
$function$;

COMMENT ON FUNCTION outbox_queue_rows(outbox_adoptions, text, text, text) IS
  'Private: queues the events of existing rows, ahead of those that the trigger queues.';

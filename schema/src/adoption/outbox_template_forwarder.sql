-- Returns the body of the trigger function that forwards the rows of an adopted table (see outbox_adopt) to the outbox.
-- outbox_save_adoption creates the function from this text.
--
-- Terms in this file:
-- - The "previous relay" is the program that published the table before the adoption.
-- - A row is "waiting" if the previous relay would send it.
-- - An adoption is "unfinished" until outbox_adopt has moved the events of the table's existing rows to the outbox. In the
--   meantime, events are collected in the table outbox_adoption_queue.
-- - An adoption can record in two ways that it has forwarded a row. It "marks" the row by setting the column in which the
--   adopted table records that a row is published. Or it "lists" the row by adding the row's ID to outbox_adoption_rows.
-- - The "mapping" assigns the table's columns to the fields of an event.
-- - send_updates is the argument of outbox_adopt that decides whether updates of rows are sent as events. It is NULL if the
--   user has not decided.
-- - The table outbox_adoption_held keeps the rows that cannot be sent until the user calls outbox_adopt again, either with
--   a corrected mapping or with a value for send_updates.
--
-- The generated function takes these steps:
-- 1. It skips a row that a logical replication subscription applies, because the publishing database has already forwarded
--    that row.
-- 2. When it runs as a BEFORE trigger, it only marks the new row. Marking fails if the column for the mark has changed, for
--    example by being renamed. The function ignores that error, so that the insert succeeds. The remaining steps run in the
--    AFTER trigger.
-- 3. It converts the new and the old row to events. The block that does this catches errors, and is therefore a
--    subtransaction. However, it uses up no subtransaction ID, because it writes nothing.
-- 4. If the conversion fails, the cause may be an outdated query plan. A database session keeps the plans from its first
--    call of the function, and these plans fail after ALTER COLUMN TYPE. The function therefore tries again with EXECUTE,
--    which makes a new plan. If the second attempt fails too, the function sends nothing. It stores the row in
--    outbox_adoption_held if the row was inserted, or if the row was updated and send_updates is true.
-- 5. For an update or a delete, it describes the old row in the array "earlier", so that step 6 can compare the new row
--    with the old one. The elements are the row's ID, its event as one string, whether it was waiting, and whether it was
--    listed. An update that moves a row to another partition fires the trigger twice, first for DELETE and then for INSERT.
--    The first call passes the array to the second in a transaction-local setting, so that the second call can treat the
--    insert as an update.
-- 6. It decides whether to send the row, by the rules below. If send_updates is NULL, an update that changes the row's
--    event but is not sent can be stored in outbox_adoption_held.
-- 7. It writes the event to the outbox. While the adoption is unfinished, it writes the event to outbox_adoption_queue
--    instead, and neither marks nor lists the row. outbox_adopt marks or lists the row later, when it moves the event from
--    the queue to the outbox.
--
-- An inserted row is sent, unless the user has given a condition for waiting rows (adoption.waiting) and the row does not
-- meet it. An updated row is sent only in these three cases:
-- - send_updates is true, and the row is waiting after the update. The update is sent as a new event.
-- - send_updates is NULL, and an unfinished adoption is about to mark the table's waiting rows. The update changes the
--   event of such a row, and the row is still waiting afterwards. The previous relay would have sent the row with its new
--   values, so the function sends those values as a new event.
-- - The adoption lists the rows that it forwards, and this row has not been sent before. The row was not waiting before the
--   update, but is waiting after it.
--
-- The type of the payload column may be changed to bytea after the function has been generated. The conversion in step 3
-- would not notice that change, because every type can be cast to text. For a payload column that is not binary, the
-- generated select list therefore has an extra expression, which divides by zero once the column's type is bytea. The
-- conversion then fails, and step 4 applies.
CREATE FUNCTION outbox_template_forwarder(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format($body$
#variable_conflict use_column
DECLARE
  adoption_key CONSTANT uuid := %1$L;
  is_listing CONSTANT boolean := %2$L;
  is_partitioned CONSTANT boolean := %3$L;
  sends_updates CONSTANT boolean := %4$L;
  is_marking_backlog CONSTANT boolean := %13$L;
  is_version boolean := false;
  event record;
  old_event record;
  earlier text[]; -- of an updated or moved row: ID, event, whether it was waiting, and whether it was listed
BEGIN
  -- A subscription applies rows that its publisher has forwarded.
  IF current_setting('session_replication_role') = 'replica' THEN
    IF EXISTS (SELECT FROM pg_stat_subscription WHERE pid = pg_backend_pid()) THEN
      RETURN NEW;
    END IF;
  END IF;
  IF TG_WHEN = 'BEFORE' THEN
    BEGIN
      %5$s
    EXCEPTION WHEN OTHERS THEN -- the column has changed
      NULL;
    END;
    RETURN NEW;
  END IF;

  -- This block writes nothing, so it uses no subtransaction ID.
  BEGIN
    IF TG_OP <> 'DELETE' THEN
      SELECT %6$s INTO event FROM (SELECT %7$s) AS new;
    END IF;
    IF TG_OP <> 'INSERT' THEN
      SELECT %6$s INTO old_event FROM (SELECT %8$s) AS new;
    END IF;
  EXCEPTION WHEN OTHERS THEN
    -- A session keeps the column types of its first call. After ALTER COLUMN TYPE, only a new plan works.
    BEGIN
      EXECUTE %9$L INTO event USING coalesce(NEW, OLD);
      EXECUTE %9$L INTO old_event USING coalesce(OLD, NEW);
    EXCEPTION WHEN OTHERS THEN
      IF TG_OP = 'INSERT' OR TG_OP = 'UPDATE' AND sends_updates THEN
        INSERT INTO outbox_home.outbox_adoption_held (adoption_id, is_update, source_row) VALUES (adoption_key, TG_OP = 'UPDATE', row_to_json(NEW));
      END IF;
      RETURN NULL;
    END;
  END;

  IF TG_OP <> 'INSERT' THEN
    earlier := ARRAY[old_event.source_id, concat_ws(' ', old_event.aggregate_type, old_event.aggregate_id, old_event.event_type, old_event.payload),
                     old_event.is_waiting::text];
    IF TG_OP = 'DELETE' THEN
      IF is_listing THEN
        DELETE FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption_key AND source_id = old_event.source_id
        RETURNING earlier || (fingerprint IS NOT NULL)::text INTO earlier;
        earlier := coalesce(earlier, ARRAY[old_event.source_id, NULL, old_event.is_waiting::text]);
      END IF;
      -- An update that moves a row to another partition fires DELETE and then INSERT.
      IF is_partitioned THEN
        PERFORM set_config(%10$L, earlier::text, true);
      END IF;
      RETURN NULL;
    END IF;
  ELSIF is_partitioned AND current_setting(%10$L, true) <> '' THEN
    earlier := current_setting(%10$L);
    PERFORM set_config(%10$L, '', true);
    IF earlier[1] <> event.source_id THEN
      earlier := NULL;
    ELSIF earlier[4] = 'true' THEN
      INSERT INTO outbox_home.outbox_adoption_rows VALUES (adoption_key, event.source_id, event.fingerprint) ON CONFLICT DO NOTHING;
    END IF;
  END IF;

  IF earlier IS NULL THEN
    IF %11$L::boolean AND NOT event.is_waiting THEN
      INSERT INTO outbox_home.outbox_adoption_rows VALUES (adoption_key, event.source_id, NULL)
      ON CONFLICT (adoption_id, source_id) DO UPDATE SET fingerprint = NULL, listed_at = excluded.listed_at;
      RETURN NULL;
    END IF;
  ELSIF sends_updates AND event.is_waiting THEN
    is_version := true;
  -- The row is about to be marked, and the previous relay would have sent it as it is now.
  ELSIF sends_updates IS NULL AND is_marking_backlog AND event.is_waiting AND earlier[3] = 'true' AND event.payload IS NOT NULL
        AND earlier[2] <> concat_ws(' ', event.aggregate_type, event.aggregate_id, event.event_type, event.payload) THEN
    is_version := true;
  ELSE
    IF is_listing THEN
      UPDATE outbox_home.outbox_adoption_rows SET fingerprint = event.fingerprint
      WHERE adoption_id = adoption_key AND source_id = event.source_id AND fingerprint <> event.fingerprint;
    END IF;
    -- An update sends a row only if the row starts to wait and has not been sent.
    IF NOT (is_listing AND event.is_waiting AND earlier[3] = 'false') OR EXISTS (
      SELECT FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption_key AND source_id = event.source_id AND fingerprint IS NOT NULL)
    THEN
      IF sends_updates IS NULL AND (event.is_waiting OR NOT is_listing) AND event.payload IS NOT NULL
         AND earlier[2] <> concat_ws(' ', event.aggregate_type, event.aggregate_id, event.event_type, event.payload) THEN
        INSERT INTO outbox_home.outbox_adoption_held (adoption_id, is_update, source_row) VALUES (adoption_key, true, row_to_json(NEW));
      END IF;
      RETURN NULL;
    END IF;
  END IF;

  IF is_version THEN
    event.id := outbox_home.outbox_uuidv7();
    event.added_headers := event.added_headers || jsonb_build_object('__outbox.id', event.source_id);
  END IF;
  %12$s
  RETURN NULL;
END
$body$,
    adoption.id, adoption.tracking = 'list', (SELECT relkind = 'p' FROM pg_class WHERE oid = adoption.source_table), adoption.send_updates,
    -- Until the adoption has finished, a row is marked or listed when its event leaves the queue.
    CASE WHEN adoption.tracking = 'marker' AND adoption.state = 'done' THEN 'NEW.' || (outbox_home.outbox_template_marker(adoption)).mark ELSE 'NULL' END || ';',
    fields,
    (SELECT string_agg(format('NEW.%I', name), ', ') FROM unnest(outbox_home.outbox_adoption_columns(adoption)) AS name),
    (SELECT string_agg(format('OLD.%I', name), ', ') FROM unnest(outbox_home.outbox_adoption_columns(adoption)) AS name),
    format('SELECT %s FROM (SELECT ($1).*) AS new', fields),
    'outbox.deleted_' || left(adoption.id::text, 8), adoption.waiting IS NOT NULL,
    CASE adoption.state WHEN 'done' THEN format($sql$IF is_listing THEN
    INSERT INTO outbox_home.outbox_adoption_rows VALUES (adoption_key, event.source_id, event.fingerprint)
    ON CONFLICT (adoption_id, source_id) DO UPDATE SET fingerprint = excluded.fingerprint, listed_at = excluded.listed_at;
  END IF;
  PERFORM %s(ARRAY[event.id], ARRAY[event.aggregate_type], ARRAY[event.aggregate_id], ARRAY[event.event_type], ARRAY[event.payload],
    ARRAY[outbox_home.outbox_merge_headers(event.stored_headers, event.added_headers)::text]);$sql$,
      outbox_home.outbox_function_name(adoption.outbox_table, '_write'::text))
    ELSE $sql$INSERT INTO outbox_home.outbox_adoption_queue (adoption_id, event_id, aggregate_type, aggregate_id, event_type, payload, headers)
  VALUES (adoption_key, event.id, event.aggregate_type, event.aggregate_id, event.event_type, event.payload::jsonb,
          outbox_home.outbox_merge_headers(event.stored_headers, event.added_headers))
  ON CONFLICT (adoption_id, event_id) DO NOTHING;$sql$ END,
    adoption.tracking = 'marker' AND adoption.backlog = 'table' AND adoption.state <> 'done')
  FROM (SELECT format('%s, %s AS is_waiting, %s AS fingerprint%s', outbox_home.outbox_template_mapping(adoption), outbox_home.outbox_template_waiting(adoption),
    CASE adoption.tracking WHEN 'list' THEN outbox_home.outbox_template_fingerprint(adoption) ELSE 'NULL::bigint[]' END,
    -- Every type has a text form, so a payload that has become binary needs this to fail.
    CASE WHEN outbox_home.outbox_column_type(adoption.source_table, adoption.columns ->> 'payload') <> 'bytea'::regtype
         THEN format(', 1 / (pg_typeof(new.%I) <> ''bytea''::regtype)::integer', adoption.columns ->> 'payload') END)) AS selected (fields)
$function$;

COMMENT ON FUNCTION outbox_template_forwarder(outbox_adoptions) IS
  'Private: the body of the trigger function of an adoption.';

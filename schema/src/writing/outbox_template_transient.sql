-- Returns the statements that write transient events, whose rows the CDC relay deletes once Kafka has acknowledged them.
-- outbox_generate_writers calls this function, and "parts" has the values for the {{placeholders}}. A partitioned outbox
-- needs the statements only for a remaining <table>_emit.
--
-- A transient event may reuse the ID of an earlier event, whose row may or may not be gone. A write must not depend on how
-- far the relay has got. If the ID is taken, the row therefore gets a new ID, and two headers keep the event's own.
--
-- Under READ COMMITTED, ON CONFLICT finds a taken ID without a subtransaction. At the other isolation levels, ON CONFLICT
-- would fail if the other row is newer than the snapshot, so the statements catch the unique violation instead.
--
-- The array form has to keep the order of its events, so it stops at the first taken ID and writes the rest one by one.
-- ON CONFLICT alone would go on with the next event. The statement therefore counts its inserted rows in a setting, and
-- takes an event only if all earlier ones were inserted. A trigger that writes events counts in a setting of its own.
--
-- That counting makes each event about a third more expensive, so a call with eight or more events catches the unique
-- violation under READ COMMITTED too. Only 16 calls of a transaction do so, because a transaction with more than 64
-- subtransactions slows other sessions down.
CREATE FUNCTION outbox_template_transient(outbox regclass, parts jsonb) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill(CASE WHEN (parts -> 'is_row_form')::boolean THEN $template$
  IF current_setting('transaction_isolation') = 'read committed' THEN
    {{insert}} VALUES ($6, $1, $2, $3, $4, $5, {{transient}}) {{unless_taken}};
    IF FOUND THEN
      RETURN id;
    END IF;
  ELSE
    BEGIN
      {{insert}} VALUES ($6, $1, $2, $3, $4, $5, {{transient}});
      IF FOUND THEN
        RETURN id;
      END IF;
    EXCEPTION WHEN unique_violation THEN
      NULL;
    END;
  END IF;
  -- The ID is taken, so the row gets another one.
  {{insert}} VALUES (
    {{new_id}}, $1, $2, $3, $4, jsonb_build_object('__outbox.id', $6, '__outbox.eventId', $6) || $5, {{transient}});
  -- A trigger or a rule can skip a row.
  IF NOT FOUND THEN
    {{refuse_trigger}}, 1::bigint, 0::bigint);
  END IF;
  RETURN id;$template$ ELSE $template$
  <<outbox_batch>>
  DECLARE
    counter CONSTANT text := 'outbox.written_' || pg_trigger_depth()::text;
    written bigint := 0;
    is_counted boolean := current_setting('transaction_isolation') = 'read committed';
    event record;
  BEGIN
    IF is_counted AND cardinality(ids) >= 8 THEN
      is_counted := 16 < set_config(
        'outbox.large_calls', (coalesce(nullif(current_setting('outbox.large_calls', true), ''), '0')::integer + 1)::text, true)::integer;
    END IF;
    IF is_counted THEN
      written := set_config(counter, '0', true)::bigint;
      WITH inserted AS (
        {{insert}} SELECT {{columns}}, {{transient}} FROM ({{events}}) AS listed
        WHERE listed.number = current_setting(counter)::integer + 1
        {{unless_taken}}
        RETURNING set_config(outbox_batch.counter, (current_setting(outbox_batch.counter)::integer + 1)::text, true))
      SELECT count(*) INTO written FROM inserted;
    ELSE
      BEGIN
        {{insert}} SELECT {{columns}}, {{transient}} FROM ({{events}}) AS listed;
        GET DIAGNOSTICS written = ROW_COUNT;
        IF written <> cardinality(ids) THEN
          RAISE unique_violation; -- A trigger has skipped a row, perhaps because its ID is taken.
        END IF;
      EXCEPTION WHEN unique_violation THEN
        written := 0;
      END;
    END IF;
    -- The row form handles a taken ID, and reports a row that a trigger skips.
    IF written < cardinality(ids) THEN
      FOR event IN SELECT * FROM ({{events}}) AS listed WHERE listed.number > written LOOP
        PERFORM {{row_form}}(event.aggregate_type, event.aggregate_id, event.event_type, event.payload, event.headers, event.id);
      END LOOP;
    END IF;
    RETURN ids;
  END;$template$ END::text,
    parts || jsonb_build_object(
      'insert', format('INSERT INTO %s AS outbox (%s, transient)', outbox, parts ->> 'columns'),
      'transient', CASE relkind WHEN 'p' THEN 'NULL::boolean' ELSE 'true' END,
      -- The owner can have changed the primary key, and a partitioned table need not have one.
      'unless_taken', coalesce((
        SELECT format('ON CONFLICT (%s) DO NOTHING', string_agg(quote_ident(attname), ', ' ORDER BY attnum))
        FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey[0:indnkeyatts - 1])
        WHERE indrelid = outbox AND indisunique AND indimmediate AND indisvalid AND indpred IS NULL AND indexprs IS NULL
        GROUP BY indexrelid, indisprimary HAVING bool_or(attname = 'id') ORDER BY indisprimary DESC, indexrelid LIMIT 1), ''),
      'row_form', format('%s.%I', relnamespace::regnamespace, relname || CASE relkind WHEN 'p' THEN '_emit' ELSE '_write' END)))
  FROM pg_class WHERE oid = outbox
$function$;

COMMENT ON FUNCTION outbox_template_transient(regclass, jsonb) IS 'Private: part of outbox_regenerate.';

-- Returns the statements that write transient events, whose rows the CDC relay deletes once Kafka has acknowledged them.
-- outbox_generate_writers calls this function, and "parts" has the values for the {{placeholders}}.
--
-- A transient event may reuse the ID of an earlier event, whose row may or may not be gone. A write must not depend on how
-- far the relay has got. If the ID is taken, the row therefore gets a new ID, and two headers keep the event's own.
--
-- Under READ COMMITTED, ON CONFLICT finds a taken ID without a subtransaction. At the other isolation levels, ON CONFLICT
-- would fail if the other row is newer than the snapshot, so the statements catch the unique violation instead.
--
-- If the array form finds a taken or repeated ID, it writes its events one by one, which keeps their order.
CREATE FUNCTION outbox_template_transient(outbox regclass, parts jsonb) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill(CASE WHEN (parts -> 'is_row_form')::boolean THEN $template$
  IF current_setting('transaction_isolation') = 'read committed' THEN
    {{insert}} VALUES ($6, $1, $2, $3, $4, $5, {{transient}}) ON CONFLICT ({{key}}) DO NOTHING;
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
  DECLARE
    written uuid[] := '{}';
    event record;
  BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
      BEGIN
        WITH inserted AS (
          {{insert}} SELECT listed.*, {{transient}} FROM ({{events}}) AS listed
          RETURNING outbox.id)
        SELECT coalesce(array_agg(inserted.id), '{}') INTO written FROM inserted;
      EXCEPTION WHEN unique_violation THEN
        NULL;
      END;
    ELSIF cardinality(ids) = (SELECT count(DISTINCT given) FROM unnest($1) AS given)
          AND NOT EXISTS (SELECT FROM {{table}} AS outbox WHERE outbox.id = ANY ($1)) THEN
      -- An open transaction can still have taken an ID.
      WITH inserted AS (
        {{insert}} SELECT listed.*, {{transient}} FROM ({{events}}) AS listed
        ON CONFLICT ({{key}}) DO NOTHING RETURNING outbox.id)
      SELECT coalesce(array_agg(inserted.id), '{}') INTO written FROM inserted;
    END IF;
    -- The row form handles a taken ID, and reports a row that a trigger skips.
    IF cardinality(written) <> cardinality(ids) THEN
      FOR event IN SELECT * FROM ({{events}}) AS listed WHERE listed.id <> ALL (written) LOOP
        PERFORM {{row_form}}(event.aggregate_type, event.aggregate_id, event.event_type, event.payload, event.headers, event.id);
      END LOOP;
    END IF;
    RETURN ids;
  END;$template$ END::text,
    parts || jsonb_build_object(
      'insert', format('INSERT INTO %s AS outbox (%s, transient)', outbox, parts ->> 'columns'),
      'transient', CASE relkind WHEN 'p' THEN 'NULL::boolean' ELSE 'true' END,
      'key', CASE relkind WHEN 'p' THEN 'id, created_at' ELSE 'id' END,
      'row_form', format('%s.%I', relnamespace::regnamespace, relname || CASE relkind WHEN 'p' THEN '_emit' ELSE '_write' END)))
  FROM pg_class WHERE oid = outbox
$function$;

COMMENT ON FUNCTION outbox_template_transient(regclass, jsonb) IS 'Private: part of outbox_regenerate.';

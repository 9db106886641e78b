-- TRANSIENT: inserts and deletes in one call. The relay reads the insert from the WAL, so the table
-- stays empty.
--
-- SERIALIZABLE: deleting by id makes concurrent writers fail, by an index page or, on an empty table,
-- by a lock on the whole table. Deleting by ctid touches own rows only; sequential scans are off
-- (outbox_create says so) because the planner prefers one on an empty table. See
-- docs/development/rationale.md#why-a-function-and-not-two-statements-from-the-client.
CREATE FUNCTION outbox_template_write(outbox regclass, events text, refuse_trigger regproc) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format($template$
  DECLARE
    inserted_rows tid[];
    deleted bigint;
  BEGIN
    -- A DELETE of its own each time: inside the first statement the rows would not be visible.
    %4$sIF current_setting('transaction_isolation') <> 'serializable' THEN
      INSERT INTO %1$s AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
      SELECT event.*, now()
      FROM (%2$s) AS event;

      -- The way through the index makes PostgreSQL throw out what has been deleted in the page before it
      -- is full: the next insert goes to the same page, not to a new one.
      DELETE FROM %1$s AS outbox WHERE outbox.id = ANY (ids);
    ELSE
      WITH inserted AS (
        INSERT INTO %1$s AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (%2$s) AS event
        RETURNING outbox.ctid AS row)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      DELETE FROM %1$s AS outbox WHERE outbox.ctid = ANY (inserted_rows);
    END IF;

    GET DIAGNOSTICS deleted = ROW_COUNT;
    IF deleted <> cardinality(ids) THEN
      %3$s
    END IF;
    RETURN ids;
  END;$template$, outbox, events, outbox_home.outbox_template_refusal(outbox, refuse_trigger, 'deleted'::text), (
    SELECT format($template$IF current_setting(%4$L, true) = 'true' THEN
      WITH inserted AS (
        INSERT INTO %1$s AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)
        SELECT event.*, now()
        FROM (%2$s) AS event
        RETURNING outbox.ctid AS row, outbox.id, outbox.aggregate_id, to_json(outbox.*) AS event),
      stored AS (
        %3$s)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      DELETE FROM %1$s AS outbox WHERE outbox.ctid = ANY (inserted_rows);
    ELS$template$, outbox, events, outbox_home.outbox_template_copy(outbox, 'inserted'::text), setting)
    FROM outbox_home.outbox_template_copy_setting(outbox) AS setting WHERE setting IS NOT NULL))
$function$;

COMMENT ON FUNCTION outbox_template_write(regclass, text, regproc) IS 'Part of outbox_create.';

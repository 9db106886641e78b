-- Returns the statements of <table>_write for the mode TRANSIENT, which inserts and deletes each row in one call. The relay
-- reads the insert from the WAL, so the table stays empty. outbox_generate_writers calls this function, and "parts" has the
-- values for the {{placeholders}}.
--
-- The statements form one IF with three branches. Each branch inserts the rows and deletes them again:
--
-- 1. The first branch (with_copies) also stores a safety copy of each event, from which the event can be restored if the
--    slot is lost. Before these statements, the write function checks the slots and decides whether copies are needed. It
--    stores that decision in the PostgreSQL setting that copy_setting names, and the branch runs if that setting is true.
-- 2. The second branch runs under SERIALIZABLE, and deletes the rows by ctid. Deleting by ID would take a predicate lock on
--    a page of the primary key's index, which makes concurrent writers fail with serialization errors.
-- 3. The third branch runs at the other isolation levels, and deletes the rows by ID. A delete through the index lets
--    PostgreSQL prune the dead rows from the table's page, so that the next insert can reuse the space.
--
-- The first branch is omitted if the outbox never stores copies, so the text of the second branch begins with IF. When the
-- first branch is present, its text ends in the letters ELS, which join that IF to form ELSIF.
--
-- A user's trigger or rule on the table can skip or change a row. After the IF, the statements therefore check that one row
-- was deleted for each event, and fail otherwise.
--
-- The "row form" is the overload of the write function for a single event. Its first branch is written differently:
--
-- - It uses three plain statements, because they cost less than one WITH query.
-- - Its variables are qualified with the block's label, "inserted", so that they cannot be confused with columns that a
--   user has added to the table.
-- - It reads the LSN for the safety copy in the RETURNING clause of the INSERT, before any AFTER trigger on the table runs.
--   This matters because copies are restored in the order of their LSNs. Suppose that the insert of event A fires a trigger
--   that writes event B. If A's LSN were read after the trigger, it could be higher than B's, and B would be restored
--   before A.
--
-- The generated write function turns sequential scans off, because the planner would otherwise choose a sequential scan to
-- delete from a table that it considers empty. See
-- docs/development/rationale.md#why-a-function-and-not-two-statements-from-the-client.
CREATE FUNCTION outbox_template_transient(outbox regclass, parts jsonb) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  copy_setting CONSTANT text := outbox_home.outbox_template_copy_setting(outbox);
  with_copies text := '';
BEGIN
  parts := parts || jsonb_build_object(
    'insert', outbox_home.outbox_fill($template$INSERT INTO {{table}} AS outbox ({{columns}}, published_at)
        SELECT event.*, now()
        FROM ({{events}}) AS event$template$::text, parts),
    'delete_inserted', outbox_home.outbox_fill('DELETE FROM {{table}} AS outbox WHERE outbox.ctid = {{inserted_rows}}'::text, parts));

  IF copy_setting IS NOT NULL AND (parts -> 'is_row_form')::boolean THEN
    -- For one row, three plain statements cost less than a WITH query. The block's label keeps the variables apart from
    -- columns that a user has added.
    with_copies := outbox_home.outbox_fill($template$IF current_setting({{copy_setting}}, true) = 'true' THEN <<inserted>> DECLARE
      place tid;
      id uuid;
      aggregate_id text;
      event json;
      lsn pg_lsn;
    BEGIN
      -- The copy's LSN is read before an AFTER trigger can write a later event, because recovery orders by it.
      INSERT INTO {{table}} AS outbox ({{columns}}, published_at) VALUES ($6, $1, $2, $3, $4, $5, now())
      RETURNING outbox.ctid, outbox.id, outbox.aggregate_id, to_json(outbox.*), pg_current_wal_insert_lsn()
      INTO inserted.place, inserted.id, inserted.aggregate_id, inserted.event, inserted.lsn;

      -- A safety copy keeps the event in case the slot is lost.
      IF FOUND THEN
        {{copy}};
      END IF;

      IF current_setting('transaction_isolation') = 'serializable' THEN
        DELETE FROM {{table}} AS outbox WHERE outbox.ctid = inserted.place;
      ELSE
        DELETE FROM {{table}} AS outbox WHERE outbox.id = inserted.id;
      END IF;
    END;
    ELS$template$::text,
      parts || jsonb_build_object(
        'copy_setting', quote_literal(copy_setting),
        'copy', outbox_home.outbox_template_copy_at(
          outbox, '(SELECT inserted.id, inserted.aggregate_id, inserted.event)'::text, 'inserted.lsn'::text)));
  ELSIF copy_setting IS NOT NULL THEN
    with_copies := outbox_home.outbox_fill($template$IF current_setting({{copy_setting}}, true) = 'true' THEN
      -- A safety copy keeps the event in case the slot is lost.
      WITH inserted AS (
        {{insert}}
        RETURNING outbox.ctid AS row, outbox.id, outbox.aggregate_id, to_json(outbox.*) AS event),
      stored AS (
        {{copy}})
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      {{delete_inserted}};
    ELS$template$::text,
      parts || jsonb_build_object(
        'copy_setting', quote_literal(copy_setting), 'copy', outbox_home.outbox_template_copy(outbox, 'inserted'::text)));
  END IF;

  RETURN outbox_home.outbox_fill($template$
  -- The relay reads the insert from the WAL, so the row is deleted at once.
  DECLARE
    inserted_rows tid[];
    deleted bigint;
  BEGIN
    {{with_copies}}IF current_setting('transaction_isolation') = 'serializable' THEN
      -- Deleting by ID would lock an index page, which makes concurrent writers fail.
      WITH inserted AS (
        {{insert}}
        RETURNING outbox.ctid AS row)
      SELECT array_agg(inserted.row) INTO inserted_rows FROM inserted;

      {{delete_inserted}};
    ELSE
      {{insert}};

      -- A delete through the index lets PostgreSQL prune the page, so that the next insert can reuse it.
      DELETE FROM {{table}} AS outbox WHERE outbox.id = {{given_ids}};
    END IF;

    -- A trigger or a rule can skip or change a row.
    GET DIAGNOSTICS deleted = ROW_COUNT;
    {{require_deleted}}
    RETURN {{id_result}};
  END;$template$::text, parts || jsonb_build_object('with_copies', with_copies));
END
$function$;

COMMENT ON FUNCTION outbox_template_transient(regclass, jsonb) IS 'Private: part of outbox_regenerate.';

-- Run it in one transaction, in the schema of V1. It replaces routines, which does not block writers.

-- scripts/migration writes the lines from here to the next such comment.
DO $schema$
DECLARE
  home CONSTANT text := pg_catalog.quote_ident(pg_catalog.current_schema());
  checks_bodies CONSTANT text := pg_catalog.current_setting('check_function_bodies');
BEGIN
IF home IS NULL THEN
  RAISE invalid_schema_name USING MESSAGE = 'The search_path has no schema that this role can use.',
    HINT = 'Create the schema first, or correct search_path.';
END IF;
SET LOCAL check_function_bodies = off;

EXECUTE pg_catalog.replace($source$
DO $block$
BEGIN
  IF outbox_home.outbox_installed_version() <> 37 THEN
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'This migration needs version 37 of the outbox.',
      HINT = 'SELECT outbox_installed_version() shows the installed one. Apply each later migration once, in order.';
  END IF;
END
$block$;
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the statements that write transient events, whose rows the CDC relay deletes once Kafka has acknowledged them.
-- outbox_generate_writers calls this function, and "parts" has the values for the {{placeholders}}.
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
CREATE OR REPLACE FUNCTION outbox_template_transient(outbox regclass, parts jsonb) RETURNS text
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
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the schema's version, which is the number of its last outbox migration. scripts/migration writes that number into
-- the body. Our tools also read the number from the function's source text in pg_proc, because their role may lack the
-- privilege to call the function. The line with the number, including its comment, must therefore keep its form.
CREATE OR REPLACE FUNCTION outbox_installed_version() RETURNS integer
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT 38 -- of Outbox Connect
$function$;

COMMENT ON FUNCTION outbox_installed_version() IS 'Returns the number of the last outbox migration that this schema has.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
-- Returns the code and the message of the first problem with an outbox, or NULLs if there is none. The view outbox_status
-- shows the result, and the relays log the message. The function checks, in this order:
--
-- 1. The outbox's adopted tables, which are application tables whose new rows a trigger forwards to the outbox.
-- 2. The state in the registry. It is a problem if a switch between relays is unfinished, or if a polled outbox still has
--    a slot.
-- 3. The slot and the publication of each shard. This takes two calls. First, outbox_slot_check returns a problem's code.
--    Then outbox_shard_obstacle checks the slot again, and returns the explanation. Slots are not transactional, so a slot
--    can change between the two calls. If the second call finds no problem, its newer result counts, and the code from the
--    first call is ignored.
-- 4. Whether the CDC relay's publications include the heartbeat table.
-- 5. Whether the CDC relay has been unable to settle a delivered row for more than a minute.
-- 6. Whether rows have waited for ten minutes although no relay has registered.
--
-- A problem of step 3 is reported only if the outbox is in use, which means that it has unpublished rows, has a CDC relay
-- or is listed in a publication. The reason is that the migrations always create the table "outbox", even in a database
-- that uses only other outboxes. Such an unused outbox needs no slot and no publication.
CREATE OR REPLACE FUNCTION outbox_find_problem(outbox regclass, OUT code text, OUT message text)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  entry CONSTANT outbox_home.outbox_registry := outbox_home.outbox_entry(outbox);
  obstacle text;
  is_used boolean;
  unsettled outbox_home.outbox_unsettled;
BEGIN
  SELECT * INTO code, message FROM outbox_home.outbox_adoption_problem(outbox);
  IF code IS NOT NULL THEN
    RETURN;
  ELSIF entry.relay = 'switching' THEN
    code := 'relay_switching';
    message := format('%s is switching between relays. Stop one of them, and end the switch with outbox_set_relay (docs/operations/switching-relays.md).', outbox);
    RETURN;
  ELSIF entry.relay = 'polling' THEN
    SELECT 'polled_with_slot',
           format('%s is polled, but slot "%s" still retains WAL for it. Run outboxctl drop-slot (docs/operations/switching-relays.md).', outbox, slot_name)
    INTO code, message
    FROM outbox_home.outbox_shards AS shard
    WHERE outbox_table = outbox AND outbox_home.outbox_is_published(outbox, publication_name)
      AND EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = shard.slot_name AND s.database = current_database())
    LIMIT 1;
    RETURN;
  END IF;

  SELECT * INTO unsettled FROM outbox_home.outbox_unsettled WHERE outbox_table = outbox ORDER BY position LIMIT 1;
  -- Slots are not transactional, so the two calls can disagree. The second one is the newer.
  SELECT checked, outbox_home.outbox_shard_obstacle(outbox, slot_name, publication_name, row_filter) INTO code, obstacle
  FROM outbox_home.outbox_shards, outbox_home.outbox_slot_check(outbox, slot_name, publication_name, row_filter) AS checked
  WHERE outbox_table = outbox AND checked IS NOT NULL ORDER BY shard LIMIT 1;
  IF obstacle IS NOT NULL THEN
    -- The migrations always create table outbox, also where only other outboxes are used.
    is_used := entry.relay = 'cdc' OR EXISTS (SELECT FROM pg_publication_rel WHERE prrelid = outbox);
    IF NOT is_used THEN
      EXECUTE format('SELECT (SELECT min(position) FROM %s WHERE published_at IS NULL) IS NOT NULL', outbox) INTO is_used;
    END IF;
    IF is_used THEN
      message := format('Events of %s do not arrive through a slot, because %s. They stay in the table, from which a running connector sends them. See docs/operations/slot-recovery.md.', outbox, obstacle);
    END IF;
  ELSIF entry.relay = 'cdc' AND EXISTS (
    SELECT FROM outbox_home.outbox_shards
    WHERE outbox_table = outbox AND NOT outbox_home.outbox_is_published($name$outbox_home.outbox_heartbeat$name$::regclass, publication_name))
  THEN
    code := 'heartbeat_unpublished';
    message := format('The connector of %s cannot use its slot, because its publication lacks outbox_heartbeat. Run admin/2_publication.sql.', outbox);
  ELSIF unsettled.acknowledged_at < now() - interval '1 minute' THEN
    code := 'rows_unsettled';
    message := format(
      'Rows of %s stay pending although Kafka has their events, because %s. The connector does not send them again, and keeps trying to delete or mark them. Check the table''s triggers, rules and locks. Triggers run as the outbox''s owner, without a search path.',
      outbox, unsettled.reason);
  ELSIF entry.relay = 'unknown' AND (outbox_home.outbox_polled_until(outbox)).oldest < now() - interval '10 minutes' THEN
    code := 'relay_unknown';
    message := format(
      'Rows of %s are pending, but no relay has registered. Start OutboxCdcSource. If Debezium''s PostgresConnector reads the slot, it deletes no rows, so replace it with outboxctl install.',
      outbox);
  END IF;
  code := CASE WHEN message IS NOT NULL THEN code END;
END
$function$;

COMMENT ON FUNCTION outbox_find_problem(regclass) IS 'Private: part of outbox_status.';
$source$, 'outbox_home', home);

EXECUTE pg_catalog.replace($source$
DO $block$
BEGIN
  PERFORM outbox_alter_each('outbox_regenerate(regclass)'::pg_catalog.regprocedure);
EXCEPTION WHEN duplicate_function THEN -- a function of the user's has the name of a write function
  RAISE WARNING 'The write functions were not regenerated: %', SQLERRM USING HINT = 'Correct that, then run SELECT outbox_regenerate().';
END
$block$;
$source$, 'outbox_home', home);

PERFORM pg_catalog.set_config('check_function_bodies', checks_bodies, true);
END
$schema$;
-- scripts/migration has written the lines above.

-- The functions call each other with exact types. PostgreSQL prefers an overload that matches more arguments exactly, so
-- a role with CREATE on this schema could have had its own function run with the caller's privileges.
--
-- Writers, relays and tools also work without it. It does not block writers. Run it in one transaction, in the schema of V1.

DO $block$
BEGIN
  EXECUTE pg_catalog.replace($definitions$

CREATE FUNCTION outbox_template_refusal(outbox regclass, refuse_trigger regproc, seen text) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format('PERFORM %s(%L::text, cardinality(ids)::bigint, %s::bigint);', refuse_trigger, outbox, seen)
$function$;
COMMENT ON FUNCTION outbox_template_refusal(regclass, regproc, text) IS 'Private: part of outbox_regenerate.';

CREATE OR REPLACE FUNCTION outbox_template_append(outbox regclass, events text, refuse_trigger regproc) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format($template$
  DECLARE
    positions bigint[];
  BEGIN
    WITH inserted AS (
      INSERT INTO %1$s AS outbox (id, aggregate_type, aggregate_id, event_type, payload, headers)
      %2$s
      RETURNING outbox.position)
    SELECT coalesce(array_agg(inserted.position), '{}') INTO positions FROM inserted;

    IF cardinality(positions) <> cardinality(ids) THEN
      %3$s
    END IF;
    RETURN positions;
  END;$template$, outbox, events, outbox_home.outbox_template_refusal(outbox, refuse_trigger, 'cardinality(positions)'::text))
$function$;

CREATE OR REPLACE FUNCTION outbox_template_write(outbox regclass, events text, refuse_trigger regproc) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT format($template$
  DECLARE
    inserted_rows tid[];
    deleted bigint;
  BEGIN
    -- A DELETE of its own each time: inside the first statement the rows would not be visible.
    IF current_setting('transaction_isolation') <> 'serializable' THEN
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
  END;$template$, outbox, events, outbox_home.outbox_template_refusal(outbox, refuse_trigger, 'deleted'::text))
$function$;

CREATE OR REPLACE FUNCTION outbox_adoption_has_marker(adoption outbox_adoptions) RETURNS boolean
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (
    SELECT FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE attrelid = adoption.source_table AND attname = adoption.columns ->> 'published_at'
      AND CASE outbox_home.outbox_column_type(attrelid::regclass, attname::text)
        WHEN 'bool'::regtype THEN attgenerated <> '' OR pg_get_expr(adbin, 0) IS DISTINCT FROM 'true'
        ELSE NOT attnotnull AND (adbin IS NULL OR attgenerated <> '' OR starts_with(pg_get_expr(adbin, 0), 'NULL')) END)
$function$;

CREATE OR REPLACE FUNCTION outbox_check_adoptions() RETURNS TABLE(source_table regclass, rule text, problem text, hint text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  adoption outbox_home.outbox_adoptions;
  again text;
  reads_rows boolean;
  unsent bigint;
BEGIN
  FOR adoption IN SELECT * FROM outbox_home.outbox_adoptions AS a WHERE (outbox_home.outbox_adoption_fault(a)).code IS NULL ORDER BY source_schema, source_name LOOP
    source_table := adoption.source_table;
    again := format('Run CALL %s(%L)', $name$outbox_home.outbox_adopt$name$, source_table);
    IF NOT EXISTS (SELECT FROM pg_class WHERE oid = source_table) THEN
      RETURN QUERY
      SELECT oid::regclass, 'replaced', 'it has the columns of an adopted table that was dropped, and is not adopted',
             format('Adopt it if services write events to it. Then run SELECT %s(%L).', $name$outbox_home.outbox_end_adoption$name$, source_table)
      FROM pg_class WHERE relkind IN ('r', 'p') AND NOT relispartition AND relname <> ALL (outbox_home.outbox_object_names())
        AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = pg_class.oid) @> outbox_home.outbox_adoption_columns(adoption)
        AND NOT outbox_home.outbox_is_outbox(oid::regclass) AND (outbox_home.outbox_adoption_of(oid::regclass)).id IS NULL;
      CONTINUE;
    END IF;
    reads_rows := has_table_privilege(source_table, 'SELECT') AND NOT row_security_active(source_table)
      AND has_schema_privilege((SELECT relnamespace FROM pg_class WHERE oid = source_table), 'USAGE');
    IF NOT reads_rows THEN
      RETURN QUERY SELECT source_table, 'unchecked', 'this role cannot read all of its rows', 'Connect as a member of its owner.';
      CONTINUE WHEN NOT has_schema_privilege((SELECT relnamespace FROM pg_class WHERE oid = source_table), 'USAGE');
    END IF;
    RETURN QUERY
    SELECT source_table, 'renamed', 'it was renamed, so a replacement would not be noticed', again || '.'
    WHERE outbox_home.outbox_adoption_named(adoption) IS DISTINCT FROM source_table
    UNION ALL
    SELECT source_table, 'old-trigger', 'its trigger misses inserts under session_replication_role = replica, and fails when a mapped column changes', again || '.'
    WHERE adoption.trigger_version = 1
    UNION ALL
    SELECT source_table, 'marker', 'marking a row can fail, because ' || reason, again || ', which stops marking.'
    FROM outbox_home.outbox_marker_obstacle(adoption) AS reason WHERE adoption.tracking = 'marker' AND reason IS NOT NULL;
    IF adoption.tracking = 'marker' AND NOT outbox_home.outbox_adoption_has_marker(adoption) THEN
      adoption.columns := adoption.columns || '{"published_at": null}';
      adoption.tracking := 'none';
    END IF;
    RETURN QUERY
    SELECT source_table, found.rule, found.problem, format('%s again. %s', again, found.hint)
    FROM outbox_home.outbox_adoption_findings(adoption, reads_rows) AS found WHERE found.rule <> 'order'; -- the backlog has been sent
    unsent := CASE WHEN reads_rows AND adoption.tracking <> 'none' THEN (outbox_home.outbox_count_unsent(adoption)).unsent END;
    RETURN QUERY
    SELECT source_table, 'unsent', format('%s of its rows are waiting, but were not forwarded', unsent),
           again || ' with send_unpublished => true to send them, or send_unpublished => false to skip them, as after a migration of their IDs.'
    WHERE unsent > 0;
  END LOOP;
END
$function$;

CREATE OR REPLACE FUNCTION outbox_end_adoption(source_table regclass, mark text DEFAULT NULL::text) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = '2s'
AS $function$
DECLARE
  deadline CONSTANT timestamptz := clock_timestamp() + interval '10 seconds';
  adoption outbox_home.outbox_adoptions;
  forwarder regprocedure;
  class pg_class;
  command text;
  listed text;
  count bigint;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_adopt', 0));
  adoption := outbox_home.outbox_adoption_of(source_table);
  IF adoption.id IS NULL THEN
    RAISE EXCEPTION USING
      ERRCODE = 'object_not_in_prerequisite_state',
      MESSAGE = format('outbox_end_adoption: %s is not adopted.', source_table),
      HINT = 'The table outbox_adoptions lists the adopted tables.';
  ELSIF mark IS NOT NULL AND adoption.tracking <> 'list' THEN
    RAISE EXCEPTION USING
      ERRCODE = 'invalid_parameter_value',
      MESSAGE = format('outbox_end_adoption: the adoption of %s keeps no list of forwarded rows.', source_table),
      HINT = 'Omit mark.';
  END IF;
  adoption.source_table := source_table;
  forwarder := to_regprocedure($name$outbox_home.outbox_forward_$name$ || left(adoption.id::text, 8) || '()');
  SELECT * INTO class FROM pg_class WHERE oid = source_table;
  IF FOUND THEN
    WHILE NOT outbox_home.outbox_pause_writers(source_table, '200 ms'::interval, deadline, 'ACCESS EXCLUSIVE'::text) LOOP END LOOP;
    EXECUTE format('REVOKE ALL ON %s FROM %I', source_table, outbox_home.outbox_role('housekeeper'::text));
  END IF;
  -- A replaced table can still have the triggers.
  FOR command IN
    SELECT format('DROP TRIGGER %I ON %s', tgname, tgrelid::regclass) FROM pg_trigger WHERE tgfoid = forwarder AND tgparentid = 0
    UNION ALL SELECT 'DROP FUNCTION ' || forwarder WHERE forwarder IS NOT NULL
    UNION ALL
    SELECT 'DROP FUNCTION ' || pg_proc.oid::regprocedure FROM pg_proc JOIN pg_namespace ON pg_namespace.oid = pronamespace
    WHERE class.oid IS NOT NULL AND starts_with(prosrc, '-- Generated by outbox_adopt.') AND (
      pronamespace = class.relnamespace AND substring(proname FROM '^(.*)_(?:write|append|emit)$') = class.relname
      OR nspname = adoption.source_schema AND substring(proname FROM '^(.*)_(?:write|append|emit)$') = adoption.source_name)
  LOOP
    EXECUTE command;
  END LOOP;

  IF class.oid IS NOT NULL THEN
    PERFORM outbox_home.outbox_adoption_hand_back(adoption);
  END IF;
  WHILE cardinality(outbox_home.outbox_drain_queue(adoption)) > 0 LOOP END LOOP;
  listed := format('EXISTS (SELECT FROM %s AS listed WHERE listed.adoption_id = %L AND listed.source_id = new.%I::text COLLATE "C" AND listed.fingerprint IS NOT NULL)',
                   $name$outbox_home.outbox_adoption_rows$name$, adoption.id, adoption.columns ->> 'id');
  IF mark IS NOT NULL THEN
    EXECUTE format(E'UPDATE %s AS new SET %s\n WHERE %s AND %s', source_table, mark, listed, outbox_home.outbox_template_waiting(adoption));
  END IF;
  WITH deleted AS (DELETE FROM outbox_home.outbox_adoption_rows WHERE adoption_id = adoption.id RETURNING fingerprint)
  SELECT count(fingerprint) INTO count FROM deleted;
  IF count > 0 AND mark IS NULL AND class.oid IS NOT NULL THEN
    RAISE WARNING '% forwarded rows of % are not marked as published, so the previous relay may send them again.', count, source_table;
  END IF;
  SELECT count(*) INTO count FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id;
  IF count > 0 THEN
    RAISE WARNING '% inserts or updates of % were never forwarded.', count, source_table
      USING HINT = format('Their rows stay in %s, with adoption_id %s.', $name$outbox_home.outbox_adoption_held$name$, adoption.id);
  END IF;
  DELETE FROM outbox_home.outbox_adoptions WHERE id = adoption.id;
END
$function$;

$definitions$, 'outbox_home.', pg_catalog.quote_ident(current_schema()) || '.');
END
$block$;

SELECT outbox_secure_objects(ARRAY['outbox_template_refusal']::text[]);

DO $block$
BEGIN
  PERFORM outbox_alter_each('outbox_regenerate(regclass)'::pg_catalog.regprocedure);
EXCEPTION WHEN duplicate_function THEN -- a function of the user's has the name of a write function
  RAISE WARNING 'The write functions were not regenerated: %', SQLERRM USING HINT = 'Correct that, then run SELECT outbox_regenerate().';
END
$block$;

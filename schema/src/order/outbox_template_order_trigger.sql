-- Returns the source of the trigger function <table>_order, which gives an outbox's positions the order of commits.
--
-- A row gets its position when it is inserted. If its transaction then waits for the aggregate's row, another transaction
-- can overtake it: that one commits first, although its event has the later position. The trigger is deferred, so it runs
-- when the transaction has all its row locks, and sees the events of every transaction that had one of them before. If one
-- of those is pending, belongs to one of our aggregates and has a later position, all our rows move to new positions.
--
-- The trigger fires for each row. A call decides for its row and all later ones, and notes their range in a setting, which
-- ends with the transaction or savepoint. An earlier row fires afterwards only if its statement has nested another insert.
-- These cases move without a check:
--
-- - Above READ COMMITTED, the snapshot hides the other transaction. The rows move whenever somebody else has drawn a position.
-- - Under SERIALIZABLE, an index scan would also make concurrent writers fail. Each call therefore moves only its own row,
--   unless a later row has fired before.
-- - A transaction that has stayed open for long would have to read too many rows.
--
-- A visible row belongs to us if its transaction is in progress. Comparing xmin alone would miss the rows of a savepoint.
CREATE FUNCTION outbox_template_order_trigger(entry outbox_registry) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_fill($template$
#variable_conflict use_variable
DECLARE
  last_drawn bigint;
  own_last bigint;
  decided int8range;
  isolation text;
  must_move boolean;
  own_rows refcursor;
  own record;
  new_place record;
BEGIN
  last_drawn := pg_sequence_last_value({{sequence}});
  isolation := current_setting('transaction_isolation');
  IF (NEW.position < last_drawn) IS NOT TRUE THEN
    IF isolation = 'serializable' THEN
      PERFORM set_config({{decided}}, int8range(NEW.position, NEW.position, '[]')::text, true);
    END IF;
    RETURN NULL;
  END IF;
  decided := nullif(current_setting({{decided}}, true), '');
  IF NEW.position <@ decided OR NEW.published_at IS NOT NULL THEN
    RETURN NULL;
  END IF;

  BEGIN
    own_last := currval({{sequence}});
  EXCEPTION WHEN object_not_in_prerequisite_state THEN
    NULL;
  END;
  IF (own_last >= NEW.position) IS NOT TRUE THEN
    RETURN NULL; -- The session has supplied the position, as a restore does.
  ELSIF isolation = 'serializable' AND (NEW.position < lower(decided)) IS NOT TRUE THEN
    own_last := NEW.position;
  END IF;

  IF isolation = 'serializable' OR last_drawn - own_last > 10000 THEN
    must_move := true;
  ELSIF isolation = 'repeatable read' THEN
    must_move := own_last < last_drawn OR own_last - NEW.position >= (
      SELECT count(*) FROM {{table}} WHERE published_at IS NULL AND position BETWEEN NEW.position AND own_last AND {{is_own}});
  ELSIF own_last = NEW.position THEN
    PERFORM FROM {{table}}
    WHERE published_at IS NULL AND position > NEW.position AND position <= last_drawn
      AND (aggregate_id = NEW.aggregate_id AND aggregate_type = NEW.aggregate_type) IS TRUE LIMIT 1;
    IF NOT FOUND THEN
      RETURN NULL;
    END IF;
    must_move := true;
  ELSE
    PERFORM FROM (
      SELECT aggregate_type, aggregate_id, position, {{is_own}} AS is_own FROM {{table}}
      WHERE published_at IS NULL AND position BETWEEN NEW.position AND last_drawn OFFSET 0) AS recent
    GROUP BY aggregate_id, aggregate_type HAVING min(position) FILTER (WHERE is_own) < max(position) FILTER (WHERE NOT is_own) LIMIT 1;
    must_move := FOUND;
  END IF;

  IF must_move THEN
    IF own_last = NEW.position THEN
      OPEN own_rows FOR
        SELECT tableoid, ctid, created_at, {{event}} AS event FROM {{table}}
        WHERE tableoid = TG_RELID AND ctid = (SELECT currtid2(TG_RELID::regclass::text, NEW.ctid)) {{in_new_partition}};
    ELSE
      OPEN own_rows FOR
        SELECT tableoid, ctid, created_at, {{event}} AS event FROM {{table}}
        WHERE published_at IS NULL AND position BETWEEN NEW.position AND own_last AND {{is_own}}
        ORDER BY coalesce(first_position, position);
    END IF;
    FETCH own_rows INTO own;
    IF NOT FOUND THEN
      CLOSE own_rows;
      RETURN NULL; -- The row was deleted. If outbox_keep has put it back, the new row fires too.
    END IF;
    WHILE FOUND LOOP
      UPDATE {{table}} SET position = DEFAULT, first_position = coalesce(first_position, position)
      WHERE tableoid = own.tableoid AND ctid = own.ctid {{in_own_partition}} RETURNING ctid INTO new_place;
      -- A user's trigger can skip the update, or take it for a sign of delivery and remove or clear the event.
      PERFORM FROM {{table}} WHERE tableoid = own.tableoid AND ctid = new_place.ctid {{in_own_partition}} AND {{event}} = own.event;
      IF NOT FOUND THEN
        RAISE triggered_action_exception;
      END IF;
      FETCH own_rows INTO own;
    END LOOP;
    CLOSE own_rows;
    -- A deferred update trigger has to run now, because its error would later fail the commit.
    FOR own IN
      SELECT connamespace::regnamespace AS home, conname FROM pg_trigger JOIN pg_constraint ON pg_constraint.oid = tgconstraint
      WHERE tgrelid = TG_RELID AND tgdeferrable AND tgtype & 16 <> 0 AND contype = 't'
    LOOP
      EXECUTE format('SET CONSTRAINTS %s.%I IMMEDIATE', own.home, own.conname);
    END LOOP;
  END IF;
  PERFORM set_config({{decided}}, int8range(NEW.position, own_last, '[]')::text, true);
  RETURN NULL;
EXCEPTION WHEN insufficient_resources OR io_error THEN
  RAISE; -- The record of the failure could lack disk or memory too, and the writer can retry.
WHEN OTHERS OR assert_failure THEN
  PERFORM set_config({{decided}}, int8range(NULL, last_drawn, '[]')::text, true);
  BEGIN
    INSERT INTO {{unmoved}} VALUES (coalesce(pg_partition_root(TG_RELID), TG_RELID::regclass), clock_timestamp(), NEW.position, SQLSTATE);
  EXCEPTION WHEN insufficient_resources OR io_error THEN
    RAISE;
  WHEN OTHERS THEN
    RAISE WARNING 'The events in %.% may not have the order of commits. [Hint: do not make a transaction read-only after it has appended an event]', TG_TABLE_SCHEMA, TG_TABLE_NAME;
  END;
  RETURN NULL;
END
$template$::text, jsonb_build_object(
    'table', entry.outbox_table::text,
    'sequence', quote_literal(pg_get_serial_sequence(entry.outbox_table::text, 'position')) || '::regclass',
    'decided', quote_literal('outbox.ordered_' || md5(entry.outbox_table::text)),
    'event', 'ROW(id, aggregate_type, aggregate_id, event_type, payload, headers, published_at)'::text,
    'unmoved', $name$outbox_home.outbox_unmoved$name$::text,
    -- A savepoint's ID is later than its transaction's, and the difference of their ages gives it in 64 bits.
    'is_own', $sql$CASE
        WHEN age(xmin) >= (SELECT age(pg_current_xact_id()::xid)) THEN xmin = (SELECT pg_current_xact_id()::xid)
        ELSE pg_xact_status(((SELECT pg_current_xact_id()::text::bigint + age(pg_current_xact_id()::xid)) - age(xmin))::text::xid8) = 'in progress' END$sql$::text,
    'in_new_partition', CASE relkind WHEN 'p' THEN 'AND created_at = NEW.created_at' ELSE '' END,
    'in_own_partition', CASE relkind WHEN 'p' THEN 'AND created_at = own.created_at' ELSE '' END))
  FROM pg_class WHERE oid = entry.outbox_table
$function$;

COMMENT ON FUNCTION outbox_template_order_trigger(outbox_registry) IS 'Private: part of outbox_regenerate.';

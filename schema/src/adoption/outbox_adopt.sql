-- Adopts an application's existing outbox table: from then on, a trigger forwards the table's inserts to one of our
-- outboxes. An operator calls this procedure, directly or with "outboxctl install --adopt".
--
-- Terms in this file:
-- - The "previous relay" is the program that published the table's rows before the adoption.
-- - A row is "waiting" if the previous relay would still send it.
-- - To "mark" a row is to set the column in which the table records that a row is published, such as published_at.
-- - The "mapping" says which column supplies each field of an event.
--
-- The procedure first prepares the adoption. It maps the columns, plans the adoption, and rehearses it with changes that it
-- rolls back. Each of these tasks can refuse the adoption with an error. The procedure catches that error and raises it
-- again, so that the caller sees the message without the call stack of the nested functions.
--
-- Some of these errors are "questions": doubts about the table that the caller has to resolve, usually by calling again
-- with another argument. For example, a table may have a column that schedules a row for a later time. A forwarded row is
-- sent at once, so the caller has to accept early sending with send_early => true.
--
-- The procedure then runs four steps (see outbox_adoption_step), and commits before each of them:
-- 1. "start" creates the trigger, which at first writes new events to a queue.
-- 2. "queue" adds the events that the previous relay has not published to the front of that queue.
-- 3. "drain" moves events from the queue to the outbox.
-- 4. "finish" empties the queue, and makes the trigger write directly to the outbox.
--
-- A first adoption locks the table against writers three times: in the rehearsal, in "start" and in "finish". The procedure
-- can be called again for a table that is already adopted, to change the mapping. It then runs only the step "finish". Such
-- a call does not commit, so it can be part of a migration's transaction.
--
-- PostgreSQL does not allow a procedure that commits to have a SET clause. This procedure therefore cannot set its own
-- search_path, and leaves the work to functions that can.
CREATE PROCEDURE outbox_adopt(
  source_table regclass, aggregate_type text DEFAULT NULL, event_type text DEFAULT NULL, columns jsonb DEFAULT NULL,
  header_columns text[] DEFAULT NULL, slot_name text DEFAULT NULL, publication_name text DEFAULT NULL, send_unpublished boolean DEFAULT NULL,
  outbox regclass DEFAULT NULL, sample_rows integer DEFAULT 1000, max_pause interval DEFAULT '500 ms', timeout interval DEFAULT '1 min',
  waiting text DEFAULT NULL, order_by text DEFAULT NULL, send_updates boolean DEFAULT NULL, send_early boolean DEFAULT NULL,
  dry_run boolean DEFAULT false)
LANGUAGE plpgsql
AS $function$
DECLARE
  adoption outbox_home.outbox_adoptions;
  commits boolean;
  deadline timestamptz;
  step text;
  result record;
  hint text;
BEGIN
  PERFORM pg_catalog.set_config('outbox.callers_path', pg_catalog.current_setting('search_path'), true);
  BEGIN
    adoption := outbox_home.outbox_map_adoption(
      source_table, outbox, pg_catalog.jsonb_strip_nulls(pg_catalog.jsonb_build_object('aggregate_type', aggregate_type, 'event_type', event_type)),
      columns, header_columns, waiting, order_by);
    adoption.send_updates := coalesce(send_updates, adoption.send_updates);
    adoption.send_early := coalesce(send_early, adoption.send_early);
    adoption := outbox_home.outbox_plan_adoption(adoption, slot_name, publication_name, send_unpublished);
    adoption := outbox_home.outbox_try_adoption(adoption, sample_rows, max_pause, timeout);
  EXCEPTION WHEN object_not_in_prerequisite_state THEN -- raised again, so that no call stack hides the message
    GET STACKED DIAGNOSTICS hint = PG_EXCEPTION_HINT;
    RAISE EXCEPTION USING ERRCODE = SQLSTATE, MESSAGE = SQLERRM, HINT = hint;
  END;
  IF dry_run THEN
    RAISE NOTICE '% can be adopted.', source_table USING DETAIL = outbox_home.outbox_describe_adoption(adoption);
    RETURN;
  END IF;
  -- Changing the mapping of an adopted table takes one step, which can be part of a migration's transaction.
  step := CASE adoption.state WHEN 'done' THEN 'finish' WHEN 'draining' THEN 'drain' ELSE 'start' END;
  commits := step <> 'finish';
  IF commits THEN
    CALL outbox_home.outbox_adopt_must_be_called_outside_a_transaction_block();
  END IF;
  WHILE step <> 'done' LOOP
    IF commits THEN
      COMMIT;
      SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
    END IF;
    deadline := coalesce(deadline, pg_catalog.clock_timestamp() + timeout);
    result := outbox_home.outbox_adoption_step(adoption, step, max_pause, deadline);
    deadline := CASE WHEN result.step = step AND step <> 'drain' THEN deadline END;
    adoption := result.adoption;
    step := result.step;
  END LOOP;
END
$function$;

COMMENT ON PROCEDURE outbox_adopt(regclass, text, text, jsonb, text[], text, text, boolean, regclass, integer, interval, interval, text, text, boolean, boolean, boolean) IS
  'Forwards the inserts of an existing table to an outbox, starting with its waiting rows. It inspects the table and rehearses first, and refuses with a question where the table leaves doubt; dry_run stops after that. waiting is an SQL condition for the rows to send, and order_by lists the columns that order existing rows. send_updates says whether an update of a waiting row is an event. send_early accepts that scheduled rows are sent at once. aggregate_type and event_type are constants for a table without such columns. publication_name defaults to the table''s only publication. The waiting rows and sample_rows others must be valid events. Writers wait at most max_pause behind each attempt to lock the table, and each of the three locks is retried for `timeout`. The caller must also be a member of the table''s owner. It commits, so CALL it outside a transaction block. Call it again to resume, or to change the mapping; omitted arguments keep their values. Several tables can share an outbox.';

-- Rehearses an adoption for outbox_adopt, to find what would fail later. The function rolls its changes back: at the end of
-- a block of statements, it raises and catches the private SQLSTATE OB001. It returns the adoption's settings, because item
-- 3 below can change them.
--
-- 1. The function checks that up to sample_rows existing rows are valid events. It takes these rows from the last pages of
--    the table, because those pages usually hold the newest rows.
-- 2. It checks that the events which the previous relay has not published are valid, and warns if their order is uncertain.
-- 3. Unless the forwarding triggers are already active, it tests them by inserting a trial row. If marking the trial row
--    fails, the function turns marking off in the settings.
-- 4. If it has turned marking off, it checks the table's unique indexes again. Without marking, a forwarded row still looks
--    unpublished. If the table has a unique index on its unpublished rows, the row stays in that index, and could conflict
--    with a later insert.
-- 5. It reports in a notice how many rows will be sent and skipped.
--
-- If the adoption has already finished, only item 1 runs. If an unfinished adoption has reached the step "drain" of
-- outbox_adopt (the state "draining"), this function does nothing, because the unpublished events have already been checked
-- and queued.
CREATE FUNCTION outbox_try_adoption(INOUT adoption outbox_adoptions, sample_rows integer, max_pause interval, timeout interval)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  tracking CONSTANT text := adoption.tracking;
  sent bigint;
  rows record;
BEGIN
  IF adoption.state = 'draining' THEN
    RETURN;
  END IF;
  BEGIN
    PERFORM outbox_home.outbox_queue_rows(
      adoption,
      format('%s AS new WHERE new.ctid >= ''(%s,0)'' %s LIMIT %s', source,
             greatest(pg_relation_size(source) / current_setting('block_size')::integer - sample_rows, 0),
             CASE WHEN pg_relation_size(source) > 0 THEN 'ORDER BY new.ctid DESC' END, sample_rows),
      'After adoption, inserting such a row fails. Correct the mapping or the writer. If no writer produces such rows any more, give sample_rows => 0.');
    RAISE SQLSTATE 'OB001';
  EXCEPTION WHEN SQLSTATE 'OB001' THEN
    NULL;
  END;
  IF adoption.state = 'done' THEN
    RETURN;
  END IF;
  BEGIN
    sent := outbox_home.outbox_queue_backlog(adoption);
    RAISE SQLSTATE 'OB001';
  EXCEPTION WHEN SQLSTATE 'OB001' THEN
    rows := outbox_home.outbox_count_unsent(adoption);
  END;
  IF sent > 1 THEN
    PERFORM outbox_home.outbox_adoption_warn_order(adoption);
  END IF;
  IF NOT outbox_home.outbox_is_forwarded(source) THEN
    adoption := outbox_home.outbox_adoption_trial(adoption, sample_rows > 0, max_pause, clock_timestamp() + timeout);
    -- Without marking, other rules apply.
    PERFORM outbox_home.outbox_refuse_adoption(source, problem, hint) FROM outbox_home.outbox_adoption_findings(adoption, false)
    WHERE adoption.tracking <> tracking AND rule IN ('waiting-index', 'updates');
  END IF;
  RAISE NOTICE '%', CASE adoption.backlog
    WHEN 'slot' THEN format('Events of %s in slot "%s": %s to send. Rows in the table: %s to skip.', source, adoption.slot_name, sent, rows.total)
    ELSE format('Rows of %s: %s to send, %s to skip.%s', source, sent, rows.total - rows.unsent,
                CASE WHEN sent > 1 THEN format(' They are sent in the order of %s.', coalesce(outbox_home.outbox_template_order(adoption), 'their transactions')) END) END
    USING DETAIL = concat(
      coalesce('From then on, rows are sent when they meet the condition ' || adoption.waiting || '.', 'From then on, every insert is sent.'),
      CASE WHEN adoption.send_updates THEN ' So is every update of a waiting row.' END,
      CASE adoption.tracking WHEN 'marker' THEN format(' Column "%s" is set when a row is forwarded.', adoption.columns ->> 'published_at')
                             ELSE ' Nothing is written to the table.' END,
      CASE adoption.tracking WHEN 'list' THEN ' Forwarded rows still look unpublished; outboxctl cleanup --adopted deletes them.' END);
END
$function$;

COMMENT ON FUNCTION outbox_try_adoption(outbox_adoptions, integer, interval, interval) IS
  'Private: rehearses an adoption, reports what it will do, and changes nothing.';

-- Warns if the order of the waiting rows is uncertain. outbox_try_adoption calls this function. If rows of one aggregate
-- have equal values in the columns by which the adoption orders them, only PostgreSQL's system columns can show which row
-- was inserted first:
--
-- - xmin is the ID of the transaction that wrote the row.
-- - cmin is the number of the statement within that transaction.
-- - ctid is the row's address in the table.
--
-- The function warns in the three cases in which these columns are not reliable:
--
-- - The rows differ in xmin. A committed update changes xmin, so xmin alone does not prove the order of the inserts.
-- - The order by cmin differs from the order by address, and one of the rows has its system column xmax set. An update that
--   was rolled back sets xmax and overwrites cmin, so that row's cmin may be wrong.
-- - The rows come from one statement, and either lie on different pages or belong to a clustered table. The rows of one
--   statement have the same xmin and cmin, so only their addresses can order them. However, PostgreSQL can put a small row
--   on an earlier page, and CLUSTER moves all rows.
CREATE FUNCTION outbox_adoption_warn_order(adoption outbox_adoptions) RETURNS void
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
DECLARE
  columns CONSTANT text := outbox_home.outbox_template_order(adoption);
  aggregates bigint;
BEGIN
  -- A committed update changes xmin, so that alone proves nothing. One that was rolled back overwrites cmin, and sets xmax.
  -- Only their addresses order the rows of one statement, but a small row can go to an earlier page, and CLUSTER moves all.
  EXECUTE format(
    $sql$SELECT count(DISTINCT aggregate) FROM (
      SELECT aggregate FROM (
        SELECT concat_ws(' ', %s, %s) AS aggregate, dense_rank() OVER (ORDER BY %s) AS tie, new.xmin::text AS inserter,
               new.xmax::text <> '0' AS is_touched, new.cmin::text::bigint AS command, new.ctid AS address,
               concat_ws(' ', new.tableoid, CASE WHEN %L THEN new.ctid::text ELSE split_part(new.ctid::text, ',', 1) END) AS page
        FROM %s AS new WHERE %s) AS waiting
      GROUP BY aggregate, tie
      HAVING min(inserter) <> max(inserter) OR count(DISTINCT (command, page)) > count(DISTINCT command)
          OR bool_or(is_touched) AND array_agg(address ORDER BY command, address) <> array_agg(address ORDER BY address)) AS unordered$sql$,
    coalesce(quote_ident(adoption.columns ->> 'aggregate_type'), 'NULL'), coalesce(quote_ident(adoption.columns ->> 'aggregate_id'), 'NULL'),
    coalesce(columns, 'new.xmin::text'),
    EXISTS (SELECT FROM pg_index WHERE indrelid = ANY (outbox_home.outbox_adoption_tables(adoption.source_table)) AND indisclustered),
    adoption.source_table, outbox_home.outbox_template_unsent(adoption))
  INTO aggregates;
  IF aggregates > 0 THEN
    RAISE WARNING 'The order of the waiting rows of % is unknown for % of its aggregates: rows have the same %, and the table does not prove which was inserted first.',
      adoption.source_table, aggregates, coalesce(columns, 'transaction')
      USING HINT = 'If a column shows the order, name it with order_by. Otherwise let the previous relay deliver these rows first.';
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_warn_order(outbox_adoptions) IS
  'Private: warns if neither the columns nor the storage of a table order the waiting rows of an aggregate.';

-- Commits, and therefore fails if outbox_adopt was called in a transaction block. PL/pgSQL cannot catch that error to
-- replace it with a clearer one. The error shows this procedure's name, however, so the name tells the caller what to do.
CREATE PROCEDURE outbox_adopt_must_be_called_outside_a_transaction_block()
LANGUAGE plpgsql
AS $procedure$
BEGIN
  COMMIT;
END
$procedure$;

COMMENT ON PROCEDURE outbox_adopt_must_be_called_outside_a_transaction_block() IS 'Private: part of outbox_adopt.';

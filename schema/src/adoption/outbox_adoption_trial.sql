-- Tests the triggers that outbox_adopt is about to create on an application's table. Those triggers forward the table's
-- inserts to an outbox. The function locks the table against writers, inserts a trial row, and rolls back.
-- outbox_try_adoption calls it. The candidates for the trial row come from outbox_adoption_trial_rows. If with_history is
-- true, they include a row that is not waiting to be sent.
--
-- A candidate is inserted three times, each time with a different value of adoption.state:
-- 1. Without the triggers (state NULL). If this already fails, the row proves nothing about the triggers, and the next
--    candidate is tried.
-- 2. With the triggers of an unfinished adoption (state "queueing"), which write the event to a queue.
-- 3. With the triggers of a finished adoption (state "done"), which write the event to the outbox.
--
-- An adoption can also "mark" each forwarded row, which means that it sets the column in which the application's table
-- records that a row is published. If step 2 or 3 fails, the function does one of the following:
-- - If the outbox has rejected the row's event as invalid, the function tries the next candidate.
-- - Otherwise, if the adoption marks rows, the marking may have caused the failure. The function turns marking off and
--   repeats the step. Marking stays off in the adoption that the function returns.
-- - Otherwise, the insert has failed without marking, and the function refuses the adoption with an error.
--
-- At the end, the function raises and catches the private SQLSTATE OB001. That rolls back the function's subtransaction,
-- and so releases its locks.
CREATE FUNCTION outbox_adoption_trial(INOUT adoption outbox_adoptions, with_history boolean, max_pause interval, deadline timestamptz)
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET lock_timeout = 0
AS $function$
DECLARE
  candidates CONSTANT jsonb := (SELECT jsonb_agg(statements) FROM outbox_home.outbox_adoption_trial_rows(adoption, with_history) AS statements);
  trial outbox_home.outbox_adoptions;
  statements text[];
  failure text;
  state text;
BEGIN
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_adopt', 0));
  WHILE NOT outbox_home.outbox_pause_writers(adoption.source_table, max_pause, deadline) LOOP END LOOP;
  SET LOCAL lock_timeout = '100ms';
  <<candidate>>
  FOR statements IN SELECT ARRAY(SELECT jsonb_array_elements_text(value)) FROM jsonb_array_elements(candidates) LOOP
    -- Only a row that can be inserted without the triggers proves something about them.
    FOREACH state IN ARRAY '{NULL, queueing, done}'::text[] LOOP
      LOOP
        trial := adoption;
        trial.state := state;
        failure := outbox_home.outbox_adoption_attempt(trial, statements);
        EXIT WHEN failure IS NULL;
        CONTINUE candidate WHEN state IS NULL OR failure = '';
        IF adoption.tracking <> 'marker' THEN
          PERFORM outbox_home.outbox_refuse_adoption(
            adoption.source_table, 'a trial insert works without forwarding, but fails with it: ' || failure, 'Check the column mapping, and the triggers of the table.');
        END IF;
        adoption := outbox_home.outbox_adoption_unmarked(adoption, 'the rehearsal failed with it: ' || failure);
      END LOOP;
    END LOOP;
    EXIT;
  END LOOP;
  RAISE NOTICE '%', CASE WHEN failure IS NULL THEN format('A trial row was inserted into %s, forwarded and rolled back.', adoption.source_table) ELSE format(
    'No trial row could be inserted into %s (%s), so only its definition was checked.', adoption.source_table, coalesce(nullif(failure, ''), 'its event is invalid')) END;
  RAISE SQLSTATE 'OB001'; -- releases the locks
EXCEPTION WHEN SQLSTATE 'OB001' THEN
  RETURN;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_trial(outbox_adoptions, boolean, interval, timestamp with time zone) IS
  'Private: inserts, forwards and marks one row, and rolls back. If marking fails, the adoption does not mark.';

-- Returns the candidates for the trial row of outbox_adoption_trial. Each candidate is an array of SQL statements that
-- insert one row. A row of the table is "waiting" if it has not been sent yet. The candidates come in this order:
--
-- 1. The last of the waiting rows. The statements delete the row and insert it again. An existing row is the first choice,
--    because it is known to satisfy the table's constraints.
-- 2. An invented row. Its INSERT gives explicit values to serial and identity columns, so that the trial takes no value
--    from a sequence.
-- 3. A row that is not waiting, taken from the end of the table. It is also deleted and inserted again. This candidate is
--    returned only if with_history is true.
--
-- The trial must not change the order in which the waiting rows will be sent. Rows that one transaction has written are
-- ordered by the system column cmin, which is the number of the command that wrote the row. But a DELETE overwrites the
-- row's cmin with its own command number, even if the DELETE is rolled back. Two precautions preserve the order:
--
-- - The function chooses the last waiting row. That row stays last as long as its cmin does not decrease.
-- - The function runs DELETE statements that match no rows, until the current transaction's command number is above that
--   row's cmin. The trial's DELETE runs afterwards, and so leaves a higher cmin in the row.
CREATE FUNCTION outbox_adoption_trial_rows(adoption outbox_adoptions, with_history boolean) RETURNS SETOF text[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET row_security = off
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  unsent CONSTANT text := outbox_home.outbox_template_unsent(adoption);
  existing record;
  is_waiting boolean;
BEGIN
  -- A row of the table satisfies its constraints, so it is deleted and inserted again. Even a delete that is rolled back
  -- overwrites cmin, which orders the waiting rows. It therefore takes the last of them, and runs as a later command.
  FOREACH is_waiting IN ARRAY '{true, false}'::boolean[] LOOP
    EXECUTE format('SELECT new.tableoid, new.ctid, new.cmin::text::bigint AS command, ROW(new.*)::text AS content FROM %s AS new WHERE %s LIMIT 1', source,
      CASE WHEN is_waiting THEN format(
             '(new.tableoid, new.ctid) = (SELECT new.tableoid, new.ctid FROM %s AS new WHERE %s ORDER BY row_number() OVER (ORDER BY %s) DESC LIMIT 1)',
             source, unsent, outbox_home.outbox_template_backlog_order(adoption))
           ELSE format('%L AND (%s) IS NOT TRUE AND new.ctid >= ''(%s,0)'' ORDER BY new.ctid DESC', with_history, unsent,
                       greatest(pg_relation_size(source) / current_setting('block_size')::integer - 10, 0)) END)
    INTO existing;
    FOR command IN 0 .. CASE WHEN is_waiting THEN coalesce(existing.command, 0) ELSE 0 END LOOP
      DELETE FROM outbox_home.outbox_adoption_queue WHERE false;
    END LOOP;
    RETURN QUERY
    SELECT ARRAY[
      format('DELETE FROM %1$s WHERE (tableoid, ctid) IN (SELECT tableoid, ctid FROM %1$s WHERE tableoid = %2$s AND ctid = %3$L FOR UPDATE SKIP LOCKED)',
             source, existing.tableoid, existing.ctid),
      format('INSERT INTO %1$s (%2$s) OVERRIDING SYSTEM VALUE SELECT %2$s FROM (SELECT (%3$L::%1$s).*) AS trial',
             source, string_agg(quote_ident(attname), ', '), existing.content)]
    FROM pg_attribute WHERE attrelid = source AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
      AND (is_waiting OR attname IS DISTINCT FROM adoption.columns ->> 'published_at' OR attnotnull AND NOT atthasdef)
    HAVING existing.content IS NOT NULL;

    -- An invented row. It takes no value from a sequence.
    RETURN QUERY
    SELECT ARRAY[format('INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE VALUES (%s)', source, string_agg(quote_ident(attname), ', '), string_agg(format('%L::%s', CASE
      WHEN attname IN (adoption.columns ->> 'payload', adoption.columns ->> 'headers') THEN '{}'
      WHEN outbox_home.outbox_column_type(source, attname::text) = 'uuid'::regtype THEN gen_random_uuid()::text
      WHEN typcategory = 'E' THEN (SELECT enumlabel::text FROM pg_enum WHERE enumtypid = atttypid ORDER BY enumsortorder LIMIT 1)
      ELSE CASE typcategory WHEN 'S' THEN 'trial' WHEN 'N' THEN CASE WHEN attlen = 2 THEN '1' ELSE '2147483647' END
                            WHEN 'B' THEN 'false' WHEN 'D' THEN 'now' ELSE '{}' END END, format_type(atttypid, atttypmod)), ', '))]
    FROM pg_attribute JOIN pg_type ON pg_type.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE attrelid = source AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
      AND (attidentity <> '' OR pg_get_expr(adbin, adrelid) ~ 'nextval\(' OR attname = adoption.columns ->> 'payload' OR adbin IS NULL AND (
        attnotnull OR attname IN (SELECT value FROM jsonb_each_text(adoption.columns - '{published_at, trace_context}'::text[]))))
    HAVING is_waiting;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_trial_rows(outbox_adoptions, boolean) IS
  'Private: ways to insert one row into a table, the most realistic first.';

-- Runs the statements for one trial row of outbox_adoption_trial, and rolls them back. It first creates the triggers that
-- belong to adoption.state, or no triggers if that state is NULL. Returns NULL if the statements worked, an empty string if
-- a constraint of the outbox rejected the row's event, and the error message after any other failure.
--
-- The statements run with the search_path of the session that called outbox_adopt, because the table's own triggers may
-- rely on that path.
--
-- After each statement, the function clears the setting outbox.deleted_*. The adoption's trigger uses that setting to
-- recognize an update that moves a row to another partition. Such an update fires the trigger for DELETE and then for
-- INSERT. The first call notes the row in the setting, and the second call finds the note and treats the insert as an
-- update. A trial can also delete a row and insert it again, but the trial row has to be forwarded as a new insert.
-- Clearing the setting keeps the trigger from mistaking the trial for a move.
CREATE FUNCTION outbox_adoption_attempt(adoption outbox_adoptions, statements text[]) RETURNS text
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
SET client_min_messages = error
AS $function$
DECLARE
  statement text;
  changed bigint;
  result record;
  rejected_by text;
BEGIN
  IF adoption.state IS NOT NULL THEN
    DELETE FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id;
    PERFORM outbox_home.outbox_save_adoption(adoption);
  END IF;
  -- The table's own triggers may rely on the application's search path.
  PERFORM set_config('search_path', current_setting('outbox.callers_path'), true);
  FOREACH statement IN ARRAY statements LOOP
    EXECUTE statement;
    GET DIAGNOSTICS changed = ROW_COUNT;
    IF changed OPERATOR(pg_catalog.<>) 1 THEN
      RAISE EXCEPTION 'the row is locked, or a trigger discards it';
    END IF;
    PERFORM pg_catalog.set_config(pg_catalog.concat('outbox.deleted_', pg_catalog.left(adoption.id::text, 8)), '', true); -- the row does not move
  END LOOP;
  SET CONSTRAINTS ALL IMMEDIATE;
  SET LOCAL search_path = pg_catalog, pg_temp;
  IF EXISTS (SELECT FROM outbox_home.outbox_adoption_held WHERE adoption_id = adoption.id AND NOT is_update) AND adoption.state IS NOT NULL THEN
    RAISE EXCEPTION 'the role outbox_owner cannot evaluate the mapping or the condition';
  ELSIF adoption.state = 'queueing' THEN
    result := outbox_home.outbox_adoption_forward(adoption);
    IF result.forwarded = 0 AND adoption.waiting IS NULL THEN
      RAISE EXCEPTION 'the row did not reach the trigger';
    END IF;
    RAISE SQLSTATE 'OB001' USING MESSAGE = (result.adoption).tracking;
  END IF;
  RAISE SQLSTATE 'OB001' USING MESSAGE = adoption.tracking;
EXCEPTION
  WHEN SQLSTATE 'OB001' THEN
    RETURN CASE WHEN SQLERRM <> adoption.tracking THEN 'a trial update failed' END;
  WHEN OTHERS THEN
    GET STACKED DIAGNOSTICS rejected_by = CONSTRAINT_NAME;
    RETURN CASE WHEN rejected_by IN (SELECT conname FROM pg_constraint WHERE conrelid = ANY (outbox_home.outbox_adoption_tables(adoption.outbox_table)))
      THEN '' ELSE SQLERRM END;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_attempt(outbox_adoptions, text[]) IS
  'Private: runs statements with the triggers for the state of an adoption, or without triggers if it is NULL. Rolls back, and returns NULL, the error, or an empty string if the outbox rejects the event.';

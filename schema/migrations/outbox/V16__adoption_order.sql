-- Waiting rows of an adopted table that have the same time are sent as they were inserted, or with a warning.
-- Liquibase can drop the schema's tables.
--
-- It locks outbox_reads for a moment, which writers may wait for. Run it in one transaction, in the schema of V1. Then run admin/1_roles.sql again.

DO $block$
BEGIN
  EXECUTE pg_catalog.replace($definitions$

CREATE OR REPLACE FUNCTION outbox_template_order(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  -- A number that the application assigns may be random, so it counts only in a table without a time.
  SELECT nullif(concat_ws(', ', adoption.order_by,
    CASE WHEN NOT is_number OR pg_get_serial_sequence(adoption.source_table::text, id) IS NULL THEN quote_ident(created_at) END,
    CASE WHEN is_number AND (is_counter OR created_at IS NULL) THEN quote_ident(id) END), '')
  FROM (SELECT adoption.columns ->> 'id', adoption.columns ->> 'created_at') AS key (id, created_at),
  LATERAL (SELECT outbox_home.outbox_column_type(adoption.source_table, id) = ANY ('{int4, int8, numeric}'::regtype[]), EXISTS (
    SELECT FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE attrelid = adoption.source_table AND attname = id AND (attidentity <> '' OR pg_get_expr(adbin, adrelid) ~ 'nextval\(')
  ) OR pg_get_serial_sequence(adoption.source_table::text, id) IS NOT NULL) AS type (is_number, is_counter)
$function$;

CREATE FUNCTION outbox_template_backlog_order(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  -- xmin orders transactions, and cmin the statements of one. Rows with the same fraction of a second are from one
  -- transaction, whose savepoints have other values of xmin.
  SELECT concat_ws(', ', outbox_home.outbox_template_order(adoption),
    CASE WHEN adoption.columns ->> 'created_at' IS NULL THEN 'age(new.xmin) DESC'
         ELSE format($sql$CASE WHEN new.%I::text !~ '[.][0-9]' THEN age(new.xmin) END DESC$sql$, adoption.columns ->> 'created_at') END,
    'new.cmin::text::bigint, new.ctid')
$function$;
COMMENT ON FUNCTION outbox_template_backlog_order IS
  'Private: the complete sort order of the waiting rows of a table.';

CREATE OR REPLACE FUNCTION outbox_template_backlog(adoption outbox_adoptions) RETURNS text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE adoption.backlog
    WHEN 'slot' THEN format(
      '%s(%L::text, %L::text, NULL::pg_lsn, current_user, %L::oid[]) WITH ORDINALITY AS change, LATERAL (SELECT %s) AS new
       WHERE change.table_oid IS NOT NULL ORDER BY change.ordinality',
      $name$outbox_home.outbox_read_slot$name$, adoption.slot_name, adoption.publication_name,
      outbox_home.outbox_adoption_tables(adoption.source_table),
      (SELECT string_agg(format('(change.column_texts ->> %1$L)::%2$s AS %1$I', attname, format_type(atttypid, atttypmod)), ', ')
       FROM pg_attribute WHERE attrelid = adoption.source_table AND attnum > 0 AND NOT attisdropped))
    ELSE format(
      '(SELECT * FROM %s AS new WHERE %s AND NOT EXISTS (
          SELECT FROM %s AS queued WHERE queued.adoption_id = %L
            AND coalesce(queued.headers ->> ''__outbox.id'', queued.event_id::text) = new.%I::text)
        ORDER BY %s) AS new',
      adoption.source_table, outbox_home.outbox_template_unsent(adoption),
      $name$outbox_home.outbox_adoption_queue$name$, adoption.id, adoption.columns ->> 'id',
      outbox_home.outbox_template_backlog_order(adoption)) END
$function$;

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
COMMENT ON FUNCTION outbox_adoption_warn_order IS
  'Private: warns if neither the columns nor the storage of a table order the waiting rows of an aggregate.';

CREATE OR REPLACE FUNCTION outbox_try_adoption(INOUT adoption outbox_adoptions, sample_rows integer, max_pause interval, timeout interval)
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

CREATE OR REPLACE FUNCTION outbox_adoption_trial_rows(adoption outbox_adoptions, with_history boolean) RETURNS SETOF text[]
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

$definitions$, 'outbox_home.', pg_catalog.quote_ident(current_schema()) || '.');
END
$block$;

SELECT outbox_secure_objects(ARRAY['outbox_template_backlog_order', 'outbox_adoption_warn_order']::text[]);

-- Liquibase's drop-first drops a table and then its sequence, which fails, unless the default of the owning column
-- names the sequence. Every insert supplies this column, so the default is never evaluated.
ALTER TABLE outbox_reads ALTER read_lsn SET DEFAULT '0/0'::pg_catalog.pg_lsn + pg_catalog.nextval('outbox_separator');

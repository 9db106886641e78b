-- Examines an application's table that outbox_adopt has adopted, or is about to adopt. A trigger forwards the inserts of an
-- adopted table to an outbox. The function returns one row for each problem that makes the adoption unsafe. It also returns
-- a row for each question that the operator has to answer with a further argument of outbox_adopt.
--
-- outbox_adopt uses these findings to refuse an adoption, and outbox_check_adoptions reports them. If reads_rows is false,
-- the function examines only the table's definition, and not its rows.
--
-- The result column "rule" names the kind of problem:
-- - bypass: rows can be inserted without firing the trigger, and so would not be forwarded.
-- - id: the table's IDs may not be unique.
-- - waiting: a column, such as a status, may decide which of the existing rows still have to be sent. The operator has to
--   give the condition that selects those rows.
-- - order: it is unclear in which order the existing rows have to be sent. The operator has to name the columns to sort by.
-- - schedule: a column may hold a later time at which the event is to be sent, but a forwarded event is sent at once.
-- - waiting-index: the table has a unique index that is meant to cover only unsent rows. Forwarded rows would stay in that
--   index, and later inserts would conflict with them.
-- - updates: a unique index lets a writer update an existing row (an upsert) instead of inserting a new event. The operator
--   has to say whether updates are to be sent too.
CREATE FUNCTION outbox_adoption_findings(adoption outbox_adoptions, reads_rows boolean) RETURNS TABLE (rule text, problem text, hint text)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  ordering CONSTANT text[] := ARRAY(SELECT outbox_home.outbox_adoption_order_columns(adoption));
  waiting_index CONSTANT regclass := outbox_home.outbox_adoption_waiting_index(adoption);
BEGIN
  RETURN QUERY
  SELECT 'bypass', reason, 'Remove that, or adopt the table that receives the rows.' FROM outbox_home.outbox_adoption_bypass(source) AS reason WHERE reason IS NOT NULL
  UNION ALL
  SELECT 'bypass', 'a subscription writes its rows', 'Adopt the table in the publisher''s database.'
  WHERE EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid = ANY (outbox_home.outbox_adoption_tables(source)))
  UNION ALL
  SELECT 'id', reason || ', and consumers would discard events as duplicates', 'Name a unique column with columns => ''{"id": "<column>"}'', or add one.'
  FROM outbox_home.outbox_adoption_id_problem(adoption, reads_rows) AS reason WHERE reason IS NOT NULL;

  IF adoption.backlog = 'table' AND adoption.waiting IS NULL THEN
    RETURN QUERY
    SELECT 'waiting', format('%s may decide which rows are waiting', string_agg('column ' || description, ' and ')),
           format('Give the condition by which the previous relay selects rows. Compare this sample with its query: waiting => $$%s$$.', concat_ws(' AND ',
             nullif((outbox_home.outbox_template_marker(adoption)).unpublished, 'true'),
             coalesce(string_agg(example, ' AND ') FILTER (WHERE is_likely), '<further condition, if any>')))
    FROM outbox_home.outbox_adoption_state_columns(adoption, reads_rows) HAVING count(*) > 0;
  END IF;

  IF adoption.backlog = 'table' AND adoption.order_by IS NULL THEN
    RETURN QUERY
    SELECT 'order', format('column "%s" may decide the order of its rows', array_to_string(ordering, '" or "')),
           format('Give the columns by which the previous relay sorts, such as order_by => ''%s''%s.', ordering[1],
                  ' or order_by => ''' || outbox_home.outbox_template_order(adoption) || '''')
    WHERE ordering <> '{}'
    UNION ALL
    SELECT 'order', 'each session caches values of its ID sequence, so the IDs do not show the order of its rows',
           format('Give the columns by which the previous relay sorts, such as order_by => ''%s''.', coalesce(adoption.columns ->> 'created_at', adoption.columns ->> 'id'))
    FROM pg_sequence WHERE seqrelid = to_regclass(pg_get_serial_sequence(source::text, adoption.columns ->> 'id')) AND seqcache > 1;
  END IF;

  IF adoption.slot_name IS NULL AND adoption.send_early IS NOT TRUE THEN
    RETURN QUERY
    SELECT 'schedule', format('column "%s" may delay events, but a forwarded event is sent at once', name), 'If that is acceptable, give send_early => true.'
    FROM outbox_home.outbox_adoption_other_columns(adoption) WHERE kind = 'time' AND outbox_home.outbox_adoption_is_schedule(words) LIMIT 1;
  END IF;

  IF waiting_index IS NOT NULL AND adoption.send_updates IS NOT TRUE THEN
    RETURN QUERY SELECT 'waiting-index', format('forwarded rows would stay in unique index %s, so later events would conflict with them', waiting_index),
      'If the writer updates the row on a conflict, give send_updates => true. If it fails or does nothing, drop the index first.';
  ELSIF adoption.send_updates IS NULL THEN
    RETURN QUERY
    SELECT 'updates', format('unique index %s lets a writer update a row instead of inserting an event', index),
           'If a writer does that, give send_updates => true. If two different events never conflict, give send_updates => false.'
    FROM outbox_home.outbox_adoption_unique_keys(adoption)
    WHERE NOT (needs_unmarked AND adoption.tracking = 'marker')
      AND NOT keys && (ordering || (adoption.columns ->> 'created_at')
                       || nullif(adoption.columns ->> 'id', adoption.columns ->> 'aggregate_id'))
    LIMIT 1;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_adoption_findings(outbox_adoptions, boolean) IS
  'Private: what makes an adoption unsafe, or needs an answer.';

-- Guesses, for outbox_adoption_findings, which columns may decide the order in which a table's rows have to be sent. It
-- considers only the "other" columns, which are those that do not supply a field of the event. A column is a candidate in
-- these cases:
-- - The database fills the column from a sequence or with a transaction ID. These columns are returned first.
-- - The column is a number with a name such as "seq" or "version".
-- - The column is a date or time that is NOT NULL or has a default. This case applies only if the adoption has nothing else
--   to sort by: the operator has not passed order_by to outbox_adopt, and the table has neither a column with the creation
--   time nor a numeric ID.
CREATE FUNCTION outbox_adoption_order_columns(adoption outbox_adoptions) RETURNS SETOF text
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT name FROM outbox_home.outbox_adoption_other_columns(adoption)
  WHERE is_counter
     OR kind = 'number' AND words !~ 'schema|payload|format|contract|api|attempt|retr|tries|partition|(^|_)id$'
        AND words ~ 'seq|ordinal|serial|position|offset|version|revision|counter|(^|_)(pos|order|ordering|sort|index|idx|rank|number|num|no|nr|lsn)$'
     OR kind = 'time' AND NOT is_optional AND outbox_home.outbox_template_order(adoption) IS NULL
  ORDER BY is_counter DESC, number
$function$;

COMMENT ON FUNCTION outbox_adoption_order_columns(outbox_adoptions) IS
  'Private: the other columns that may decide the order of rows.';

-- Returns a reason why the values in a table's ID column may not be unique, or NULL if nothing suggests that.
-- outbox_adoption_findings calls it, because the adoption derives event IDs from that column, and consumers discard an
-- event with a repeated ID as a duplicate.
--
-- A unique index on the ID column alone proves that the IDs are unique. Without such an index, the function looks for two
-- signs:
-- 1. Several rows have the same ID. This is checked only if reads_rows is true.
-- 2. The ID is a number without a default, and is unique only together with other columns. The application then probably
--    assigns the numbers itself, and counts separately for each aggregate or tenant.
CREATE FUNCTION outbox_adoption_id_problem(adoption outbox_adoptions, reads_rows boolean) RETURNS text
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  source CONSTANT regclass := adoption.source_table;
  id CONSTANT text := adoption.columns ->> 'id';
  duplicate text;
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_adoption_unique_keys(adoption) WHERE keys = ARRAY[id] AND NOT is_partial) THEN
    RETURN NULL;
  ELSIF reads_rows THEN
    EXECUTE format('SELECT %2$I::text FROM %1$s WHERE %2$I IS NOT NULL GROUP BY %2$I HAVING count(*) > 1 LIMIT 1', source, id) INTO duplicate;
  END IF;
  RETURN coalesce(
    'several rows have the ID ' || quote_literal(duplicate),
    -- A number that the application assigns per aggregate or tenant.
    (SELECT format('index %s makes column "%s" unique only together with other columns', index, id)
     FROM outbox_home.outbox_adoption_unique_keys(adoption), pg_attribute
     WHERE attrelid = source AND attname = id AND NOT atthasdef AND attidentity = '' AND id = ANY (keys)
       AND outbox_home.outbox_column_type(source, id) = ANY ('{int4, int8, numeric}'::regtype[])
       AND EXISTS (
         SELECT FROM pg_attribute AS key JOIN pg_type ON pg_type.oid = key.atttypid
         WHERE key.attrelid = source AND key.attname = ANY (keys) AND key.attname <> id AND typcategory <> 'D'
           AND key.attname <> ALL (coalesce(adoption.waiting_columns, '{}')))
     LIMIT 1));
END
$function$;

COMMENT ON FUNCTION outbox_adoption_id_problem(outbox_adoptions, boolean) IS
  'Private: why the IDs of a table may not be unique. NULL if nothing suggests that.';

-- Settles the rows of delivered events: it deletes the transient rows, and marks the others as published. "positions" and
-- "ids" are parallel arrays. A row must match both, because an event ID can be used again once the earlier row is gone. A
-- row that cannot be settled is recorded in outbox_unsettled.
CREATE FUNCTION outbox_settle_rows(outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  INSERT INTO outbox_home.outbox_unsettled (outbox_table, position, id, reason)
  SELECT outbox, row_position, row_id, reason FROM outbox_home.outbox_try_settling(outbox, positions, ids)
  ON CONFLICT DO NOTHING
$function$;

COMMENT ON FUNCTION outbox_settle_rows(regclass, bigint[], uuid[]) IS
  'Private: deletes or marks the given pending rows, and records those that stay pending.';

-- Deletes or marks the given rows, and returns those that stay pending, with the reason. It leaves out the rows of held
-- events, because those events have not reached Kafka.
--
-- Usually all rows are free, of one kind, and given in the order of their positions. So the function first tries one plain
-- statement for the first row's kind, which finds each ID by a binary search. For the remaining rows, it runs a DELETE or
-- UPDATE only if it has found a row of that kind. Such a statement would run the user's statement triggers even if it changed
-- no row. If a statement fails, the rows count as kept, and the reason has only the SQLSTATE, because a trigger's message
-- could quote a payload.
--
-- The connector makes deferred triggers immediate before its call. This function must not do that, because the caller's own
-- deferred triggers would then run with the owner's privileges.
CREATE FUNCTION outbox_try_settling(outbox regclass, positions bigint[], ids uuid[])
RETURNS TABLE (row_position bigint, row_id uuid, reason text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  -- IS TRUE keeps the planner from choosing a join, whose plan could read all pending rows.
  has_key CONSTANT text := '((position, id) IN (SELECT * FROM unnest($1, $2))) IS TRUE';
  -- The subquery spares the planner an estimate for each position.
  is_candidate CONSTANT text := 'published_at IS NULL AND position = ANY ((SELECT $1)::bigint[])'
    || CASE WHEN pg_relation_size($name$outbox_home.outbox_held$name$) > 0 THEN ' AND NOT ' || outbox_home.outbox_held_condition(outbox) ELSE '' END;
  is_given CONSTANT text := is_candidate || ' AND ' || has_key;
  is_given_in_order CONSTANT text := is_candidate
    || ' AND (position = $1[width_bucket(position, $1)] AND id = $2[width_bucket(position, $1)]) IS TRUE';
  find CONSTANT text := format(
    'SELECT array_agg(position), array_agg(id), bool_or(transient), bool_or(transient IS NOT TRUE)
     FROM %s AS event WHERE %s', outbox, is_given);
  is_free CONSTANT text := format(
    'published_at IS NULL AND position = ANY (ARRAY(SELECT position FROM %s AS event WHERE %s FOR NO KEY UPDATE SKIP LOCKED)) AND %s',
    outbox, is_given, has_key);
  has_transient boolean;
  has_retained boolean;
  settled bigint;
BEGIN
  BEGIN
    EXECUTE format('SELECT transient IS TRUE FROM %s WHERE id = $1 AND published_at IS NULL', outbox) INTO has_transient USING ids[1];
    PERFORM set_config('outbox.marking', 'on', true);
    IF has_transient THEN
      EXECUTE format('DELETE FROM %s AS event WHERE transient AND %s', outbox, is_given_in_order) USING positions, ids;
      GET DIAGNOSTICS settled = ROW_COUNT;
    ELSIF NOT has_transient THEN
      EXECUTE format(
        'WITH marked AS (UPDATE %s AS event SET published_at = clock_timestamp() WHERE transient IS NOT TRUE AND %s RETURNING published_at)
         SELECT count(published_at) FROM marked', outbox, is_given_in_order) INTO settled USING positions, ids;
    END IF;
    PERFORM set_config('outbox.marking', '', true);
    IF settled = cardinality(ids) THEN
      RETURN;
    END IF;
  EXCEPTION WHEN OTHERS THEN
    NULL; -- The following statements skip locked rows, and report any other error.
  END;
  BEGIN
    EXECUTE find INTO positions, ids, has_transient, has_retained USING positions, ids;
    IF positions IS NULL THEN
      RETURN;
    END IF;
    PERFORM set_config('outbox.marking', 'on', true);
    IF has_transient THEN
      EXECUTE format('DELETE FROM %s WHERE transient AND %s', outbox, is_free) USING positions, ids;
    END IF;
    IF has_retained THEN
      EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE transient IS NOT TRUE AND %s', outbox, is_free) USING positions, ids;
    END IF;
    PERFORM set_config('outbox.marking', '', true);
    EXECUTE find INTO positions, ids, has_transient, has_retained USING positions, ids;
    reason := 'a trigger, a rule or a row lock has kept them';
  EXCEPTION WHEN OTHERS THEN
    reason := format('deleting or marking them has failed with SQLSTATE %s', SQLSTATE);
  END;
  RETURN QUERY SELECT kept.*, reason FROM unnest(positions, ids) AS kept;
END
$function$;

COMMENT ON FUNCTION outbox_try_settling(regclass, bigint[], uuid[]) IS 'Private: part of outbox_settle_rows.';

-- Settles the rows of delivered events, which means that it marks them as published. "positions" and "ids" are parallel
-- arrays. A row must match both, because an event ID can be used again once the earlier row is gone. A row that cannot be
-- marked is recorded in outbox_unsettled.
CREATE FUNCTION outbox_settle_rows(outbox regclass, positions bigint[], ids uuid[]) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  INSERT INTO outbox_home.outbox_unsettled (outbox_table, position, id, reason)
  SELECT outbox, row_position, row_id, reason FROM outbox_home.outbox_try_settling(outbox, positions, ids)
  ON CONFLICT DO NOTHING
$function$;

COMMENT ON FUNCTION outbox_settle_rows(regclass, bigint[], uuid[]) IS
  'Private: marks the given pending rows as published, and records those that stay pending.';

-- Marks the given rows as published, and returns those that stay pending, with the reason. It leaves out the rows of held
-- events, because those events have not reached Kafka.
--
-- The function first looks for the rows, and runs the UPDATE only if it has found one. An UPDATE would run the user's
-- statement triggers even if it changed no row. If a statement fails, the rows count as kept, and the reason has only the
-- SQLSTATE, because a trigger's message could quote a payload.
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
  is_given CONSTANT text :=
    'published_at IS NULL AND position = ANY ($1) AND ((position, id) IN (SELECT * FROM unnest($1, $2))) IS TRUE';
  find CONSTANT text := format(
    'SELECT array_agg(position), array_agg(id) FROM %s AS event WHERE %s AND NOT %s',
    outbox, is_given, outbox_home.outbox_held_condition(outbox));
BEGIN
  BEGIN
    EXECUTE find INTO positions, ids USING positions, ids;
    IF positions IS NULL THEN
      RETURN;
    END IF;
    PERFORM set_config('outbox.marking', 'on', true);
    EXECUTE format(
      'UPDATE %1$s SET published_at = clock_timestamp()
       WHERE published_at IS NULL AND position = ANY (ARRAY(SELECT position FROM %1$s WHERE %2$s FOR NO KEY UPDATE SKIP LOCKED))
         AND ((position, id) IN (SELECT * FROM unnest($1, $2))) IS TRUE', outbox, is_given)
    USING positions, ids;
    PERFORM set_config('outbox.marking', '', true);
    EXECUTE find INTO positions, ids USING positions, ids;
    reason := 'a trigger, a rule or a row lock has kept them';
  EXCEPTION WHEN OTHERS THEN
    reason := format('marking them has failed with SQLSTATE %s', SQLSTATE);
  END;
  RETURN QUERY SELECT kept.*, reason FROM unnest(positions, ids) AS kept;
END
$function$;

COMMENT ON FUNCTION outbox_try_settling(regclass, bigint[], uuid[]) IS 'Private: part of outbox_settle_rows.';

-- Gives a row to each of an aggregate's events that an earlier release has stored without one. "events" has the texts of each
-- event's columns, in the order of delivery, and "position" is the position that the event has or once had.
--
-- The trigger outbox_order could not see an event without a row, and did not exist before V40, so the positions can have the
-- wrong order. The function therefore deals them out again. An event whose ID belongs to another row gets a
-- new row ID, and keeps its own in the header __outbox.id.
CREATE FUNCTION outbox_restore_events(outbox regclass, events jsonb[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  event jsonb;
  row_id uuid;
  row_position bigint;
  is_id_taken boolean;
  stored_position bigint;
  is_pending boolean;
  names text;
  casts text;
  ids uuid[] := '{}';
  positions bigint[] := '{}';
BEGIN
  FOREACH event IN ARRAY events LOOP
    row_id := event ->> 'id';
    row_position := event ->> 'position';
    EXECUTE format(
      'SELECT count(*) > 0, min(position) FILTER (WHERE is_same), bool_or(is_same AND published_at IS NULL)
       FROM %s, LATERAL (SELECT ($2 IN (position, first_position)) IS TRUE) AS test (is_same) WHERE id = $1', outbox)
    INTO is_id_taken, stored_position, is_pending USING row_id, row_position;
    IF stored_position IS NOT NULL THEN
      CONTINUE WHEN NOT is_pending;
      row_position := stored_position;
    ELSE
      IF is_id_taken THEN
        event := event || jsonb_build_object(
          'id', gen_random_uuid(), 'headers', (jsonb_build_object('__outbox.id', row_id) || coalesce(event ->> 'headers', '{}')::jsonb)::text);
        UPDATE outbox_home.outbox_held AS held SET event_id = (event ->> 'id')::uuid
        WHERE held.event_id = row_id AND held.outbox_table = outbox AND held.row_position = (event ->> 'position')::bigint;
        row_id := event ->> 'id';
      END IF;
      event := (event - 'published_at') || '{"transient": "true"}';
      SELECT string_agg(quote_ident(attname), ', '), string_agg(format('($1 ->> %L)::%s', attname, format_type(atttypid, atttypmod)), ', ')
      INTO names, casts FROM pg_attribute WHERE attrelid = outbox AND attnum > 0 AND attgenerated = '' AND event ? attname;
      EXECUTE format('INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE SELECT %s', outbox, names, casts) USING event;
    END IF;
    CONTINUE WHEN row_position = ANY (positions) AND row_id = ANY (ids);
    ids := ids || row_id;
    positions := positions || row_position;
  END LOOP;
  PERFORM outbox_home.outbox_reinsert(outbox, id, position, new_position)
  FROM unnest(ids, positions, ARRAY(SELECT unnest(positions) ORDER BY 1)) AS dealt (id, position, new_position)
  WHERE position <> new_position;
EXCEPTION WHEN not_null_violation THEN
  GET STACKED DIAGNOSTICS names = COLUMN_NAME;
  RAISE not_null_violation USING
    MESSAGE = format('A stored event of %s cannot get a row, because it has no value for column %I. No event is lost.', outbox, names),
    HINT = 'Give that column a default. Then repeat the upgrade, or restart the connector''s task.';
END
$function$;

COMMENT ON FUNCTION outbox_restore_events(regclass, jsonb[]) IS 'Private: gives rows to the events that an earlier release has stored without one.';

-- Makes a row pending at a given position. It deletes the row and inserts it again, because an update can only draw the
-- next position.
CREATE FUNCTION outbox_reinsert(outbox regclass, row_id uuid, old_position bigint, new_position bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  others CONSTANT text := (
    SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
    WHERE attrelid = outbox AND attnum > 0 AND NOT attisdropped AND attgenerated = '' AND attname NOT IN ('position', 'first_position', 'published_at'));
BEGIN
  PERFORM set_config('outbox.marking', 'on', true);
  EXECUTE format(
    'WITH gone AS (DELETE FROM %1$s WHERE id = $1 AND position = $2 RETURNING *)
     INSERT INTO %1$s (position, first_position, %2$s) OVERRIDING SYSTEM VALUE SELECT $3, nullif(coalesce(first_position, position), $3), %2$s FROM gone',
    outbox, others)
  USING row_id, old_position, new_position;
  PERFORM set_config('outbox.marking', '', true);
  UPDATE outbox_home.outbox_held SET row_position = new_position WHERE event_id = row_id AND outbox_table = outbox AND row_position = old_position;
  UPDATE outbox_home.outbox_unsettled SET position = new_position WHERE (outbox_table, position, id) = (outbox, old_position, row_id);
END
$function$;

COMMENT ON FUNCTION outbox_reinsert(regclass, uuid, bigint, bigint) IS 'Private: part of outbox_restore_events.';

-- Brings the outboxes of a slot into agreement with what an earlier reader has left in it. It settles the rows of the changes
-- up to that reader's offset, and gives a row to each later event that an earlier release has kept only in the WAL.
--
-- The offset names a change by its LSN, its commit time, and its number among the rows with that LSN. It covers nothing unless
-- the slot has that change. The function runs with the connector's own privileges, because only that role may read the slot.
CREATE FUNCTION outbox_cdc_convert(slot text, publication text, offset_lsn pg_lsn, offset_time timestamptz, offset_row bigint) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH changes AS MATERIALIZED (
    SELECT * FROM outbox_home.outbox_read_slot(slot, publication, pg_current_wal_flush_lsn(), current_user, ARRAY(
      SELECT class.oid FROM pg_publication_tables JOIN pg_namespace AS home ON nspname = schemaname
      JOIN pg_class AS class ON (relnamespace, relname) = (home.oid, tablename) WHERE pubname = publication::name)) WITH ORDINALITY
    WHERE table_oid IS NOT NULL),
  delivered (last) AS (
    SELECT coalesce(min(ordinality) + greatest(offset_row, 1) - 1, 0) FROM changes
    WHERE change_lsn = offset_lsn AND abs(extract(epoch FROM committed_at - offset_time)) < 0.001)
  SELECT outbox_home.outbox_cdc_convert_events(
    slot, table_oid::regclass, array_agg(column_texts ORDER BY ordinality), array_agg(change_lsn ORDER BY ordinality), count(*) FILTER (WHERE ordinality <= last))
  FROM changes, delivered WHERE column_texts ?& '{id, position, aggregate_id}'
  GROUP BY table_oid, column_texts ->> 'aggregate_type', column_texts ->> 'aggregate_id';
  SELECT outbox_home.outbox_cdc_converted(slot, true);
$function$;

COMMENT ON FUNCTION outbox_cdc_convert(text, text, pg_lsn, timestamptz, bigint) IS 'Private: takes over a slot from an earlier reader.';

-- Handles the changes of one aggregate, of which Kafka has the first "delivered". A transient row that is gone was normally
-- settled, so it counts as an event only if the upgrade has seen that somebody else removed rows.
CREATE FUNCTION outbox_cdc_convert_events(slot text, outbox regclass, events jsonb[], lsns pg_lsn[], delivered bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  known CONSTANT outbox_home.outbox_slots := (SELECT outbox_slots FROM outbox_home.outbox_slots WHERE slot_name = slot);
  positions bigint[];
  ids uuid[];
BEGIN
  IF NOT EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS served WHERE served.outbox = outbox_cdc_convert_events.outbox) THEN
    RETURN;
  END IF;
  EXECUTE format(
    $query$SELECT array_agg(position), array_agg(id) FROM unnest($1) AS event, LATERAL (
       SELECT position, id FROM %s WHERE id = (event ->> 'id')::uuid AND ((event ->> 'position')::bigint IN (position, first_position)) IS TRUE LIMIT 1) AS found$query$,
    outbox)
  INTO positions, ids USING events[:delivered];
  PERFORM outbox_home.outbox_settle_rows(outbox, positions, ids) WHERE ids IS NOT NULL;
  EXECUTE format(
    $query$SELECT array_agg(event ORDER BY number) FROM unnest($1, $2) WITH ORDINALITY AS change (event, lsn, number)
     WHERE number > $3 AND lsn <= $4 AND NOT EXISTS (SELECT FROM %s WHERE outbox_table = $6 AND id = (event ->> 'id')::uuid)
       AND ($5 OR event ->> 'transient' IS DISTINCT FROM 't' OR EXISTS (SELECT FROM %s WHERE id = (event ->> 'id')::uuid))$query$,
    $name$outbox_home.outbox_discarded$name$, outbox)
  INTO events USING events, lsns, delivered, known.rowless_until, known.had_removals, outbox;
  PERFORM outbox_home.outbox_restore_events(outbox, events) WHERE events IS NOT NULL;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_convert_events(text, regclass, jsonb[], pg_lsn[], bigint) IS 'Private: part of outbox_cdc_convert.';

-- Records that a slot needs no conversion any more, and a possible gap if it was lost before it could be read.
CREATE FUNCTION outbox_cdc_converted(slot text, was_read boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  DELETE FROM outbox_home.outbox_bookmarks; -- A restored row can precede them.
  UPDATE outbox_home.outbox_slots SET rowless_until = NULL, had_removals = NULL WHERE slot_name = slot AND rowless_until IS NOT NULL;
  IF FOUND AND NOT was_read THEN
    PERFORM outbox_home.outbox_note_gap(slot, format(
      'slot "%s" was lost during the upgrade, which loses the waiting events whose rows a writer had deleted before', slot));
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_converted(text, boolean) IS 'Private: part of outbox_cdc_convert.';

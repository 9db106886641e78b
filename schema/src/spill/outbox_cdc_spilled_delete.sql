-- Deletes the spilled changes that the relay has delivered or held. The changes of a transaction that share an LSN are
-- deleted either all or not at all, because the connector's offset
-- identifies such a change by its number among them. Delivered retained rows that are older than the slot are marked as
-- published here. outbox_mark_published never marks such rows, so they would otherwise be reported as missed.
CREATE FUNCTION outbox_cdc_spilled_delete(slot text, after bigint, INOUT upto bigint, OUT events bigint)
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $function$
DECLARE
  following record;
  sent record;
BEGIN
  -- An offset numbers the changes that share an LSN, so they are deleted together.
  SELECT transaction_id, lsn INTO following FROM outbox_home.outbox_held WHERE slot_name = slot AND place > upto AND place < 0 ORDER BY place LIMIT 1;
  IF FOUND THEN
    upto := coalesce((
      SELECT place FROM outbox_home.outbox_held
      WHERE slot_name = slot AND place > after AND place <= upto AND (transaction_id, lsn) <> (following.transaction_id, following.lsn)
      ORDER BY place DESC LIMIT 1), after);
  END IF;
  events := 0;
  FOR sent IN
    WITH deleted AS (
      DELETE FROM outbox_home.outbox_held WHERE slot_name = slot AND place > after AND place <= upto AND place < 0 RETURNING outbox_table, event_id)
    SELECT outbox_table, array_agg(event_id) AS ids FROM deleted WHERE outbox_table <> $name$outbox_home.outbox_heartbeat$name$::regclass GROUP BY outbox_table
  LOOP
    events := events + cardinality(sent.ids);
    -- outbox_mark_published leaves the retained rows from before a new slot, and they would count as missed.
    IF outbox_home.outbox_entry(sent.outbox_table) IS DISTINCT FROM NULL AND outbox_home.outbox_is_owned(sent.outbox_table) THEN
      EXECUTE format(
        'UPDATE %s AS event SET published_at = now()
         WHERE id = ANY ($1) AND published_at IS NULL AND position <= $2
           AND NOT EXISTS (SELECT FROM %s AS held WHERE (held.event_id, held.outbox_table) = (event.id, $3) OFFSET 0)',
        sent.outbox_table, $name$outbox_home.outbox_held$name$)
      USING sent.ids, (SELECT baseline FROM outbox_home.outbox_marks WHERE outbox_table = sent.outbox_table), sent.outbox_table;
    END IF;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_spilled_delete(text, bigint, bigint) IS
  'Private: deletes the first spilled changes of a slot, which the relay has delivered or held. Returns the place up to which it did.';

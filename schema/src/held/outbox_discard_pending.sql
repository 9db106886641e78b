-- Discards a batch of undelivered events. outboxctl selects the events from the result of outbox_pending_events, and passes
-- all batches in one transaction. event_ids and lsns identify the events, and is_last is true for the last batch.
--
-- 1. The function deletes the events from outbox_held, where the CDC relay stores the events that it cannot send yet.
-- 2. It records the deleted events in outbox_held_discards, so that the CDC relay omits them if the slot sends them again.
-- 3. It settles the rows of those events, and marks the rows that wait for the polling relay, which have -1 as their LSN.
-- 4. It records in outbox_discarded the IDs of the rows that stay. "outboxctl replay" omits those events, unless the
--    operator names them by ID.
-- 5. After the last batch, it calls outbox_resume_repaired, which makes the relays notice the changes.
CREATE FUNCTION outbox_discard_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  of_slot record;
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);

  FOR of_slot IN
    WITH deleted AS (
      DELETE FROM outbox_home.outbox_held
      WHERE event_id = ANY (event_ids)
        AND ((event_id, coalesce(lsn - '0/0', 0)::bigint) IN (SELECT * FROM unnest(event_ids, lsns)) AND outbox_table = outbox) IS TRUE
      RETURNING slot_name, lsn, stored_lsn, event_id, row_position),
    remembered AS (
      INSERT INTO outbox_home.outbox_held_discards
      SELECT slot_name, coalesce(lsn, stored_lsn), event_id, CASE WHEN lsn IS NULL THEN outbox END FROM deleted
      WHERE coalesce(lsn, stored_lsn) IS NOT NULL ON CONFLICT DO NOTHING)
    SELECT slot_name, array_agg(row_position) AS positions, array_agg(event_id) AS ids FROM deleted GROUP BY slot_name
  LOOP
    PERFORM outbox_home.outbox_settle_held(of_slot.slot_name, outbox, of_slot.positions, of_slot.ids);
  END LOOP;
  EXECUTE format('UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND num_nulls(published_at) = 1', outbox)
  USING ARRAY(SELECT id FROM unnest(event_ids, lsns) AS given (id, lsn) WHERE lsn = -1);
  EXECUTE format(
    'INSERT INTO %s SELECT $2, id FROM %s WHERE id = ANY ($1) AND published_at >= now() ON CONFLICT DO NOTHING',
    $name$outbox_home.outbox_discarded$name$, outbox)
  USING event_ids, outbox;
  PERFORM outbox_home.outbox_resume_repaired(outbox) WHERE is_last;
END
$function$;

COMMENT ON FUNCTION outbox_discard_pending(regclass, uuid[], bigint[], boolean) IS
  'Private: outbox_discard for a batch of outbox_pending_events.';

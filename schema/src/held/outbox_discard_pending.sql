-- Discards a batch of undelivered events. outboxctl selects the events from the result of outbox_pending_events, and passes
-- all batches in one transaction. event_ids and lsns identify the events, and is_last is true for the last batch.
--
-- 1. The function deletes the events from outbox_held, where the CDC relay stores the events that it cannot send yet. That
--    table also stores spilled events, which outboxctl spill has moved out of a stalled slot. Spilled events cannot be
--    discarded, so the function leaves them there.
-- 2. It records the deleted events in outbox_held_discards, so that the CDC relay omits them if the slot sends them again.
-- 3. It marks the events' unpublished rows in the outbox table as published, and records their IDs in outbox_discarded.
--    That record is for the command "outboxctl replay", which sends published rows again. The command omits the events in
--    outbox_discarded, unless the operator names them by ID.
-- 4. It calls outbox_resume_repaired. After the last batch, that function makes the relays notice the discarded events of
--    all batches.
CREATE FUNCTION outbox_discard_pending(outbox regclass, event_ids uuid[], lsns bigint[], is_last boolean) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
DECLARE
  held_ids uuid[];
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);
  WITH deleted AS (
    DELETE FROM outbox_home.outbox_held
    WHERE event_id = ANY (event_ids)
      AND ((event_id, coalesce(lsn - '0/0', 0)::bigint) IN (SELECT * FROM unnest(event_ids, lsns)) AND outbox_table = outbox AND state <> 'spilled') IS TRUE
    RETURNING slot_name, lsn, stored_lsn, event_id),
  remembered AS (
    INSERT INTO outbox_home.outbox_held_discards
    SELECT slot_name, coalesce(lsn, stored_lsn), event_id, CASE WHEN lsn IS NULL THEN outbox END FROM deleted
    WHERE coalesce(lsn, stored_lsn) IS NOT NULL ON CONFLICT DO NOTHING)
  SELECT ARRAY(SELECT event_id FROM deleted) INTO held_ids;
  EXECUTE format(
    'WITH marked AS (UPDATE %s SET published_at = clock_timestamp() WHERE id = ANY ($1) AND num_nulls(published_at) = 1 RETURNING id)
     INSERT INTO %s SELECT $2, id FROM marked ON CONFLICT DO NOTHING', outbox, $name$outbox_home.outbox_discarded$name$)
  USING event_ids, outbox;
  PERFORM outbox_home.outbox_resume_repaired(outbox, held_ids, is_last);
END
$function$;

COMMENT ON FUNCTION outbox_discard_pending(regclass, uuid[], bigint[], boolean) IS
  'Private: outbox_discard for a batch of outbox_pending_events.';

-- Discards held events or releases them for a retry, and returns their IDs. It records them in outbox_held_discards, so
-- that the relay omits them if the slot redelivers them.
CREATE FUNCTION outbox_resolve_held(outbox regclass, event_ids uuid[], discard boolean) RETURNS uuid[]
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  stopped CONSTANT text[] := '{parked, topic_denied, topic_missing}';
  resolved uuid[];
BEGIN
  -- First, as in outbox_cdc_hold. The relay reads all its held events again when it sees the new number.
  UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1
  WHERE slot_name IN (SELECT slot_name FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped));
  -- An event that waits for its topic is resolved only by its ID.
  IF discard THEN
    WITH discarded AS (
      DELETE FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped) AND event_id = ANY (event_ids)
      RETURNING slot_name, lsn, event_id),
    remembered AS (
      INSERT INTO outbox_home.outbox_held_discards
      SELECT slot_name, coalesce(lsn, outbox_home.outbox_wal_end()), event_id, lsn IS NULL FROM discarded ON CONFLICT DO NOTHING)
    SELECT ARRAY(SELECT event_id FROM discarded) INTO resolved;
  ELSE
    WITH released AS (
      UPDATE outbox_home.outbox_held SET state = 'queued', reason = NULL, attempts = 0, is_refused = (is_refused OR reason = 'dropped-after-probe') IS TRUE, holds_topic = false
      WHERE outbox_table = outbox AND (state = 'parked' AND event_ids IS NULL OR state = ANY (stopped) AND event_id = ANY (event_ids))
      RETURNING slot_name, lsn, event_id),
    remembered AS ( -- the stored event may have been corrected, so it replaces the slot's
      INSERT INTO outbox_home.outbox_held_discards
      SELECT slot_name, coalesce(lsn, outbox_home.outbox_wal_end()), event_id, lsn IS NULL FROM released ON CONFLICT DO NOTHING)
    SELECT ARRAY(SELECT event_id FROM released) INTO resolved;
  END IF;
  -- Deletes the slot's copy of a fallback row, which a restart can have queued behind that row.
  DELETE FROM outbox_home.outbox_held AS held USING outbox_home.outbox_held_discards AS remembered
  WHERE remembered.event_id = ANY (resolved) AND remembered.covers_earlier AND held.event_id = remembered.event_id
    AND (held.slot_name = remembered.slot_name AND held.lsn < remembered.lsn AND held.state = 'queued') IS TRUE
    AND NOT EXISTS (
      SELECT FROM outbox_home.outbox_held_discards AS own
      WHERE own.event_id = held.event_id AND (own.slot_name = held.slot_name AND own.lsn = held.lsn) IS TRUE);
  -- Recovery would bring a discarded event back, or the original of a corrected one.
  DELETE FROM outbox_home.outbox_copies WHERE outbox_table = outbox AND event_id IN (SELECT unnest(resolved));
  RETURN resolved;
END
$function$;

COMMENT ON FUNCTION outbox_resolve_held(regclass, uuid[], boolean) IS
  'Private: part of outbox_release and outbox_discard.';

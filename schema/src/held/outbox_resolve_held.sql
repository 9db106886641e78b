-- Discards events in outbox_held, or releases them for a retry, and returns their IDs. outbox_discard and outbox_release
-- call it. outbox_held is the table in which the CDC relay lists ("holds") the events that it cannot send yet. The
-- function applies to two kinds of held event:
--
-- - Parked events. The relay has given up on sending them, and leaves the decision to an operator.
-- - Events that wait because their topic does not exist, or because Kafka denies access to that topic.
--
-- The function takes these steps:
--
-- 1. It increments the counter outbox_held_slots.operator_changes. When the CDC relay sees the new number, it reads all its
--    held events again. This update comes first so that the tables are locked in the same order as in
--    outbox_cdc_list_held.
-- 2. It discards or releases ("resolves") the events. An event that waits for its topic is resolved only if event_ids
--    contains its ID. If "discard" is true, the function settles their rows. Otherwise it changes their state to
--    'queued', and event_ids can be NULL to release all parked events.
CREATE FUNCTION outbox_resolve_held(outbox regclass, event_ids uuid[], discard boolean) RETURNS uuid[]
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  stopped CONSTANT text[] := '{parked, topic_denied, topic_missing}';
  resolved uuid[];
  positions bigint[];
BEGIN
  -- First, as in outbox_cdc_list_held. The relay reads all its held events again when it sees the new number.
  UPDATE outbox_home.outbox_held_slots SET operator_changes = operator_changes + 1
  WHERE slot_name IN (SELECT slot_name FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped));
  -- An event that waits for its topic is resolved only by its ID.
  IF discard THEN
    SELECT coalesce(array_agg(event_id), '{}'), array_agg(row_position) INTO resolved, positions FROM (
      SELECT * FROM outbox_home.outbox_held WHERE outbox_table = outbox AND state = ANY (stopped) AND event_id = ANY (event_ids) FOR UPDATE) AS chosen;
    PERFORM outbox_home.outbox_settle_listed(outbox, positions, resolved);
  ELSE
    WITH released AS (
      UPDATE outbox_home.outbox_held SET state = 'queued', reason = NULL, attempts = 0, is_refused = (is_refused OR reason = 'dropped-after-probe') IS TRUE, holds_topic = false
      WHERE outbox_table = outbox AND (state = 'parked' AND event_ids IS NULL OR state = ANY (stopped) AND event_id = ANY (event_ids))
      RETURNING event_id)
    SELECT ARRAY(SELECT event_id FROM released) INTO resolved;
  END IF;
  RETURN resolved;
END
$function$;

COMMENT ON FUNCTION outbox_resolve_held(regclass, uuid[], boolean) IS
  'Private: part of outbox_release and outbox_discard.';

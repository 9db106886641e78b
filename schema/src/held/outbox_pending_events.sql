-- Lists the undelivered events of an outbox in order, without their payloads and headers. outboxctl calls this function to
-- show events, and to select the events to correct or discard. The list has two parts.
--
-- The first part is the events that the CDC relay holds. Their LSN is returned as 0.
--
-- The second part is the rows of the outbox table that the polling relay has yet to send. Their LSN is returned as -1. A
-- row whose published_at is NULL does not always belong in this part, because the CDC relay's backlog is left out.
-- The function therefore lists such a row only in these cases:
-- - The row is parked, which means that the polling relay has failed to send it and has stopped retrying.
-- - The table outbox_registry says that the outbox's relay is "polling".
-- - outbox_registry says that the relay is "unknown", and the polling relay's table of parked events has any row, which
--   suggests that the outbox is polled.
--
-- An operator can change the aggregate type of a parked row with outbox_correct. The stored reason for parking then refers
-- to the old type, so the second part shows "corrected" in place of that reason.
CREATE FUNCTION outbox_pending_events(outbox regclass)
RETURNS TABLE (event_id uuid, lsn bigint, state text, reason text, aggregate_hash bigint, aggregate_type text, topic text)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
#variable_conflict use_column
DECLARE
  parked CONSTANT regclass := outbox_home.outbox_parked_table(outbox);
BEGIN
  PERFORM outbox_home.outbox_need_owned(outbox);
  RETURN QUERY EXECUTE format(
    $sql$SELECT event_id, 0::bigint, CASE WHEN holds_topic THEN 'holds_topic' WHEN state LIKE 'topic%%' THEN 'awaits_topic' ELSE state END,
       CASE state WHEN 'parked' THEN reason ELSE state END, aggregate_hash,
       (SELECT aggregate_type::text FROM %s WHERE id = held.event_id AND (position = held.row_position) IS TRUE LIMIT 1), nullif(topic, '')
     FROM %s AS held WHERE outbox_table = $1 ORDER BY row_position$sql$, outbox, $name$outbox_home.outbox_held$name$)
  USING outbox;
  IF parked IS NOT NULL THEN
    -- Under CDC, an unpublished row may have been sent. After outbox_correct, the reason is that of another aggregate type.
    RETURN QUERY EXECUTE format(
      $sql$SELECT id, -1::bigint, coalesce(parked.state, 'queued'),
        CASE WHEN parked.aggregate_type <> event.aggregate_type THEN 'corrected' ELSE coalesce(parked.reason, 'queued') END,
        hashtextextended(concat_ws(' ', event.aggregate_type, event.aggregate_id), 0), event.aggregate_type::text, NULL::text
      FROM %1$s AS event LEFT JOIN %2$s AS parked ON parked.event_id = id AND parked.state = 'parked'
      WHERE published_at IS NULL AND (parked.state IS NOT NULL OR $1 = 'polling' OR $1 = 'unknown' AND EXISTS (TABLE %2$s)) ORDER BY position$sql$,
      outbox, parked)
    USING (outbox_home.outbox_entry(outbox)).relay;
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_pending_events(regclass) IS
  'Private: the held events of an outbox and those that the polling relay has yet to send, in order and without content.';

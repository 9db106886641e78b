-- Discards a slot's timestamps from before the server's clock was set back. The function acts only if one of the slot's
-- timestamps lies in the future. If such timestamps were kept, they would look like new progress of the relay once the
-- clock reached them. The callers are outbox_beat, which writes the connector's heartbeats, and outbox_set_copy_after.
--
-- The timestamps are in the slot's heartbeats, and in the slot's row of outbox_copying. The function deletes the heartbeats
-- that lie in the future, and resets the times in that row.
--
-- The row of outbox_copying decides when writers store safety copies, from which events can be restored if the slot is
-- lost. With each heartbeat, the connector reports the time up to which Kafka has acknowledged every record. outbox_beat
-- stores the reported time in the row's column acknowledged_at.
--
-- When this function discards the timestamps, it sets acknowledged_at to -infinity. That value has two effects:
-- - Writers store a safety copy of every event, as they do whenever acknowledged_at is too old.
-- - outbox_beat ignores the times that the connector reports, because those times can still date from before the clock was
--   set back. outbox_beat accepts the reported times again once the slot has confirmed a new heartbeat.
CREATE FUNCTION outbox_forget_future_times(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  WITH future AS (DELETE FROM outbox_home.outbox_heartbeat WHERE slot_name = slot AND beat_at > (SELECT clock_timestamp()) RETURNING 1)
  UPDATE outbox_home.outbox_copying AS state
  SET enabled_at = clock_timestamp(), acknowledged_at = '-infinity', forced_at = NULL, spilled_at = NULL
  WHERE slot_name = slot AND (outbox_home.outbox_has_future_times(state) OR EXISTS (TABLE future))
$function$;

COMMENT ON FUNCTION outbox_forget_future_times(text) IS
  'Private: discards the times of a slot that were stored before the clock was set back.';

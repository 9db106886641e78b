-- Stores in outbox_copying.acknowledged_at the "acknowledged time", which is the time up to which Kafka has acknowledged
-- every record. outbox_beat calls this function for each heartbeat of a connector that deletes the safety copies of
-- delivered events.
--
-- Writers store safety copies when the acknowledged time is older than a certain delay. An operator can set that delay with
-- outbox_set_copy_after. The default delay is derived from the argument declared_age, with which the connector reports how
-- old the acknowledged time can get while the connector is healthy. The operator's setting and declared_age together are
-- the "rule for copying".
--
-- If the slot is lost, outbox_record_gap has to know since when every event has a copy. It calculates that time as the
-- acknowledged time plus the delay. But writers may not have followed the current rule for that long. The column enabled_at
-- therefore records since when they have followed it, and no event before enabled_at is assumed to have a copy.
--
-- The function takes these steps:
-- 1. At the first acknowledgment, it sets enabled_at to the current time if the acknowledged time is older than enabled_at.
--    The reason is that writers count the delay from enabled_at until the first acknowledgment. Suppose that enabled_at is
--    12:00:00 and the delay is 30 seconds, so writers would begin to copy at 12:00:30. At 12:00:10, the connector reports
--    its first acknowledged time, 11:55:00. By the calculation above, copying began at 11:55:30. In fact it begins only
--    with this call, so enabled_at becomes 12:00:10.
-- 2. It stores the acknowledged time, but never moves acknowledged_at back. An older time can be reported after a restart
--    of the connector's task, because the slot then sends old heartbeats again, and the task first reports their times.
-- 3. It allows for the transactions that were open when the rule last changed, which outbox_note_new_rule has listed. Those
--    transactions can have written events without copies, so the function keeps moving enabled_at forward until they have
--    ended.
-- 4. It stores declared_age in the column healthy_age. If the value differs from the previous one, the rule has changed,
--    and the function records that with outbox_note_new_rule.
CREATE FUNCTION outbox_note_acknowledged(slot text, declared_age interval, acknowledged timestamptz) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  state outbox_home.outbox_copying;
  open_at_new_rule text[];
BEGIN
  PERFORM outbox_home.outbox_track_copies(slot);
  SELECT * INTO state FROM outbox_home.outbox_copying WHERE slot_name = slot FOR UPDATE;
  -- Until the first acknowledgment, writers have counted from enabled_at. An older one starts their copies only now.
  IF state.acknowledged_at IS NULL AND acknowledged < state.enabled_at THEN
    state.enabled_at := clock_timestamp();
  END IF;
  -- A restarted task first reports the old heartbeats that its slot repeats.
  state.acknowledged_at := greatest(state.acknowledged_at, acknowledged);

  SELECT basis::text[] INTO open_at_new_rule FROM outbox_home.outbox_bookmarks WHERE subject = 'open at new rule' AND scope = slot;
  IF FOUND AND state.acknowledged_at >= state.enabled_at THEN
    state.enabled_at := clock_timestamp();
    DELETE FROM outbox_home.outbox_bookmarks
    WHERE subject = 'open at new rule' AND scope = slot AND NOT open_at_new_rule && outbox_home.outbox_open_transactions();
  END IF;

  UPDATE outbox_home.outbox_copying
  SET healthy_age = declared_age, relay_cluster = outbox_home.outbox_cluster(), enabled_at = state.enabled_at, acknowledged_at = state.acknowledged_at
  WHERE slot_name = slot;
  IF state.healthy_age IS DISTINCT FROM declared_age THEN
    PERFORM outbox_home.outbox_note_new_rule(slot);
  END IF;
END
$function$;

COMMENT ON FUNCTION outbox_note_acknowledged(text, interval, timestamp with time zone) IS
  'Private: the part of outbox_beat that decides when writers store safety copies.';

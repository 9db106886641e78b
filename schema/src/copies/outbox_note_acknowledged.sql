-- Stores a slot's "acknowledged time" in outbox_copying.acknowledged_at. That is the time up to which Kafka has
-- acknowledged every record. The connector reports it with its heartbeats.
--
-- The acknowledged time decides when writers store safety copies. A safety copy is a row of outbox_copies, from which an
-- event can be restored if the slot is lost. outbox_beat calls this function for each heartbeat, provided that the
-- connector is one that deletes the copies of delivered events.
--
-- Writers store copies when the acknowledged time is older than a certain delay. An operator can set that delay with
-- outbox_set_copy_after. The default delay is derived from the argument declared_age. That argument comes from the
-- connector, and is the greatest age that the acknowledged time can reach while the connector is healthy. The operator's
-- setting and declared_age together are the "rule for copying". The column enabled_at records when writers began to follow
-- the current rule.
--
-- If the slot is lost, outbox_record_gap needs the time from which every event has a copy. It calculates that time as the
-- acknowledged time plus the delay. If enabled_at is later, it uses enabled_at instead, because an event that was written
-- under an earlier rule may have no copy.
--
-- The function takes these steps:
-- 1. It corrects enabled_at when the connector reports its first acknowledged time. Until that first acknowledgment,
--    writers count the delay from enabled_at. Suppose that enabled_at is 12:00:00 and the delay is 30 seconds, so writers
--    would begin to copy at 12:00:30. At 12:00:10, the connector reports its first acknowledged time, 11:55:00. That time
--    is older than the delay, so writers begin to copy at once. But outbox_record_gap would assume that they began at
--    12:00:00, which is the later of 11:55:30 and enabled_at. So if the first acknowledged time is older than enabled_at,
--    the function sets enabled_at to the current time, here 12:00:10.
-- 2. It stores the acknowledged time, but never moves acknowledged_at back. The connector can report an older time after
--    its task has restarted, because the slot then sends old heartbeats again, and the task first reports the times of
--    those heartbeats.
-- 3. It moves enabled_at forward if the rule has changed recently. A transaction that was open when the rule changed can
--    have written events without copies. outbox_note_new_rule has stored a list of those transactions, and the calls of
--    this function keep moving enabled_at forward until all of them have ended.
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

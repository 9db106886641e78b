-- Stores in outbox_copying.acknowledged_at the time up to which Kafka has acknowledged every record. Writers store safety
-- copies when that time is too old. outbox_beat calls this function for each heartbeat of a connector that deletes copies.
-- "declared_age" is how old the acknowledged time can get while that connector is healthy.
--
-- The function also maintains enabled_at, the time from which the current rule for copying counts. The rule consists of
-- declared_age and the delay from outbox_set_copy_after. If the slot is lost, only events after enabled_at are assumed to
-- have copies.
--
-- 1. Before the first acknowledgment, writers measure the age from enabled_at instead of acknowledged_at. If the first
--    acknowledged time is older than enabled_at, it calls for an earlier start of copying than writers have used. Writers
--    can follow it only from this call on, so enabled_at is set to the current time.
-- 2. acknowledged_at never moves back. After a restart of the connector's task, the slot sends old heartbeats again, and
--    the task first reports their old times.
-- 3. outbox_note_new_rule may have listed transactions that were open when the rule changed. Those transactions can have
--    written events without copies, so enabled_at keeps moving forward until they have ended.
-- 4. If declared_age differs from the stored value, healthy_age, the function records that the rule has changed.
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

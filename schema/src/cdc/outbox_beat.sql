-- Writes a heartbeat for a slot. OutboxCdcSource calls this function at each heartbeat interval, also while it has no slot
-- and reads the outboxes from their tables. "acknowledged" is the time up to which Kafka has acknowledged every record.
--
-- The setting outbox.parks of the caller's transaction says whether the connector sends held events. The function records
-- that in outbox_held_slots.
--
-- It also deletes the heartbeats that the connector has passed, and those that lie in the future because the server's
-- clock was set back. After such a change, "acknowledged" can still be a time from the old clock, and is then ignored.
CREATE FUNCTION outbox_beat(slot text DEFAULT 'outbox', acknowledged timestamptz DEFAULT NULL) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  beats_at CONSTANT timestamptz := clock_timestamp();
  reached CONSTANT timestamptz := CASE WHEN acknowledged <= beats_at THEN acknowledged END;
  read_until CONSTANT timestamptz := outbox_home.outbox_read_until(slot);
BEGIN
  IF NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot AND database = current_database())
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_served_by(slot)) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_object',
      MESSAGE = format('outbox_beat: slot "%s" does not exist in database %I.', slot, current_database()),
      HINT = 'Pass the value of the connector''s slot.name.';
  END IF;
  UPDATE outbox_home.outbox_held_slots SET is_served = NOT is_served
  WHERE slot_name = slot AND is_served <> (current_setting('outbox.parks', true) IS NOT DISTINCT FROM 'true');
  DELETE FROM outbox_home.outbox_heartbeat
  WHERE slot_name = slot AND (beat_at < greatest(read_until, reached) OR beat_at > beats_at);
  INSERT INTO outbox_home.outbox_heartbeat (slot_name, beat_at, lsn, system_identifier, acknowledged)
  SELECT slot, beats_at, outbox_home.outbox_wal_end() - '0/0', system_identifier, reached FROM pg_control_system()
  ON CONFLICT DO NOTHING;
END
$function$;

COMMENT ON FUNCTION outbox_beat(text, timestamp with time zone) IS
  'Writes a heartbeat for a slot and prunes the older delivered ones. OutboxCdcSource calls it, and passes as `acknowledged` the time up to which Kafka has acknowledged every record. outbox_status uses that time.';

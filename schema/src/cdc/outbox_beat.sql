-- Writes a heartbeat for a slot, and records what the calling connector supports. OutboxCdcSource calls this function at
-- each heartbeat interval. Debezium's own connector class, PostgresConnector, can call it from heartbeat.action.query, and
-- an operator can call it manually. The argument "acknowledged" is the acknowledged time, which is the time up to which
-- Kafka has acknowledged every record.
--
-- A connector may have to handle three kinds of stored events:
-- - A safety copy is a row of outbox_copies, from which an event can be restored if the slot is lost.
-- - A spilled event is one that "outboxctl spill" has moved from a stalled slot into outbox_held, to release WAL. To spill
--   a slot is to move its events in this way.
-- - A held event is one that the connector has stored in outbox_held, because it cannot send the event yet.
--
-- A connector tells the function what it supports through two settings of its transaction. An operator's call has neither
-- setting.
-- - outbox.healthy_age is the greatest age that the acknowledged time can reach while the connector is healthy. Only a
--   connector that deletes the safety copies of delivered events sets it.
-- - outbox.parks is set only by a connector that sends spilled events. The value is true if the connector also sends
--   ("releases") held events once they can be delivered, and false if it does not.
--
-- After it has checked that the slot exists, the function takes these steps:
-- 1. It records in outbox_spills.is_served whether the connector sends spilled events, and in outbox_held_slots.is_served
--    whether the connector sends held events. A slot can be spilled only while outbox_spills.is_served is true. An
--    operator's call never sets that column to false, because spilling must remain possible while the connector is down.
-- 2. It discards any stored times that lie in the future because the server's clock was set back. After the clock was set
--    back, "acknowledged" can still be a time from the old clock. The function therefore ignores that argument until the
--    slot has confirmed a heartbeat with a time from the new clock.
-- 3. It handles the safety copies, in one of two ways. If outbox.healthy_age is set, the function stores the acknowledged
--    time, and writers store safety copies whenever that time is too old. If a connector calls without outbox.healthy_age,
--    that connector would never delete the copies. The function therefore makes writers stop storing copies, and processes
--    a batch of the existing copies itself. A copy is restored if the slot has lost its event, and deleted if its event has
--    been delivered.
-- 4. It deletes the heartbeats that are older than the newest heartbeat that the slot has confirmed. It then inserts the
--    new heartbeat.
CREATE FUNCTION outbox_beat(slot text DEFAULT 'outbox', acknowledged timestamptz DEFAULT NULL) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  read_until CONSTANT timestamptz := outbox_home.outbox_read_until(slot);
  -- Only a connector that deletes safety copies sets it.
  declared_age CONSTANT interval := nullif(current_setting('outbox.healthy_age', true), '');
  is_from_relay CONSTANT boolean := acknowledged IS NOT NULL OR current_setting('application_name') ~ '^(outbox-cdc|Debezium)'
    OR outbox_home.outbox_slot_skip(slot) IS NOT NULL;
BEGIN
  IF NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = slot AND database = current_database()) THEN
    RAISE EXCEPTION USING
      ERRCODE = 'undefined_object',
      MESSAGE = format('outbox_beat: slot "%s" does not exist in database %I.', slot, current_database()),
      HINT = 'Pass the value of the connector''s slot.name.';
  END IF;
  -- The setting is true for a connector that releases held events, and false for one that sends only spilled ones.
  -- An operator's call must not end spilling while the connector is away.
  UPDATE outbox_home.outbox_spills SET is_served = NOT is_served
  WHERE slot_name = slot AND is_served <> (coalesce(current_setting('outbox.parks', true), '') <> '') AND (NOT is_served OR is_from_relay);
  UPDATE outbox_home.outbox_held_slots SET is_served = NOT is_served
  WHERE slot_name = slot AND is_served <> (current_setting('outbox.parks', true) IS NOT DISTINCT FROM 'true');
  PERFORM outbox_home.outbox_forget_future_times(slot);
  -- After the clock was set back, the slot first has to confirm a heartbeat with the new time.
  IF EXISTS (
    SELECT FROM outbox_home.outbox_copying WHERE slot_name = slot AND acknowledged_at = '-infinity' AND (read_until >= enabled_at) IS NOT TRUE)
  THEN
    acknowledged := NULL;
  END IF;
  IF declared_age IS NOT NULL THEN
    PERFORM outbox_home.outbox_note_acknowledged(slot, declared_age, CASE WHEN acknowledged <= clock_timestamp() THEN acknowledged END);
  ELSIF is_from_relay THEN
    UPDATE outbox_home.outbox_copying SET healthy_age = NULL WHERE slot_name = slot AND healthy_age IS NOT NULL;
    IF outbox_home.outbox_has_copies(slot) THEN
      PERFORM outbox_home.outbox_cdc_settle_copies(slot, 10000);
    END IF;
  END IF;
  DELETE FROM outbox_home.outbox_heartbeat WHERE slot_name = slot AND beat_at < read_until;
  INSERT INTO outbox_home.outbox_heartbeat (slot_name, beat_at, lsn, system_identifier, acknowledged)
  SELECT slot, clock_timestamp(), pg_current_wal_insert_lsn() - '0/0', system_identifier,
         CASE WHEN acknowledged <= clock_timestamp() THEN acknowledged END
  FROM pg_control_system()
  ON CONFLICT DO NOTHING;
END
$function$;

COMMENT ON FUNCTION outbox_beat(text, timestamp with time zone) IS
  'Writes a heartbeat for a slot and prunes the older confirmed ones. OutboxCdcSource calls it; with Debezium''s own class, call it from heartbeat.action.query. A heartbeat counts as delivered once the slot has confirmed it, after the worker''s next offset flush. OutboxCdcSource also passes `acknowledged`, the time up to which Kafka has acknowledged every record. outbox_status uses it, and it tells writers when to store safety copies.';

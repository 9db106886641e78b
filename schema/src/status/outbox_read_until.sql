-- Returns the time up to which a slot has been read, or NULL if that is unknown. This is the time of the newest heartbeat
-- whose LSN the relay has confirmed to the slot. Heartbeats from another PostgreSQL cluster, and heartbeats with a time in
-- the future, are ignored.
--
-- The view outbox_status computes the relay's delay from the result, and outbox_beat deletes the heartbeats that are older
-- than the result.
CREATE FUNCTION outbox_read_until(slot text) RETURNS timestamptz
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT max(beat.beat_at)
  FROM outbox_home.outbox_heartbeat AS beat
  JOIN pg_control_system() AS server USING (system_identifier)
  JOIN pg_replication_slots AS s ON s.slot_name = slot AND s.database = current_database()
  WHERE beat.slot_name = slot AND beat.lsn <= s.confirmed_flush_lsn - '0/0' AND beat.beat_at <= clock_timestamp()
$function$;

COMMENT ON FUNCTION outbox_read_until(text) IS 'Private: the time of the newest heartbeat that a slot has confirmed.';

-- Records in outbox_copying how far outboxctl spill has secured the events of a slot. The command secures an event either
-- by moving it out of the slot into a table, or by storing a safety copy of it in outbox_copies. The function returns the
-- column copied_lsn, so that a later run of the command can continue copying from that LSN.
--
-- - "copied" is the new value of copied_lsn. The events of every transaction that committed before this LSN have been
--   copied. NULL keeps the stored value.
-- - "spilled" is a point in time. Every event that was written before that time has been secured. The function stores it in
--   spilled_at, unless it is NULL or earlier than the stored value.
-- - "forces_copies", if true, makes writers store a safety copy of each new event. The column forced_at holds the time at
--   which they must start. A writer caches its decision about copies for one second, so the function sets forced_at one
--   second into the future. Copying stays forced until Kafka has acknowledged every record up to a time after forced_at. A
--   call with false does not end it.
CREATE FUNCTION outbox_cdc_secured(slot text, copied pg_lsn, spilled timestamptz, forces_copies boolean) RETURNS pg_lsn
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT outbox_home.outbox_track_copies(slot);
  UPDATE outbox_home.outbox_copying AS state SET copied_lsn = coalesce(copied, copied_lsn), spilled_at = greatest(spilled_at, spilled),
    forced_at = CASE WHEN forces_copies AND (forced_at IS NULL OR acknowledged_at > forced_at) THEN clock_timestamp() + interval '1 second' ELSE forced_at END
  FROM pg_control_system() AS server WHERE slot_name = slot AND state.system_identifier = server.system_identifier
  RETURNING copied_lsn
$function$;

COMMENT ON FUNCTION outbox_cdc_secured(text, pg_lsn, timestamp with time zone, boolean) IS
  'Private: records how far outboxctl spill has moved or copied the events of a slot. Returns the LSN up to which it has copied.';

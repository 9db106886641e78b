-- Records in outbox_copying how far outboxctl spill has secured the events of a slot. An event is secured when it has been
-- moved out of the slot into a table, or has a safety copy. The function returns the stored value of "copied", from which a
-- later run of the command continues.
-- - "copied" is the LSN before which every committed transaction has been copied. NULL keeps the stored value.
-- - "spilled" is the time before which every event has been moved or copied. NULL keeps the stored value.
-- - "forces_copies" makes writers store safety copies until Kafka acknowledges something newer. The recorded start,
--   forced_at, lies one second ahead, because a writer caches its decision about copies for that long.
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

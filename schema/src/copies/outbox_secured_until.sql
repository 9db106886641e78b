-- Returns the time up to which the events of a slot are safe even if the slot is lost, or NULL if no such time is known. An
-- event is safe if Kafka has acknowledged it, or if outboxctl spill has moved or copied it into a table. outbox_record_gap
-- uses the result as the start of a possible gap, which is a period whose events may never reach Kafka.
--
-- The connector's heartbeats record how far Kafka has acknowledged the events, and outbox_copying.spilled_at records how
-- far outboxctl spill has stored them. The function ignores a heartbeat or a spill whose recorded time lies in the future.
-- Such a time was recorded before the server's clock was set back.
CREATE FUNCTION outbox_secured_until(slot text) RETURNS timestamptz
LANGUAGE sql STABLE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT greatest(
    (SELECT max(acknowledged) FROM outbox_home.outbox_heartbeat WHERE slot_name = slot AND beat_at <= clock_timestamp()),
    (SELECT spilled_at FROM outbox_home.outbox_copying WHERE slot_name = slot AND spilled_at <= clock_timestamp()))
$function$;

COMMENT ON FUNCTION outbox_secured_until(text) IS
  'Private: the time up to which the events of a slot are delivered or stored.';

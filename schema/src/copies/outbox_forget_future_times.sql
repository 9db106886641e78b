-- Otherwise they would look like progress once the clock has reached them.
CREATE FUNCTION outbox_forget_future_times(slot text) RETURNS void
LANGUAGE sql
SET search_path = pg_catalog, pg_temp
AS $function$
  DELETE FROM outbox_home.outbox_heartbeat WHERE slot_name = slot AND beat_at > (SELECT clock_timestamp());
  -- Writers keep copying until Kafka has acknowledged something newer.
  UPDATE outbox_home.outbox_copying AS state
  SET enabled_at = clock_timestamp(), forced_at = clock_timestamp(), acknowledged_at = NULL, spilled_at = NULL
  WHERE slot_name = slot AND outbox_home.outbox_has_future_times(state);
$function$;

COMMENT ON FUNCTION outbox_forget_future_times(text) IS
  'Private: discards the times of a slot that were stored before the clock was set back.';

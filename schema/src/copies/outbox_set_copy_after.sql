-- Sets when the writers of an outbox start to store safety copies, and regenerates the outbox's write functions. A safety
-- copy is a copy of an event in the table outbox_copies, from which the event can be restored if the slot is lost.
-- Operators call this function, directly or through outboxctl install --copy-after. "after" has one of these values:
-- - An interval from 0s to 1 year. Copying starts when Kafka has acknowledged nothing for that long, so 0s copies every
--   event.
-- - "never". Writers store no copies.
-- - "default". The interval is 30 seconds, or longer if the connector reports less often.
--
-- The default depends on the connector because writers learn of Kafka's acknowledgments only from the reports in the
-- connector's heartbeats. If a healthy connector can go more than 30 seconds without reporting an acknowledgment, the
-- default interval is extended to that longer time. Otherwise writers would store copies although the connector is healthy.
CREATE FUNCTION outbox_set_copy_after(after text, outbox regclass DEFAULT 'outbox') RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  duration interval;
  previous text;
BEGIN
  PERFORM outbox_home.outbox_check_arguments('outbox_set_copy_after'::text, 1, outbox);
  IF after NOT IN ('never', 'default') OR after IS NULL THEN
    BEGIN
      duration := after;
    EXCEPTION WHEN data_exception THEN
      duration := NULL;
    END;
    IF (duration BETWEEN interval '0' AND interval '1 year') IS NOT TRUE THEN
      RAISE EXCEPTION USING
        ERRCODE = 'invalid_parameter_value',
        MESSAGE = format('outbox_set_copy_after: expected never, default, or an interval between 0s and 1 year, found %L.', after),
        HINT = 'For example, 0s copies every transient event.';
    END IF;
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('org.outboxconnect.outbox_create', 0));
  previous := outbox_home.outbox_template_copy_setting(outbox);
  DELETE FROM outbox_home.outbox_copy_times WHERE outbox_table = outbox;
  INSERT INTO outbox_home.outbox_copy_times (outbox_table, copy_after) SELECT outbox, duration WHERE after <> 'default';
  IF outbox_home.outbox_template_copy_setting(outbox) IS DISTINCT FROM previous THEN
    PERFORM outbox_home.outbox_forget_future_times(slot_name) FROM outbox_home.outbox_shards WHERE outbox_table = outbox;
    PERFORM outbox_home.outbox_note_new_rule(slot_name) FROM outbox_home.outbox_shards WHERE outbox_table = outbox;
  END IF;
  PERFORM outbox_home.outbox_regenerate(outbox);
END
$function$;

COMMENT ON FUNCTION outbox_set_copy_after(text, regclass) IS
  'Sets how long Kafka may acknowledge nothing before writers also store a safety copy of each transient event: an interval, `never`, or `default`. That is 30 seconds, or longer if the connector reports less often. With `0s`, every event is copied. It needs OutboxCdcSource.';

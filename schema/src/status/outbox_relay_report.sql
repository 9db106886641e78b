-- Adds a relay's new publish errors and quarantined events to the counters in outbox_registry, which the view outbox_status
-- shows. "errors" and "quarantined" are the numbers since the relay's last report, and "cause" describes the latest error.
--
-- The relay passes "outbox" if it knows the table that the events came from. If a CDC relay does not know the table, it
-- passes "slot" instead, and the numbers are added to every outbox of that slot.
CREATE FUNCTION outbox_relay_report(outbox regclass, slot text, errors integer, cause text, quarantined integer) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_registry
  SET publish_errors = publish_errors + greatest(errors, 0),
      publish_error = CASE WHEN errors > 0 THEN left(cause, 500) ELSE publish_error END,
      publish_error_at = CASE WHEN errors > 0 THEN clock_timestamp() ELSE publish_error_at END,
      quarantined_events = quarantined_events + greatest(quarantined, 0)
  WHERE outbox_table = outbox
     OR outbox_table IN (SELECT outbox_table FROM outbox_home.outbox_shards WHERE slot_name = slot AND relay IN ('cdc', 'switching'))
$function$;

COMMENT ON FUNCTION outbox_relay_report(regclass, text, integer, text, integer) IS
  'Private: adds publish errors and quarantined events to the counters of an outbox, or of all outboxes of a slot.';

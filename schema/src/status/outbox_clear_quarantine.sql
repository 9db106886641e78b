-- Resets the count of quarantined events that the view outbox_status shows, for one outbox or, given NULL, for all
-- outboxes. It returns whether any count was above zero. An operator calls it after dealing with the events, which ends the
-- monitor's alert about them. The records in the quarantine topic are not affected.
CREATE FUNCTION outbox_clear_quarantine(outbox regclass DEFAULT NULL) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  UPDATE outbox_home.outbox_registry SET quarantined_events = 0
  WHERE (outbox_table = outbox OR outbox IS NULL) AND quarantined_events > 0;
  RETURN FOUND;
END
$function$;

COMMENT ON FUNCTION outbox_clear_quarantine(regclass) IS
  'Resets outbox_status.quarantined_events for an outbox, or for all outboxes. Returns whether there were any.';

-- Clears the warning of a possible gap that the view outbox_status shows, and returns whether there was such a warning. If
-- "outbox" is NULL, it clears the warnings of all outboxes. An operator calls it after checking the events that may not
-- have reached Kafka.
CREATE FUNCTION outbox_clear_gap(outbox regclass DEFAULT NULL) RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  UPDATE outbox_home.outbox_registry SET possible_gap = NULL, possible_gap_at = NULL
  WHERE (outbox_table = outbox OR outbox IS NULL) AND possible_gap IS NOT NULL;
  RETURN FOUND;
END
$function$;

COMMENT ON FUNCTION outbox_clear_gap(regclass) IS
  'Acknowledges the possible gap that outbox_status shows for an outbox, or for all outboxes. Returns whether there was one.';

-- Records a possible gap for the outboxes of a slot. A possible gap is a warning that events may be missing from the
-- database or from Kafka. The view outbox_status shows "reason" to the operator, until outbox_clear_gap is called.
CREATE FUNCTION outbox_note_gap(slot text, reason text) RETURNS void
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_registry SET possible_gap = reason, possible_gap_at = clock_timestamp()
  WHERE outbox_table IN (SELECT outbox FROM outbox_home.outbox_served_by(slot))
$function$;

COMMENT ON FUNCTION outbox_note_gap(text, text) IS 'Private: records a possible gap for the outboxes of a slot.';

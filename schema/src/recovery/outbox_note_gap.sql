-- Records a possible gap for the outboxes of a slot. The view outbox_status shows "reason" to the operator.
-- OutboxCdcSource, outboxctl and other functions of this schema call it. The gap is recorded in full, whether or not safety
-- copies exist. To record the loss of a slot, where safety copies can cover part of the gap, callers use outbox_record_gap
-- instead.
CREATE FUNCTION outbox_note_gap(slot text, reason text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_record_gap(slot, reason, false);
END
$function$;

COMMENT ON FUNCTION outbox_note_gap(text, text) IS 'Private: records a possible gap for the outboxes of a slot.';

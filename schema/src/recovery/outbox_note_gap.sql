-- Records a possible gap, which is a period whose events may have been lost, for the outboxes of a slot. The view
-- outbox_status shows "reason" to the operator. The callers of this function are OutboxCdcSource, outboxctl and other
-- functions of this schema.
--
-- This function records the whole period, even if some of its events have safety copies. A safety copy is a row of
-- outbox_copies from which a lost event can be restored. To record the loss of a slot, callers use outbox_record_gap
-- instead. outbox_record_gap can leave out the part of the period in which every event has a copy.
CREATE FUNCTION outbox_note_gap(slot text, reason text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_record_gap(slot, reason, false);
END
$function$;

COMMENT ON FUNCTION outbox_note_gap(text, text) IS 'Private: records a possible gap for the outboxes of a slot.';

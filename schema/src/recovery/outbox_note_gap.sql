-- Records a possible gap for the outboxes of a slot. The view outbox_status shows "reason" to the operator. The callers of
-- this function are OutboxCdcSource, outboxctl and other functions of this schema.
--
-- A gap covers the period during which events may have been lost. This function records the whole period, even if some of
-- the events in that period have safety copies. To record the loss of a slot, callers use outbox_record_gap instead. That
-- function can leave out the part of the period in which every event has a copy, because those events can be restored.
CREATE FUNCTION outbox_note_gap(slot text, reason text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_record_gap(slot, reason, false);
END
$function$;

COMMENT ON FUNCTION outbox_note_gap(text, text) IS 'Private: records a possible gap for the outboxes of a slot.';

-- Records a possible gap for the outboxes of a slot. The view outbox_status shows "reason" to the operator. The callers of
-- this function are OutboxCdcSource, outboxctl and other functions of this schema.
--
-- A gap has a period, during which events may have been lost. This function records the whole period, even if the events of
-- part of it have safety copies. To record the loss of a slot, callers use outbox_record_gap instead, which can leave out
-- the time for which the events can be restored from their copies.
CREATE FUNCTION outbox_note_gap(slot text, reason text) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_record_gap(slot, reason, false);
END
$function$;

COMMENT ON FUNCTION outbox_note_gap(text, text) IS 'Private: records a possible gap for the outboxes of a slot.';

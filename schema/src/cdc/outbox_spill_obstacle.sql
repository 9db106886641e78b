-- Returns the reason why "outboxctl spill" must not drop a slot, or NULL if every event in the slot also has a row that
-- OutboxCdcSource will read. That command and "outboxctl doctor" call it.
CREATE FUNCTION outbox_spill_obstacle(slot text) RETURNS text
LANGUAGE sql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT CASE
    WHEN count(*) FILTER (WHERE relay IN ('cdc', 'switching')) = 0
      THEN 'it is not the registered slot of an outbox that OutboxCdcSource reads, so nothing would create it again'
    ELSE coalesce(
      outbox_home.outbox_takeover_problem(slot, min(publication)),
      (SELECT 'it can have events from before the upgrade that have no row yet. Start the upgraded connector, which gives them rows'
       FROM outbox_home.outbox_slots WHERE slot_name = slot AND rowless_until IS NOT NULL)) END
  FROM outbox_home.outbox_served_by(slot)
$function$;

COMMENT ON FUNCTION outbox_spill_obstacle(text) IS 'Returns why outboxctl spill would refuse a slot, or NULL.';

-- Records that "outboxctl spill" has checked a slot, so that "outboxctl doctor" can tell whether the command is scheduled.
-- It does not wait for a lock on the slot's row.
CREATE FUNCTION outbox_note_spill_check(slot text) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots SET spill_checked_at = now()
  WHERE slot_name = (SELECT slot_name FROM outbox_home.outbox_slots WHERE slot_name = slot FOR UPDATE SKIP LOCKED)
$function$;

COMMENT ON FUNCTION outbox_note_spill_check(text) IS 'Private: records when outboxctl spill last looked at a slot.';

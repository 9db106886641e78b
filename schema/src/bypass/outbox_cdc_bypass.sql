-- Lets the tables supply all rows of a slot's outboxes although the slot stays where it is, or ends that. The baselines stay
-- valid meanwhile, so the slot later passes over what the tables have supplied, and no gap is reported.
CREATE FUNCTION outbox_cdc_bypass(slot text, is_on boolean) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  -- A doubt that has just begun ends the bypass at an earlier position.
  SELECT outbox_home.outbox_check_doubt(slot, outbox) FROM outbox_home.outbox_served_by(slot) WHERE NOT is_on;
  UPDATE outbox_home.outbox_baselines
  SET baseline = CASE WHEN is_on THEN 9223372036854775807 ELSE outbox_home.outbox_highest_position(outbox_table) END,
      trusted_until = CASE WHEN is_on THEN outbox_home.outbox_last_position(outbox_table) END,
      taken_at = clock_timestamp(), taken_by = pg_current_xact_id()
  WHERE slot_name = slot AND is_on <> (baseline = 9223372036854775807)
    AND outbox_table IN (SELECT outbox FROM outbox_home.outbox_served_by(slot))
$function$;

COMMENT ON FUNCTION outbox_cdc_bypass(text, boolean) IS 'Private: makes the CDC relay read the tables instead of its slot, or return to the slot.';

-- Records why the CDC relay gets no events from its slot, for outbox_status. NULL says that the slot delivers again.
CREATE FUNCTION outbox_cdc_obstacle(slot text, reason text) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots SET obstacle = left(reason, 500) WHERE slot_name = slot AND obstacle IS DISTINCT FROM left(reason, 500)
$function$;

COMMENT ON FUNCTION outbox_cdc_obstacle(text, text) IS 'Private: records why the stream of a slot does not deliver.';

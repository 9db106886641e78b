-- Records why the CDC relay gets no changes from its slot, for outbox_status. NULL says that the slot delivers again.
CREATE FUNCTION outbox_cdc_obstacle(slot text, reason text) RETURNS void
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots SET obstacle = left(reason, 500) WHERE slot_name = slot AND obstacle IS DISTINCT FROM left(reason, 500)
$function$;

COMMENT ON FUNCTION outbox_cdc_obstacle(text, text) IS 'Private: records why the stream of a slot does not deliver.';

-- Puts the slots of an outbox into use again, after they were dropped for good. admin/3_slot.sql calls it when the slots exist.
CREATE FUNCTION outbox_use_slots(outbox regclass) RETURNS void
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  UPDATE outbox_home.outbox_slots SET is_dropped = false
  WHERE is_dropped AND slot_name IN (SELECT slot_name FROM outbox_home.outbox_shards WHERE outbox_table = outbox)
    AND slot_name IN (SELECT slot_name::text FROM pg_replication_slots)
$function$;

COMMENT ON FUNCTION outbox_use_slots(regclass) IS 'Private: part of admin/3_slot.sql.';

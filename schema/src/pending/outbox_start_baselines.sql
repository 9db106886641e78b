-- Puts the slots of an outbox into use, also after they were dropped for good. admin/3_slot.sql calls this function when
-- the slots exist.
--
-- It records the baselines of all outboxes of these slots, so that the events from now on come through the slots in commit
-- order, even if the connector starts later. If a connector is already the reader of a slot, that connector records them.
CREATE FUNCTION outbox_start_baselines(outbox regclass) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
DECLARE
  slot text;
BEGIN
  FOR slot IN
    SELECT slot_name FROM outbox_home.outbox_shards AS own
    WHERE outbox_table = outbox AND EXISTS (SELECT FROM pg_replication_slots AS s WHERE s.slot_name = own.slot_name)
    ORDER BY shard
  LOOP
    UPDATE outbox_home.outbox_slots SET is_dropped = false WHERE slot_name = slot AND is_dropped;
    CONTINUE WHEN NOT pg_try_advisory_xact_lock(hashtextextended('org.outboxconnect.cdc.' || slot, 0));
    PERFORM outbox_home.outbox_renew_baseline(slot, served.publication, served.outbox, served.row_filter, true)
    FROM outbox_home.outbox_served_by(slot) AS served;
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_start_baselines(regclass) IS 'Private: part of admin/3_slot.sql.';

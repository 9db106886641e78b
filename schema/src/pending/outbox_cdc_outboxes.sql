-- Lists the registered outboxes that concern the connector of a slot and a publication. It "serves" those whose rows it reads.
-- Any other one is in the publication although it belongs to another relay, so only the slot could supply its events.
--
-- An outbox without a relay is left out if outbox_cdc_register is about to give it to the slot, or if the publication has all
-- tables. Nothing is served while the publication is not the registered one, or while an adoption has yet to read the slot.
CREATE FUNCTION outbox_cdc_outboxes(slot text, publication text)
RETURNS TABLE (outbox oid, schema_name name, table_name name, is_served boolean, row_filter text, needs_conversion boolean)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS own WHERE own.publication <> outbox_cdc_outboxes.publication)
     OR outbox_home.outbox_takeover_problem(slot, publication) IS NOT NULL THEN
    RETURN;
  END IF;
  RETURN QUERY
  SELECT class.oid, nspname, relname, served.outbox IS NOT NULL, coalesce(served.row_filter, 'true'),
         EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND rowless_until IS NOT NULL)
  FROM outbox_home.outbox_registry AS entry
  JOIN pg_class AS class ON class.oid = outbox_table JOIN pg_namespace AS home ON home.oid = relnamespace
  LEFT JOIN outbox_home.outbox_served_by(slot) AS served ON served.outbox = outbox_table
  WHERE served.outbox IS NOT NULL OR outbox_home.outbox_is_published(outbox_table, outbox_cdc_outboxes.publication) AND NOT (
    entry.relay = 'unknown' AND (
      EXISTS (SELECT FROM pg_publication WHERE pubname = outbox_cdc_outboxes.publication::name AND puballtables)
      OR outbox_home.outbox_lacks_slot(entry)))
  ORDER BY class.oid;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_outboxes(text, text) IS 'Private: the outboxes that OutboxCdcSource reads, and the others in its publication.';

-- Returns whether an outbox was never given a slot. It then has no relay, and its slot name is still the default, although no
-- such slot exists or is known.
CREATE FUNCTION outbox_lacks_slot(entry outbox_registry) RETURNS boolean
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT entry.relay = 'unknown' AND entry.slot_name = 'outbox' AND entry.shards = 1 AND outbox_home.outbox_is_owned(entry.outbox_table)
     AND NOT EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = 'outbox')
     AND NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = 'outbox' AND database = current_database())
$function$;

COMMENT ON FUNCTION outbox_lacks_slot(outbox_registry) IS 'Private: whether an outbox takes the first slot that reads it.';

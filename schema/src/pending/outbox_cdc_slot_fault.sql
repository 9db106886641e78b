-- Returns the code of a slot's fault if the connector may repair it by creating the slot again, and otherwise NULL. The
-- publication must work first. Up to PostgreSQL 17, a slot that is older than its publication cannot be decoded, and
-- without the heartbeats the new slot would only retain WAL.
CREATE FUNCTION outbox_cdc_slot_fault(slot text, publication text) RETURNS text
LANGUAGE sql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT fault
  FROM CAST($name$outbox_home.outbox_heartbeat$name$ AS regclass) AS heartbeat,
       outbox_home.outbox_slot_check(heartbeat, slot, publication, NULL::text) AS fault
  WHERE fault IN ('slot_missing', 'slot_invalidated', 'slot_undecodable') AND outbox_home.outbox_is_published(heartbeat, publication)
    AND EXISTS (SELECT FROM outbox_home.outbox_served_by(slot) AS served
                WHERE outbox_home.outbox_is_published(served.outbox, outbox_cdc_slot_fault.publication))
$function$;

COMMENT ON FUNCTION outbox_cdc_slot_fault(text, text) IS 'Private: why OutboxCdcSource may create its slot again, or NULL.';

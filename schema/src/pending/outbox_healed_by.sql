-- Lists the outboxes for which the connector of a slot reads pending rows from the table, and repairs the slot.
--
-- That is safe only if every event has a row that stays until Kafka has acknowledged it. The write functions do not
-- guarantee this, so the list is empty unless a test has turned on the setting outbox.test_healing. It is also empty while
-- the slot has fallback rows, lost safety copies or spilled events, and while an operator repairs or has retired the slot.
-- The publication must have the column "position", or the relay could not tell which changes the table has supplied.
CREATE FUNCTION outbox_healed_by(slot text, publication text)
RETURNS TABLE (outbox regclass, schema_name name, table_name name, row_filter text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  IF current_setting('outbox.test_healing', true) IS DISTINCT FROM 'on' THEN
    RETURN;
  ELSIF outbox_home.outbox_has_lost_copies(slot)
     OR EXISTS (SELECT FROM outbox_home.outbox_fallback JOIN outbox_home.outbox_shards USING (outbox_table) WHERE slot_name = slot)
     OR EXISTS (SELECT FROM outbox_home.outbox_held WHERE slot_name = slot AND place < 0)
     OR EXISTS (SELECT FROM outbox_home.outbox_slots WHERE slot_name = slot AND in_repair)
     OR EXISTS (
       SELECT FROM outbox_home.outbox_served_by(slot) AS served
       WHERE served.relay = 'cdc' AND (
         served.publication <> outbox_healed_by.publication
         OR (outbox_home.outbox_entry(served.outbox)).retired_after IS NOT NULL
         OR EXISTS (SELECT FROM outbox_home.outbox_lacking_position(served.outbox))))
  THEN
    RETURN;
  END IF;
  RETURN QUERY
  SELECT served.outbox, served.schema_name, served.table_name, served.row_filter FROM outbox_home.outbox_served_by(slot) AS served
  WHERE served.relay = 'cdc';
END
$function$;

COMMENT ON FUNCTION outbox_healed_by(text, text) IS
  'Private: the outboxes whose pending rows the connector of a slot reads from the table when the slot cannot supply them.';

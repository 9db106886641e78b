-- Returns the sequence number (outbox_held.place) of the first spilled change of a transaction, or NULL if the slot has no
-- spilled change of that transaction. A spilled change is an event or a heartbeat that "outboxctl spill" has moved from the
-- slot to the table outbox_held. The transaction is identified by its ID and by its commit time, in microseconds since
-- 1970.
--
-- The connector OutboxCdcSource calls this function when it connects to the slot. The connector's offset in Kafka Connect
-- names the transaction up to which the connector has delivered changes. If that transaction is among the spilled changes,
-- the changes before it have already been delivered, so the connector deletes them.
CREATE FUNCTION outbox_cdc_spilled_place(slot text, of_transaction bigint, micros bigint) RETURNS bigint
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
SET jit = off
AS $function$
  SELECT min(place)
  FROM (SELECT outbox_table FROM outbox_home.outbox_registry UNION SELECT $name$outbox_home.outbox_heartbeat$name$::regclass) AS tables (name),
  LATERAL (
    SELECT place FROM outbox_home.outbox_held
    WHERE outbox_table = name AND state = 'spilled' AND committed_at = timestamptz 'epoch' + micros * interval '1 microsecond'
      AND transaction_id = of_transaction AND slot_name || '' = slot OFFSET 0) AS found
$function$;

COMMENT ON FUNCTION outbox_cdc_spilled_place(text, bigint, bigint) IS
  'Private: where the spilled changes of the transaction with this ID and commit time begin, or NULL.';

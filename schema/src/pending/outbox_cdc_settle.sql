-- Settles the rows whose events Kafka has acknowledged. "table_name" is the outbox as schema.table, and the three arrays
-- are parallel, but "transaction_ids" is empty if no row has come through the slot. The function does nothing unless the
-- slot is the registered one.
--
-- The slot can deliver a transaction before other sessions see it, for example while its commit waits for a synchronous
-- standby. Its rows cannot be found yet, so they are recorded in outbox_unsettled, together with the transaction's ID. The
-- slot delivers only the lower 32 bits of that ID. The snapshot is taken before the rows are looked up, so a transaction
-- that is visible in it is also visible to the lookup.
CREATE FUNCTION outbox_cdc_settle(slot text, table_name text, positions bigint[], ids uuid[], transaction_ids bigint[]) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $function$
DECLARE
  snapshot CONSTANT pg_snapshot := pg_current_snapshot();
  invisible CONSTANT bigint[] := ARRAY(
    SELECT given FROM (SELECT DISTINCT unnest(array_remove(transaction_ids, 0::bigint))) AS streamed (given)
    WHERE (given - pg_snapshot_xmax(snapshot)::text::bigint) & 4294967295 < 2147483648
       OR given IN (SELECT running::text::bigint & 4294967295 FROM pg_snapshot_xip(snapshot) AS running));
  outbox regclass;
BEGIN
  FOR outbox IN
    SELECT served.outbox FROM outbox_home.outbox_served_by(slot) AS served
    WHERE served.schema_name || '.' || served.table_name = outbox_cdc_settle.table_name
  LOOP
    IF cardinality(invisible) > 0 THEN
      INSERT INTO outbox_home.outbox_unsettled (outbox_table, position, id, transaction_id, reason)
      SELECT outbox, given.*, 'their transaction has not finished its commit'
      FROM unnest(positions, ids, transaction_ids) AS given (position, id, transaction_id) WHERE given.transaction_id = ANY (invisible)
      ON CONFLICT DO NOTHING;
    END IF;
    PERFORM outbox_home.outbox_settle_rows(outbox, positions, ids);
  END LOOP;
END
$function$;

COMMENT ON FUNCTION outbox_cdc_settle(text, text, bigint[], uuid[], bigint[]) IS
  'Private: deletes or marks the rows whose events Kafka has acknowledged, if the slot is the registered one.';

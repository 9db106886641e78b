-- Returns the last position that an outbox has handed out, and the transactions that can still commit a row up to that
-- position. The three arrays are parallel. A transaction locks the table before its row gets a position, so the position
-- is read first.
CREATE FUNCTION outbox_cdc_writers(
  slot text, outbox regclass, OUT last_position bigint, OUT writers text[], OUT transaction_ids bigint[], OUT are_prepared boolean[])
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  PERFORM outbox_home.outbox_served_filter(slot, outbox);
  last_position := outbox_home.outbox_last_position(outbox);
  SELECT coalesce(array_agg(writer), '{}'), coalesce(array_agg(transaction_id), '{}'), coalesce(array_agg(is_prepared), '{}')
  INTO writers, transaction_ids, are_prepared FROM outbox_home.outbox_open_writers(outbox);
END
$function$;

COMMENT ON FUNCTION outbox_cdc_writers(text, regclass) IS
  'Private: the last position of an outbox, and the open transactions that write to it.';

-- Lists the other transactions that hold the lock which an insert into the outbox takes. A transaction keeps that lock until
-- its commit is visible. transaction_id is the ID of the top-level transaction, which is older than the IDs of its
-- savepoints, or 0 if the transaction has none yet. No process holds the locks of a prepared transaction.
CREATE FUNCTION outbox_open_writers(outbox regclass) RETURNS TABLE (writer text, transaction_id bigint, is_prepared boolean)
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT virtualtransaction || CASE WHEN pid IS NULL THEN ' prepared' ELSE '' END,
         coalesce((array_agg(transactionid::text::bigint ORDER BY age(transactionid) DESC)
                   FILTER (WHERE locktype = 'transactionid' AND mode = 'ExclusiveLock'))[1], 0),
         pid IS NULL
  FROM pg_locks WHERE granted AND pid IS DISTINCT FROM pg_backend_pid()
  GROUP BY virtualtransaction, pid
  HAVING bool_or(locktype = 'relation' AND relation = outbox AND mode = 'RowExclusiveLock'
                 AND database = (SELECT oid FROM pg_database WHERE datname = current_database()))
$function$;

COMMENT ON FUNCTION outbox_open_writers(regclass) IS 'Private: the open transactions that write to an outbox.';

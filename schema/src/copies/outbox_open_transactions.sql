-- Returns the IDs of the open transactions of this database that have written something, except for the caller's own
-- transaction.
--
-- outbox_note_new_rule and outbox_note_acknowledged call it when they track which events have safety copies. A safety copy
-- is a row in outbox_copies from which an event can be restored if the slot is lost. A transaction that is open when the
-- rule for storing copies changes may have written events without copies. The callers therefore wait for those transactions
-- to end before they assume that new events have copies.
--
-- If the role may not read pg_stat_activity or pg_prepared_xacts, the function uses pg_locks instead. That result also
-- includes the transactions of other databases. Listing too many is safe, because a caller then only waits longer for the
-- listed transactions to end.
CREATE FUNCTION outbox_open_transactions() RETURNS text[]
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $function$
BEGIN
  RETURN ARRAY(
    SELECT backend_xid::text FROM pg_stat_activity
    WHERE datname = current_database() AND backend_xid IS NOT NULL AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
    UNION ALL
    SELECT transaction::text FROM pg_prepared_xacts WHERE database = current_database());
EXCEPTION WHEN insufficient_privilege THEN
  -- The safe answer includes the transactions of other databases.
  RETURN ARRAY(
    SELECT transactionid::text FROM pg_locks
    WHERE locktype = 'transactionid' AND mode = 'ExclusiveLock' AND granted AND pid IS DISTINCT FROM pg_backend_pid());
END
$function$;

COMMENT ON FUNCTION outbox_open_transactions() IS
  'Private: the other transactions of this database that have written something.';

-- Returns whether a connector's stored offset is from before its slot was retired, as recorded in outbox_retirements. To
-- retire a slot is to drop it on purpose, after its undelivered events have been saved in database tables.
--
-- OutboxCdcSource calls this function when the current slot does not contain the transaction of the stored offset. That can
-- mean that the database has lost the transaction. A result of true rules this out, because the transaction belongs to the
-- retired slot, and a database that has the row in outbox_retirements also has every earlier commit. The connector then
-- ignores the offset.
--
-- "commit_lsn" and "committed_at" describe that transaction's commit. The function compares the time as well as the LSN,
-- because the database may have moved to another server, for example through a restore. The LSN could then belong to the
-- WAL of either server.
CREATE FUNCTION outbox_cdc_precedes_retirement(slot text, commit_lsn pg_lsn, committed_at timestamptz) RETURNS boolean
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $function$
  SELECT EXISTS (SELECT FROM outbox_home.outbox_retirements WHERE slot_name = slot AND commit_lsn <= wal_end AND committed_at <= retired_at)
$function$;

COMMENT ON FUNCTION outbox_cdc_precedes_retirement(text, pg_lsn, timestamptz) IS
  'Private: whether a stored offset belongs to a slot that has been retired, whose undelivered events are in the tables.';
